package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin"
	"gpcs/internal/admin/edit"
	"gpcs/internal/agentmeta"
	"gpcs/internal/agents"
	"gpcs/internal/report"
)

// ResolveAgent returns the full name of a resource agent. name is a full name, or the type of an OCF agent that only
// one provider has.
func ResolveAgent(env Env, name string) (agentmeta.Name, report.List) {
	if strings.Contains(name, ":") {
		full, err := agentmeta.ParseName(name)
		if err != nil {
			return full, report.List{report.NewError("INVALID_RESOURCE_AGENT_NAME", fmt.Sprintf(
				"Invalid resource agent name '%s'. Use standard:provider:type when standard is 'ocf' or standard:type otherwise. "+
					"List of standards and providers can be obtained by using commands 'pcs resource standards' and "+
					"'pcs resource providers'.", name)).With(report.Payload{"name": name})}
		}
		return full, nil
	}
	found := env.Agents().ByType(name)
	switch len(found) {
	case 0:
		return agentmeta.Name{}, report.List{report.NewError("AGENT_NAME_GUESS_FOUND_NONE",
			fmt.Sprintf("Unable to find agent '%s', try specifying its full name", name)).With(report.Payload{"agent": name})}
	case 1:
		return found[0], report.List{report.NewInfo("AGENT_NAME_GUESSED",
			fmt.Sprintf("Assumed agent name '%s' (deduced from '%s')", found[0], name)).
			With(report.Payload{"entered_name": name, "guessed_name": found[0].String()})}
	}
	var names []string
	for _, f := range found {
		names = append(names, f.String())
	}
	last := len(names) - 1
	return agentmeta.Name{}, report.List{report.NewError("AGENT_NAME_GUESS_FOUND_MORE_THAN_ONE", fmt.Sprintf(
		"Multiple agents match '%s', please specify full name: %s or '%s'", name, report.Quote(names[:last]), names[last])).
		With(report.Payload{"agent": name, "possible_agents": names})}
}

// ResolveFenceAgent returns the full name of a fence agent.
func ResolveFenceAgent(name string) (agentmeta.Name, report.List) {
	if strings.Contains(name, ":") {
		return agentmeta.Name{}, report.List{report.NewError("INVALID_STONITH_AGENT_NAME", fmt.Sprintf(
			"Invalid stonith agent name '%s'. Agent name cannot contain the ':' character, do not use the 'stonith:' prefix. "+
				"List of agents can be obtained by using command 'pcs stonith list'.", name)).With(report.Payload{"name": name})}
	}
	return agentmeta.Name{Standard: "stonith", Type: name}, nil
}

// LoadAgent returns the metadata of an agent, or void metadata and an error that override can override.
// If overridden is true, the error is a warning.
func LoadAgent(ctx context.Context, env Env, name agentmeta.Name, override report.Passable, overridden bool) (agentmeta.Agent, report.List) {
	a, err := env.Agents().Metadata(ctx, name)
	if err == nil {
		return a, nil
	}
	reason := agents.Describe(name, err)
	code, text := "UNABLE_TO_GET_AGENT_METADATA", fmt.Sprintf(
		"Agent '%s' is not installed or does not provide valid metadata: %s", name, reason)
	if errors.Is(err, agentmeta.ErrVersion) {
		code, text = "AGENT_IMPLEMENTS_UNSUPPORTED_OCF_VERSION", fmt.Sprintf(
			"Unable to process agent '%s' as it implements unsupported OCF version %s, supported versions are: '1.0', '1.1'",
			name, strings.TrimPrefix(err.Error(), agentmeta.ErrVersion.Error()+" "))
	}
	var out report.List
	if pack := env.Agents().MissingPackage(name); pack != "" && errors.Is(err, agents.ErrNotInstalled) {
		out = report.List{report.NewInfo("AGENTS_MISSING",
			fmt.Sprintf("This host has no agent of its kind: install the package %s, on all nodes", pack))}
	}
	failure := report.Passed(code, text, override, overridden).With(report.Payload{"agent": name.String(), "reason": reason})
	return agentmeta.Agent{Name: name, Void: true}, append(out, failure)
}

// OptionalAgents returns a lookup that yields void metadata for an agent that does not respond.
func OptionalAgents(ctx context.Context, env Env) admin.Agents {
	return func(name agentmeta.Name) agentmeta.Agent {
		a, _ := LoadAgent(ctx, env, name, report.Never, false)
		return a
	}
}

// validateWithAgent runs the agent's validate-all action with the instance attributes.
func validateWithAgent(ctx context.Context, env Env, a agentmeta.Agent, params edit.Pairs, allowInvalid bool) report.List {
	if a.Void || !slices.Contains(a.ActionNames(), "validate-all") {
		return nil
	}
	if a.Name.IsStonith() {
		host, _ := os.Hostname()
		params = checkedDevice(a, params, host)
	}
	var assignments []string
	for _, p := range params {
		assignments = append(assignments, p.Name+"="+p.Value)
	}
	ok, output := env.Agents().Check(ctx, a.Name, assignments)
	return admin.AgentValidation(ok, output, allowInvalid)
}

// checkedDevice returns the parameters that Pacemaker passes to a fence agent for validation. It removes the pcmk_
// parameters, and adds host as the target if none is given.
func checkedDevice(a agentmeta.Agent, params edit.Pairs, host string) edit.Pairs {
	own := slices.DeleteFunc(slices.Clone(params), func(p edit.Pair) bool { return strings.HasPrefix(p.Name, "pcmk_") })
	for _, name := range []string{"plug", "port"} {
		if p := a.Parameter(name); p != nil && !p.Deprecated {
			if !own.Has(name) {
				own = append(own, edit.Pair{Name: name, Value: host})
			}
			break
		}
	}
	return own
}
