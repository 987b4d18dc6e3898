package runner

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// fakeSystemd is a systemdConn with a single unit, web.service.
type fakeSystemd struct {
	load, active string
	stale        bool     // NeedDaemonReload of the unit
	clusterState string   // ActiveState of pacemaker.service
	clusterJob   uint32   // job ID of pacemaker.service
	kind         string   // the service's Type
	states       []string // successive values of active, one per query
	result       string   // result of every job; if empty, jobs never finish
	jobErr       error
	calls        []string
	// file is the path of the override. systemd reads it at a daemon-reload, or at any query if the unit is not inMemory.
	file                  string
	inMemory, hasOverride bool
	outages               []error // the results of the next calls
	loseSignal            bool    // jobs finish without a signal
}

func (m *fakeSystemd) outage() (err error) {
	if len(m.outages) > 0 {
		err, m.outages = m.outages[0], m.outages[1:]
	}
	return err
}

func (m *fakeSystemd) readOverride() {
	_, err := os.Stat(m.file)
	m.hasOverride = err == nil
}

func (m *fakeSystemd) job(what, name string, ch chan<- string) (int, error) {
	if err := m.outage(); err != nil {
		return 0, err
	}
	if what == "start" && !m.hasOverride {
		what = "start without override"
	}
	m.calls = append(m.calls, what+" "+name)
	if m.jobErr != nil {
		return 0, m.jobErr
	}
	if m.result != "" && !m.loseSignal {
		ch <- m.result
	}
	return 1, nil
}

func (m *fakeSystemd) StartUnitContext(_ context.Context, name, _ string, ch chan<- string) (int, error) {
	return m.job("start", name, ch)
}
func (m *fakeSystemd) StopUnitContext(_ context.Context, name, _ string, ch chan<- string) (int, error) {
	return m.job("stop", name, ch)
}
func (m *fakeSystemd) ReloadUnitContext(_ context.Context, name, _ string, ch chan<- string) (int, error) {
	return m.job("reload", name, ch)
}
func (m *fakeSystemd) GetUnitPropertiesContext(_ context.Context, name string) (map[string]any, error) {
	if err := m.outage(); err != nil {
		return nil, err
	}
	if name == "pacemaker.service" {
		return map[string]any{"ActiveState": m.clusterState, "Job": []any{m.clusterJob, dbus.ObjectPath("/")}}, nil
	}
	if name != "web.service" {
		return map[string]any{"LoadState": "not-found", "ActiveState": "inactive"}, nil
	}
	if len(m.states) > 0 {
		m.active, m.states = m.states[0], m.states[1:]
	}
	if !m.inMemory {
		m.readOverride()
	}
	p := map[string]any{"LoadState": m.load, "ActiveState": m.active, "NeedDaemonReload": m.stale}
	if m.hasOverride {
		p["DropInPaths"] = []string{m.file}
	}
	if m.result == "" {
		p["Job"] = []any{uint32(1), dbus.ObjectPath("/")}
	}
	return p, nil
}
func (m *fakeSystemd) GetUnitTypePropertiesContext(context.Context, string, string) (map[string]any, error) {
	return map[string]any{"Type": m.kind}, nil
}
func (m *fakeSystemd) ReloadContext(context.Context) error {
	m.calls = append(m.calls, "daemon-reload")
	m.stale = false
	m.readOverride()
	return nil
}
func (m *fakeSystemd) KillUnitWithTarget(context.Context, string, systemd.Who, int32) error {
	return nil
}
func (m *fakeSystemd) Close() {}

func (m *fakeSystemd) unit(t *testing.T) unit {
	connect, log := func(context.Context) (systemdConn, error) { return m, m.outage() }, slog.New(slog.DiscardHandler)
	u := unit{manager: &manager{connect: connect, log: log}, name: unitname.Full("web"), overrides: newOverrides(t.TempDir(), connect, log),
		jobCheck: time.Millisecond}
	m.file = u.overrides.file(u.name)
	return u
}

func systemdError(name, text string) error {
	return dbus.Error{Name: "org.freedesktop." + name, Body: []any{text}}
}

