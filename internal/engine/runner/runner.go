package runner

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/crash/watch"
	"gpcs/internal/engine/hang"
	"gpcs/internal/fence/device"
)

const stateDir = catalog.StateDir

// Options configures a Runner.
type Options struct {
	Root paths.Root
	Node string // this node's name
	Log  *slog.Logger
	// Machine runs the agents. Without a kernel, it implies NoCgroups.
	Machine machine.Machine
	// Devices runs fence device actions. If it is nil, New creates a runner for them.
	Devices *device.Runner
	// Connections runs the actions of ocf:pacemaker:remote resources, which the cluster implements itself. If it is
	// nil, these resources are run like any other agent.
	Connections func(context.Context, Request) ophistory.Outcome
	// DisconnectRemotes closes all connections to remote nodes and returns their resource IDs. Withdraw calls it.
	DisconnectRemotes func() []string
	// Publish sets a transient attribute of this node, or removes it if value is empty. A check calls it after every
	// run, so it must do nothing if the attribute has the value. If it is nil, checks cannot start.
	Publish func(ctx context.Context, name, value string, dampen time.Duration) error
	// Waiting is called with the number of running agents that are idle, whenever that number changes. It must not
	// block.
	Waiting func(count int)
	// Crashed is called if the main process or the systemd unit of a monitored resource has crashed; see package
	// crash/watch. If it is nil, nothing is watched.
	Crashed func(rsc, cause string)
	// CompareHealth returns what the other nodes know about the health check of a resource. If it is nil, no hang is detected.
	CompareHealth func(rsc string) hang.Comparison
	// TimerRuns records the runs of systemd timers. If it is nil, they are not recorded.
	TimerRuns TimerRuns
	// NoCgroups leaves the agents in the daemon's own cgroup.
	NoCgroups bool
}

// Request describes one action on one resource.
type Request struct {
	Rsc        graph.Resource
	Action     string
	IntervalMS int64
	Timeout    time.Duration
	Attrs      []value.Attr // parameters by their own names, meta attributes as CRM_meta_NAME
	// Epoch is the value of Runner.Epoch at the time when the action was requested. The start of a virtual IP or of a
	// remote node connection is rejected if a withdrawal has happened since then. So is any activation of a resource that
	// the node has promised to release.
	Epoch int64
	// Closing Abort kills the agent's process group. The outcome is then Cancelled.
	Abort <-chan struct{}
	// CallID, if not 0, makes the agent's exit status outlive this daemon. The next daemon retrieves the outcome with
	// a request that has the same CallID and has Adopt set.
	CallID int
	Adopt  bool
	// KillsLeftovers makes a stop kill the processes that the agent has left running. On storage that has failed, some agents
	// report success without having stopped anything.
	KillsLeftovers bool
	// Unkillable, if set, receives the outcome if the agent's process group survives SIGKILL. Run then returns only
	// when the group has exited or the context has ended.
	Unkillable func(ophistory.Outcome)
}

func (r Request) isProbe() bool { return r.Action == ophistory.Monitor && r.IntervalMS == 0 }

// Runner runs agent actions. It is safe for concurrent use, but the caller must not run more than one action per
// resource at a time.
type Runner struct {
	opts      Options
	log       *slog.Logger
	cgroups   *cgroups // nil if cgroups are unavailable or disabled
	addresses *addresses
	ipaddr2   installedIPaddr2
	checks    checkLoops
	devices   *device.Runner
	overrides *overrides
	idle      idleCounter
	metadata  *MetadataCache // nil until NewMetadataCache is called
	crashes   *watch.Watcher // nil if nothing is watched
	holdings  holdings

	startedDevices sync.Map // IDs of the started fence devices
	up             sync.Map // IDs of the resources that were started and have not failed or stopped since
	failedRuns     sync.Map // maps an operation key to its failedRun, until JournalText reads it
	logWatches     sync.Map // maps a logKey to its *logWatch
	usualOutput    sync.Map // maps a usualKey to its text
	suspicions     sync.Map // maps a resource ID to its *hang.Suspicion
	unitCgroups    sync.Map // maps a resource ID to its service.unitCgroup, until findService reads it
}

