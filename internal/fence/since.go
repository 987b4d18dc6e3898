package fence

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// Since reports whether a node was fenced after it failed. failed is the time of the failure in seconds since 1970. For
// a node that is down, it checks whether the last incarnation was fenced, which does not depend on the nodes' clocks.
// For a node that has rejoined, it searches the fencing records.
func Since(doc *cib.Document, id, name string, failed int64) bool {
	if state := cib.NodeState(doc, id); state != nil && !cib.RecordedUp(state) {
		return LastIncarnationFenced(state)
	}
	return slices.ContainsFunc(Records(doc), func(r Record) bool {
		return strings.EqualFold(r.Target, name) && r.IsCompletedFencing() && r.CompletedMS >= failed*1000
	})
}

// LastIncarnationFenced reports whether a node_state shows that the node's most recent membership was ended by fencing.
// The attribute "fenced" alone does not prove that, because it stays when the node rejoins.
func LastIncarnationFenced(state *cib.Element) bool {
	fenced := cib.FencedIncarnation(state)
	return fenced != "" && fenced == cib.Incarnation(state)
}