func TestSystemd_UnitActions(t *testing.T) {
	for _, c := range []struct {
		name, action string
		m            fakeSystemd
		rc           int
		status       cib.ExecStatus
		reason       string
		calls        string
	}{
		{name: "start", action: "start", m: fakeSystemd{load: "loaded", active: "active", result: "done"}, calls: "start web.service"},
		{name: "failed start", action: "start", m: fakeSystemd{load: "loaded", result: "failed"}, rc: 1,
			reason: "journalctl -u web.service", calls: "start web.service"},
		{name: "oneshot without RemainAfterExit", action: "start",
			m: fakeSystemd{load: "loaded", kind: "oneshot", active: "inactive", result: "done"}, rc: 1, reason: "RemainAfterExit",
			calls: "start web.service"},
		{name: "exits soon", action: "start",
			m: fakeSystemd{load: "loaded", kind: "simple", states: []string{"active", "active", "failed"}, result: "done"}, rc: 1,
			reason: "not active after its start", calls: "start web.service"},
		{name: "keeps running", action: "start", m: fakeSystemd{load: "loaded", kind: "exec", active: "active", result: "done"}, calls: "start web.service"},
		{name: "signalled readiness", action: "start",
			m:     fakeSystemd{load: "loaded", kind: "notify", states: []string{"active", "active", "failed"}, result: "done"},
			calls: "start web.service"},
		{name: "unknown unit", action: "start", m: fakeSystemd{load: "not-found"}, rc: ophistory.RCInstalled,
			status: cib.ExecNotInstalled, reason: "not installed", calls: "daemon-reload"},
		{name: "stop", action: "stop", m: fakeSystemd{result: "done"}, calls: "stop web.service"},
		{name: "stop of an unknown unit", action: "stop",
			m: fakeSystemd{jobErr: systemdError("systemd1.NoSuchUnit", "Unit web.service not loaded.")}, calls: "stop web.service"},
		{name: "reload of an unknown unit", action: "reload",
			m: fakeSystemd{jobErr: systemdError("systemd1.NoSuchUnit", "Unit web.service not loaded.")}, rc: 1, reason: "not loaded",
			calls: "reload web.service"},
		{name: "refused", action: "stop", m: fakeSystemd{jobErr: systemdError("DBus.Error.AccessDenied", "no")}, rc: 1,
			reason: "rejected", calls: "stop web.service"},
		{name: "hanging job", action: "start", m: fakeSystemd{load: "loaded"}, rc: 1, status: cib.ExecTimeout, reason: "within 200ms", calls: "start web.service"},
		{name: "active", action: "monitor", m: fakeSystemd{active: "active"}},
		{name: "reloading", action: "monitor", m: fakeSystemd{active: "reloading"}},
		{name: "refreshing (systemd 257)", action: "monitor", m: fakeSystemd{active: "refreshing"}},
		{name: "inactive", action: "monitor", m: fakeSystemd{active: "inactive"}, rc: ophistory.RCNotRunning},
		{name: "failed", action: "monitor", m: fakeSystemd{active: "failed"}, rc: ophistory.RCNotRunning},
		{name: "activating", action: "monitor", m: fakeSystemd{active: "activating"}, rc: 1, status: cib.ExecTimeout, reason: "within 200ms"},
		{name: "systemd stays away", action: "monitor", m: fakeSystemd{outages: slices.Repeat([]error{io.EOF}, 100)}, rc: 1,
			status: cib.ExecTimeout, reason: "within 200ms"},
		{name: "other", action: "promote", rc: ophistory.RCUnimplemented, reason: "promote"},
	} {
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		u := c.m.unit(t)
		out := u.runWithin(ctx, c.action, 200*time.Millisecond)
		u.overrides.close()
		cancel()
		if out.RC != c.rc || out.Status != c.status || !strings.Contains(out.Reason, c.reason) {
			t.Errorf("%s: outcome = %+v, want rc %d, status %v, reason %q", c.name, out, c.rc, c.status, c.reason)
		}
		if calls := strings.Join(c.m.calls, ", "); calls != c.calls {
			t.Errorf("%s: called %q, want %q", c.name, calls, c.calls)
		}
	}
}

