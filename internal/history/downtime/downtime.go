// Package downtime classifies outages, so that the downtime of a plan is estimated only from comparable events.
package downtime

// Kind is a class of outages whose lengths are comparable.
type Kind int

// The kinds of outages. The zero value is an outage that predicts nothing, such as one that involved a failed action.
const (
	PlannedMove      Kind = iota + 1 // the cluster stopped the healthy resource and started it again
	FencedNodeLoss                   // the resource's node was lost or fenced on request, and a device fenced it
	UnfencedNodeLoss                 // the resource's node was lost while fencing was disabled
	ReleasedNodeLoss                 // the resource's node was lost, and gave it up at the end of its lease
)

// Expected holds the IDs of the resources that a plan interrupts, by the kind of outage.
type Expected map[Kind]map[string]bool

// Add adds a resource.
func (e Expected) Add(resource string, kind Kind) {
	if e[kind] == nil {
		e[kind] = map[string]bool{}
	}
	e[kind][resource] = true
}
