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
	if err := c.editWithStep(ctx, set, override.Claim); err != nil && ctx.Err() == nil {
		return err
	}
	var claimed []override.Record
	if doc, err := c.ReadCIB(ctx); err == nil { // otherwise unset applies in full
		claimed = override.Owned(doc)
	}
	if ctx.Err() == nil {
		c.edits.temporary = true
		during()
		c.edits.temporary = false
	}
	unset = keepingTakenOver(unset, claimed)
	// Roll back even after a cancellation, because the interrupted request may have been applied.
	if err := c.editWithStep(context.WithoutCancel(ctx), unset, override.Release); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return Fail("interrupted; the command's temporary change was rolled back")
	}
	return nil
}

// keepingTakenOver wraps unset so that it keeps the overrides that another command has set in the meantime.
func keepingTakenOver(unset command.Edit, claimed []override.Record) command.Edit {
	return func(doc *cib.Document) (out report.List) {
		kept := override.KeepTakenOver(doc, claimed, func() { out = unset(doc) })
		for _, t := range kept {
			out = append(out, report.NewWarning("OVERRIDE_TAKEN_OVER",
				"The "+override.Describe(t)+" stays in effect, because another command has set it in the meantime"))
		}
		return out
	}
}

// editWithStep applies edit, with a step for the record of this command's overrides. A dry run has no such record.
func (c *Call) editWithStep(ctx context.Context, edit command.Edit, step override.Step) error {
	if c.Plan != nil {
		return c.EditCIB(ctx, edit)
	}
	undoes := c.Undoes
	c.Undoes = nil // only the lasting edit of an undo reverts a change
	defer func() { c.Undoes = undoes }()
	return c.EditCIB(ctx, func(doc *cib.Document) report.List {
		override.RequestExpiry(doc, override.Expiry{Step: step})
		return edit(doc)
	})
}
