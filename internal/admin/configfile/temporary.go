package configfile

import (
	"slices"

	"gpcs/internal/admin/switchover"
	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/stopmark"
)

// isTemporary reports whether e is temporary state that the cluster stores in the configuration. It is
// neither exported nor pruned. A file that contained it would repeat a switchover or a standby whenever it is applied.
func isTemporary(e *cib.Element) bool {
	if e.Tag != "nvpair" {
		return switchover.IsConstraint(e) || stopmark.IsMark(e)
	}
	set := e.Parent()
	return slices.Contains(fencingstandby.Attributes(), cib.Name(e)) && cib.IsTag(set, cib.InstanceAttributes) &&
		cib.IsTag(set.Parent(), "node")
}

// endOrphanedSwitchovers removes the constraints of the switchovers whose resource has been pruned.
func endOrphanedSwitchovers(doc *cib.Document) {
	for _, id := range switchover.Resources(doc) {
		if cib.ByID(doc, id) == nil {
			switchover.End(doc, id)
		}
	}
}
