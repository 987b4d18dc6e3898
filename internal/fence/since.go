package fence

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// Since tells whether a node was fenced after it had failed, at a time in s since 1970. A node that is away was
// if its last daemon was, whatever the nodes' clocks say; for one that is back the history is asked.
func Since(doc *cib.Document, id, name string, failed int64) bool {
	if state := cib.NodeState(doc, id); state != nil && state.SelectAttrValue("in_ccm", "") != "true" {
		return LastLifeFenced(state)
	}
	return slices.ContainsFunc(Records(doc), func(r Record) bool {
		return strings.EqualFold(r.Target, name) && r.State == Success && (r.Action == Off || r.Action == Reboot) && r.CompletedMS >= failed*1000
	})
}

// LastLifeFenced reports whether a node_state shows that the node's most recent membership was ended by fencing.
// The attribute fenced alone does not prove that, because it stays when the node rejoins.
func LastLifeFenced(state *cib.Element) bool {
	fenced := state.SelectAttrValue("fenced", "")
	return fenced != "" && fenced == state.SelectAttrValue("incarnation", "")
}
