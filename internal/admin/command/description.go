package command

import (
	"context"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// SetDescription sets the description of a CIB element. An empty text removes the description.
type SetDescription struct{ ID, Text string }

// Run implements Change.
func (r SetDescription) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return edit.SetDescription(doc, r.ID, r.Text) })
}
