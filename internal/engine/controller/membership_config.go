package controller

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/promotionclaim"
)

// configRetry is the interval at which the DC repeats a configuration change that had no effect.
const configRetry = 10 * time.Second

// configAttempt is the DC's latest attempt to write its options and node entries.
type configAttempt struct {
	change string // identifies the attempt by view, configuration version and operations
	at     time.Time
	failed bool // the attempt had no effect: the change was still needed afterwards
}

// retryAt returns the time at which a failed attempt is repeated, or the zero time.
func (a configAttempt) retryAt() time.Time {
	if !a.failed {
		return time.Time{}
	}
	return a.at.Add(configRetry)
}

// configChanges returns the operations that add the DC's own options, the configured nodes and their standby after
// repeated fencing to the CIB, and that delete the promotion scores which have been superseded. It records them with
// beginConfigAttempt, and returns nil if that rejects them. The caller must submit any other result.
func (c *Controller) configChanges(now time.Time, unproven unprovenResets) []cib.Op {
	ops := bootstrapOptions(c.cfg, c.doc)
	for _, n := range c.view.Nodes {
		ops = append(ops, nodeEntryChanges(c.doc, n)...)
	}
	ops = append(ops, fencingStandbyChanges(c.doc, c.view, option.Read(c.doc, now.Unix()), unproven)...)
	ops = append(ops, promotionclaim.Tidy(c.doc)...)
	ops = append(ops, c.leftRunningChanges(now)...)
	ops = append(ops, c.newNodeChanges()...)
	if len(ops) == 0 {
		c.configAttempt = configAttempt{}
		return nil
	}
	if !c.beginConfigAttempt(now, ops) {
		return nil
	}
	if option.Read(c.doc, unknownTime).InheritsCorosyncTimeouts() {
		c.log(noTransition, "setting "+option.CorosyncTimeouts+"=true, "+
			"so that this cluster without fencing keeps the timeouts that it had with Corosync")
	}
	return ops
}

// beginConfigAttempt records an attempt to change the configuration. It returns false if the same operations were
// refused or had no effect within the last configRetry, so that scheduling continues.
func (c *Controller) beginConfigAttempt(now time.Time, ops []cib.Op) bool {
	change := fmt.Sprint(c.view.Number, c.snapshot.config, ops)
	switch {
	case change != c.configAttempt.change:
		c.configAttempt = configAttempt{change: change, at: now}
	case now.Before(c.configAttempt.at.Add(configRetry)):
		if !c.configAttempt.failed {
			c.configAttempt.failed = true
			c.log(noTransition, "the DC's change to the configuration had no effect; "+
				"scheduling continues without it: "+ops[0].XML)
		}
		return false
	default:
		c.configAttempt.at = now
	}
	return true
}

// WatchdogArmed handles the arming of this node's watchdog after the start of cluster services.
func (c *Controller) WatchdogArmed(now time.Time) []Effect {
	c.cfg.HaveWatchdog = true
	return c.advance(now)
}

// bootstrapSet is the ID of the property set to which the DC adds its properties.
const bootstrapSet = "cib-bootstrap-options"

// property is a cluster property with its value.
type property struct{ name, value string }

// ownProperties returns the properties that the cluster maintains itself. stored holds the properties in the CIB. A
// cluster that is migrated from Pacemaker also gets the properties that preserve its timing.
func ownProperties(cfg Config, stored option.Values) []property {
	own := []property{
		{"have-watchdog", strconv.FormatBool(cfg.HaveWatchdog)},
		{"dc-version", cfg.Version},
		{"cluster-infrastructure", "corosync"},
		{"cluster-name", cfg.ClusterName},
	}
	// The following must be in the same change that overwrites Pacemaker's dc-version.
	if stored.InheritsCorosyncTimeouts() {
		own = append(own, property{option.CorosyncTimeouts, "true"})
	}
	if stored.InheritsPolling() {
		own = append(own, property{option.CrashDetection, "false"})
	}
	return own
}

// bootstrapOptions returns the operations that set the properties which the cluster maintains itself, such as
// dc-version. Each property is looked up by name in all property sets. It is added to bootstrapSet only if no
// existing nvpair needs to be updated.
func bootstrapOptions(cfg Config, doc *cib.Document) []cib.Op {
	stored := option.Read(doc, unknownTime)
	change := cib.NewElement("crm_config")
	var last *cib.Element // the property set that was last added to change
	write := func(setID, pairID string, p property) {
		if last == nil || cib.ID(last) != setID {
			last = cib.NewElement("cluster_property_set", "id", setID)
			change.AddChild(last)
		}
		last.AddChild(cib.NewElement("nvpair", "id", pairID, "name", p.name, "value", p.value))
	}
	for _, p := range ownProperties(cfg, stored) {
		if value, isSet := stored.Lookup(p.name); isSet && value == p.value {
			continue
		}
		isUpdated := false
		var otherIDs []string
		for _, set := range cib.PropertySets(doc) {
			for _, pair := range cib.Pairs(set) {
				if cib.Name(pair) != p.name {
					otherIDs = append(otherIDs, cib.ID(pair))
				} else if cib.PairValue(pair) != p.value {
					write(cib.ID(set), cib.ID(pair), p)
					isUpdated = true
				}
			}
		}
		if !isUpdated {
			write(bootstrapSet, newPairID(doc, p.name, otherIDs), p)
		}
	}
	if len(change.Child) == 0 {
		return nil
	}
	return []cib.Op{modify(change)}
}

// newPairID returns the ID for a new nvpair with the named property. The result is not in taken.
func newPairID(doc *cib.Document, name string, taken []string) string {
	id := bootstrapSet + "-" + name
	if name == "dc-version" && len(cib.TopResources(doc)) == 0 {
		id = option.NewClusterPairID
	}
	for n := 1; slices.Contains(taken, id); n++ {
		id = fmt.Sprintf("%s-%s-%d", bootstrapSet, name, n)
	}
	return id
}
