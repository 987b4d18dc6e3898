package command

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/admin/tag"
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

// ListStandards returns the standards of the installed agents.
type ListStandards struct{}

// Query implements Query. The result is a []string.
func (ListStandards) Query(_ context.Context, env Env) (any, error) {
	return env.Agents().Standards(), nil
}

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
