package library

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
)

// agentCommands returns the commands that query agent metadata. The commands that are only in API v1 supply the forms
// of pcs-web-ui. They name an agent with one string, such as "ocf:heartbeat:IPaddr2", whereas API v2 names it in parts.
func agentCommands() []Command {
	const search = "describe? search?"
	return inV1(auth.Read, []Command{
		{Name: "resource_agent.get_agents_list", direct: listAgents},
		{Name: "resource_agent.get_agent_metadata", Params: "agent_name", direct: describeAgent},
		{Name: "resource_agent.list_agents", OnlyV1: true, Params: search, direct: listFullAgents(catalog.Finder.Resources)},
		{Name: "resource_agent.describe_agent", OnlyV1: true, Params: "agent_name", direct: describeFullAgent("")},
		{Name: "stonith_agent.list_agents", OnlyV1: true, Params: search, direct: listFullAgents(fenceAgents)},
		{Name: "stonith_agent.describe_agent", OnlyV1: true, Params: "agent_name", direct: describeFullAgent("stonith:")},
		{Name: "resource_agent.list_standards", OnlyV1: true, decode: constant(command.ListStandards{})},
		{Name: "resource_agent.list_ocf_providers", OnlyV1: true, decode: constant(command.ListProviders{})},
		{Name: "resource_agent.list_agents_for_standard_and_provider", OnlyV1: true, Params: "standard_provider?",
			decode: func(p *params) command.Request { return command.ListAgentTypes{Filter: p.text("standard_provider")} }},
	})
}

func fenceAgents(f catalog.Finder) []metadata.Name {
	var names []metadata.Name
	for _, fence := range f.Fence() {
		names = append(names, metadata.Name{Standard: "stonith", Type: fence})
	}
	return names
}

// listFullAgents returns a command that lists the agents whose names contain the parameter "search". The list includes
// each agent's metadata if the parameter "describe" is true.
func listFullAgents(find func(catalog.Finder) []metadata.Name) directFunc {
	return func(ctx context.Context, root paths.Root, p *params) (any, error) {
		finder, list := catalog.Finder{Root: root}, []map[string]any{}
		search := strings.ToLower(p.text("search"))
		for _, name := range find(finder) {
			if !strings.Contains(strings.ToLower(name.String()), search) {
				continue
			}
			agent := metadata.Agent{Name: name}
			if p.isTrue("describe") {
				m, err := finder.Metadata(ctx, name)
				if err != nil {
					continue // like pcs, skip an agent without metadata, which is unusable
				}
				agent = m
			}
			list = append(list, fullAgent(agent, p.isTrue("describe")))
		}
		return list, nil
	}
}

func describeFullAgent(standard string) directFunc {
	return func(ctx context.Context, root paths.Root, p *params) (any, error) {
		text := p.id("agent_name")
		if p.err != nil {
			return nil, nil
		}
		name, err := metadata.ParseName(standard + strings.TrimPrefix(text, standard))
		if err != nil {
			return nil, command.Errorf("INVALID_RESOURCE_AGENT_NAME", report.Payload{"name": text},
				"Invalid resource agent name '%s'. Use standard:provider:type when standard is 'ocf' or standard:type otherwise.", text)
		}
		m, err := metadataOf(ctx, root, name)
		if err != nil {
			return nil, err
		}
		return fullAgent(m, true), nil
	}
}

// fullAgent returns an agent in the format of the older pcs commands in API v1. hasMetadata is true if the agent's
// metadata has been loaded.
func fullAgent(a metadata.Agent, hasMetadata bool) map[string]any {
	dto := agentDTO(a)
	dto["name"], dto["standard"], dto["provider"], dto["type"] = a.Name.String(), a.Name.Standard, orNull(a.Name.Provider), a.Name.Type
	for i, p := range a.Parameters { // pcs-web-ui rejects null for these fields
		parameter := dto["parameters"].([]map[string]any)[i]
		parameter["shortdesc"], parameter["longdesc"] = p.ShortDesc, p.LongDesc
		if p.Enum == nil {
			delete(parameter, "enum_values")
		}
	}
	actions, operations := []map[string]any{}, []map[string]any{}
	for _, o := range a.Actions {
		actions = append(actions, fullAction(metadata.Operation{Name: o.Name, Interval: o.Interval, Timeout: o.Timeout, Role: o.Role, StartDelay: o.StartDelay,
			CheckLevel: strings.TrimPrefix(o.Depth, "0")}, o.Automatic, o.OnTarget))
	}
	if hasMetadata {
		for _, o := range a.DefaultOperations(false) {
			operations = append(operations, fullAction(o, false, false))
		}
	}
	dto["actions"], dto["default_actions"] = actions, operations
	return dto
}

