package cib

import "strings"

// NewNodesTag is the tag of the status element that lists the cluster nodes which were added and have never joined.
const NewNodesTag = "new_nodes"

// NewNodes returns the names of the cluster nodes that were added and have never joined, according to doc.
func NewNodes(doc *Document) []string {
	if status := doc.Find("status"); status != nil {
		if e := status.SelectElement(NewNodesTag); e != nil {
			return strings.Fields(Value(e, "names"))
		}
	}
	return nil
}

// SetNewNodesOps returns the operations that replace the result of NewNodes. They increment the epoch, so that the list
// is saved to disk.
func SetNewNodesOps(names []string) []Op {
	if len(names) == 0 {
		return []Op{{Kind: Delete, Path: "/cib/status/" + NewNodesTag}, NewEpoch()}
	}
	// The colon prevents a clash with configuration IDs.
	return []Op{ModifyStatus(NewElement(NewNodesTag, "id", "gpcs:new-nodes", "names", strings.Join(names, " "))), NewEpoch()}
}
