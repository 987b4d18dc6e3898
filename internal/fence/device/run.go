package device

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/shebang"
	"gpcs/internal/fence"
)

// Exit statuses of a fence agent's status and monitor actions (FenceAgentAPI).
const (
	exitOK     = 0 // success; for status, the machine is on
	exitFailed = 1
	exitOff    = 2 // for status, the machine is off
)

// Runner runs fence devices. It is safe for concurrent use.
type Runner struct {
	root paths.Root
	log  *slog.Logger

	// Node is the name of this cluster node, or "" on a remote node. Set it before the first use.
	Node string
	// Machine runs the installed agents. New sets it to machine.Local. Change it only before the first use.
	Machine machine.Machine
	// Tested is called with the result of each completed device test. err is nil if the device works. It may be called
	// concurrently, and must be set before the first use.
	Tested func(d fence.Device, err error)
	// Monitored is called after each successful Monitor, once the device is free again. Set it before the first use.
	Monitored func(id string, run fence.MonitorRun)
	// Identities is used to check which machine a BMC controls. It may be nil. Set it before the first use.
	Identities Identities

	mu        sync.Mutex                // guards the maps below
	meta      map[string]metadata.Agent // cached metadata, by agent name
	slotsByID map[string]*slots
	backoffs  map[loginKey]backoff

	suites        sync.Map // see session.suites
	refusedLogins sync.Map // has a key for each configuration and address for which identifyBMC was refused
}

// New returns a Runner. log may be nil.
func New(root paths.Root, log *slog.Logger) *Runner {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &Runner{root: root, log: log, meta: map[string]metadata.Agent{}, slotsByID: map[string]*slots{}, backoffs: map[loginKey]backoff{},
		Machine: machine.Local, Tested: func(fence.Device, error) {}, Monitored: func(string, fence.MonitorRun) {}}
}

type result struct {
	code   int
	out    string // standard output
	reason string // error message, or "" after success
	// loginRefused is true if the built-in IPMI agent knows that the credentials are wrong.
	loginRefused bool
	notInstalled bool // the agent or its interpreter is missing
}

func (r result) ok() bool { return r.code == exitOK }

// killGrace is how long an agent has to exit after SIGTERM.
const killGrace = time.Second

// agentPath returns the path of the device's agent. See catalog.Finder.
func (r *Runner) agentPath(d fence.Device) (path string, missing error) {
	return catalog.Finder{Root: r.root}.Program(metadata.Name{Standard: "stonith", Type: d.Agent})
}

func (r *Runner) run(ctx context.Context, d fence.Device, action, target string) result {
	if d.Agent == fence.WatchdogAgent {
		return r.queryWatchdog(d, action)
	}
	path, missing := r.agentPath(d) // if the agent is missing, the attempt to run it below reports the error
	if missing != nil && d.Agent == builtin.SBDAgent {
		return r.runBuiltinSBD(ctx, d, action, target)
	}
	if path == "" || !strings.HasPrefix(d.Agent, "fence_") {
		return result{code: exitFailed, reason: fmt.Sprintf("invalid fence agent name %q", d.Agent)}
	}
	cmd := launch.Command(path)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	cmd.Env = append(catalog.Environment(serviceName), "HOME=/root")
	if d.Agent == builtin.SBDAgent {
		if disks, err := r.sbdDisks(d); err == nil {
			cmd.Env = append(cmd.Env, "SBD_DEVICE="+strings.Join(disks, ";"))
		}
	}
	cmd.Dir = "/"
	// Signal the whole process group, so that children such as ipmitool or ssh exit too.
	cmd.Setsid, cmd.StopSignal, cmd.Grace = true, syscall.SIGTERM, killGrace
	cutsOff := ""
	if d.Unfences && (action == d.Action(fence.Off) || action == d.Action(fence.Reboot)) {
		cutsOff = target
	}
	err := r.runRecorded(ctx, cmd, r.input(ctx, d, action, target), cutsOff)
	res := result{out: out.String()}
	switch code, exited := launch.ExitCode(err); {
	case ctx.Err() != nil:
		res.code, res.reason = exitFailed, whyEnded(ctx, d.Agent)
	case err == nil:
	case errors.Is(err, os.ErrNotExist):
		res.code, res.notInstalled, res.reason = exitFailed, true, fmt.Sprintf("agent %s is not installed", d.Agent)
		if fault := shebang.Diagnose(path); fault != "" {
			res.reason = fmt.Sprintf("%s cannot be run: %s", path, fault)
		}
	case exited:
		res.code, res.reason = code, lastLine(errs.String(), fmt.Sprintf("agent %s exited with status %d", d.Agent, code))
	default:
		res.code, res.reason = exitFailed, err.Error()
	}
	return res
}