// New returns a Runner. It creates the directories that agents expect and checks whether cgroups are usable. If they
// are not, it logs this once and continues without them.
func New(opts Options) (*Runner, error) {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Machine = machine.Or(opts.Machine); !opts.Machine.HasKernel() {
		opts.NoCgroups = true
	}
	r := &Runner{opts: opts, log: opts.Log, devices: opts.Devices}
	r.idle.onChange, r.idle.busy = opts.Waiting, overloaded
	if r.devices == nil {
		r.devices = device.New(opts.Root, opts.Log)
		r.devices.Machine = opts.Machine
	}
	if err := r.makeDirs(); err != nil {
		return nil, err
	}
	if !opts.NoCgroups {
		var err error
		if r.cgroups, err = openCgroups(opts.Root); errors.Is(err, syscall.EROFS) {
			r.log.Debug("per-resource cgroups are unavailable in a container", "err", err)
			r.cgroups = nil
		} else if err != nil {
			r.log.Warn("per-resource cgroups are unavailable; leftover processes will not be killed before a start", "err", err)
			r.cgroups = nil
		}
	}
	r.overrides = newOverrides(r.opts.Root.Join("/run/systemd/system"), connectSystemd, r.log)
	r.addresses = newAddresses(network{opts.Machine.Interfaces()}, r.outputDir(), r.opts.Root.Join(stateDir), r.log)
	r.addresses.node = opts.Node
	if opts.Crashed != nil && opts.Machine.HasKernel() {
		r.crashes = watch.New(r.log, opts.Root.Join("/run"), opts.Crashed)
	}
	return r, nil
}

// Close stops crash detection, checks, address announcements and metadata queries, and flushes pending systemd
// overrides. It does not stop any resource or running action.
func (r *Runner) Close() {
	if r.crashes != nil {
		r.crashes.Close()
	}
	r.checks.close()
	r.addresses.announce.close()
	r.overrides.close()
	if r.metadata != nil {
		r.metadata.close()
	}
}

// makeDirs creates the agents' state directory and the directory for their output. The state directory has mode 1755,
// as in the tmpfiles.d file of resource-agents.
func (r *Runner) makeDirs() error {
	state := r.opts.Root.Join(stateDir)
	if err := os.MkdirAll(state, 0o755); err != nil {
		return fmt.Errorf("create agent state directory: %w", err)
	}
	if err := os.Chmod(state, 0o755|os.ModeSticky); err != nil {
		return fmt.Errorf("set mode of agent state directory: %w", err)
	}
	if err := os.MkdirAll(r.outputDir(), 0o700); err != nil {
		return fmt.Errorf("create agent output directory: %w", err)
	}
	return nil
}

// Run runs the action and returns its outcome. It returns when the agent has exited, or when its process group has been
// killed after Request.Timeout. If ctx ends first, the agent is left running and the outcome is Cancelled. The
// resource's secrets are masked in the outcome's Reason, Stdout and Stderr. Metadata is returned unchanged.
func (r *Runner) Run(ctx context.Context, req Request) ophistory.Outcome {
	// Read the cibsecret values before running the agent. If a disk hangs the agent, reading them later would delay the
	// outcome.
	attrs, secretErr := r.withSecrets(req)
	began := time.Now()
	r.markLogFiles(req)
	r.forgetCrashes(req)
	out := r.runTracked(req, func() ophistory.Outcome { return r.runAction(ctx, req, attrs, secretErr) })
	r.watchForCrashes(req, out)
	r.addresses.roles.trackSource(req, out)
	r.rememberFailure(req, attrs, began, out)
	r.forgetLogFiles(req, out)
	out = r.maskSecrets(req, attrs, out)
	r.rememberUsualOutput(req, out)
	return out
}

