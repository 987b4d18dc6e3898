// Package agentoutput stores the output of a failed operation in a child element of its failure entry in the operation
// history. The schema allows any content there, and neither Pacemaker nor the controller of any gpcs release reads it,
// so writing it does not interrupt a transition. A cleanup removes it together with the entry.
package agentoutput

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// Tag is the tag of the element that stores the output.
const Tag = "gpcs_output"

// outputOwner returns a key that identifies the failure recorded in entry. A later failure reuses the entry, and the
// key keeps it from inheriting the earlier output.
func outputOwner(entry *cib.Element) string {
	return cib.Value(entry, "call-id") + ":" + cib.Value(entry, "last-rc-change")
}

// Read returns the stored output of an lrm_rsc_op element, or nil if there is none.
func Read(entry *cib.Element) []string {
	e := entry.SelectElement(Tag)
	if e == nil || cib.Value(e, "for") != outputOwner(entry) || cib.Value(e, "text") == "" {
		return nil
	}
	return strings.Split(cib.Value(e, "text"), "\n")
}

// SetOp returns the operation that stores lines as the output of entry, an lrm_rsc_op element of a resource
// on the node with the given ID. The operation fails if the entry has been removed or replaced. It never creates one.
func SetOp(node, rsc string, entry *cib.Element, lines []string) cib.Op {
	e := cib.NewElement(Tag, "id", cib.ID(entry)+"_output", "for", outputOwner(entry), "text", strings.Join(lines, "\n"))
	path := cib.OperationPath(node, rsc, cib.ID(entry)) + "[@call-id='" + cib.Value(entry, "call-id") + "']"
	return cib.Op{Kind: cib.Modify, Path: path, XML: string(cib.Print(e))}
}

// Count returns the number of failure outputs stored in a node_state, ignoring the resource with the ID skip.
func Count(state *cib.Element, skip string) (count int) {
	for _, history := range cib.Histories(state) {
		for _, entry := range cib.Operations(history) {
			if cib.ID(history) != skip && entry.SelectElement(Tag) != nil {
				count++
			}
		}
	}
	return count
}

// Without returns a copy of doc without the stored outputs, or doc itself if it has none.
func Without(doc *cib.Document) *cib.Document {
	if !slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool { return Count(state, "") > 0 }) {
		return doc
	}
	doc = doc.Copy()
	for _, state := range cib.NodeStates(doc) {
		for _, history := range cib.Histories(state) {
			for _, entry := range cib.Operations(history) {
				for _, output := range entry.SelectElements(Tag) {
					entry.RemoveChild(output)
				}
			}
		}
	}
	return doc
}
