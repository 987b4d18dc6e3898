package agents

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"gpcs/internal/agentmeta"
)

// unimplemented is the exit code of an OCF agent for an action that it does not have.
const unimplemented = 3

// Check has an OCF or fence agent check parameters (its action validate-all;
// names and values as pairs "name=value"). ok is false if it refuses them;
// output is what it wrote. An agent that cannot check is content.
// output is empty after a refusal only if the agent has failed with the generic exit code and printed nothing.
func (f Finder) Check(ctx context.Context, name agentmeta.Name, params []string) (ok bool, output string) {
	if !name.IsOCF() && !name.IsStonith() {
		return true, ""
	}
	agent, err := f.find(name)
	if err != nil || agent.own != nil && name.IsStonith() {
		return true, ""
	}
	env := []string{"OCF_RESOURCE_INSTANCE=test", "OCF_CHECK_LEVEL=0"}
	for _, p := range params {
		env = append(env, "OCF_RESKEY_"+p)
	}
	if agent.own != nil {
		outcome, err := f.Run(ctx, name, "validate-all", env, askTimeout)
		return err != nil || outcome.Code == 0, outcome.Output
	}
	args, input := []string{"validate-all"}, ""
	if name.IsStonith() {
		// Fence agents read their options from standard input, which unlike
		// arguments and environment nobody else can see.
		args, env, input = nil, nil, "action=validate-all\n"+strings.Join(params, "\n")+"\n"
	}
	out, err := f.run(ctx, name, agent.path, args, env, input)
	var failed *runError
	if errors.As(err, &failed) {
		output = strings.TrimSpace(failed.output + "\n" + string(out))
		var exit *exec.ExitError
		switch {
		case !errors.As(err, &exit):
			return false, err.Error()
		case name.IsOCF() && exit.ExitCode() == unimplemented:
			return true, ""
		case output == "" && exit.ExitCode() != 1:
			output = fmt.Sprintf("The agent exited with status %d (%s)", exit.ExitCode(), Outcome{Code: exit.ExitCode()}.Word())
		}
		return false, output
	}
	if err != nil {
		return false, err.Error()
	}
	return true, string(out)
}
