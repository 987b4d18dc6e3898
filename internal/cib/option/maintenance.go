package option

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// InMaintenance reports whether the cluster is in maintenance mode, or a permanent attribute puts the named node in
// maintenance. Time-based rules are not evaluated.
func InMaintenance(doc *cib.Document, node string) bool {
	if Read(doc, 0).Flag("maintenance-mode") {
		return true
	}
	for _, n := range cib.Nodes(doc) {
		if cib.NodeName(n) == node {
			read := NewReader(doc)
			return value.True(read.Values(n, cib.InstanceAttributes, read.At(0)).Get("maintenance"))
		}
	}
	return false
}

// IsAwayInMaintenance reports whether a node_state belongs to a node that has been in maintenance ever since it went offline.
// state may be nil.
func IsAwayInMaintenance(doc *cib.Document, state *cib.Element) bool {
	return state != nil && cib.ControllerOffline(state) && cib.Value(state, cib.LeftInMaintenance) == "1" &&
		InMaintenance(doc, cib.NodeName(state))
}
