package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/history"
)

// requireConfirmation marks edited so that the cluster rolls the edit back unless it is confirmed within
// c.ConfirmWithin. It fails if another command's change is still awaiting confirmation.
func (c *Call) requireConfirmation(old, edited *cib.Document) error {
	previous := unconfirmed.Read(old)
	// Status warnings show this command line, so also mask the parameters that agent metadata marks as secret.
	// HistoryLine does not mask those.
	secrets := redact.FromCIB(edited, c.Agents().PrivateParameters)
	u := unconfirmed.Record{Within: c.ConfirmWithin, Until: c.Clock().Add(c.ConfirmWithin), Command: secrets.Command(c.HistoryLine)}
	switch {
	case previous == nil || previous.Failed != "":
	case c.unconfirmed == nil || !slices.Equal(previous.Changes, c.unconfirmed.Changes):
		return Fail("%s is awaiting confirmation. Check the result, then run 'pcs apply --confirm' to keep it or 'pcs undo' to roll it back. "+
			"%s", previous, c.edits.summary())
	default: // this command edits more than once
		u.Changes = previous.Changes
	}
	u.Changes = append(slices.Clone(u.Changes), fmt.Sprintf("c%d", old.Version().Epoch+1))
	unconfirmed.Write(edited, &u)
	return nil
}

// undoesUnconfirmed reports whether this command reverts all changes in doc that await confirmation.
func (c *Call) undoesUnconfirmed(doc *cib.Document) bool {
	u := unconfirmed.Read(doc)
	return u != nil && !slices.ContainsFunc(u.Changes, func(change string) bool {
		return !slices.ContainsFunc(c.Undoes, func(id string) bool { return history.Short(id) == change })
	})
}

// Unconfirmed returns this command's change that awaits confirmation, or nil if there is none.
func (c *Call) Unconfirmed() *unconfirmed.Record { return c.unconfirmed }

// ConfirmChange confirms the change that awaits confirmation, so that the cluster keeps it, and returns that change.
// If id is not empty, it must name that change. A retry confirms only the change that the first attempt found.
func (c *Call) ConfirmChange(ctx context.Context, id string) (*unconfirmed.Record, error) {
	for range conflictRetries {
		doc, err := LiveCIB(ctx, c)
		if err != nil {
			return nil, err
		}
		u, err := command.AwaitingConfirmation(doc, id)
		if err != nil {
			return nil, err
		}
		if len(u.Changes) > 0 {
			id = u.Changes[0]
		}
		daemon, err := c.Cluster()
		if err != nil {
			return nil, err
		}
		_, err = daemon.Change(ctx, txn.Request{ID: RandomID(), Client: "cibadmin", User: UserName(), Command: c.HistoryLine, Reason: c.Reason(), Base: doc.Base(),
			Ops: unconfirmed.ClearOps()})
		deadline := u.Until.In(c.Clock().Location()).Format(time.TimeOnly)
		switch {
		case err == nil:
			return u, nil
		case errors.Is(err, cib.ErrConflict):
		case wasRefused(err):
			return nil, Fail("%s could not be confirmed and will be rolled back at %s: %s", u, deadline, ErrorReason(err))
		default:
			return nil, Fail("%s may or may not be confirmed: %s. If 'pcs status' still shows it, it will be rolled back at %s",
				u, ErrorReason(err), deadline)
		}
	}
	return nil, Fail("the configuration was changed concurrently %d times in a row, so nothing was confirmed. Try again", conflictRetries)
}
