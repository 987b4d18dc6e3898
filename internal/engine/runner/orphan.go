package runner

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/smallfile"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

// An agent can outlive the daemon that started it. The next daemon must not run a second action of the same resource at
// the same time. Every run therefore has a process file with the agent's PID, its start time, the deadline and the
// action. Earlier releases read and write the same file.
//
// An agent runs only after its process file has been written. The exception is an action with a status file, through
// which the next daemon finds it in any case; see adopt.

func (r *Runner) processFile(rsc string) string {
	return filepath.Join(r.outputDir(), fileName(rsc)+".running")
}

func (r *Runner) recordProcess(c command, p process) {
	text := fmt.Sprintf("%d %s %d %s\n", p.pid, p.started, r.opts.Machine.SinceBoot().Milliseconds()+c.timeout.Milliseconds(), c.action)
	if err := smallfile.Write(r.processFile(c.rsc), []byte(text), 0o600); err != nil {
		r.log.Warn("failed to record running action; gpcsd will not find it after a restart", "rsc", c.rsc, "op", c.action, "err", err)
	}
}

func (r *Runner) forgetProcess(rsc string) { _ = os.Remove(r.processFile(rsc)) }

// killAgent sends SIGKILL to the process group of the resource's running agent, if there is one. It does not wait.
func (r *Runner) killAgent(rsc string) {
	p := process{on: r.opts.Machine}
	data, _ := smallfile.Read(r.processFile(rsc))
	if _, err := fmt.Sscan(string(data), &p.pid, &p.started); err == nil && p.alive() {
		p.signalGroup(unix.SIGKILL)
	}
}

// awaitOrphan waits for an agent that an earlier daemon left running and that was not adopted, and kills it at its
// deadline. If the request must not run, awaitOrphan returns the outcome to report for the request, and false.
func (r *Runner) awaitOrphan(ctx context.Context, req Request) (ophistory.Outcome, bool) {
	rsc := req.Rsc.ID
	data, err := smallfile.Read(r.processFile(rsc))
	if err != nil {
		return ophistory.Outcome{}, true
	}
	p := process{on: r.opts.Machine}
	var action string
	var endMS int64
	if _, err := fmt.Sscan(string(data), &p.pid, &p.started, &endMS, &action); err != nil {
		p = process{}
	}
	if p.alive() {
		r.log.Info("waiting for an action started by the previous gpcsd process", "rsc", rsc, "op", action)
	}
	timeLeft := time.Duration(endMS)*time.Millisecond - r.opts.Machine.SinceBoot()
	inTime := processPolling.PollFor(ctx, timeLeft, func() bool { return !p.alive() })
	if ctx.Err() != nil {
		return cancelled(), false
	}
	out := ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout,
		Reason: fmt.Sprintf("An earlier %s action did not complete in time", action)}
	if !inTime && !p.killGroup() {
		if awaitUnkillable(ctx, p, out, req.Unkillable) {
			r.forgetProcess(rsc)
		}
		return out, false
	}
	r.forgetProcess(rsc)
	// If the earlier agent was killed during a start or stop, the resource may be partly active. Fail a probe then,
	// because it could wrongly report the resource as stopped.
	return out, inTime || !req.isProbe() || !lrm.ChangesState(action)
}

// awaitUnkillable handles an action whose process group survived SIGKILL. It calls report with the outcome, and waits
// for the group to exit. It returns false if report is nil or ctx ends first.
func awaitUnkillable(ctx context.Context, p process, out ophistory.Outcome, report func(ophistory.Outcome)) bool {
	if report == nil {
		return false
	}
	report(out)
	return processPolling.PollFor(ctx, math.MaxInt64, func() bool { return !p.groupAlive() })
}

// processPolling notices a prompt exit of a process at once, and is cheap for a process that keeps running.
var processPolling = ctxtime.Backoff{First: time.Millisecond, Max: 250 * time.Millisecond, Factor: 2}
