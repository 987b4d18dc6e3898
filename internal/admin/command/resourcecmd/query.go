package resourcecmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/listing"
	"gpcs/internal/auth"
)

// ListStandards returns the standards of the installed agents.
type ListStandards struct{}

// Query implements Query. The result is a []string.
func (ListStandards) Query(_ context.Context, env command.Env) (any, error) {
	return env.Agents().Standards(), nil
}

var _ = command.Declare(command.Plain, func(*ListStandards) command.Descriptor {
	return command.Descriptor{
		Name:       "resource standards",
		Summary:    "List the supported resource agent standards.",
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		API:        []command.API{command.NewAPI("resource_agent.list_standards", auth.Read).OnlyInV1()},
	}
})

// ListProviders returns the providers of the installed OCF agents.
type ListProviders struct{}

// Query implements Query. The result is a []string.
func (ListProviders) Query(_ context.Context, env command.Env) (any, error) {
	providers := env.Agents().Providers()
	if len(providers) == 0 {
		return nil, command.Errorf("NO_AGENTS_FOUND", nil, "No ocf providers")
	}
	return providers, nil
}

var _ = command.Declare(command.Plain, func(*ListProviders) command.Descriptor {
	return command.Descriptor{
		Name:       "resource providers",
		Summary:    "List the installed OCF providers.",
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		API:        []command.API{command.NewAPI("resource_agent.list_ocf_providers", auth.Read).OnlyInV1()},
	}
})

// ListAgentTypes returns the types of the installed resource agents.
type ListAgentTypes struct {
	Filter string // "STANDARD", "STANDARD:PROVIDER" or empty
}

// Query implements Query. The result is a []string.
func (r ListAgentTypes) Query(_ context.Context, env command.Env) (any, error) {
	var types []string
	for _, n := range env.Agents().Resources() {
		if r.Filter == "" || n.Standard == r.Filter || n.Standard+":"+n.Provider == r.Filter {
			types = append(types, n.Type)
		}
	}
	if len(types) == 0 {
		return nil, command.Errorf("NO_AGENTS_FOUND", nil, "No agents found%s", command.Choose(r.Filter == "", "", " for "+r.Filter))
	}
	slices.SortFunc(types, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	return types, nil
}

var _ = command.Declare(command.Plain, func(r *ListAgentTypes) command.Descriptor {
	return command.Descriptor{
		Name:       "resource agents",
		Usage:      "[standard[:provider]]",
		Summary:    "List the installed resource agents, optionally of one standard or provider.",
		Examples:   []string{"ocf:heartbeat"},
		Permission: auth.None,
		ReadOnly:   true,
		Syntax:     command.Syntax{command.OptionalArg(&r.Filter)},
		API: []command.API{command.NewAPI("resource_agent.list_agents_for_standard_and_provider", auth.Read,
			param.Text("standard_provider", &r.Filter).Optional()).OnlyInV1()},
	}
})

// ResourceRelations returns the tree of the orderings, groups, clones and bundles that involve a resource.
type ResourceRelations struct {
	ID   string
	Full bool // include types and IDs
}

// Query implements Query. The result is a []string of lines.
func (r ResourceRelations) Query(ctx context.Context, env command.Env) (any, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	lines, reports := listing.ResourceRelations(doc, r.ID, r.Full)
	if reports.Failed() {
		return nil, env.Conclude(reports)
	}
	return lines, nil
}

var _ = command.Declare(command.Plain, func(r *ResourceRelations) command.Descriptor {
	return command.Descriptor{
		Name:       "resource relations",
		Usage:      "<resource id> [--full]",
		Summary:    "Show a tree of the resources that are related to a resource.",
		Details:    "The tree follows order constraints, groups, clones and bundles.",
		Examples:   []string{"web"},
		Permission: auth.Read, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Accepts(opt.File),
			command.Flag(opt.Full.WithHelp("Include resource types and constraint IDs."), &r.Full)},
		API: []command.API{command.NewAPI("resource.relations", auth.Read, command.ResourceParam(&r.ID))},
	}
})