func fullAction(o metadata.Operation, automatic, onTarget bool) map[string]any {
	return map[string]any{"name": o.Name, "interval": orNull(o.Interval), "timeout": orNull(o.Timeout), "role": orNull(o.Role),
		"start-delay": orNull(o.StartDelay), "OCF_CHECK_LEVEL": orNull(o.CheckLevel), "automatic": automatic, "on_target": onTarget}
}

type agentName struct {
	Standard string  `json:"standard"`
	Provider *string `json:"provider"`
	Type     string  `json:"type"`
}

func nameOf(n metadata.Name) agentName {
	return agentName{Standard: n.Standard, Provider: orNull(n.Provider), Type: n.Type}
}

// orNull returns a pointer to s, or nil (JSON null) if s is empty.
func orNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func listAgents(_ context.Context, root paths.Root, _ *params) (any, error) {
	finder, names := catalog.Finder{Root: root}, []agentName{}
	for _, n := range slices.Concat(finder.Resources(), fenceAgents(finder)) {
		names = append(names, nameOf(n))
	}
	slices.SortStableFunc(names, func(a, b agentName) int { return cmp.Compare(a.Standard, b.Standard) })
	return map[string]any{"names": names}, nil
}

func describeAgent(ctx context.Context, root paths.Root, p *params) (any, error) {
	object, _ := p.values["agent_name"].(map[string]any)
	nested := &params{values: object}
	name := metadata.Name{Standard: nested.id("standard"), Provider: nested.text("provider"), Type: nested.id("type")}
	if nested.err != nil {
		p.wrongType("agent_name", "standard, provider and type")
		return nil, nil
	}
	m, err := metadataOf(ctx, root, name)
	if err != nil {
		return nil, err
	}
	return agentDTO(m), nil
}

// metadataOf returns an agent's metadata or a *command.Error.
func metadataOf(ctx context.Context, root paths.Root, name metadata.Name) (metadata.Agent, error) {
	m, err := catalog.Finder{Root: root}.Metadata(ctx, name)
	if err != nil {
		return m, command.Errorf("UNABLE_TO_GET_AGENT_METADATA", report.Payload{"agent": name.String(), "reason": err.Error()},
			"Agent '%s' is not installed or does not provide valid metadata: %v", name, err)
	}
	return m, nil
}

func agentDTO(m metadata.Agent) map[string]any {
	parameters, actions := []map[string]any{}, []map[string]any{}
	for _, p := range m.Parameters {
		var def *string
		if p.HasDefault {
			def = &p.Default
		}
		parameters = append(parameters, map[string]any{"name": p.Name, "shortdesc": orNull(p.ShortDesc), "longdesc": orNull(p.LongDesc), "type": p.Type,
			"default": def, "enum_values": p.Enum, "required": p.Required, "advanced": p.Advanced, "deprecated": p.Deprecated,
			"deprecated_by": append([]string{}, p.DeprecatedBy...), "deprecated_desc": orNull(p.DeprecatedDesc), "unique_group": orNull(p.UniqueGroup),
			"reloadable": p.Reloadable || strings.HasPrefix(p.UniqueGroup, metadata.ImplicitGroupPrefix)}) // in OCF 1.0, "unique" also stands for "reloadable"
	}
	for _, a := range m.Actions {
		actions = append(actions, map[string]any{"name": a.Name, "timeout": orNull(a.Timeout), "interval": orNull(a.Interval), "role": orNull(a.Role),
			"start_delay": orNull(a.StartDelay), "depth": orNull(a.Depth), "automatic": a.Automatic, "on_target": a.OnTarget})
	}
	return map[string]any{"name": nameOf(m.Name), "shortdesc": orNull(m.ShortDesc), "longdesc": orNull(m.LongDesc), "parameters": parameters, "actions": actions}
}
