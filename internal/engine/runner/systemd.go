package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// systemdConn is the subset of systemd's D-Bus API that the runner uses.
type systemdConn interface {
	StartUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	StopUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	ReloadUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	GetUnitPropertiesContext(ctx context.Context, unit string) (map[string]any, error)
	GetUnitTypePropertiesContext(ctx context.Context, unit, unitType string) (map[string]any, error)
	Close()
}

// connectSystemd connects to the host's systemd. It fails under an alternate root directory, because the host's units
// do not belong to that node.
func (r *Runner) connectSystemd(ctx context.Context) (systemdConn, error) {
	if r.opts.Root.Join("/") != "/" {
		return nil, errors.New("systemd is not available under an alternate root directory")
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return nil, errors.New("systemd is not running on this node")
	}
	return dbus.NewWithContext(ctx)
}

func (r *Runner) runSystemd(ctx context.Context, req Request) ophistory.Outcome {
	ctx, cancel := context.WithTimeout(ctx, req.Timeout)
	defer cancel()
	conn, err := r.connectSystemd(ctx)
	if err != nil {
		r.log.Error("failed to connect to systemd", "rsc", req.Rsc.ID, "op", req.Action, "err", err)
		return notInstalled("systemd:%s cannot be managed on this node: %v", req.Rsc.Type, err)
	}
	defer conn.Close()
	u := unit{conn: conn, name: unitName(req.Rsc.Type), overrides: r.overrides}
	return u.runWithin(ctx, req.Action, req.Timeout)
}

// reloadSystemd runs the equivalent of systemctl daemon-reload.
func reloadSystemd(ctx context.Context) error {
	conn, err := dbus.NewWithContext(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	return conn.ReloadContext(ctx)
}

// unitName appends ".service" to name unless it already has a unit type suffix.
func unitName(name string) string {
	switch filepath.Ext(name) {
	case ".service", ".socket", ".mount", ".timer", ".path", ".target", ".slice", ".device", ".automount", ".swap", ".scope":
		return name
	}
	return name + ".service"
}

// unit is one systemd unit under the cluster's control.
type unit struct {
	conn      systemdConn
	name      string
	overrides *overrides
}

// runWithin runs the action and, after a start, verifies that the unit stays active. ctx must expire after timeout, in
// which case the outcome is a timeout.
func (u unit) runWithin(ctx context.Context, action string, timeout time.Duration) ophistory.Outcome {
	out := u.run(ctx, action)
	if action == ophistory.Start && out.RC == ophistory.RCOK {
		out = u.verifyStarted(ctx, min(minUptime, timeout/10))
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
		if out, ok := u.ensureLoaded(ctx); !ok {
			return out
		}
		defer u.overrides.schedule(u.name, true)
		return u.runJob(ctx, action, u.conn.StartUnitContext)
	case ophistory.Stop:
		defer u.overrides.schedule(u.name, false)
		u.removeOverrideOnShutdown(ctx)
		return u.runJob(ctx, action, u.conn.StopUnitContext)
	case ophistory.Reload:
		return u.runJob(ctx, action, u.conn.ReloadUnitContext)
	}
	return unimplemented(action)
}

// removeOverrideOnShutdown removes the unit's override immediately if the cluster's own service is stopping or has a
// pending job. The override makes systemd stop the unit after the cluster, while the cluster waits for the unit to
// stop, which would deadlock.
func (u unit) removeOverrideOnShutdown(ctx context.Context) {
	for _, name := range clusterUnits {
		p, err := u.conn.GetUnitPropertiesContext(ctx, name)
		if err != nil || p["ActiveState"] != "deactivating" && !hasJob(p) {
			continue
		}
		u.overrides.schedule(u.name, false)
		_ = u.overrides.flush(ctx, false)
		return
	}
}

// hasJob reports whether a unit has a queued or running systemd job.
func hasJob(properties map[string]any) bool {
	job, _ := properties["Job"].([]any) // job ID and object path
	return len(job) > 0 && job[0] != uint32(0)
}

// ensureLoaded reports whether systemd has the unit, and returns a failed outcome if not. If the unit file has changed,
// it runs a daemon-reload so that the new version is started.
func (u unit) ensureLoaded(ctx context.Context) (ophistory.Outcome, bool) {
	p, err := u.conn.GetUnitPropertiesContext(ctx, u.name)
	if err != nil {
		return failed("failed to query systemd unit %s: %v", u.name, err), false
	}
	if p["LoadState"] == "not-found" {
		return notInstalled("systemd unit %s is not installed on this node", u.name), false
	}
	if p["NeedDaemonReload"] == true {
		if err := u.overrides.flush(ctx, true); err != nil {
			return failed("failed to reload systemd after unit %s changed: %v", u.name, err), false
		}
	}
	return ophistory.Outcome{}, true
}

// runJob submits a systemd job for the unit and waits for it to finish.
func (u unit) runJob(ctx context.Context, action string,
	begin func(context.Context, string, string, chan<- string) (int, error)) ophistory.Outcome {
	done := make(chan string, 1)
	if _, err := begin(ctx, u.name, "replace", done); err != nil {
		if action == ophistory.Stop && strings.Contains(err.Error(), "not loaded") {
			return ophistory.Outcome{} // a unit that is not loaded is already stopped
		}
		return failed("systemd rejected the job for unit %s: %v", u.name, err)
	}
	late := time.NewTicker(time.Second)
	defer late.Stop()
	for {
		select {
		case result := <-done:
			if result == "done" || result == "skipped" {
				return ophistory.Outcome{}
			}
			return failed("systemd job for unit %s: %s (see journalctl -u %s)", u.name, result, u.name)
		case <-late.C:
			u.removeOverrideOnShutdown(ctx) // the cluster may have begun to shut down
		case <-ctx.Done():
			return cancelled()
		}
	}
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
		select {
		case <-ctx.Done():
			return cancelled()
		case <-time.After(min(watch/10, time.Until(end))):
		}
	}
}

// signalsReadiness reports whether systemd waits for the unit to become ready. It returns false for services whose
// start job completes as soon as their process exists.
func (u unit) signalsReadiness(ctx context.Context) bool {
	if !u.isService() {
		return true
	}
	p, err := u.conn.GetUnitTypePropertiesContext(ctx, u.name, "Service")
	return err == nil && p["Type"] != "simple" && p["Type"] != "exec" && p["Type"] != "idle"
}

func (u unit) isService() bool { return strings.HasSuffix(u.name, ".service") }

// monitor returns the unit's state as an outcome. It waits while the unit is activating or deactivating.
func (u unit) monitor(ctx context.Context) ophistory.Outcome {
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for {
		p, err := u.conn.GetUnitPropertiesContext(ctx, u.name)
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
