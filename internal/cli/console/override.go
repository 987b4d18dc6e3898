package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/strict"
)

// expiriesToSend returns the expiry times (--for) that an edit sets or cancels. It fails if the cluster might ignore
// one of them.
func (c *Call) expiriesToSend(ctx context.Context, old, edited *cib.Document) ([]override.Expiry, error) {
	expiries, records := override.RequestedExpiries(edited), override.Records(old)
	if len(expiries) == 0 || expiries[0].Step != "" {
		return expiries, nil
	}
	changesRecord := slices.ContainsFunc(expiries, func(x override.Expiry) bool { return findRecord(records, x) >= 0 })
	obstacle := ""
	if c.OnRemoteNode() {
		obstacle = "this is a remote node. Run the command on a cluster node"
	}
	switch {
	case changesRecord && c.ConfirmWithin > 0:
		obstacle = "a rollback would not restore the previous expiry time. Run the command without --confirm-within"
	case obstacle == "":
		return expiries, nil
	case !changesRecord && !slices.ContainsFunc(expiries, func(x override.Expiry) bool { return x.Seconds > 0 }):
		return nil, nil // the edit only cancels expiries that are not visible here, possibly because of ACLs
	}
	return nil, command.Errorf(command.CodeCannotExpire, nil, "unable to set or cancel an expiry: %s. %s", obstacle, c.edits.summary())
}

func findRecord(records []override.Record, x override.Expiry) int {
	return slices.IndexFunc(records, func(r override.Record) bool { return r.OverrideTarget == x.OverrideTarget })
}

// expiryReports returns a report for each expiry that the command has set. It reads the records back, because the DC's
// clock determines the time.
func (c *Call) expiryReports(ctx context.Context, expiries []override.Expiry) report.List {
	expiries = slices.DeleteFunc(slices.Clone(expiries), func(x override.Expiry) bool { return x.Seconds == 0 })
	if len(expiries) == 0 {
		return nil
	}
	doc, err := LiveCIB(ctx, c)
	if err != nil || doc.Find("status") == nil { // the change was made, but this user cannot check it
		return nil
	}
	var out report.List
	records := override.Records(doc)
	for _, x := range expiries {
		subject := override.Describe(x.OverrideTarget)
		if i := findRecord(records, x); i >= 0 {
			out = append(out, report.NewInfo("OVERRIDE_EXPIRES", fmt.Sprintf("The %s ends in %s, at %s", subject,
				strict.FormatDuration(records[i].Duration), records[i].Until.In(c.Clock().Location()).Format(time.DateTime))))
		}
	}
	return out
}

// changeOps returns the CIB operations that apply a diff and set or cancel its expiry times.
func changeOps(diff *cib.Element, expiries []override.Expiry) []cib.Op {
	ops := []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(diff))}}
	for _, x := range expiries {
		ops = append(ops, x.Op())
	}
	return ops
}
