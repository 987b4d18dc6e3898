package command

import (
	"context"

	"gpcs/internal/admin/alert"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

func (l Line) alert(a alert.Args) Line {
	return l.pairs("", a.Plain).pairs("options", a.Options).pairs("meta", a.Meta)
}

// CreateAlert creates an alert.
type CreateAlert struct{ Alert alert.Args }

// Run implements Change.
func (r CreateAlert) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.Create(doc, r.Alert)
	})
}

// CommandLine implements Described.
func (r CreateAlert) CommandLine() Line {
	return pcs("alert", "create").alert(r.Alert)
}

// UpdateAlert changes an alert. An empty value removes a setting.
type UpdateAlert struct {
	ID    string
	Alert alert.Args
}

// Run implements Change.
func (r UpdateAlert) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.Update(doc, r.ID, r.Alert)
	})
}

// CommandLine implements Described.
func (r UpdateAlert) CommandLine() Line {
	return pcs("alert", "update", r.ID).alert(r.Alert)
}

// DeleteAlerts deletes alerts.
type DeleteAlerts struct{ IDs []string }

// Run implements Change.
func (r DeleteAlerts) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.Delete(doc, r.IDs)
	})
}

// CommandLine implements Described.
func (r DeleteAlerts) CommandLine() Line {
	return pcs("alert", "remove").arg(r.IDs...)
}

// AddRecipient adds a recipient to an alert.
type AddRecipient struct {
	AlertID        string
	Recipient      alert.Args
	AllowSameValue bool
}

// Run implements Change.
func (r AddRecipient) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.AddRecipient(doc, r.AlertID, r.Recipient, r.AllowSameValue)
	})
}

// CommandLine implements Described.
func (r AddRecipient) CommandLine() Line {
	return pcs("alert", "recipient", "add", r.AlertID).alert(r.Recipient).flag("--force", r.AllowSameValue)
}

// UpdateRecipient changes a recipient. An empty value removes a setting.
type UpdateRecipient struct {
	ID             string
	Recipient      alert.Args
	AllowSameValue bool
}

// Run implements Change.
func (r UpdateRecipient) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.UpdateRecipient(doc, r.ID, r.Recipient, r.AllowSameValue)
	})
}

// CommandLine implements Described.
func (r UpdateRecipient) CommandLine() Line {
	return pcs("alert", "recipient", "update", r.ID).alert(r.Recipient).flag("--force", r.AllowSameValue)
}

// DeleteRecipients deletes recipients of alerts.
type DeleteRecipients struct{ IDs []string }

// Run implements Change.
func (r DeleteRecipients) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.DeleteRecipients(doc, r.IDs)
	})
}

// CommandLine implements Described.
func (r DeleteRecipients) CommandLine() Line {
	return pcs("alert", "recipient", "remove").arg(r.IDs...)
}
