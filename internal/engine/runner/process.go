package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/shebang"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

const (
	// killGrace is how long a timed-out agent has between SIGTERM and SIGKILL.
	killGrace = time.Second
	// killTimeout is how long processes may take to exit after SIGKILL before they are considered unkillable.
	killTimeout = 5 * time.Second
	// maxTimerDelay is how late an agent's timeout may fire and still be enforced. A longer delay means that the node
	// was stalled or starved of CPU, so the agent could not run either. The timeout is then extended by the delay,
	// with the timeout itself as the maximum.
	maxTimerDelay = 250 * time.Millisecond
	// maxExtensions is how often a timeout can be extended. Without a limit, a hung agent would never time out on a node
	// that keeps stalling.
	maxExtensions = 3
	// firstTick is how long an agent runs before its CPU use and its output are watched. Most agents exit earlier.
	firstTick = 150 * time.Millisecond
)

type command struct {
	rsc, action string
	path        string
	args, env   []string
	timeout     time.Duration
	abort       <-chan struct{}
	limited     bool                    // counts toward the node's limit on concurrent agents
	silent      bool                    // its output is discarded
	callID      int                     // if not 0, the launcher saves the exit status in the status file
	unkillable  func(ophistory.Outcome) // see Request
}

// findAgent returns the results of find, which looks up an agent's executable. That blocks if the agent's file system
// hangs, so the action's timeout applies. If the path is "", the outcome is that of the action.
func findAgent(ctx context.Context, req Request, find func(Request) (string, ophistory.Outcome)) (string, ophistory.Outcome) {
	var path string
	done := make(chan ophistory.Outcome, 1)
	go func() {
		var out ophistory.Outcome
		path, out = find(req)
		done <- out
	}()
	out, found := supervise(ctx, command{timeout: req.Timeout, abort: req.Abort}, done, func() {})
	if !found {
		return "", out
	}
	return path, out
}

// run runs the command in a new session and process group, inside the resource's cgroup. The outcome's RC is the exit
// status.
func (r *Runner) run(ctx context.Context, c command) ophistory.Outcome {
	out, err := r.openOutput(c)
	if err != nil {
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: err.Error()}
	}
	defer out.close()
	startCtx, cancelStart := context.WithCancel(ctx)
	defer cancelStart()
	started, done := make(chan process, 1), make(chan ophistory.Outcome, 1)
	go func() { done <- r.runProcess(startCtx, c, out, started) }()
	cpu := r.trackCPU(c)
	o, exited := supervise(ctx, c, done, func() {
		out.truncateIfLarge()
		cpu.sample()
	})
	cpu.setIdle(false)
	cancelStart()
	p := <-started
	if o.Status == cib.ExecTimeout && c.callID != 0 {
		r.markTimedOut(c.rsc)
	}
	// The agent itself may still be running if the launcher was killed.
	if ctx.Err() == nil && (!exited || o.Status == cib.ExecError && p.alive()) {
		if exited = p.killGroup(); !exited {
			r.log.Error("resource agent cannot be killed; the action stays in flight", "rsc", c.rsc, "op", c.action, "pid", p.pid)
			exited = awaitUnkillable(ctx, p, o, c.unkillable)
		}
	}
	if exited {
		r.forgetProcess(c.rsc)
	}
	o.Stdout, o.Stderr = tail(out.out), tail(out.err)
	out.truncateIfLarge() // otherwise the files would occupy memory until the next run
	if reason := exitReason(o.Stderr); reason != "" && o.Status == cib.ExecDone {
		o.Reason = reason
	}
	return o
}

// runProcess starts the agent and waits for it to exit. It first sends the agent's process to started, or the zero
// value if the agent will never run. ctx applies only until then.
func (r *Runner) runProcess(ctx context.Context, c command, out *output, started chan<- process) ophistory.Outcome {
	var p process
	var child machine.Child
	var err error
	isLaunched := r.guardLaunch(c, func() (isInCgroup bool) {
		child, isInCgroup, err = r.startProcess(ctx, c, out, func(pid int) {
			p = findProcess(r.opts.Machine, pid)
			r.recordProcess(c, p)
		})
		return isInCgroup
	})
	if !isLaunched || err != nil {
		started <- process{}
		if !isLaunched || ctx.Err() != nil {
			return cancelled()
		}
		return startFailed(c, err)
	}
	started <- p
	var exit *launch.ExitError
	switch err := child.Wait(context.Background()); {
	case err == nil:
		return ophistory.Outcome{}
	case errors.As(err, &exit):
		return waitOutcome(exit.Status)
	case errors.Is(err, launch.ErrStatusLost): // the launcher may still have recorded it
		s, _, _ := r.readStatus(c.rsc)
		return s.outcome()
	default:
		return startFailed(c, err)
	}
}