// lastLine returns the last line of an agent's output, or fallback if the output is empty. It skips the hint that the agents' common
// library prints after many errors.
func lastLine(text, fallback string) string {
	for _, line := range slices.Backward(strings.Split(text, "\n")) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasSuffix(line, "Please use '-h' for usage") {
			return line
		}
	}
	return fallback
}

// input returns the agent's standard input. It contains the device's own parameters, the action, the node name, and the
// target's plug name in the parameter given by hostArgument.
func (r *Runner) input(ctx context.Context, d fence.Device, action, target string) string {
	values := map[string]string{}
	for k, v := range d.Params {
		if !strings.HasPrefix(k, "pcmk_") && !strings.HasPrefix(k, "CRM_meta_") && k != "crm_feature_set" &&
			k != "action" && !strings.ContainsAny(k+v, "\n") {
			values[k] = v
		}
	}
	if target != "" {
		values["nodename"] = target
		if arg := r.hostArgument(ctx, d); arg != "" && (values[arg] == "" || values[arg] == "dynamic") {
			values[arg] = d.Plug(target)
		}
	}
	values["action"] = action
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(&b, "%s=%s\n", k, values[k])
	}
	return b.String()
}

// hostArgument returns the name of the parameter that identifies the machine to fence, or "" if there is none. That is
// pcmk_host_argument if it is set, and otherwise plug or port, depending on the agent's metadata.
func (r *Runner) hostArgument(ctx context.Context, d fence.Device) string {
	switch arg := d.Params["pcmk_host_argument"]; arg {
	case "":
	case "none":
		return ""
	default:
		return arg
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

// metadata returns an agent's metadata. Successful results are cached.
func (r *Runner) metadata(ctx context.Context, agent string) (metadata.Agent, error) {
	r.mu.Lock()
	m, known := r.meta[agent]
	r.mu.Unlock()
	if known {
		return m, nil
	}
	m, err := catalog.Finder{Root: r.root, Machine: r.Machine}.Metadata(ctx, metadata.Name{Standard: "stonith", Type: agent})
	if err != nil {
		return m, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.meta[agent] = m
	return m, nil
}

// hasAction reports whether the device's agent has an action. It returns true if the metadata cannot be read.
func (r *Runner) hasAction(ctx context.Context, d fence.Device, action string) bool {
	if _, builtIn := r.builtIn(d, ""); builtIn {
		return slices.Contains(ipmiActions, action)
	}
	m, err := r.metadata(ctx, d.Agent)
	return err != nil || slices.ContainsFunc(m.Actions, func(a metadata.Action) bool { return a.Name == action })
}

// supports reports whether the device can run one of the cluster's actions,
// either under its usual name or under a name from pcmk_ACTION_action.
func (r *Runner) supports(ctx context.Context, d fence.Device, action string) bool {
	return d.Action(action) != action || r.hasAction(ctx, d, action)
}

// whyEnded describes the end of an agent whose context has ended.
func whyEnded(ctx context.Context, agent string) string {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "agent " + agent + " timed out"
	}
	return "agent " + agent + " was interrupted"
}
