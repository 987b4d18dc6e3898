package drill

import (
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/admin/database"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// capabilityOf counts what a failover depends on besides the running resources. It counts instead of naming nodes, because an
// agent may choose other replicas after a failover.
func capabilityOf(c *model.Cluster) drilljob.Capability {
	found := drilljob.Capability{Promotable: map[string]int{}, Passing: map[string]int{}}
	for _, n := range c.Nodes {
		for _, r := range n.Active {
			id := r.ConfiguredID()
			if score, isSet := r.PromotionScoreOn(n); isSet && score >= 0 {
				found.Promotable[id]++
			}
			if n.Attributes.Get(option.CheckAttributePrefix+id) == option.CheckPassed {
				found.Passing[id]++
			}
		}
	}
	return found
}

// awaitedCapability describes a replica or check that has not recovered since the fault, or returns "".
func (r *run) awaitedCapability() string {
	before, now := r.job.Before, capabilityOf(r.Model)
	for _, id := range slices.Sorted(maps.Keys(before.Promotable)) {
		if want, have := before.Promotable[id], now.Promotable[id]; have < want {
			return fmt.Sprintf("%d instances of %s to be promotable again, instead of %d. See 'pcs doctor'", want, id, have)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(before.Passing)) {
		if want, have := before.Passing[id], now.Passing[id]; have < want {
			return fmt.Sprintf("check %s to pass on %d nodes again, instead of %d. See 'pcs doctor'", id, want, have)
		}
	}
	return ""
}

// awaitedStandby describes a PostgreSQL standby that cannot take over yet, or returns "".
func (r *run) awaitedStandby() string {
	return database.Awaited(r.Model, func(string) bool { return true })
}
