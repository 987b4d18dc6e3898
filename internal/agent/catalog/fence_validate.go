package catalog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
)

// Validation is the result of a fence agent's validate-all action.
type Validation struct {
	Valid          bool
	ExitCode       int
	Stdout, Stderr string
}

// validationTarget is a placeholder for the node to fence, because most agents require a target.
const validationTarget = "node1"

// ValidateFenceDevice runs a fence agent's validate-all action with params. It returns an error if the agent produces
// no result.
func (f Finder) ValidateFenceDevice(ctx context.Context, typ string, params map[string]string) (Validation, error) {
	name := metadata.Name{Standard: "stonith", Type: typ}
	agent, err := f.find(name)
	if err != nil {
		return Validation{}, err
	}
	meta, err := f.Metadata(ctx, name)
	if agent.builtin != nil {
		return validateBuiltin(meta, params), err
	}
	values := map[string]string{"nodename": validationTarget}
	switch argument := params["pcmk_host_argument"]; {
	case argument == "none":
	case argument != "":
		values[argument] = validationTarget
	case meta.Parameter("plug") != nil: // meta is empty if the agent has no metadata
		values["plug"] = validationTarget
	case meta.Parameter("port") != nil:
		values["port"] = validationTarget
	}
	maps.Copy(values, params)
	values["action"] = "validate-all"
	var input strings.Builder
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if strings.ContainsAny(key+values[key], "\r\n") { // a line break could inject a different action
			return Validation{}, fmt.Errorf("parameter %q contains a line break", key)
		}
		if !strings.HasPrefix(key, "pcmk_") {
			fmt.Fprintf(&input, "%s=%s\n", key, values[key])
		}
	}
	out, err := f.run(ctx, name, agent.path, nil, nil, input.String())
	var failed *runError
	if code, exited := launch.ExitCode(err); exited && errors.As(err, &failed) {
		return Validation{ExitCode: code, Stdout: string(out), Stderr: strings.TrimLeft(failed.output+"\n", "\n")}, nil
	}
	return Validation{Valid: err == nil, Stdout: string(out)}, err
}

// validateBuiltin checks the parameters of a built-in fence agent that is not installed.
func validateBuiltin(meta metadata.Agent, params map[string]string) Validation {
	for _, key := range slices.Sorted(maps.Keys(params)) {
		if meta.Parameter(key) == nil && !strings.HasPrefix(key, "pcmk_") {
			return Validation{Stderr: fmt.Sprintf("the built-in %s has no parameter '%s'", meta.Name.Type, key)}
		}
	}
	if _, isIPMI := builtin.IPMIAgent(meta.Name.Type); isIPMI && params["ip"]+params["ipaddr"]+params["port_as_ip"] == "" {
		return Validation{Stderr: "the parameter 'ip' is required"}
	}
	return Validation{Valid: true}
}
