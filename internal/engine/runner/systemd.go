package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// checkSystemd returns an error unless the node has a systemd. Under an alternate root directory it has none, because
// the host's units do not belong to that node.
func (r *Runner) checkSystemd() error {
	if r.opts.Root.Join("/") != "/" {
		return errors.New("systemd is not available under an alternate root directory")
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return errors.New("systemd is not running on this node")
	}
	return nil
}

func (r *Runner) runSystemd(ctx context.Context, req Request) ophistory.Outcome {
	if err := r.checkSystemd(); err != nil {
		r.log.Error("failed to connect to systemd", "rsc", req.Rsc.ID, "op", req.Action, "err", err)
		return notInstalled("systemd:%s cannot be managed on this node: %v", req.Rsc.Type, err)
	}
	ctx, cancel := context.WithTimeout(ctx, req.Timeout)
	defer cancel()
	m := &manager{connect: connectSystemd, log: r.log.With("rsc", req.Rsc.ID, "op", req.Action)}
	defer m.close()
	u := unit{manager: m, name: unitname.Full(req.Rsc.Type), overrides: r.overrides, jobCheck: time.Second}
	if isExclusiveTimer(u, req) {
		return u.withContextError(ctx, r.timerOf(u).run(ctx, req.Action, req.Timeout), req.Timeout)
	}
	out := u.runWithin(ctx, req.Action, req.Timeout)
	r.recordUnitCgroup(ctx, req, u, out)
	return out
}

// unit is one systemd unit under the cluster's control.
type unit struct {
	manager   *manager
	name      string
	overrides *overrides
	jobCheck  time.Duration // how often a running job is checked
}

// runWithin runs the action and, after a start, verifies that the unit stays active. ctx must expire after timeout, in
// which case the outcome is a timeout.
func (u unit) runWithin(ctx context.Context, action string, timeout time.Duration) ophistory.Outcome {
	out := u.run(ctx, action)
	if action == ophistory.Start && out.RC == ophistory.RCOK {
		out = u.verifyStarted(ctx, min(minUptime, timeout/10))
	}
	return u.withContextError(ctx, out, timeout)
}

// withContextError returns out, unless the action was cancelled or has timed out.
func (u unit) withContextError(ctx context.Context, out ophistory.Outcome, timeout time.Duration) ophistory.Outcome {
	if errors.Is(ctx.Err(), context.Canceled) && out.RC != ophistory.RCOK {
		return cancelled()
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout,
			Reason: fmt.Sprintf("systemd unit %s did not complete within %s", u.name, formatDuration(timeout))}
	}
	return out
}

func (u unit) run(ctx context.Context, action string) ophistory.Outcome {
	switch action {
	case ophistory.Monitor, "status":
		return u.monitor(ctx)
	case ophistory.Start:
		if out, ok := u.prepareStart(ctx); !ok {
			return out
		}
		return u.runJob(ctx, action, systemdConn.StartUnitContext)
	case ophistory.Stop:
		defer u.overrides.removeLater(u.name)
		u.removeOverrideOnShutdown(ctx)
		return u.runJob(ctx, action, systemdConn.StopUnitContext)
	case ophistory.Reload:
		return u.runJob(ctx, action, systemdConn.ReloadUnitContext)
	}
	return unimplemented(action)
}

// removeOverrideOnShutdown removes the unit's override immediately if the cluster's own service is stopping or has a
// pending job. The override makes systemd stop the unit after the cluster, while the cluster waits for the unit to
// stop, which would deadlock.
func (u unit) removeOverrideOnShutdown(ctx context.Context) {
	for _, name := range clusterUnits {
		p, err := u.manager.properties(ctx, name)
		if err != nil || p["ActiveState"] != "deactivating" && !hasJob(p) {
			continue
		}
		u.overrides.removeLater(u.name)
		_ = u.overrides.flush(ctx)
		return
	}
}

// hasJob reports whether a unit has a queued or running systemd job.
func hasJob(properties map[string]any) bool {
	job, _ := properties["Job"].([]any) // job ID and object path
	return len(job) > 0 && job[0] != uint32(0)
}

// prepareStart reports whether systemd has the unit, and returns a failed outcome if not. It puts the override into
// effect before the start, because systemd must not restart a service that fails at once. That takes a daemon-reload if
// systemd has the unit loaded already, as does a unit file that has changed.
func (u unit) prepareStart(ctx context.Context) (ophistory.Outcome, bool) {
	writeErr := u.overrides.add(u.name)
	p, err := u.manager.properties(ctx, u.name)
	if err != nil {
		return failed("failed to query systemd unit %s: %v", u.name, err), false
	}
	if p["LoadState"] == "not-found" {
		u.overrides.removeLater(u.name)
		return notInstalled("systemd unit %s is not installed on this node", u.name), false
	}
	if u.needsReload(p) {
		err = u.overrides.exclusively(ctx, func() error {
			if p, err := u.manager.properties(ctx, u.name); err != nil || !u.needsReload(p) {
				return err // the reload for another unit has covered this one
			}
			return u.manager.reload(ctx)
		})
	}
	if err = errors.Join(writeErr, err); err != nil { // a service that systemd may restart is better than none
		u.manager.log.Warn("failed to apply the systemd override; systemd may restart the service itself", "err", err)
	}
	return ophistory.Outcome{}, true
}

