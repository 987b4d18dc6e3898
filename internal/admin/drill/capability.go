package drill

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"gpcs/internal/admin/database"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/status/decisions"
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

// promotedScore is the promotion score of a promoted instance.
type promotedScore struct {
	node  string
	score int
}

// promotedScores returns the score of each resource's promoted instance. It omits the resources with several.
func promotedScores(c *model.Cluster) map[string]promotedScore {
	scores, count := map[string]promotedScore{}, map[string]int{}
	for _, n := range c.Nodes {
		for _, r := range n.Active {
			if score, isSet := r.PromotionScoreOn(n); isSet && r.Role == model.RolePromoted {
				scores[r.ConfiguredID()] = promotedScore{n.Name, score}
				count[r.ConfiguredID()]++
			}
		}
	}
	maps.DeleteFunc(scores, func(id string, _ promotedScore) bool { return count[id] > 1 })
	return scores
}

// handOverScores simulates agents that give their primary the highest score: a new primary and the old one exchange their
// scores. before and after are results of promotedScores.
func (s *simulation) handOverScores(before, after map[string]promotedScore) {
	for _, id := range slices.Sorted(maps.Keys(before)) {
		old := before[id]
		if next, found := after[id]; found && next.node != old.node && next.score < old.score {
			decisions.NodeAttribute(next.node, "master-"+id, strconv.Itoa(old.score))(s.doc, s.now)
			decisions.NodeAttribute(old.node, "master-"+id, strconv.Itoa(next.score))(s.doc, s.now)
		}
	}
}
