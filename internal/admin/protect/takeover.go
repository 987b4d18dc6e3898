package protect

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cluster/lease"
)

// This file plans the cluster property option.Takeover.

// nodesThatCannotRelease returns the nodes on which gpcsd or the watchdog process is from an earlier release.
func (p *planner) nodesThatCannotRelease() (names []string) {
	for _, n := range p.Nodes {
		if !n.Watchdog.CanRelease {
			names = append(names, n.Name)
		}
	}
	return names
}

// isTakeoverSet reports whether the CIB has a value for option.Takeover. The command never replaces one.
func isTakeoverSet(doc *cib.Document) bool {
	return slices.ContainsFunc(cib.PropertySets(doc), func(set *cib.Element) bool {
		return slices.ContainsFunc(cib.Pairs(set), func(pair *cib.Element) bool { return cib.Name(pair) == option.Takeover })
	})
}

// takeoverProperties returns the properties that have to change for a takeover at the end of the lease.
func (p *planner) takeoverProperties() (pairs edit.Pairs) {
	enables := p.Method == ByWatchdog && !isTakeoverSet(p.CIB) && p.nodesThatCannotRelease() == nil
	if enables {
		pairs = append(pairs, edit.Pair{Name: option.Takeover, Value: option.TakeoverAtLease})
	}
	isReplaced := enables || option.TakesOverAtLease(p.CIB)
	if option.Read(p.CIB, 0).Choice(option.StatelessRequires) == "quorum" && (isReplaced || p.Speed == NotFast) {
		pairs = append(pairs, edit.Pair{Name: option.StatelessRequires})
	}
	return pairs
}

// noteTakeover says which resources start before the end of a fencing. after is the CIB at the end of the plan.
func (p *planner) noteTakeover(after *cib.Document) {
	old := p.nodesThatCannotRelease()
	switch {
	case isTakeoverSet(after) && !option.TakesOverAtLease(after):
		p.note("The takeover waits for the reset, because the cluster property takeover is not lease.")
	case old != nil:
		p.note("The takeover waits for the reset, because gpcsd or the watchdog process of %s is from an older release. "+
			"Upgrade gpcs there if necessary, stop and start its cluster services, and run this command again.",
			strings.Join(old, " and "))
	default:
		tolerance := p.toleranceAt(p.Speed)
		p.note("Resources without data and synchronous PostgreSQL databases do not wait for a reset. A node that is cut off kills them, "+
			"and they start elsewhere after about %v. With a witness, that needs this release of gpcs there.",
			rounded(tolerance+lease.Guard(tolerance)))
		if waiting := stateless.NeverReleasable(after); waiting != nil {
			p.note("These resources wait for the reset, because they may have data or are tied to data: %s.", strings.Join(waiting, ", "))
		}
	}
}
