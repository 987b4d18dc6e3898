package history

import (
	"cmp"
	"context"
	"fmt"

	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/deletion"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/history"
)

var _ = subcommand.FrontEnd(Undo)

// Undo reverts a change. Unless the request is confirmed, it shows the effect and prompts first.
func Undo(ctx context.Context, c *console.Call, request configcmd.Undo) error {
	// The read returns once this node has the DC's version. A read error is reported later, after any history errors.
	_, unavailable := c.ReadCIB(ctx)
	if unavailable == nil {
		if err := awaitLastCommand(ctx, c, request); err != nil {
			return err
		}
	}
	h, err := readAll(c, history.Change, history.Command)
	if err != nil {
		return err
	}
	cmd, err := commandToUndo(&h, request.Change)
	if err = cmp.Or(err, unavailable); err != nil {
		return err
	}
	s, err := openArchive(c)
	if err != nil {
		return err
	}
	fmt.Fprintf(c.Stdout, "Undo %s\n", h.DescribeChange(cmd.Changes[len(cmd.Changes)-1], c.Clock()))
	if cmd.ActsOutsideCIB {
		c.Report(report.NewWarning("", "Only the command's changes to the CIB are reverted. Its actions on the nodes are not undone"))
	}
	revert := configcmd.RevertChanges{History: &h}
	for _, change := range cmd.Changes {
		before, after, err := s.CIBsAround(change)
		if err != nil {
			return console.Fail("%v", err)
		}
		if before != nil && after != nil && len(stopmark.IDs(before))+len(stopmark.IDs(after)) > 0 {
			c.PrintLines(history.Compare(stopmark.Without(after), stopmark.Without(before), c.Agents().PrivateParameters))
		} else {
			c.PrintLines(change.ReversedDifferences())
		}
		c.Undoes = append(c.Undoes, change.ID)
		revert.Changes = append(revert.Changes, configcmd.RecordedChange{Record: change, Before: before, After: after})
	}
	if c.Plan == nil {
		if yes, err := confirmUndo(ctx, c, revert, request.Confirmed); err != nil || !yes {
			return err
		}
	}
	if err := c.Execute(ctx, revert); err != nil {
		return err
	}
	c.Done("Undone. To restore the change, run 'pcs undo' again")
	return nil
}

// awaitLastCommand waits until this node's history contains the latest CIB change. Otherwise, an undo of the last
// command would revert the command before it. The wait is not required if the user names the change by its ID.
func awaitLastCommand(ctx context.Context, c *console.Call, request configcmd.Undo) error {
	if _, err := openArchive(c); err != nil {
		return err
	}
	if err := flush(ctx, c); err != nil && request.Change == "" {
		return console.Fail("cannot determine the last command, because this node's history is not up to date: %s. "+
			"Find the change with 'pcs history' on another node, then run 'pcs undo <change>' there. Nothing was changed", console.ErrorReason(err))
	}
	return nil
}

// commandToUndo returns the command that made the event with the given ID or, if id is empty, the last command of a
// user. It fails if that command cannot be undone. A command that also acted outside the CIB must be named by its ID.
func commandToUndo(h *history.History, id string) (history.UserCommand, error) {
	cmd, found := h.LastCommand()
	subject := "the last command that changed something"
	if id != "" {
		r, err := h.Find(id)
		if err != nil {
			return cmd, console.Fail("%v", err)
		}
		if cmd, subject = h.CommandOf(r.ID), "the command"; len(cmd.Changes) == 0 {
			return cmd, console.Fail("%s is not a configuration change. Only configuration changes can be undone", id)
		}
	} else if !found {
		return cmd, console.Fail("no change made by a user is recorded on this node")
	}
	const remedy = "To undo an earlier change, find its ID with 'pcs history', then run 'pcs undo <change>'. Nothing was changed"
	line := printable.Line(cmd.First.Command)
	switch {
	case len(cmd.Changes) == 0:
		return cmd, console.Fail("%s, '%s', cannot be undone, because it did not change the CIB configuration. %s", subject, line, remedy)
	case cmd.First.IsRecovered() && id == "":
		return cmd, console.Fail("cannot determine the last command, because its record was lost in a power loss or crash. "+
			"To revert the recovered changes, run 'pcs undo %s'. Nothing was changed", h.Name(cmd.First.ID))
	case cmd.LeavesNothing():
		return cmd, console.Fail("%s, '%s', made no lasting configuration change to undo. %s", subject, line, remedy)
	case cmd.ActsOutsideCIB && id == "":
		return cmd, console.Fail("%s, '%s', also acted on the nodes, which cannot be undone. "+
			"To revert only its changes to the CIB, run 'pcs undo %s'. Nothing was changed", subject, line, h.Name(cmd.First.ID))
	}
	return cmd, nil
}

// confirmUndo prints how the cluster would react to the undo and reports whether to proceed. It prompts the user unless
// confirmed is true.
func confirmUndo(ctx context.Context, c *console.Call, revert configcmd.RevertChanges, confirmed bool) (bool, error) {
	current, err := c.ReadCIB(ctx)
	if err != nil {
		return false, err
	}
	reverted := current.Copy()
	if _, err := revert.Apply(reverted, c.Clock()); err != nil { // the edit reports the warnings
		return false, console.Fail("%v", err)
	}
	effects, err := deletion.Effects(current, reverted, c.Clock())
	if err != nil {
		return false, console.Fail("cannot compute what the cluster would do: %v", err)
	}
	c.PrintLines(effects)
	if len(effects) == 0 {
		fmt.Fprintln(c.Stdout, "No resource would be started, stopped or moved.")
	}
	c.WarnAboutChange(current, reverted)
	if confirmed {
		return true, nil
	}
	if !c.Interactive() {
		return false, console.Fail("cannot prompt for confirmation without a terminal. Add --yes to undo the change. Nothing was changed")
	}
	return c.Confirm(ctx, "the configuration change will be reverted")
}
