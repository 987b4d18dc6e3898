package device

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/shebang"
	"gpcs/internal/fence"
)

// Exit statuses of a fence agent's status and monitor actions (FenceAgentAPI).
const (
	exitOK     = 0 // success; for status, the machine is on
	exitFailed = 1
	exitOff    = 2 // for status, the machine is off
)

// result is the outcome of one action of an agent. The zero value is a success.
type result struct {
	code   int    // exit status
	out    string // standard output
	reason string // error message, or "" after success
	// loginRefused is true if the built-in IPMI agent knows that the credentials are wrong.
	loginRefused bool
	notInstalled bool // the agent or its interpreter is missing
}

// failure returns the result of an action that has failed.
func failure(reason string) result { return result{code: exitFailed, reason: reason} }

func (r result) ok() bool { return r.code == exitOK }

// hasStatus reports whether a status action has found the machine to be either on or off.
func (r result) hasStatus() bool { return r.code == exitOK || r.code == exitOff }

func (r result) err() error {
	if r.ok() {
		return nil
	}
	return errors.New(r.reason)
}

// killGrace is how long an agent has to exit after SIGTERM.
const killGrace = time.Second

// agentPath returns the path of the device's agent. See catalog.Finder.
func (r *Runner) agentPath(d fence.Device) (path string, missing error) {
	return catalog.Finder{Root: r.root}.Program(metadata.Name{Standard: "stonith", Type: d.Agent})
}

// run runs one action of any agent except the built-in IPMI agent, which needs the session of a handle.
func (r *Runner) run(ctx context.Context, d fence.Device, action, target string) result {
	if d.Agent == fence.WatchdogAgent {
		return r.queryWatchdog(d, action)
	}
	path, missing := r.agentPath(d) // for any other missing agent, the attempt to run it reports the error
	if missing != nil && d.Agent == builtin.SBDAgent {
		return r.runBuiltinSBD(ctx, d, action, target)
	}
	if path == "" || !strings.HasPrefix(d.Agent, "fence_") {
		return failure(fmt.Sprintf("invalid fence agent name %q", d.Agent))
	}
	return r.runInstalled(ctx, d, path, action, target)
}

// runInstalled runs one action of the installed agent at path.
func (r *Runner) runInstalled(ctx context.Context, d fence.Device, path, action, target string) result {
	var stdout, stderr bytes.Buffer
	cmd := r.agentCommand(d, path)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cutsOff := ""
	if isFencing := action == d.Action(fence.Off) || action == d.Action(fence.Reboot); isFencing && d.Unfences {
		cutsOff = target
	}
	err := r.runRecorded(ctx, cmd, r.input(ctx, d, action, target), cutsOff)

	var res result
	switch code, exited := launch.ExitCode(err); {
	case ctx.Err() != nil: // first, because an agent may exit with any status after SIGTERM
		res = failure(interruptionReason(ctx, d.Agent))
	case err == nil:
	case errors.Is(err, os.ErrNotExist):
		res = failure(fmt.Sprintf("agent %s is not installed", d.Agent))
		res.notInstalled = true
		if problem := shebang.Diagnose(path); problem != "" {
			res.reason = fmt.Sprintf("%s cannot be run: %s", path, problem)
		}
	case exited:
		res.code = code
		res.reason = lastLine(stderr.String(), fmt.Sprintf("agent %s exited with status %d", d.Agent, code))
	default:
		res = failure(err.Error())
	}
	res.out = stdout.String()
	return res
}

// agentCommand returns the command for an installed agent, without its input and output.
func (r *Runner) agentCommand(d fence.Device, path string) *launch.Cmd {
	cmd := launch.Command(path)
	cmd.Dir = "/"
	cmd.Env = append(catalog.Environment(serviceName), "HOME=/root")
	if d.Agent == builtin.SBDAgent {
		if disks, err := r.sbdDisks(d); err == nil {
			cmd.Env = append(cmd.Env, "SBD_DEVICE="+strings.Join(disks, ";"))
		}
	}
	// Signal the whole process group, so that children such as ipmitool or ssh exit too.
	cmd.Setsid = true
	cmd.StopSignal = syscall.SIGTERM
	cmd.Grace = killGrace
	return cmd
}

// lastLine returns the last line of an agent's output, or fallback if the output is empty. It skips the hint that the
// agents' common library prints after many errors.
func lastLine(text, fallback string) string {
	for _, line := range slices.Backward(strings.Split(text, "\n")) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasSuffix(line, "Please use '-h' for usage") {
			return line
		}
	}
	return fallback
}

// input returns the agent's standard input. It contains the device's own parameters, the action, the node name, and the
// target's plug name in the parameter given by hostArgument.
func (r *Runner) input(ctx context.Context, d fence.Device, action, target string) string {
	values := map[string]string{}
	for name, value := range d.Params {
		hasNewline := strings.Contains(name+value, "\n") // the agent would read the rest as another parameter
		if !isClusterParameter(name) && !hasNewline {
			values[name] = value
		}
	}
	if target != "" {
		values["nodename"] = target
		if arg := r.hostArgument(ctx, d); arg != "" && isDynamicPlug(values[arg]) {
			values[arg] = d.Plug(target)
		}
	}
	values["action"] = action // overrides a configured parameter with that name
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(&b, "%s=%s\n", k, values[k])
	}
	return b.String()
}

// isClusterParameter reports whether a device's parameter is meant for the cluster instead of the agent.
func isClusterParameter(name string) bool {
	return strings.HasPrefix(name, "pcmk_") || strings.HasPrefix(name, "CRM_meta_") || name == "crm_feature_set"
}

// isDynamicPlug reports whether the configured value of a plug parameter is to be replaced by the target's plug name.
func isDynamicPlug(value string) bool { return value == "" || value == "dynamic" }

// hostArgument returns the name of the parameter that identifies the machine to fence, or "" if there is none. That is
// pcmk_host_argument if it is set, and otherwise plug or port, depending on the agent's metadata.
func (r *Runner) hostArgument(ctx context.Context, d fence.Device) string {
	switch configured := d.Params["pcmk_host_argument"]; {
	case configured == "none":
		return ""
	case configured != "":
		return configured
	}
	m, err := r.metadata(ctx, d.Agent)
	if err != nil {
		return "port"
	}
	for _, name := range []string{"plug", "port"} {
		if p := m.Parameter(name); p != nil && !p.Deprecated {
			return name
		}
	}
	return ""
}

// interruptionReason describes the end of an agent whose context has ended.
func interruptionReason(ctx context.Context, agent string) string {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "agent " + agent + " timed out"
	}
	return "agent " + agent + " was interrupted"
}
