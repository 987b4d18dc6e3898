package resourcecmd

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

// The requests in this file query agent metadata for the APIs of pcsd. The commands that are only in API v1 supply the
// forms of pcs-web-ui. They name an agent with one string, such as "ocf:heartbeat:IPaddr2", whereas API v2 names it in
// parts.

// ListAgents returns the names of all resource agents and fence agents.
type ListAgents struct{}

// Call implements DaemonCall.
func (ListAgents) Call(_ context.Context, root paths.Root) (any, error) {
	finder, names := catalog.Finder{Root: root}, []agentjson.Name{}
	for _, n := range slices.Concat(finder.Resources(), fenceAgents(finder)) {
		names = append(names, agentjson.NameOf(n))
	}
	slices.SortStableFunc(names, func(a, b agentjson.Name) int { return cmp.Compare(a.Standard, b.Standard) })
	return map[string]any{"names": names}, nil
}

var _ = command.Declare(command.ReadOnly, func(*ListAgents) command.Descriptor {
	return command.Descriptor{API: []command.API{command.NewAPI("resource_agent.get_agents_list", auth.Read).RunInDaemon()}}
})

// ReadAgentMetadata returns the metadata of an agent.
type ReadAgentMetadata struct{ Agent metadata.Name }

// Call implements DaemonCall.
func (r ReadAgentMetadata) Call(ctx context.Context, root paths.Root) (any, error) {
	m, err := metadataOf(ctx, root, r.Agent)
	if err != nil {
		return nil, err
	}
	return agentjson.Metadata(m), nil
}

var _ = command.Declare(command.ReadOnly, func(r *ReadAgentMetadata) command.Descriptor {
	return command.Descriptor{API: []command.API{command.NewAPI("resource_agent.get_agent_metadata", auth.Read,
		param.Custom("agent_name", api.ParamJSON, r.readName)).RunInDaemon()}}
})

func (r *ReadAgentMetadata) readName(p *param.Values, name string) {
	object, _ := p.Raw(name)
	parts := param.NewValues(object)
	if r.Agent = agentNameOf(parts); parts.Err != nil {
		p.WrongType(name, "standard, provider and type")
	}
}

func agentNameOf(p *param.Values) metadata.Name {
	return metadata.Name{Standard: p.ID("standard"), Provider: p.Text("provider"), Type: p.ID("type")}
}

// SearchAgents returns the resource agents or the fence agents whose names contain Search.
type SearchAgents struct {
	Stonith  bool
	Search   string
	Describe bool // include the metadata of each agent
}

// Call implements DaemonCall.
func (r SearchAgents) Call(ctx context.Context, root paths.Root) (any, error) {
	finder, find, list := catalog.Finder{Root: root}, catalog.Finder.Resources, []map[string]any{}
	if r.Stonith {
		find = fenceAgents
	}
	for _, name := range find(finder) {
		if !strings.Contains(strings.ToLower(name.String()), strings.ToLower(r.Search)) {
			continue
		}
		agent := metadata.Agent{Name: name}
		if r.Describe {
			m, err := finder.Metadata(ctx, name)
			if err != nil {
				continue // like pcs, skip an agent without metadata, which is unusable
			}
			agent = m
		}
		list = append(list, agentjson.Full(agent, r.Describe))
	}
	return list, nil
}

var _ = command.Declare(command.ReadOnly, func(r *SearchAgents) command.Descriptor {
	search := func(name string, stonith bool) command.API {
		return command.NewAPI(name, auth.Read, command.SetParam(&r.Stonith, stonith), param.Bool("describe", &r.Describe).Optional(),
			param.Text("search", &r.Search).Optional()).RunInDaemon().OnlyInV1()
	}
	return command.Descriptor{API: []command.API{
		search("resource_agent.list_agents", false), search("stonith_agent.list_agents", true),
	}}
})

// DescribeAgent returns the metadata of an agent in the format of API v1.
type DescribeAgent struct {
	Name    string
	Stonith bool // the prefix "stonith:" of Name is optional
}

// Call implements DaemonCall.
func (r DescribeAgent) Call(ctx context.Context, root paths.Root) (any, error) {
	prefix := command.Choose(r.Stonith, "stonith:", "")
	name, err := metadata.ParseName(prefix + strings.TrimPrefix(r.Name, prefix))
	if err != nil {
		return nil, command.Errorf("INVALID_RESOURCE_AGENT_NAME", report.Payload{"name": r.Name},
			"Invalid resource agent name '%s'. Use standard:provider:type when standard is 'ocf' or "+
				"standard:type otherwise.", r.Name)
	}
	m, err := metadataOf(ctx, root, name)
	if err != nil {
		return nil, err
	}
	return agentjson.Full(m, true), nil
}

var _ = command.Declare(command.ReadOnly, func(r *DescribeAgent) command.Descriptor {
	describe := func(name string, stonith bool) command.API {
		return command.NewAPI(name, auth.Read, command.SetParam(&r.Stonith, stonith), param.ID("agent_name", &r.Name)).
			RunInDaemon().OnlyInV1()
	}
	return command.Descriptor{API: []command.API{
		describe("resource_agent.describe_agent", false), describe("stonith_agent.describe_agent", true),
	}}
})

func fenceAgents(f catalog.Finder) []metadata.Name {
	var names []metadata.Name
	for _, fence := range f.Fence() {
		names = append(names, metadata.Name{Standard: "stonith", Type: fence})
	}
	return names
}

// metadataOf returns an agent's metadata or a *Error.
func metadataOf(ctx context.Context, root paths.Root, name metadata.Name) (metadata.Agent, error) {
	m, err := catalog.Finder{Root: root}.Metadata(ctx, name)
	if err != nil {
		return m, command.Errorf("UNABLE_TO_GET_AGENT_METADATA", report.Payload{"agent": name.String(), "reason": err.Error()},
			"Agent '%s' is not installed or does not provide valid metadata: %v", name, err)
	}
	return m, nil
}
