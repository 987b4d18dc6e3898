package controller

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/fence"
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
// repeated fencing to the CIB, and that delete the promotion scores which have been superseded. It returns nil if mayAttempt rejects them.
func (c *Controller) configChanges(now time.Time, unproven map[uint32][]fence.Record) []cib.Op {
	ops := bootstrapOptions(c.cfg, c.doc)
	for _, n := range c.view.Nodes {
		ops = append(ops, nodeEntry(c.doc, n)...)
	}
	ops = append(ops, fencingStandbyChanges(c.doc, c.view, option.Read(c.doc, now.Unix()), unproven)...)
	ops = append(ops, promotionclaim.Tidy(c.doc)...)
	ops = append(ops, c.leftRunningChanges(now)...)
	if ops = append(ops, c.newNodeChanges()...); len(ops) == 0 {
		c.config = configAttempt{}
	} else if !c.mayAttempt(now, ops) {
		return nil
	} else if option.Read(c.doc, 0).InheritsCorosyncTimeouts() {
		c.log(0, "setting "+option.CorosyncTimeouts+"=true, so that this cluster without fencing keeps the timeouts that it had with Corosync")
	}
	return ops
}

// mayAttempt records an attempt to change the configuration. It returns false if the same operations were refused or had
// no effect within the last configRetry, so that scheduling continues.
func (c *Controller) mayAttempt(now time.Time, ops []cib.Op) bool {
	change := fmt.Sprint(c.view.Number, c.snapshot.config, ops)
	switch {
	case change != c.config.change:
		c.config = configAttempt{change: change, at: now}
	case now.Before(c.config.at.Add(configRetry)):
		if !c.config.failed {
			c.config.failed = true
			c.log(0, "the DC's change to the configuration had no effect; scheduling continues without it: "+ops[0].XML)
		}
		return false
	default:
		c.config.at = now
	}
	return true
}

// WatchdogArmed handles the arming of this node's watchdog after the start of cluster services.
func (c *Controller) WatchdogArmed(now time.Time) []Effect {
	c.cfg.HaveWatchdog = true
	return c.advance(now)
}

// bootstrapOptions returns the operations that set the properties which the cluster maintains itself, such as
// dc-version. Each property is looked up by name in all property sets. It is added to cib-bootstrap-options only if no
// existing nvpair needs to be updated.
func bootstrapOptions(cfg Config, doc *cib.Document) []cib.Op {
	const bootstrapSet = "cib-bootstrap-options"
	options := option.Read(doc, 0)
	change := cib.NewElement("crm_config")
	var last *cib.Element // the property set that was last added to change
	write := func(setID, pairID, name, value string) {
		if last == nil || cib.ID(last) != setID {
			last = cib.NewElement("cluster_property_set", "id", setID)
			change.AddChild(last)
		}
		last.AddChild(cib.NewElement("nvpair", "id", pairID, "name", name, "value", value))
	}
	wanted := [][2]string{{"have-watchdog", strconv.FormatBool(cfg.HaveWatchdog)}, {"dc-version", cfg.Version},
		{"cluster-infrastructure", "corosync"}, {"cluster-name", cfg.ClusterName}}
	if options.InheritsCorosyncTimeouts() { // must be in the same change that overwrites Pacemaker's dc-version
		wanted = append(wanted, [2]string{option.CorosyncTimeouts, "true"})
	}
	if options.InheritsPolling() { // likewise
		wanted = append(wanted, [2]string{option.CrashDetection, "false"})
	}
	for _, o := range wanted {
		name, value := o[0], o[1]
		if have, ok := options.Lookup(name); ok && have == value {
			continue
		}
		found, ids := false, []string{}
		for _, set := range cib.PropertySets(doc) {
			for _, pair := range cib.Pairs(set) {
				if cib.Name(pair) != name {
					ids = append(ids, cib.ID(pair))
				} else if cib.PairValue(pair) != value {
					write(cib.ID(set), cib.ID(pair), name, value)
					found = true
				}
			}
		}
		if !found {
			id := bootstrapSet + "-" + name
			if name == "dc-version" && len(cib.TopResources(doc)) == 0 {
				id = option.NewClusterPairID
			}
			for n := 1; slices.Contains(ids, id); n++ {
				id = fmt.Sprintf("%s-%s-%d", bootstrapSet, name, n)
			}
			write(bootstrapSet, id, name, value)
		}
	}
	if len(change.Child) == 0 {
		return nil
	}
	return []cib.Op{modify(change)}
}
