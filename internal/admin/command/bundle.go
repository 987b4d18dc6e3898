package command

import (
	"context"

	"gpcs/internal/admin/bundle"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// EditBundle creates or changes a bundle.
type EditBundle struct {
	ID    string
	Parts bundle.Parts
	// Create creates the bundle. Reset replaces all of its options. If neither is set, the given options are changed.
	Create, Reset bool
	Wait          Wait
}

// Run implements Change.
func (r EditBundle) Run(ctx context.Context, env Env) error {
	apply := bundle.Reset
	switch {
	case r.Create:
		apply = bundle.Create
	case !r.Reset:
		return r.Wait.afterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
			return bundle.Update(doc, r.ID, r.Parts)
		})
	}
	if err := env.EditCIB(ctx, func(doc *cib.Document) report.List { return apply(doc, r.ID, r.Parts) }); err != nil {
		return err
	}
	return r.Wait.Await(ctx, env, []string{r.ID}, r.Parts.Starts())
}
