package temporary

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/deletion"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/status/finding"
)

// rollbacks returns the change that awaits confirmation, if there is one.
func rollbacks(doc *cib.Document) []Change {
	u := unconfirmed.Read(doc)
	if u == nil || u.Failed != "" || len(u.Changes) == 0 {
		return nil
	}
	epoch, _ := strconv.ParseInt(strings.TrimPrefix(u.Changes[len(u.Changes)-1], "c"), 10, 64)
	return []Change{{Code: finding.ChangeUnconfirmed, key: "rollback " + u.Numbers(" "), epoch: epoch, duration: u.Within, until: u.Until,
		undo: func(doc *cib.Document, now time.Time, h History) (undo, error) { return rollback(doc, u, now, h) }}}
}

// rollback returns the next step of a rollback. It stops the resources that the rollback deletes, reverts the changes,
// or records why they cannot be reverted.
func rollback(doc *cib.Document, u *unconfirmed.Record, now time.Time, h History) (undo, error) {
	waiting := func(condition string) string {
		return u.String() + " was not confirmed in time, but is not rolled back until " + condition +
			". To keep the change, run 'pcs apply --confirm'"
	}
	reverted, err := h.Revert(doc, u)
	if errors.Is(err, unconfirmed.ErrNotInHistory) {
		return undo{warning: waiting("a node that has recorded it is online: " + err.Error())}, nil
	}
	if err != nil {
		return failedRollback(u, err.Error()), nil
	}
	stopmark.Clear(reverted, unownedMarks(doc, stopmark.IDs(doc)))
	if condition := override.Hold(doc, reverted, now); condition != "" { // stop nothing for a rollback that has to wait
		return undo{warning: waiting(condition)}, nil
	}
	step, err := deletion.Next(doc, reverted, stopmark.SparesDependents, now)
	if err != nil {
		return undo{}, err
	}
	switch marked := step.Marked(doc); {
	case step.State == deletion.Ready || step.State == deletion.Unmanaged:
		return undo{after: reverted,
			request: txn.Request{User: "hacluster", Reason: "not confirmed by " + u.Until.Format(time.TimeOnly),
				Command: "pcs undo " + u.Numbers(" "), Undoes: u.Changes, Ops: slices.Concat(unconfirmed.ClearOps(), reverted.AttachedOps())}}, nil
	case step.State == deletion.Failed:
		return failedRollback(u, step.Failure+", so nothing was reverted (to retry, run "+
			"'pcs resource cleanup' and 'pcs undo "+u.Changes[0]+"')"), nil
	case step.State == deletion.Blocked:
		return undo{warning: waiting(report.Quote(step.Stuck) + " can be stopped. See 'pcs why " + step.Stuck[0] + "'")}, nil
	case !slices.Equal(stopmark.IDs(doc), stopmark.IDs(marked)):
		return undo{after: marked, request: txn.Request{Undoes: []string{},
			Command: "stop " + strings.Join(step.Marks, ", ") + " for the rollback of change " + u.Numbers(", ")}}, nil
	}
	return undo{warning: waiting("the cluster has stopped " + report.Quote(step.Marks))}, nil
}

func failedRollback(u *unconfirmed.Record, reason string) undo {
	return undo{request: txn.Request{User: "hacluster", Reason: reason, Ops: u.RollbackFailedOps(reason),
		Command: "change " + u.Numbers(", ") + " was not confirmed and could not be rolled back"}}
}

// unownedMarks returns the resources in marked whose stop mark does not belong to a running command.
func unownedMarks(doc *cib.Document, marked []string) []string {
	if len(marked) == 0 {
		return nil
	}
	ids := slices.Clone(marked)
	for _, r := range override.Records(doc) {
		if r.IsOwned() && r.Kind == override.Disable {
			ids = slices.DeleteFunc(ids, func(id string) bool { return id == r.Target })
		}
	}
	return ids
}

// staleMarks returns a change for the stop marks that no deletion is waiting for. They remain after a rollback has
// failed or was confirmed late, and they can be part of a restored CIB.
func staleMarks(doc *cib.Document, marked []string) []Change {
	ids := unownedMarks(doc, marked)
	if len(ids) == 0 || len(rollbacks(doc)) > 0 {
		return nil
	}
	return []Change{{key: "stop marks", undo: func(doc *cib.Document, _ time.Time, _ History) (undo, error) {
		after := doc.Copy()
		stopmark.Clear(after, ids)
		return undo{after: after, request: txn.Request{Undoes: []string{},
			Command: "end of the stop of " + strings.Join(ids, ", ") + ", because the deletion was cancelled"}}, nil
	}}}
}

// RollbackWarnings returns the warning for the change in doc that awaits confirmation. It returns nil if there is none, or if one
// of the warnings from Change.End is about that change.
func RollbackWarnings(doc *cib.Document, warnings []string) []api.Finding {
	f := api.Finding{Code: string(finding.ChangeUnconfirmed)}
	switch u := unconfirmed.Read(doc); {
	case u == nil:
		return nil
	case u.Failed != "":
		f.Text = u.String() + " was not confirmed in time, and the cluster could not roll it back: " + strings.ReplaceAll(u.Failed, "\n", ". ") +
			". Correct the configuration, then run 'pcs apply --confirm'"
	case strings.Contains(strings.Join(warnings, "\n"), u.String()):
		return nil
	default:
		f.Text = u.String() + " will be rolled back at " + u.Until.Format(time.TimeOnly) + " unless it is confirmed: pcs apply --confirm"
	}
	return []api.Finding{f}
}
