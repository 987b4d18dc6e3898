package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/redact"
	"gpcs/internal/status/doctor"
)

// ResolveAgent returns the full name of a resource agent. name is a full name, or the type of an OCF agent that only
// one provider has.
func ResolveAgent(env Env, name string) (metadata.Name, report.List) {
	if strings.Contains(name, ":") {
		full, err := metadata.ParseName(name)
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
		return metadata.Name{}, report.List{report.NewError("AGENT_NAME_GUESS_FOUND_NONE",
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
	return metadata.Name{}, report.List{report.NewError("AGENT_NAME_GUESS_FOUND_MORE_THAN_ONE", fmt.Sprintf(
		"Multiple agents match '%s', please specify full name: %s or '%s'", name, report.Quote(names[:last]), names[last])).
		With(report.Payload{"agent": name, "possible_agents": names})}
}

// ResolveFenceAgent returns the full name of a fence agent.
func ResolveFenceAgent(name string) (metadata.Name, report.List) {
	if strings.Contains(name, ":") {
		return metadata.Name{}, report.List{report.NewError("INVALID_STONITH_AGENT_NAME", fmt.Sprintf(
			"Invalid stonith agent name '%s'. Agent name cannot contain the ':' character, do not use the 'stonith:' prefix. "+
				"List of agents can be obtained by using command 'pcs stonith list'.", name)).With(report.Payload{"name": name})}
	}
	return metadata.Name{Standard: "stonith", Type: name}, nil
}

// LoadAgent returns the metadata of an agent. On failure, it returns metadata with Void set and an error report.
// override is the option that can bypass that error. If overridden is true, the report is a warning instead.
func LoadAgent(ctx context.Context, env Env, name metadata.Name, override report.OverrideFlag, overridden bool) (metadata.Agent, report.List) {
	a, err := env.Agents().Metadata(ctx, name)
	if err == nil {
		return a, nil
	}
	reason := catalog.Describe(name, err)
	code, text := "UNABLE_TO_GET_AGENT_METADATA", fmt.Sprintf(
		"Agent '%s' is not installed or does not provide valid metadata: %s", name, reason)
	if errors.Is(err, metadata.ErrVersion) {
		code, text = "AGENT_IMPLEMENTS_UNSUPPORTED_OCF_VERSION", fmt.Sprintf(
			"Unable to process agent '%s' as it implements unsupported OCF version %s, supported versions are: '1.0', '1.1'",
			name, strings.TrimPrefix(err.Error(), metadata.ErrVersion.Error()+" "))
	}
	var out report.List
	if pack := env.Agents().MissingPackage(name); pack != "" && errors.Is(err, catalog.ErrNotInstalled) {
		out = report.List{report.NewInfo("AGENTS_MISSING",
			fmt.Sprintf("The package that provides this agent is missing on this host. Install the package %s on all nodes", pack))}
	}
	failure := report.NewOverridable(code, text, override, overridden).With(report.Payload{"agent": name.String(), "reason": reason})
	return metadata.Agent{Name: name, Void: true}, append(out, failure)
}

// OptionalAgents returns a function that looks up agent metadata. For an agent that does not respond, the function
// returns metadata with Void set.
func OptionalAgents(ctx context.Context, env Env) resource.Agents {
	return func(name metadata.Name) metadata.Agent {
		a, _ := LoadAgent(ctx, env, name, report.Never, false)
		return a
	}
}

// Validation selects whether an agent checks the instance attributes with its validate-all action.
// The agent runs with the privileges of the process, so the zero value does not run it.
type Validation int

// Validation modes.
const (
	SkipValidation    Validation = iota
	WarnOnValidation             // a rejection is a warning; the default of pcs
	RequireValidation            // a rejection is an error; --agent-validation
)

// ValidationFor returns the validation mode for a user who is allowed to run agents. strict is true if
// --agent-validation was given.
func ValidationFor(strict bool) Validation {
	if strict {
		return RequireValidation
	}
	return WarnOnValidation
}

// Check returns a check that runs the agent's validate-all action. The agent runs once for each set of attributes, even
// if an edit is repeated.
func (v Validation) Check(ctx context.Context, env Env, a metadata.Agent) resource.AgentCheck {
	if v == SkipValidation || a.Void || !slices.Contains(a.ActionNames(), "validate-all") {
		return resource.AgentCheck{}
	}
	type result struct {
		ok     bool
		output string
	}
	results := map[string]result{}
	return resource.AgentCheck{Strict: v == RequireValidation, Run: func(params edit.Pairs) (bool, string) {
		if v != RequireValidation && slices.ContainsFunc(params, func(p edit.Pair) bool { return p.Value == resource.SecretValue }) {
			return true, "" // the agent would validate the placeholder instead of the secret
		}
		var assignments []string
		for _, p := range params {
			assignments = append(assignments, p.Name+"="+p.Value)
		}
		key := strings.Join(assignments, "\x00")
		r, done := results[key]
		if !done {
			r.ok, r.output = env.Agents().Check(ctx, a.Name, assignments)
			if !r.ok && v != RequireValidation { // the virtual IP may be on another node
				doc, err := env.ReadCIB(ctx)
				r.ok = err == nil && doctor.LacksOnlyVirtualIP(r.output, doc, env.Clock())
			}
			r.output = secretsOf(env, a.Name, params).AgentOutput(r.output)
			results[key] = r
		}
		// A generic failure without output says nothing about the attributes, so it is not worth a warning.
		return r.ok || r.output == "" && v != RequireValidation, r.output
	}}
}

// secretsOf returns the secrets among the instance attributes that an agent receives.
func secretsOf(env Env, agent metadata.Name, params edit.Pairs) *redact.Secrets {
	secrets, private := &redact.Secrets{}, env.Agents().PrivateParameters(agent.Standard, agent.Provider, agent.Type)
	for _, p := range params {
		if slices.Contains(private, p.Name) {
			secrets.AddPrivate(p.Name, p.Value)
		} else {
			secrets.LearnParameter(p.Name, p.Value)
		}
	}
	return secrets
}

// ValidationOption returns the term for --agent-validation.
func ValidationOption(field *Validation) Term {
	return Term{Options: opt.List{opt.AgentValidation},
		Parse: func(_ context.Context, in *Input) error {
			*field = ValidationFor(in.Has("--agent-validation"))
			return nil
		},
		Print: func(l Line) Line { return l.Flag("--agent-validation", *field == RequireValidation) }}
}

// ValidationForCall returns the validation mode for an API call. strict is true if the call requires the validation.
func ValidationForCall(p *param.Values, strict bool) Validation {
	if p.MayRunAgents == nil || !p.MayRunAgents() {
		p.ValidationDenied = strict
		return SkipValidation
	}
	return ValidationFor(strict)
}
