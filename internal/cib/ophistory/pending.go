package ophistory

import (
	"cmp"
	"fmt"

	"gpcs/internal/cib"
)

// NeedsAnnouncement reports whether the operation must not start until the cluster has recorded it as pending. Such an
// operation makes a resource active on another machine, so fencing the node that executes it does not undo it. Without
// the entry, the next DC could start the resource elsewhere.
func (o Op) NeedsAnnouncement() bool {
	return o.Node != "" && o.RecordsPending() || o.Operation == MigrateTo && !o.Rsc.RemoteConnection()
}

// PendingChanges returns the CIB changes that record operations as pending. self is the cluster node that executes
// them, or that holds the connection to their remote node.
func PendingChanges(doc *cib.Document, self Node, list []Op, nowS int64) (changes []cib.Op) {
	for _, op := range list {
		r := PendingOp(op, LastCallID(doc, cmp.Or(op.Node, self.ID))+1, nowS)
		changes = append(changes, Changes(doc, self, r, Agent{}, nowS)...)
	}
	return changes
}

// UndoPending returns the CIB change that reverts the pending entry of an operation that never started. before is the
// CIB from before PendingChanges was applied. If another entry has replaced the pending one, applying the change fails
// with ErrNotFound or has no effect.
func UndoPending(before *cib.Document, self Node, op Op) cib.Op {
	node, id := cmp.Or(op.Node, self.ID), OpKey(op.Rsc.ID, "last", 0)
	change := cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(node, op.Rsc.ID) +
		fmt.Sprintf("/lrm_rsc_op[@id='%s' and @transition-key='%s']", id, op.TransitionKey)}
	if rsc := cib.History(before, node, op.Rsc.ID); rsc != nil {
		if last := rsc.FindElement("./lrm_rsc_op[@id='" + id + "']"); last != nil {
			change.Kind, change.XML = cib.Replace, string(cib.Print(last))
		}
	}
	return change
}
