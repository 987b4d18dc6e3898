package command

import (
	"context"

	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AddOperation adds an operation to a resource or a fence device.
type AddOperation struct {
	ID        string
	Operation edit.Pairs // has a "name"
	// Replaces is the ID of the operation that the new one replaces, or empty.
	Replaces string
	Stonith  bool
	Force    bool
}

// Run implements Change.
func (r AddOperation) Run(ctx context.Context, env Env) error {
	agents := OptionalAgents(ctx, env)
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if r.Replaces != "" {
			return resource.ReplaceOperation(doc, r.ID, r.Replaces, r.Operation, agents, r.Stonith, r.Force)
		}
		return resource.AddOperation(doc, r.ID, r.Operation, agents, r.Stonith, r.Force)
	})
}

// CommandLine implements Described.
func (r AddOperation) CommandLine() Line {
	if r.Replaces != "" {
		return UpdateResource{ID: r.ID, Stonith: r.Stonith, Operations: []edit.Pairs{r.Operation}, Force: r.Force}.CommandLine()
	}
	name, _ := r.Operation.Get("name")
	return pcs(commandGroup(r.Stonith), "op", "add", r.ID, name).pairs("", r.Operation.Without("name")).flag("--force", r.Force)
}
