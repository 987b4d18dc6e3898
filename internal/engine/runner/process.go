package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/base/shebang"
	"gpcs/internal/base/smallfile"
	"gpcs/internal/base/timerslack"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

const (
	// killGrace is how long a timed-out agent has between SIGTERM and SIGKILL.
	killGrace = time.Second
	// killTimeout is how long processes may take to exit after SIGKILL before they are considered unkillable.
	killTimeout = 5 * time.Second
	// maxTimerDelay is how late an agent's timeout may fire and still be enforced. A longer delay means that the node
	// was stalled or starved of CPU, so the agent could not run either. The timeout is then extended by the delay.
	maxTimerDelay = 250 * time.Millisecond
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
	callID      int                     // if not 0, the agent runs as the child of a waiter process; see RunWaiter
	unkillable  func(ophistory.Outcome) // see Request
}

// run runs the command in a new session and process group, inside the resource's cgroup. The outcome's RC is the exit
// status.
func (r *Runner) run(ctx context.Context, c command) ophistory.Outcome {
	out, err := r.openOutput(c.rsc, c.action)
	if err != nil {
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: err.Error()}
	}
	defer out.close()
	agent, err := r.startProcess(c, out)
	if err != nil {
		return startFailed(c, err)
	}
	p := process{agent.pid, startTime(agent.pid)}
	r.recordProcess(c, p)
	done := make(chan ophistory.Outcome, 1)
	go func() { done <- agent.wait() }()
	cpu := r.trackCPU(c)
	o, exited := supervise(ctx, c, done, func() {
		out.truncateIfLarge()
		cpu.sample()
	})
	cpu.setIdle(false)
	if o.Status == cib.ExecTimeout && c.callID != 0 {
		r.markTimedOut(c.rsc)
	}
	// The agent itself may still be running if its waiter was killed.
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
	if reason := exitReason(o.Stderr); reason != "" && o.Status == cib.ExecDone {
		o.Reason = reason
	}
	return o
}

// startedAgent is an agent process that has been started.
type startedAgent struct {
	pid  int
	wait func() ophistory.Outcome // blocks until the agent has exited; must be called exactly once
}

// startDirectly starts cmd as a child of the daemon.
func (r *Runner) startDirectly(cmd *exec.Cmd) (startedAgent, error) {
	if err := r.starter.start(cmd); err != nil {
		return startedAgent{}, err
	}
	return startedAgent{pid: cmd.Process.Pid, wait: func() ophistory.Outcome {
		if err := cmd.Wait(); cmd.ProcessState == nil {
			return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: err.Error()}
		}
		return waitOutcome(cmd.ProcessState.Sys().(syscall.WaitStatus))
	}}, nil
}

// startProcess starts the command, outside the resource's cgroup if necessary.
func (r *Runner) startProcess(c command, out *output) (startedAgent, error) {
	start := r.startDirectly
	if c.callID != 0 {
		status, err := r.createStatus(c)
		if err != nil {
			// Not %w, because the cause must not be mistaken for a problem with the agent.
			return startedAgent{}, fmt.Errorf("create status file: %v", err)
		}
		defer status.Close()
		start = func(cmd *exec.Cmd) (startedAgent, error) { return r.startThroughWaiter(c.rsc, cmd, out, status) }
	}
	dir, err := r.cgroups.open(c.rsc)
	if err != nil {
		r.log.Warn("failed to create resource cgroup", "rsc", c.rsc, "err", err)
	}
	if dir != nil {
		defer dir.Close()
	}
	for try := 0; ; try++ {
		program, argv := shebang.Command(c.path, c.args...)
		cmd := exec.Command(program, argv...)
		cmd.Env, cmd.Dir = c.env, "/"
		cmd.Stdout, cmd.Stderr = out.out, out.err
		if null, err := devNull(); err == nil {
			cmd.Stdin = null
		}
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if dir != nil {
			cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(dir.Fd())
		}
		agent, err := start(cmd)
		switch {
		case err == nil:
			return agent, nil
		case errors.Is(err, syscall.ETXTBSY) && try < 10:
			// The file is still open for writing, typically during a package upgrade.
			time.Sleep(10 * time.Millisecond)
		case dir != nil && isCgroupError(err):
			r.log.Warn("failed to start agent in the resource cgroup; retrying without the cgroup", "rsc", c.rsc, "err", err)
			dir.Close()
			dir = nil
		default:
			return startedAgent{}, err
		}
	}
}

// devNull returns the standard input of all agents. Package exec would open it for each process.
var devNull = sync.OnceValues(func() (*os.File, error) { return os.Open(os.DevNull) })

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
	for {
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
		case now := <-timer.C:
			if late := now.Sub(deadline); late > maxTimerDelay {
				deadline = now.Add(late)
				timer.Reset(late)
				continue
			}
			return timedOut(c.timeout), false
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

// oomScoreFile holds the process's OOM score adjustment; see proc(5).
const oomScoreFile = "/proc/self/oom_score_adj"

// oomStarter starts processes with the default OOM score, even if the daemon has a lower one (OOMScoreAdjust=). A child
// inherits its parent's score and may fork immediately, so adjusting it afterwards would be too late. The daemon
// therefore resets its own score for the duration of the fork. The zero value is ready to use.
type oomStarter struct{ mu sync.Mutex }

func (o *oomStarter) start(cmd *exec.Cmd) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	own, err := smallfile.Read(oomScoreFile)
	if own = bytes.TrimSpace(own); err != nil || len(own) == 0 || own[0] != '-' {
		return timerslack.Start(cmd)
	}
	if smallfile.Write(oomScoreFile, []byte("0"), 0) == nil {
		defer smallfile.Write(oomScoreFile, own, 0) // restore the daemon's score
	}
	return timerslack.Start(cmd)
}
