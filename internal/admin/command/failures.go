package command

import (
	"context"
	"slices"
	"strings"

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
func (r ListFailures) Query(ctx context.Context, env Env) (any, error) { return r.Read(ctx, env) }

var _ = declare(plain, func(r *ListFailures) Descriptor {
	return Descriptor{API: []API{
		endpoint("resource.get_failures", auth.Read,
			asResource(param.Text("resource_id", &r.ID)).Optional(), optionalNodeParam(&r.Node)),
	}}
})

// Read returns the failures, oldest first.
func (r ListFailures) Read(ctx context.Context, env Env) ([]status.Failure, error) {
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
			return nil, Errorf("NODE_NOT_FOUND", nil, "node '%s' does not exist. Run 'pcs status nodes' to list the nodes", node)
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
		return nil, Errorf("ID_NOT_FOUND", nil, "resource '%s' does not exist. Run 'pcs resource' to list the resources", id)
	}
	return failures, nil
}
