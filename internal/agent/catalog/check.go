package catalog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/selinux"
)

// unimplemented is the OCF exit code for an action that the agent does not implement.
const unimplemented = 3

// Check runs the validate-all action of an OCF or fence agent. params are "name=value" pairs. ok is false if the agent
// rejects them, and output is what the agent printed. If the agent cannot validate parameters, ok is true. After a
// rejection, output is empty only if the agent failed with the generic exit code and printed nothing.
func (f Finder) Check(ctx context.Context, name metadata.Name, params []string) (ok bool, output string) {
	if !name.IsOCF() && !name.IsStonith() {
		return true, ""
	}
	agent, err := f.find(name)
	if err != nil || agent.builtin != nil && name.IsStonith() {
		return true, ""
	}
	defer selinux.LabelNewRunFiles(f.Root)()
	if name.IsStonith() {
		return f.checkFenceDevice(ctx, name.Type, params)
	}
	env := []string{"OCF_RESOURCE_INSTANCE=test", "OCF_CHECK_LEVEL=0"}
	for _, p := range params {
		env = append(env, "OCF_RESKEY_"+p)
	}
	env = withStandIns(name, env)
	if agent.builtin != nil {
		outcome, err := f.Run(ctx, name, "validate-all", env, defaultTimeout)
		return err != nil || outcome.Code == 0, outcome.Output
	}
	out, err := f.run(ctx, name, agent.path, []string{"validate-all"}, env, "")
	var failed *runError
	if errors.As(err, &failed) {
		output = strings.TrimSpace(failed.output + "\n" + string(out))
		switch code, exited := launch.ExitCode(err); {
		case !exited:
			return false, err.Error()
		case code == unimplemented:
			return true, ""
		case output == "" && code != 1:
			output = describeExit(code)
		}
		return false, output
	}
	if err != nil {
		return false, err.Error()
	}
	return true, string(out)
}

// checkFenceDevice implements Check for an installed fence agent.
func (f Finder) checkFenceDevice(ctx context.Context, typ string, params []string) (ok bool, output string) {
	values := map[string]string{}
	for _, p := range params {
		name, value, _ := strings.Cut(p, "=")
		values[name] = value
	}
	result, err := f.ValidateFenceDevice(ctx, typ, values)
	if err != nil {
		return false, err.Error()
	}
	output = strings.TrimSpace(result.Stderr + result.Stdout)
	if !result.Valid && output == "" && result.ExitCode != 1 {
		output = describeExit(result.ExitCode)
	}
	return result.Valid, output
}

func describeExit(code int) string {
	return fmt.Sprintf("The agent exited with status %d (%s)", code, Outcome{Code: code}.CodeName())
}