// runAction implements Run, except that it does not mask secrets. attrs and secretErr are the results of withSecrets.
func (r *Runner) runAction(ctx context.Context, req Request, attrs []value.Attr, secretErr error) ophistory.Outcome {
	if req.Timeout <= 0 {
		req.Timeout = option.DefaultTimeout
	}
	if req.Adopt {
		req.Attrs = attrs
		return r.adopt(ctx, req)
	}
	if r.metadata != nil && (req.Action == ophistory.Reload || req.Action == ophistory.ReloadAgent) {
		req.Action = r.metadata.Get(ctx, req.Rsc).Action(req.Action)
	}
	var run func(context.Context, Request) ophistory.Outcome
	switch req.Rsc.Class {
	case "ocf":
		run = r.runOCF
	case "lsb":
		run = r.runLSB
	case "systemd":
		run = r.runSystemd
	case "service":
		run = r.runService
	case "stonith":
		run = r.runStonith
	default:
		return ophistory.Outcome{RC: ophistory.RCUnimplemented, Status: cib.ExecNotSupported,
			Reason: fmt.Sprintf("agent class %q is not supported on this node", req.Rsc.Class)}
	}
	if r.opts.Connections != nil && req.Rsc.RemoteConnection() {
		return r.runConnection(ctx, req)
	}
	if out, proceed := r.awaitOrphan(ctx, req); !proceed {
		return out
	}
	survived := ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: "Processes of the resource are still running after SIGKILL"}
	// If the resource is up, a DC that took over during its start has requested the start again.
	if _, up := r.up.Load(req.Rsc.ID); req.Action == ophistory.Start && !up && !r.killLeftovers(req) {
		return survived
	}
	if secretErr != nil && req.Action != ophistory.Stop { // most agents can stop without their secrets
		return ophistory.Outcome{RC: ophistory.RCArgs, Status: cib.ExecNoSecrets, Reason: secretErr.Error()}
	}
	if req.Rsc.Class != "stonith" { // a device's results are matched with the CIB's parameters, so it reads its own secrets
		req.Attrs = attrs
	}
	out := r.detectHang(ctx, req, run(ctx, req))
	if req.Action == ophistory.Stop && req.KillsLeftovers && ctx.Err() == nil && !r.killLeftovers(req) {
		out = survived
	}
	return r.finishAction(req, out)
}

// withSecrets returns req.Attrs with the cibsecret placeholders replaced by the values stored on this node. On error,
// it returns req.Attrs unchanged.
func (r *Runner) withSecrets(req Request) ([]value.Attr, error) {
	attrs := slices.Clone(req.Attrs)
	for i, a := range attrs {
		plain, err := catalog.Finder{Root: r.opts.Root}.Secret(req.Rsc.ID, a.Name, a.Value)
		if err != nil {
			return req.Attrs, err
		}
		attrs[i].Value = plain
	}
	return attrs, nil
}

// finishAction updates r.up from the outcome of an action, and returns the outcome. Only a successful start marks the
// resource as up, and any failure or stop clears the mark.
func (r *Runner) finishAction(req Request, out ophistory.Outcome) ophistory.Outcome {
	good := out.Status == cib.ExecDone && out.RC == ophistory.RCOK
	if req.Action == ophistory.Start && good {
		r.up.Store(req.Rsc.ID, true)
	} else if !good || req.Action == ophistory.Stop {
		r.up.Delete(req.Rsc.ID)
	}
	if req.Action == ophistory.Stop && good {
		r.cgroups.remove(req.Rsc.ID)
	}
	return out
}

// killLeftovers kills the processes in the resource's cgroup. It returns false if any of them survive. It does not follow an
// ordinary stop, because an agent may leave work to finish in the background.
func (r *Runner) killLeftovers(req Request) bool {
	rsc := req.Rsc.ID
	if !value.BoolOr(req.params()[killLeftoversAttr], true) {
		return true
	}
	n, err := r.cgroups.killAll(rsc)
	switch {
	case err != nil:
		r.log.Warn("failed to kill processes that the resource left behind", "rsc", rsc, "err", err)
	case n > 0:
		r.log.Warn("killed processes that the resource left behind; to keep them, set "+option.KillLeftovers+"=false", "rsc", rsc, "count", n)
	}
	return err == nil
}

// killLeftoversAttr is the action attribute for the meta attribute option.KillLeftovers.
var killLeftoversAttr = "CRM_meta_" + strings.ReplaceAll(option.KillLeftovers, "-", "_")

func cancelled() ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled, Reason: "the daemon stopped before the action completed"}
}

func notInstalled(format string, args ...any) ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCInstalled, Status: cib.ExecNotInstalled, Reason: fmt.Sprintf(format, args...)}
}
