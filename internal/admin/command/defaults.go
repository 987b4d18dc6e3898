package command

import (
	"context"

	"gpcs/internal/admin/defaults"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

func defaultsLine(of defaults.Section, args ...string) Line {
	return pcs("resource", choose(of == defaults.Operations, "op", ""), "defaults").arg(args...)
}

// ReadDefaults returns the sets of resource or operation defaults, including those that have expired.
type ReadDefaults struct{ Of defaults.Section }

// Query implements Query. The result is an defaults.Defaults.
func (r ReadDefaults) Query(ctx context.Context, env Env) (any, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return defaults.Read(doc, r.Of, true, env.Clock()), nil
}

// CreateDefaults creates a set of resource or operation defaults.
type CreateDefaults struct {
	Of            defaults.Section
	Options, Meta edit.Pairs
	Rule          string // optional
	Force         bool
}

// Run implements Change.
func (r CreateDefaults) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return defaults.Create(doc, r.Of, r.Options, r.Meta, r.Rule, r.Force)
	})
}

// CommandLine implements Described.
func (r CreateDefaults) CommandLine() Line {
	return defaultsLine(r.Of, "set", "create").pairs("", r.Options).pairs("meta", r.Meta).
		arg(choose(r.Rule == "", "", "rule"), r.Rule).flag("--force", r.Force)
}

// UpdateDefaults changes resource or operation defaults. An empty value removes a default.
type UpdateDefaults struct {
	Of defaults.Section
	// Set is the ID of the set. If it is nil, the section's only set is changed or created.
	Set  *string
	Meta edit.Pairs
}

// Run implements Change.
func (r UpdateDefaults) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if r.Set == nil {
			return defaults.Update(doc, r.Of, r.Meta)
		}
		return defaults.UpdateSet(doc, r.Of, *r.Set, r.Meta)
	})
}

// CommandLine implements Described.
func (r UpdateDefaults) CommandLine() Line {
	if r.Set == nil {
		return defaultsLine(r.Of, "update").pairs("", r.Meta)
	}
	return defaultsLine(r.Of, "set", "update", *r.Set).pairs("meta", r.Meta)
}

// DeleteDefaults deletes sets of resource or operation defaults.
type DeleteDefaults struct {
	Of   defaults.Section
	Sets []string
}

// Run implements Change.
func (r DeleteDefaults) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return defaults.Delete(doc, r.Of, r.Sets) })
}

// CommandLine implements Described.
func (r DeleteDefaults) CommandLine() Line { return defaultsLine(r.Of, "set", "delete").arg(r.Sets...) }
