package resource

import (
	"slices"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/trait"
)

// withUsableMonitors returns the agent without the advertised monitors for which the parameters are missing.
func withUsableMonitors(agent metadata.Agent, parameters edit.Pairs) metadata.Agent {
	levels := trait.Agent(agent.Name).Details().DeepMonitors
	agent.Actions = slices.DeleteFunc(slices.Clone(agent.Actions), func(a metadata.Action) bool {
		needed := levels[a.Depth]
		return a.Name == "monitor" && needed != nil && !slices.ContainsFunc(needed, parameters.Has)
	})
	return agent
}
