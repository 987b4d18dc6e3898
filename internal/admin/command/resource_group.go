package command

import (
	"context"

	"gpcs/internal/admin/idempotent"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/tag"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// AddToGroup moves resources into a group, and creates the group if necessary.
type AddToGroup struct {
	IDs      []string
	Position resource.GroupPosition
	Wait     Wait
	// IfMissing skips the resources that are already in the group at the requested position.
	IfMissing bool
}

// Run implements Change.
func (r AddToGroup) Run(ctx context.Context, env Env) error {
	return r.Wait.AfterEdit(ctx, env, r.IDs, func(doc *cib.Document) report.List {
		ids := r.IDs
		if r.IfMissing {
			if ids = idempotent.MissingFromGroup(doc, ids, r.Position); len(ids) == 0 {
				return nil
			}
		}
		return resource.AddToGroup(doc, ids, r.Position)
	})
}

// CommandLine implements Described.
func (r AddToGroup) CommandLine() Line {
	return pcs("resource", "group", "add", r.Position.Group).arg(r.IDs...).adjacentTo(r.Position.Adjacent, r.Position.After).wait(r.Wait)
}

// RemoveFromGroup moves resources out of a group. If IDs is empty, it dissolves the group.
type RemoveFromGroup struct {
	Group string
	IDs   []string
	Wait  Wait
}

// Run implements Change.
func (r RemoveFromGroup) Run(ctx context.Context, env Env) error {
	return r.Wait.AfterEdit(ctx, env, nil, func(doc *cib.Document) report.List { return resource.Ungroup(doc, r.Group, r.IDs) })
}

// CommandLine implements Described.
func (r RemoveFromGroup) CommandLine() Line {
	return pcs("resource", "group", "remove", r.Group).arg(r.IDs...).wait(r.Wait)
}

// CloneResource puts a resource or a group into a clone.
type CloneResource struct {
	ID    string
	Clone resource.Clone
	Force bool
	Wait  Wait
	// IfMissing accepts an existing clone that has the requested settings.
	IfMissing bool
}

// Run implements Change.
func (r CloneResource) Run(ctx context.Context, env Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		if r.IfMissing && idempotent.IsClonedAs(doc, r.ID, r.Clone) {
			return nil
		}
		if out := resource.Cloneable(doc, r.ID); out.Failed() {
			return out
		}
		var loaded report.List
		out := resource.CloneResource(doc, r.ID, r.Clone, func(name metadata.Name) metadata.Agent {
			agent, reports := LoadAgent(ctx, env, name, report.Force, r.Force)
			loaded = append(loaded, reports...)
			return agent
		}, r.Force)
		if loaded.Failed() {
			return loaded.MarkFatal()
		}
		return append(loaded, out...)
	})
}

// CommandLine implements Described.
func (r CloneResource) CommandLine() Line {
	return pcs("resource", choose(r.Clone.Promotable, "promotable", "clone"), r.ID, r.Clone.ID).
		pairs("meta", r.Clone.Meta).flag("--force", r.Force).wait(r.Wait)
}

// UncloneResource removes the clone around a resource or a group.
type UncloneResource struct {
	ID   string
	Wait Wait
}

// Run implements Change.
func (r UncloneResource) Run(ctx context.Context, env Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List { return resource.Unclone(doc, r.ID) })
}

// CommandLine implements Described.
func (r UncloneResource) CommandLine() Line { return pcs("resource", "unclone", r.ID).wait(r.Wait) }

// CreateTag creates a tag.
type CreateTag struct {
	ID         string
	References []string
}

// Run implements Change.
func (r CreateTag) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return tag.Create(doc, r.ID, r.References) })
}

// CommandLine implements Described.
func (r CreateTag) CommandLine() Line { return pcs("tag", "create", r.ID).arg(r.References...) }

// DeleteTags deletes tags.
type DeleteTags struct{ IDs []string }

// Run implements Change.
func (r DeleteTags) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return tag.Delete(doc, r.IDs) })
}

// CommandLine implements Described.
func (r DeleteTags) CommandLine() Line { return pcs("tag", "remove").arg(r.IDs...) }

// UpdateTag changes the list of resources in a tag.
type UpdateTag struct {
	ID     string
	Change tag.Change
}

// Run implements Change.
func (r UpdateTag) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return tag.Update(doc, r.ID, r.Change) })
}

// CommandLine implements Described.
func (r UpdateTag) CommandLine() Line {
	c := r.Change
	return pcs("tag", "update", r.ID).section("add", c.Add...).section("remove", c.Remove...).adjacentTo(c.Adjacent, !c.Before)
}