// needsReload reports whether the unit's properties show that systemd has not read the override or the latest files.
func (u unit) needsReload(properties map[string]any) bool {
	dropIns, _ := properties["DropInPaths"].([]string)
	return properties["NeedDaemonReload"] == true || !slices.Contains(dropIns, u.overrides.file(u.name))
}

// runJob submits a systemd job for the unit and waits for it to finish. The signal that reports the result is lost if
// systemd is not on the bus at that moment, so runJob also watches the unit.
func (u unit) runJob(ctx context.Context, action string,
	submit func(systemdConn, context.Context, string, string, chan<- string) (int, error)) ophistory.Outcome {
	done := make(chan string, 1)
	err := u.manager.call(ctx, func(c systemdConn) error {
		_, err := submit(c, ctx, u.name, "replace", done)
		return err
	})
	if err != nil {
		if action == ophistory.Stop && strings.Contains(err.Error(), "not loaded") {
			return ophistory.Outcome{} // a unit that is not loaded is already stopped
		}
		return failed("systemd rejected the job for unit %s: %v", u.name, err)
	}
	check := time.NewTicker(u.jobCheck)
	defer check.Stop()
	for wasGone := false; ; {
		select {
		case result := <-done:
			if result == "done" || result == "skipped" {
				return ophistory.Outcome{}
			}
			return failed("systemd job for unit %s: %s (see journalctl -u %s)", u.name, result, u.name)
		case <-check.C:
			u.removeOverrideOnShutdown(ctx) // the cluster may have begun to shut down
			p, err := u.manager.properties(ctx, u.name)
			gone := err == nil && !hasJob(p)
			if gone && wasGone && len(done) == 0 { // the signal has had one interval to arrive
				return u.outcomeFromState(ctx, action)
			}
			wasGone = gone
		case <-ctx.Done():
			return cancelled()
		}
	}
}

// outcomeFromState returns the outcome of a finished job whose result is unknown.
func (u unit) outcomeFromState(ctx context.Context, action string) ophistory.Outcome {
	want := ophistory.RCOK
	if action == ophistory.Stop {
		want = ophistory.RCNotRunning
	}
	switch out := u.monitor(ctx); {
	case out.RC == want:
		return ophistory.Outcome{}
	case out.RC != ophistory.RCOK && out.RC != ophistory.RCNotRunning:
		return out
	}
	return failed("the %s of systemd unit %s has failed (see journalctl -u %s)", action, u.name, u.name)
}

// minUptime is how long a service that does not signal readiness must stay active for its start to succeed.
const minUptime = 2 * time.Second

// verifyStarted checks that a unit is active after its start job. For some service types, the job completes as soon as
// the process exists. These services are polled until watch has elapsed, because many exit immediately if a dependency
// is missing.
func (u unit) verifyStarted(ctx context.Context, watch time.Duration) ophistory.Outcome {
	end := time.Now().Add(watch)
	for {
		out := u.monitor(ctx)
		if out.RC == ophistory.RCNotRunning {
			return failed("systemd unit %s is not active after its start (see journalctl -u %s; "+
				"a service of Type=oneshot needs RemainAfterExit=yes)", u.name, u.name)
		}
		if out.RC != ophistory.RCOK || u.signalsReadiness(ctx) || !time.Now().Before(end) {
			return out
		}
		if !ctxtime.Sleep(ctx, min(watch/10, time.Until(end))) {
			return cancelled()
		}
	}
}

// signalsReadiness reports whether systemd waits for the unit to become ready. It returns false for services whose
// start job completes as soon as their process exists.
func (u unit) signalsReadiness(ctx context.Context) bool {
	if !u.isService() {
		return true
	}
	var p map[string]any
	err := u.manager.call(ctx, func(c systemdConn) (err error) {
		p, err = c.GetUnitTypePropertiesContext(ctx, u.name, "Service")
		return err
	})
	return err == nil && p["Type"] != "simple" && p["Type"] != "exec" && p["Type"] != "idle"
}

func (u unit) isService() bool { return strings.HasSuffix(u.name, ".service") }

// monitor returns the unit's state as an outcome. It waits while the unit is activating or deactivating.
func (u unit) monitor(ctx context.Context) ophistory.Outcome {
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for {
		p, err := u.manager.properties(ctx, u.name)
		if err != nil {
			return failed("failed to query systemd unit %s: %v", u.name, err)
		}
		switch p["ActiveState"] {
		case "active", "reloading", "refreshing":
			return ophistory.Outcome{}
		case "activating", "deactivating":
		default:
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
		select {
		case <-ctx.Done():
			return cancelled()
		case <-tick.C:
		}
	}
}
