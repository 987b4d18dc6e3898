package console

import (
	"context"
	"errors"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
)

// CheckEdit implements command.Env.
func (c *Call) CheckEdit(ctx context.Context, edit command.Edit) error {
	old, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	edited := old.Copy()
	if reports := c.withValidation(c.protectingLinks(ctx, edit))(edited); reports.Failed() {
		return c.Conclude(reports)
	}
	diff := cib.Diff(old, edited)
	if c.Plan != nil || c.Offline() || cib.DiffEmpty(diff) || UserName() == "root" { // ACLs do not apply to root
		return nil
	}
	daemon, err := c.Cluster()
	if err != nil {
		return err
	}
	// Return only an ACL denial. Ignore other errors, such as a daemon without this endpoint: the actual write is
	// checked again.
	err = daemon.CheckChange(ctx, txn.Request{Base: old.Base(), Ops: []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(diff))}}})
	if errors.Is(err, cibacl.ErrDenied) {
		return c.pushError(err)
	}
	return nil
}

// ChangeSummary implements command.Env.
func (c *Call) ChangeSummary() string { return c.edits.summary() }

func (c *Call) pushError(err error) error {
	return command.Errorf("CIB_PUSH_ERROR", report.Payload{"reason": ErrorReason(err)}, "Unable to update cib\n%s\n%s", ErrorReason(err), c.edits.summary())
}
