package resource

import (
	"slices"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/edit"
)

// deepMonitorParameters maps an agent and an OCF_CHECK_LEVEL to the parameters of which that monitor needs one. Without
// them, the monitor returns "not configured", which bans the resource from all nodes.
var deepMonitorParameters = map[string]map[string][]string{
	"ocf:heartbeat:nginx": {
		"10": {"status10url"}, "20": {"test20url", "test20conffile"}, "30": {"external_monitor30_cmd"},
	},
}

// withUsableMonitors returns the agent without the advertised monitors for which the parameters are missing.
func withUsableMonitors(agent metadata.Agent, parameters edit.Pairs) metadata.Agent {
	levels := deepMonitorParameters[agent.Name.String()]
	agent.Actions = slices.DeleteFunc(slices.Clone(agent.Actions), func(a metadata.Action) bool {
		needed := levels[a.Depth]
		return a.Name == "monitor" && needed != nil && !slices.ContainsFunc(needed, parameters.Has)
	})
	return agent
}