// systemd leaves the bus while it re-executes itself. Calls fail then, and the results of jobs can be lost.
func TestSystemd_RidesOutAbsentManager(t *testing.T) {
	outages := []error{errors.New("connection refused"), nil, systemdError("DBus.Error.NoReply", "disconnected"), nil,
		systemdError("DBus.Error.ServiceUnknown", "no such name")}
	for _, c := range []struct {
		action, active string
		rc             int
	}{
		{"monitor", "active", ophistory.RCOK}, {"monitor", "inactive", ophistory.RCNotRunning},
		{"start", "active", ophistory.RCOK}, {"start", "failed", ophistory.RCError},
		{"stop", "inactive", ophistory.RCOK}, {"stop", "active", ophistory.RCError},
	} {
		t.Run(c.action+" "+c.active, func(t *testing.T) {
			t.Parallel()
			m := &fakeSystemd{load: "loaded", kind: "notify", active: c.active, result: "done", loseSignal: true, outages: outages}
			u := m.unit(t)
			defer u.overrides.close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if out := u.runWithin(ctx, c.action, time.Minute); out.RC != c.rc || out.Status != cib.ExecDone || len(m.outages) > 0 {
				t.Errorf("outcome = %+v with %d outages left, want rc %d after all of them", out, len(m.outages), c.rc)
			}
		})
	}
}

// overrideOfWeb is what Pacemaker 2.1.5 writes for systemd:web.
const overrideOfWeb = "[Unit]\nDescription=Cluster Controlled web\nBefore=pacemaker.service pacemaker_remote.service\n\n[Service]\nRestart=no\n"

// While the cluster manages a unit, an override keeps systemd from restarting it. The override is in effect before the
// start. Its removal is deferred, unless the cluster is shutting down and the override would deadlock the stop.
func TestSystemd_Override(t *testing.T) {
	m := &fakeSystemd{load: "loaded", result: "done"}
	u := m.unit(t)
	file := filepath.Join(u.overrides.dir, "web.service.d", "50-pacemaker.conf")
	do := func(action, want string) {
		t.Helper()
		m.calls = nil
		u.run(context.Background(), action)
		if calls := strings.Join(m.calls, ", "); calls != want {
			t.Errorf("%s: called %q, want %q", action, calls, want)
		}
	}
	do("start", "start web.service") // systemd reads the override when it loads the unit
	m.inMemory = true
	do("stop", "stop web.service")
	do("start", "start web.service")
	m.stale = true
	do("start", "daemon-reload, start web.service")
	if err := u.overrides.flush(context.Background()); err != nil {
		t.Error(err)
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != overrideOfWeb {
		t.Errorf("override = %q, %v, want the text that Pacemaker writes", text, err)
	}
	for _, shutdown := range []fakeSystemd{{clusterState: "deactivating"}, {clusterState: "active", clusterJob: 7}} {
		m.clusterState, m.clusterJob = shutdown.clusterState, shutdown.clusterJob
		do("stop", "daemon-reload, stop web.service")
		if _, err := os.Stat(filepath.Dir(file)); err == nil {
			t.Error("the override still exists during a stop at cluster shutdown")
		}
		do("start", "daemon-reload, start web.service")
	}
	m.clusterState, m.clusterJob = "active", 0
	do("stop", "stop web.service")
	u.overrides.close()
	if _, err := os.Stat(filepath.Dir(file)); err == nil {
		t.Error("the override still exists after the stop")
	}
}

// Only service units get a [Service] section, because systemd warns about it in other unit types.
func TestSystemd_OverrideForNonServiceUnits(t *testing.T) {
	for _, name := range []string{"data.mount", "web.socket", "nightly.timer", "watch.path", "site.target"} {
		want := "[Unit]\nDescription=Cluster Controlled " + name + "\nBefore=pacemaker.service pacemaker_remote.service\n"
		if got := overrideText(name); got != want {
			t.Errorf("overrideText(%s) = %q, want %q", name, got, want)
		}
	}
}

// This test uses the host's systemd and is skipped if systemd is not running.
func TestSystemd_RealManager(t *testing.T) {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		t.Skip("NOT RUN: systemd is not running on this machine")
	}
	r, err := New(Options{Root: "", Node: "node1", NoCgroups: true})
	if err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	defer r.Close()
	out := r.Run(context.Background(), Request{Rsc: graph.Resource{ID: "x", Class: "systemd", Type: "gpcs-no-such-unit"}, Action: "monitor"})
	if out.RC != ophistory.RCNotRunning {
		t.Errorf("monitor of an unknown unit = %+v, want not running", out)
	}
}
