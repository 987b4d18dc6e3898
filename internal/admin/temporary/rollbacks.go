package temporary

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
)

// rollbacks returns the change that awaits confirmation, if there is one.
func rollbacks(doc *cib.Document) []Change {
	u := unconfirmed.Read(doc)
	if u == nil || u.Failed != "" || len(u.Changes) == 0 {
		return nil
	}
	epoch, _ := strconv.ParseInt(strings.TrimPrefix(u.Changes[len(u.Changes)-1], "c"), 10, 64)
	return []Change{{key: "rollback " + u.Numbers(" "), epoch: epoch, duration: u.Within, until: u.Until,
		undo: func(doc *cib.Document, _ time.Time, h History) (undo, error) { return rollback(doc, u, h), nil }}}
}

// rollback returns the step that reverts the changes, or that records why they cannot be reverted.
func rollback(doc *cib.Document, u *unconfirmed.Record, h History) undo {
	reverted, err := h.Revert(doc, u)
	if errors.Is(err, unconfirmed.ErrNotInHistory) {
		return undo{warning: u.String() + " was not confirmed in time, but is not rolled back until a node that has recorded it is online: " +
			err.Error() + ". To keep the change, run 'pcs apply --confirm'"}
	}
	if err != nil {
		return undo{request: txn.Request{User: "hacluster", Reason: err.Error(), Ops: u.RollbackFailedOps(err.Error()),
			Command: "change " + u.Numbers(", ") + " was not confirmed and could not be rolled back"}}
	}
	return undo{after: reverted,
		request: txn.Request{User: "hacluster", Reason: "not confirmed by " + u.Until.Format(time.TimeOnly),
			Command: "pcs undo " + u.Numbers(" "), Undoes: u.Changes, Ops: unconfirmed.ClearOps()},
		heldWarning: func(condition string) string {
			return u.String() + " was not confirmed in time, but is not rolled back until " + condition +
				". To keep the change, run 'pcs apply --confirm'"
		}}
}

// RollbackWarning returns the warning for the change in doc that awaits confirmation. It returns "" if there is none, or if one
// of the warnings from Change.End is about that change.
func RollbackWarning(doc *cib.Document, warnings []string) string {
	switch u := unconfirmed.Read(doc); {
	case u == nil:
		return ""
	case u.Failed != "":
		return u.String() + " was not confirmed in time, and the cluster could not roll it back: " + strings.ReplaceAll(u.Failed, "\n", ". ") +
			". Correct the configuration, then run 'pcs apply --confirm'"
	case strings.Contains(strings.Join(warnings, "\n"), u.String()):
		return ""
	default:
		return u.String() + " will be rolled back at " + u.Until.Format(time.TimeOnly) + " unless it is confirmed: pcs apply --confirm"
	}
}
