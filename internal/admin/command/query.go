package command

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/admin/tag"
	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// ConfigSection is a part of the configuration that ReadConfig returns.
type ConfigSection string

// The sections of the configuration.
const (
	Alerts        ConfigSection = "alerts"
	Constraints   ConfigSection = "constraints"
	Corosync      ConfigSection = "corosync"
	FencingLevels ConfigSection = "fencing-levels"
	Nodes         ConfigSection = "nodes"
	Properties    ConfigSection = "properties"
	Resources     ConfigSection = "resources"
	Tags          ConfigSection = "tags"
)

// ReadConfig returns a part of the configuration in the form of "pcs ... config --output-format=json".
type ReadConfig struct{ Section ConfigSection }

// Query implements Query.
func (r ReadConfig) Query(ctx context.Context, env Env) (any, error) {
	if r.Section == Corosync {
		_, cluster, err := ReadCorosyncConf(env)
		if err != nil {
			return nil, err
		}
		return json.RawMessage(cluster.JSON()), nil
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	switch now := env.Clock(); r.Section {
	case Alerts:
		return alert.Read(doc, now), nil
	case Constraints:
		return constraint.ReadConstraints(doc, now).Only("").WithoutExpired(), nil
	case FencingLevels:
		return stonith.ReadLevels(doc), nil
	case Nodes:
		return node.Read(doc, now), nil
	case Properties:
		return property.Read(doc, now), nil
	case Resources:
		all, reports := listing.ReadResources(doc, now)
		env.Report(reports...)
		resources, _ := all.Filter(nil).WithoutStonith()
		return resources, nil
	case Tags:
		tags, reports := tag.Read(doc, nil)
		return tags, env.Conclude(reports)
	}
	return nil, fmt.Errorf("unknown configuration section %q", r.Section)
}

var _ = declare(plain, func(r *ReadConfig) Descriptor {
	query := func(name string, section ConfigSection) API {
		// pcs evaluates rules only on request. gpcs always evaluates them, so it accepts and ignores both parameters.
		return endpoint(name, auth.Read, set(&r.Section, section),
			param.Custom("evaluate_expired", api.ParamJSON, nil).Optional(),
			param.Custom("evaluate_rules", api.ParamJSON, nil).Optional())
	}
	return Descriptor{
		API: []API{
			query("alert.get_config_dto", Alerts), query("cluster.get_corosync_conf_struct", Corosync),
			query("cluster_property.get_properties", Properties), query("constraint.get_config", Constraints),
			query("fencing_topology.get_config_dto", FencingLevels), query("node.get_config_dto", Nodes),
			query("resource.get_configured_resources", Resources), query("tag.get_config_dto", Tags),
		},
	}
})

// ListStandards returns the standards of the installed agents.
type ListStandards struct{}

// Query implements Query. The result is a []string.
func (ListStandards) Query(_ context.Context, env Env) (any, error) {
	return env.Agents().Standards(), nil
}

var _ = declare(plain, func(*ListStandards) Descriptor {
	return Descriptor{
		Name:       "resource standards",
		Summary:    "List the supported resource agent standards.",
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		API:        []API{endpoint("resource_agent.list_standards", auth.Read).onlyInV1()},
	}
})

// ListProviders returns the providers of the installed OCF agents.
type ListProviders struct{}

// Query implements Query. The result is a []string.
func (ListProviders) Query(_ context.Context, env Env) (any, error) {
	providers := env.Agents().Providers()
	if len(providers) == 0 {
		return nil, Errorf("NO_AGENTS_FOUND", nil, "No ocf providers")
	}
	return providers, nil
}

var _ = declare(plain, func(*ListProviders) Descriptor {
	return Descriptor{
		Name:       "resource providers",
		Summary:    "List the installed OCF providers.",
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		API:        []API{endpoint("resource_agent.list_ocf_providers", auth.Read).onlyInV1()},
	}
})

// ListAgentTypes returns the types of the installed resource agents.
type ListAgentTypes struct {
	Filter string // "STANDARD", "STANDARD:PROVIDER" or empty
}

// Query implements Query. The result is a []string.
func (r ListAgentTypes) Query(_ context.Context, env Env) (any, error) {
	var types []string
	for _, n := range env.Agents().Resources() {
		if r.Filter == "" || n.Standard == r.Filter || n.Standard+":"+n.Provider == r.Filter {
			types = append(types, n.Type)
		}
	}
	if len(types) == 0 {
		return nil, Errorf("NO_AGENTS_FOUND", nil, "No agents found%s", choose(r.Filter == "", "", " for "+r.Filter))
	}
	slices.SortFunc(types, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	return types, nil
}

var _ = declare(plain, func(r *ListAgentTypes) Descriptor {
	return Descriptor{
		Name:       "resource agents",
		Usage:      "[standard[:provider]]",
		Summary:    "List the installed resource agents, optionally of one standard or provider.",
		Examples:   []string{"ocf:heartbeat"},
		Permission: auth.None,
		ReadOnly:   true,
		Syntax:     Syntax{optionalArg(&r.Filter)},
		API: []API{endpoint("resource_agent.list_agents_for_standard_and_provider", auth.Read,
			param.Text("standard_provider", &r.Filter).Optional()).onlyInV1()},
	}
})

// ResourceRelations returns the tree of the orderings, groups, clones and bundles that involve a resource.
type ResourceRelations struct {
	ID   string
	Full bool // include types and IDs
}

// Query implements Query. The result is a []string of lines.
func (r ResourceRelations) Query(ctx context.Context, env Env) (any, error) {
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

var _ = declare(plain, func(r *ResourceRelations) Descriptor {
	return Descriptor{
		Name:       "resource relations",
		Usage:      "<resource id> [--full]",
		Summary:    "Show a tree of the resources that are related to a resource.",
		Details:    "The tree follows order constraints, groups, clones and bundles.",
		Examples:   []string{"web"},
		Permission: auth.Read, Plan: PlanCIB,
		Syntax: Syntax{arg(&r.ID), accepts(opt.File),
			flag(opt.Full.WithHelp("Include resource types and constraint IDs."), &r.Full)},
		API: []API{endpoint("resource.relations", auth.Read, resourceParam(&r.ID))},
	}
})
