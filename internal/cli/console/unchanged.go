package console

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/warning"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// recordUnchanged notes that an edit has found nothing to change in doc; see ConcludeUnchanged.
func (c *Call) recordUnchanged(ctx context.Context, doc *cib.Document) {
	state, err := c.LocalState(ctx)
	if r, ok := warning.AboutUnchanged(doc, state.View); err == nil && ok {
		c.edits.unchanged = &r
	}
}

// ConcludeUnchanged ends a successful command that only edits the CIB. If the command has changed nothing in a CIB that may be
// outdated, it prints a warning or returns an error.
func (c *Call) ConcludeUnchanged() error {
	switch r := c.edits.unchanged; {
	case r == nil || c.edits.applied:
	case r.Severity == report.Error:
		return command.Errorf(r.Code, nil, "%s", r.Text)
	default:
		c.Report(*r)
	}
	return nil
}