// startProcess starts the command, outside the resource's cgroup if necessary. If it succeeds, it has called
// record with the agent's process ID. An agent without a status file runs only after that call.
func (r *Runner) startProcess(
	ctx context.Context, c command, out *output, record func(pid int),
) (_ machine.Child, isInCgroup bool, _ error) {
	dir, err := r.cgroups.open(c.rsc)
	if err != nil {
		r.log.Warn("failed to create resource cgroup", "rsc", c.rsc, "err", err)
	}
	if dir != nil {
		defer dir.Close()
	}
	for cgroup := dir; ; cgroup = nil {
		// The agent and the services that it starts must not share the daemon's protection from the OOM killer.
		cmd := &launch.Cmd{Path: c.path, Args: append([]string{c.path}, c.args...), Env: c.env, Dir: "/",
			Stdout: out.out, Stderr: out.err, Setsid: true, Cgroup: cgroup, ResetOOMScore: true}
		if c.callID != 0 {
			cmd.CreateRecord = func() (*os.File, error) { return r.createStatus(c) }
		} else {
			cmd.BeforeExec = record
		}
		child, err := r.opts.Machine.Start(ctx, cmd)
		if err == nil && cmd.BeforeExec == nil {
			record(child.PID())
		}
		if cgroup == nil || !isCgroupError(err) {
			return child, cgroup != nil || !r.opts.Machine.HasKernel(), err
		}
		r.log.Warn("failed to start agent in the resource cgroup; retrying without the cgroup", "rsc", c.rsc, "err", err)
	}
}

// isCgroupError reports whether err is one of the clone3(2) errors that the target cgroup can cause.
func isCgroupError(err error) bool {
	return slices.ContainsFunc([]error{syscall.EBUSY, syscall.EOPNOTSUPP, syscall.ENOSYS, syscall.EINVAL, syscall.ENODEV, syscall.EBADF},
		func(e error) bool { return errors.Is(err, e) })
}

func startFailed(c command, err error) ophistory.Outcome {
	problem := shebang.Diagnose(c.path)
	switch {
	case problem != "":
		return notInstalled("cannot run %s: %s", c.path, problem)
	case errors.Is(err, os.ErrNotExist):
		return notInstalled("cannot run %s: the file or its interpreter is missing", c.path)
	case errors.Is(err, syscall.E2BIG):
		// Report "not installed": the agent can never have run with these parameters, so the resource is not active.
		return notInstalled("cannot run %s: its parameters exceed the kernel's size limit for the environment", c.path)
	case errors.Is(err, os.ErrPermission):
		return ophistory.Outcome{RC: ophistory.RCPermission, Status: cib.ExecError, Reason: fmt.Sprintf("cannot run %s: permission denied", c.path)}
	}
	return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: fmt.Sprintf("cannot run %s: %v", c.path, err)}
}

// supervise waits for the agent's outcome, its timeout, an abort or the end of ctx, and calls onTick after
// firstTick and then every second. It reports whether the agent has exited.
func supervise(ctx context.Context, c command, done <-chan ophistory.Outcome, onTick func()) (ophistory.Outcome, bool) {
	deadline := time.Now().Add(c.timeout)
	timer := time.NewTimer(c.timeout)
	defer timer.Stop()
	tick := time.NewTimer(firstTick)
	defer tick.Stop()
	for extensions := 0; ; {
		select {
		case out := <-done:
			return out, true
		case <-ctx.Done():
			return cancelled(), false
		case <-c.abort:
			return cancelled(), false
		case <-tick.C:
			onTick()
			tick.Reset(time.Second)
		case <-timer.C:
			now := time.Now() // the channel delivers the time at which the timer was due
			if late := now.Sub(deadline); late > maxTimerDelay && extensions < maxExtensions {
				extra := min(late, c.timeout)
				extensions, deadline = extensions+1, now.Add(extra)
				timer.Reset(extra)
				continue
			}
			select {
			case out := <-done: // the agent has exited during a stall
				return out, true
			default:
				return timedOut(c.timeout), false
			}
		}
	}
}

func timedOut(timeout time.Duration) ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout,
		Reason: fmt.Sprintf("Resource agent did not complete within %s", formatDuration(timeout))}
}

func waitOutcome(ws syscall.WaitStatus) ophistory.Outcome {
	if ws.Signaled() {
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError,
			Reason: fmt.Sprintf("Process interrupted by signal %d", int(ws.Signal()))}
	}
	return ophistory.Outcome{RC: ws.ExitStatus()}
}

// formatDuration formats d as Pacemaker does in timeout messages, such as 20s, 1m30s or 500ms.
func formatDuration(d time.Duration) string {
	if d < time.Second || d%time.Second != 0 {
		return fmt.Sprintf("%dms", d.Milliseconds())
	}
	s := int64(d / time.Second)
	text := ""
	for _, u := range []struct {
		n    int64
		name string
	}{{86400, "d"}, {3600, "h"}, {60, "m"}, {1, "s"}} {
		if s >= u.n {
			text += fmt.Sprintf("%d%s", s/u.n, u.name)
			s %= u.n
		}
	}
	return text
}
