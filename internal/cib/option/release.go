package option

import "gpcs/internal/cib"

// Takeover is the cluster property that lets releasable resources start before a lost node is fenced. See Releasable in
// package stateless.
const Takeover = "takeover"

// The values of Takeover.
const (
	TakeoverAfterFencing = "fencing"
	TakeoverAtLease      = "lease"
)

// StatelessRequires is the cluster property that 'pcs cluster protect --fast' of release 0.5.0 has stored. Its value
// "quorum" makes the resources without data releasable, and nothing else.
const StatelessRequires = "stateless-requires"

func takeoverProperty() Property {
	return Property{Name: Takeover, Type: "select", Values: []string{TakeoverAfterFencing, TakeoverAtLease},
		Default: TakeoverAfterFencing, Advanced: true,
		Description: "What the recovery from a lost node waits for in a cluster with watchdog fencing. With lease, " +
			"resources without data and synchronous PostgreSQL databases start when the lease of the lost node has " +
			"ended, unless they are tied to another resource with data. 'pcs cluster protect' sets this property, " +
			"and Pacemaker ignores it."}
}

func statelessRequiresProperty() Property {
	return Property{Name: StatelessRequires, Type: "select", Values: []string{"fencing", "quorum"},
		Default: "fencing", Advanced: true,
		Description: "With quorum, resources without data start before a lost node is fenced, even with " +
			"takeover=fencing. 'pcs cluster protect' replaces this property with takeover."}
}

// TakesOverAtLease reports whether the property Takeover is "lease". Time-based rules are not evaluated for the current
// time, so that all nodes get the same result from one CIB.
func TakesOverAtLease(doc *cib.Document) bool {
	return Read(doc, 0).Choice(Takeover) == TakeoverAtLease
}

// ReleasesStateless reports whether a node gives up its resources without data at the end of its lease.
func ReleasesStateless(doc *cib.Document) bool {
	return TakesOverAtLease(doc) || Read(doc, 0).Choice(StatelessRequires) == "quorum"
}

// DropsWhenIsolated reports whether no-quorum-policy makes a node without quorum release its resources. Time-based
// rules are not evaluated for the current time. It returns false in maintenance mode, because no node would start the
// resources again.
func DropsWhenIsolated(doc *cib.Document, node string) bool {
	policy := Read(doc, 0).Choice("no-quorum-policy")
	return policy != "ignore" && policy != "freeze" && !InMaintenance(doc, node)
}
