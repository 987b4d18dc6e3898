package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/smallfile"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// agentStatus is the content of a status file, which describes the latest state-changing action of a resource. The
// daemon writes the lines "call" and "timeout". The launcher writes the others, because only the parent of a process
// can read its exit status, and the launcher outlives the daemon.
type agentStatus struct {
	callID   int
	deadline time.Duration // measured from boot
	launched bool          // the agent is about to run, or has run
	process  process
	timedOut bool
	exited   bool
	wait     syscall.WaitStatus
}

func (r *Runner) statusFile(rsc string) string {
	return filepath.Join(r.outputDir(), fileName(rsc)+".status")
}

// createStatus creates and locks the status file for a command. The lock passes to the launcher with the file.
func (r *Runner) createStatus(c command) (*os.File, error) {
	name := r.statusFile(c.rsc)
	_ = os.Remove(name) // a concurrently forked process may still hold the lock on the old file
	f, err := smallfile.Open(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err != nil {
		return nil, statusError(err)
	}
	if err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
		_, err = fmt.Fprintln(f, "call", c.callID, (r.opts.Machine.SinceBoot() + c.timeout).Milliseconds())
	}
	if err != nil {
		f.Close()
		return nil, statusError(err)
	}
	return f, nil
}

// statusError does not wrap err, because the cause must not be mistaken for a problem with the agent.
func statusError(err error) error { return fmt.Errorf("create status file: %v", err) }

// markTimedOut records a timeout before the agent is signalled, because an agent may exit with 0 on SIGTERM.
func (r *Runner) markTimedOut(rsc string) {
	if f, err := os.OpenFile(r.statusFile(rsc), os.O_WRONLY|os.O_APPEND, 0); err == nil {
		fmt.Fprintln(f, "timeout")
		f.Close()
	}
}

// readStatus reads the status file of a resource, and reports whether a launcher held its lock just before.
func (r *Runner) readStatus(rsc string) (s agentStatus, launcherAlive bool, err error) {
	f, err := smallfile.Open(r.statusFile(rsc), os.O_RDONLY, 0)
	if err != nil {
		return s, false, err
	}
	defer f.Close()
	s.process.on = r.opts.Machine
	launcherAlive = unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
	data, err := io.ReadAll(f)
	for line := range strings.Lines(string(data)) {
		switch key, rest, _ := strings.Cut(strings.TrimSpace(line), " "); key {
		case "call":
			var deadlineMS int64
			_, _ = fmt.Sscan(rest, &s.callID, &deadlineMS)
			s.deadline = time.Duration(deadlineMS) * time.Millisecond
		case "launch":
			s.launched = true
		case "pid":
			_, _ = fmt.Sscan(rest, &s.process.pid, &s.process.started)
		case "timeout":
			s.timedOut = true
		case "exit":
			_, scanErr := fmt.Sscan(rest, (*uint32)(&s.wait))
			s.exited = scanErr == nil
		}
	}
	return s, launcherAlive, err
}

// outcome returns the outcome of an agent that has exited. If its wait status is missing, the action has failed.
func (s agentStatus) outcome() ophistory.Outcome {
	if !s.exited {
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: "The exit status of the resource agent was lost"}
	}
	return waitOutcome(s.wait)
}

// adopt waits for an action that the previous daemon started, and returns its outcome. It kills the agent at the original
// deadline. If no agent process was started for the action, the outcome is Cancelled.
func (r *Runner) adopt(ctx context.Context, req Request) ophistory.Outcome {
	s, _, err := r.readStatus(req.Rsc.ID)
	if errors.Is(err, fs.ErrNotExist) || err == nil && s.callID != req.CallID {
		return cancelled()
	}
	if hasBuiltin(req.Rsc) {
		return r.trackInstalled(ctx, req, r.awaitAdopted)
	}
	return r.awaitAdopted(ctx, req)
}

func (r *Runner) awaitAdopted(ctx context.Context, req Request) ophistory.Outcome {
	rsc := req.Rsc.ID
	s, alive, err := r.readStatus(rsc)
	r.log.Info("adopting an action started by the previous gpcsd process", "rsc", rsc, "op", req.Action)
	running := func() bool {
		s, alive, err = r.readStatus(rsc)
		return !s.exited && (alive || s.process.alive())
	}
	if !processPolling.PollFor(ctx, s.deadline-r.opts.Machine.SinceBoot(), func() bool { return !running() }) {
		if ctx.Err() != nil {
			return cancelled()
		}
		r.markTimedOut(rsc)
		s.timedOut = true
	}
	if err == nil && !s.launched && (s.exited || !alive) {
		return cancelled()
	}
	out := s.outcome()
	if s.timedOut {
		out = timedOut(req.Timeout)
		if !s.process.killGroup() && !awaitUnkillable(ctx, s.process, out, req.Unkillable) {
			return out
		}
	}
	out.Stdout, out.Stderr = r.savedOutput(rsc, req.Action, ".out"), r.savedOutput(rsc, req.Action, ".err")
	if out.Status == cib.ExecDone {
		out.Reason = exitReason(out.Stderr)
		if req.Rsc.Class != "ocf" {
			out.RC = lsbToOCF(req.Action, out.RC)
		}
	}
	r.forgetProcess(rsc)
	return r.finishAction(req, out)
}

// savedOutput returns the end of the output file with the given suffix, or "" if it cannot be read.
func (r *Runner) savedOutput(rsc, action, suffix string) string {
	f, err := os.Open(r.outputBase(rsc, action) + suffix)
	if err != nil {
		return ""
	}
	defer f.Close()
	return tail(f)
}
