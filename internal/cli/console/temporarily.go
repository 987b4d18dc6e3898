package console

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
)

// Temporarily applies the edit set, calls during, and then applies the edit unset. It applies unset even if ctx is
// canceled by a signal. If this process exits before that, or its node is lost, the DC undoes set.
//
// Temporarily does not return the outcome of during. The caller reports it afterwards, when the change has been rolled
// back.
func (c *Call) Temporarily(ctx context.Context, set, unset command.Edit, during func()) error {
	if err := c.EditCIB(ctx, c.withStep(set, override.Claim)); err != nil && ctx.Err() == nil {
		return err
	}
	if ctx.Err() == nil {
		c.edits.temporary = true
		during()
		c.edits.temporary = false
	}
	// Roll back even after a cancellation, because the interrupted request may have been applied.
	if err := c.EditCIB(context.WithoutCancel(ctx), c.withStep(unset, override.Release)); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return Fail("interrupted; the command's temporary change was rolled back")
	}
	return nil
}

// withStep returns edit, with a step for the record of this command's overrides. A dry run has no such record.
func (c *Call) withStep(edit command.Edit, step override.Step) command.Edit {
	if c.Plan != nil {
		return edit
	}
	return func(doc *cib.Document) report.List {
		override.RequestExpiry(doc, override.Expiry{Step: step})
		return edit(doc)
	}
}
