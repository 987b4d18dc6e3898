package option

import "gpcs/internal/cib"

// StatelessRequires is the cluster property that lets resources without data start before a lost node is fenced. See
// Releasable in package stateless.
const StatelessRequires = "stateless-requires"

func statelessRequiresProperty() Property {
	return Property{Name: StatelessRequires, Type: "select", Values: []string{"fencing", "quorum"}, Default: "fencing", Advanced: true,
		Description: "What the recovery of resources without data waits for in a cluster with watchdog fencing. With quorum, they start " +
			"when the lease of the lost node has ended, unless they are tied to a resource with data. " +
			"'pcs cluster protect --fast' sets this property, and Pacemaker ignores it."}
}

// DropsWhenIsolated reports whether no-quorum-policy makes a node without quorum release its resources. Time-based
// rules are not evaluated for the current time. It returns false in maintenance mode, because no node would start the
// resources again.
func DropsWhenIsolated(doc *cib.Document, node string) bool {
	policy := Read(doc, 0).Choice("no-quorum-policy")
	return policy != "ignore" && policy != "freeze" && !InMaintenance(doc, node)
}
