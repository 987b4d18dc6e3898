package stonith

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/fence"
	"gpcs/internal/fence/ledger"
)

func newLedger() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith ledger",
		Usage:      "[--verify]",
		Summary:    "Show each fencing action and how its success was verified.",
		Syntax:     command.Options(opt.Verify.WithHelp("Check that no record was altered or removed.")),
		Examples:   []string{"--verify"},
		Permission: auth.Super,
		ReadOnly:   true,
		NotInPcs:   true,
	}, subcommand.WithoutArgs(showLedger))
}

// ledgerHint is appended to the error if ledger verification fails.
const ledgerHint = "\nFencing does not depend on the ledger. Compare with 'pcs stonith ledger' on the other nodes."

// showLedger implements "pcs stonith ledger". It merges this node's ledger file with the records in the CIB. If the CIB
// cannot be read, it warns and shows only the file. It fails if the file is also empty, unless the cluster is stopped.
func showLedger(ctx context.Context, c *console.Call) error {
	own, bad, err := ledger.Load(c.Root)
	if err != nil {
		return console.Fail("unable to read this node's fencing ledger: %v", err)
	}
	var shared []fence.Record
	doc, err := c.ReadCIB(ctx)
	switch {
	case err == nil:
		shared = fence.Records(doc)
	case len(own) == 0 && !console.Stopped(c.LocalState(ctx)):
		return err
	default:
		c.Report(report.NewWarning("", "only this node's ledger was read: "+err.Error()))
	}
	list := fence.Merge(own, shared)
	for _, r := range list {
		fmt.Fprintln(c.Stdout, ledgerLine(r))
	}
	if !c.Has("--verify") {
		return nil
	}
	changed, differ := fence.Differ(own, shared)
	switch err := fence.Verify(list); {
	case err != nil:
		return console.Fail("fencing ledger verification failed: %v%s", err, ledgerHint)
	case differ:
		return console.Fail("fencing ledger verification failed: record %s (%s of %s) differs between %s and the CIB%s",
			changed.ID, changed.Action, changed.Target, ledger.File(c.Root), ledgerHint)
	case bad > 0:
		return console.Fail("fencing ledger verification failed: %d lines of %s cannot be read%s", bad, ledger.File(c.Root), ledgerHint)
	}
	fmt.Fprintf(c.Stdout, "%d records, the chain is whole\n", len(list)) // scripts match "records" for any count
	return nil
}

// ledgerLine formats a ledger record, with its proof or the reason for its failure.
func ledgerLine(r fence.Record) string {
	at := time.UnixMilli(r.CompletedMS).Format("2006-01-02 15:04:05.000")
	switch {
	case r.Action == fence.Leave:
		return fmt.Sprintf("%s %s %s (%.12s)", at, r.Target, r.Proof, r.Hash)
	case r.State == fence.Success:
		return fmt.Sprintf("%s %s of %s: %s; device %s by %s (%.12s)", at, r.Action, r.Target, r.Proof, cmp.Or(r.Device, "none"), r.Delegate, r.Hash)
	}
	return fmt.Sprintf("%s %s of %s failed: %s (%.12s)", at, r.Action, r.Target, r.Reason, r.Hash)
}
