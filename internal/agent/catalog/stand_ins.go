package catalog

import (
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/trait"
)

// withStandIns returns the environment of a validate-all action with the agent's stand-in, unless env sets that variable.
func withStandIns(agent metadata.Name, env []string) []string {
	standIn := trait.Agent(agent).Details().StandIn
	name, _, _ := strings.Cut(standIn, "=")
	if standIn == "" || slices.ContainsFunc(env, func(kv string) bool { return strings.HasPrefix(kv, name+"=") }) {
		return env
	}
	return append(env, standIn)
}
