package library

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/agent/agentjson"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
)

// agentCommands returns the commands that query agent metadata. The commands that are only in API v1 supply the forms
// of pcs-web-ui. They name an agent with one string, such as "ocf:heartbeat:IPaddr2", whereas API v2 names it in parts.
func agentCommands() []Command {
	onlyV1 := func(name string, newCall func() localCall) Command {
		return localCommand(command.API{Name: name, Need: auth.Read, OnlyV1: true}, newCall)
	}
	return []Command{
		localCommand(command.API{Name: "resource_agent.get_agents_list", Need: auth.Read}, listAgents),
		localCommand(command.API{Name: "resource_agent.get_agent_metadata", Need: auth.Read}, describeAgent),
		onlyV1("resource_agent.list_agents", func() localCall { return listFullAgents(catalog.Finder.Resources) }),
		onlyV1("resource_agent.describe_agent", func() localCall { return describeFullAgent("") }),
		onlyV1("stonith_agent.list_agents", func() localCall { return listFullAgents(fenceAgents) }),
		onlyV1("stonith_agent.describe_agent", func() localCall { return describeFullAgent("stonith:") }),
	}
}

// listFullAgents lists the agents whose names contain the parameter "search". The list includes each agent's metadata
// if the parameter "describe" is true.
func listFullAgents(find func(catalog.Finder) []metadata.Name) localCall {
	var describe bool
	var search string
	return localCall{
		params: []param.Param{param.Bool("describe", &describe).Optional(), param.Text("search", &search).Optional()},
		direct: func(ctx context.Context, root paths.Root) (any, error) {
			finder, list := catalog.Finder{Root: root}, []map[string]any{}
			for _, name := range find(finder) {
				if !strings.Contains(strings.ToLower(name.String()), strings.ToLower(search)) {
					continue
				}
				agent := metadata.Agent{Name: name}
				if describe {
					m, err := finder.Metadata(ctx, name)
					if err != nil {
						continue // like pcs, skip an agent without metadata, which is unusable
					}
					agent = m
				}
				list = append(list, agentjson.Full(agent, describe))
			}
			return list, nil
		},
	}
}

func describeFullAgent(standard string) localCall {
	var text string
	return localCall{
		params: []param.Param{param.ID("agent_name", &text)},
		direct: func(ctx context.Context, root paths.Root) (any, error) {
			name, err := metadata.ParseName(standard + strings.TrimPrefix(text, standard))
			if err != nil {
				return nil, command.Errorf("INVALID_RESOURCE_AGENT_NAME", report.Payload{"name": text},
					"Invalid resource agent name '%s'. Use standard:provider:type when standard is 'ocf' or "+
						"standard:type otherwise.", text)
			}
			m, err := metadataOf(ctx, root, name)
			if err != nil {
				return nil, err
			}
			return agentjson.Full(m, true), nil
		},
	}
}

func listAgents() localCall {
	return localCall{direct: func(_ context.Context, root paths.Root) (any, error) {
		finder, names := catalog.Finder{Root: root}, []agentjson.Name{}
		for _, n := range slices.Concat(finder.Resources(), fenceAgents(finder)) {
			names = append(names, agentjson.NameOf(n))
		}
		slices.SortStableFunc(names, func(a, b agentjson.Name) int { return cmp.Compare(a.Standard, b.Standard) })
		return map[string]any{"names": names}, nil
	}}
}

func describeAgent() localCall {
	var agent metadata.Name
	return localCall{
		params: []param.Param{param.Custom("agent_name", api.ParamJSON, func(p *param.Values, name string) {
			object, _ := p.Raw(name)
			nested := param.NewValues(object)
			agent = metadata.Name{Standard: nested.ID("standard"), Provider: nested.Text("provider"), Type: nested.ID("type")}
			if nested.Err != nil {
				p.WrongType(name, "standard, provider and type")
			}
		})},
		direct: func(ctx context.Context, root paths.Root) (any, error) {
			m, err := metadataOf(ctx, root, agent)
			if err != nil {
				return nil, err
			}
			return agentjson.Metadata(m), nil
		},
	}
}

func fenceAgents(f catalog.Finder) []metadata.Name {
	var names []metadata.Name
	for _, fence := range f.Fence() {
		names = append(names, metadata.Name{Standard: "stonith", Type: fence})
	}
	return names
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
