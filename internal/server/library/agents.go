package library

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/agent/agentjson"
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
			list = append(list, agentjson.Full(agent, p.isTrue("describe")))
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
		return agentjson.Full(m, true), nil
	}
}

func listAgents(_ context.Context, root paths.Root, _ *params) (any, error) {
	finder, names := catalog.Finder{Root: root}, []agentjson.Name{}
	for _, n := range slices.Concat(finder.Resources(), fenceAgents(finder)) {
		names = append(names, agentjson.NameOf(n))
	}
	slices.SortStableFunc(names, func(a, b agentjson.Name) int { return cmp.Compare(a.Standard, b.Standard) })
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
	return agentjson.Metadata(m), nil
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
