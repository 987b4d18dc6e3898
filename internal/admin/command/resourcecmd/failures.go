package resourcecmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/status"
)

// ListFailures returns the last failure of each resource on each node, with its output.
type ListFailures struct {
	ID   string // a resource with its members; empty for all resources
	Node string // empty for all nodes
}

// Query implements Query. It returns the same result as Read.
func (r ListFailures) Query(ctx context.Context, env command.Env) (any, error) {
	return r.Read(ctx, env)
}

var _ = command.Declare(command.Plain, func(r *ListFailures) command.Descriptor {
	return command.Descriptor{
		Name:    "resource failure show",
		Usage:   "[<resource id>] [node=<node>] [--output-format text|json]",
		Summary: "Show the last failure of each resource on each node, with its output.",
		Details: "The output consists of the last lines that the agent or systemd unit printed or logged, with " +
			"secrets masked. 'cleanup' and 'refresh' remove it together with the failure.",
		Examples:   []string{"", "web node=node1"},
		Permission: auth.Read, Plan: command.PlanCIB, Default: true, NotInPcs: true, Prose: true,
		Syntax: command.Syntax{command.Irregular(0, r.parse, nil), command.Accepts(opt.File, opt.TextOrJSON)},
		API: []command.API{command.NewAPI("resource.get_failures", auth.Read,
			command.AsResource(param.Text("resource_id", &r.ID)).Optional(), command.OptionalNodeParam(&r.Node))},
	}
})

func (r *ListFailures) parse(_ context.Context, in *command.Input) error {
	id, options, err := grammar.ResourceAndOptions(in.Args, "node")
	r.ID, r.Node = id, options["node"]
	return err
}

// Read returns the failures, oldest first.
func (r ListFailures) Read(ctx context.Context, env command.Env) ([]status.Failure, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return selectFailures(doc, r.ID, r.Node)
}

// selectFailures returns the failures of a resource and its members on a node. An empty id or node selects all.
func selectFailures(doc *cib.Document, id, node string) ([]status.Failure, error) {
	failures := status.ReadFailures(doc)
	if node != "" {
		named := func(e *cib.Element) bool { return strings.EqualFold(cib.NodeName(e), node) }
		if !slices.ContainsFunc(slices.Concat(cib.Nodes(doc), cib.NodeStates(doc)), named) {
			return nil, command.Errorf("NODE_NOT_FOUND", nil, "node '%s' does not exist. Run 'pcs status nodes' to list the nodes", node)
		}
		failures = slices.DeleteFunc(failures, func(f status.Failure) bool { return !strings.EqualFold(f.Node, node) })
	}
	if id == "" {
		return failures, nil
	}
	ids, resource := []string{id}, cib.FindResource(doc, id)
	if resource != nil {
		for _, primitive := range cib.Primitives(resource) {
			ids = append(ids, cib.ID(primitive))
		}
	}
	failures = slices.DeleteFunc(failures, func(f status.Failure) bool {
		implicit := cib.IsTag(resource, "bundle") && strings.HasPrefix(f.Resource, id+"-") && cib.FindResource(doc, f.Resource) == nil
		return !implicit && !slices.Contains(ids, f.Resource)
	})
	if resource == nil && len(failures) == 0 {
		return nil, command.Errorf("ID_NOT_FOUND", nil, "resource '%s' does not exist. Run 'pcs resource' to list the resources", id)
	}
	return failures, nil
}
