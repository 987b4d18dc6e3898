package systemd

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/coreos/go-systemd/v22/dbus"
	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
)

// fakeSystemd implements manager for the units in state. Like the real systemd, a job first runs the unit's command and
// then changes the unit's state.
type fakeSystemd struct {
	state   map[string]string // by unit
	atBoot  map[string]bool   // by unit
	result  string            // the result of every job
	refuse  error
	command func(do, component string)
	calls   []string
}

func (s *fakeSystemd) job(do, unit, mode, becomes string, ch chan<- string) (int, error) {
	s.calls = append(s.calls, do+" "+unit+" "+mode)
	if s.refuse != nil {
		return 0, s.refuse
	}
	if s.command != nil {
		s.command(do, strings.TrimSuffix(unit, ".service"))
	}
	if s.result == "done" {
		s.state[unit] = becomes
	}
	ch <- s.result
	return 1, nil
}

func (s *fakeSystemd) StartUnitContext(_ context.Context, unit, mode string, ch chan<- string) (int, error) {
	return s.job("start", unit, mode, "active", ch)
}

func (s *fakeSystemd) RestartUnitContext(_ context.Context, unit, mode string, ch chan<- string) (int, error) {
	return s.job("restart", unit, mode, "active", ch)
}

func (s *fakeSystemd) StopUnitContext(_ context.Context, unit, mode string, ch chan<- string) (int, error) {
	return s.job("stop", unit, mode, "inactive", ch)
}

func (s *fakeSystemd) GetUnitPropertiesContext(_ context.Context, unit string) (map[string]any, error) {
	if s.state[unit] == "" {
		return map[string]any{"ActiveState": "inactive", "LoadState": "not-found", "UnitFileState": ""}, nil
	}
	atBoot := "disabled"
	if s.atBoot[unit] {
		atBoot = "enabled"
	}
	return map[string]any{"ActiveState": s.state[unit], "LoadState": "loaded", "UnitFileState": atBoot}, nil
}

func (s *fakeSystemd) EnableUnitFilesContext(_ context.Context, files []string, _, _ bool) (bool, []dbus.EnableUnitFileChange, error) {
	s.calls = append(s.calls, "enable "+strings.Join(files, " "))
	s.startAtBoot(files, true)
	return true, nil, s.refuse
}

func (s *fakeSystemd) DisableUnitFilesContext(_ context.Context, files []string, _ bool) ([]dbus.DisableUnitFileChange, error) {
	s.calls = append(s.calls, "disable "+strings.Join(files, " "))
	s.startAtBoot(files, false)
	return nil, s.refuse
}

func (s *fakeSystemd) startAtBoot(files []string, on bool) {
	if s.atBoot == nil {
		s.atBoot = map[string]bool{}
	}
	for _, f := range files {
		s.atBoot[f] = on && s.refuse == nil
	}
}

func (s *fakeSystemd) ReloadContext(context.Context) error {
	s.calls = append(s.calls, "daemon-reload")
	return nil
}

func (s *fakeSystemd) Close() {}

// newTestKeeper returns a Keeper that connects to s.
func newTestKeeper(s *fakeSystemd, want State) *Keeper {
	k := New(Options{Log: slog.New(slog.DiscardHandler), Want: func() State { return want }})
	k.present = func() bool { return true }
	k.connect = func(context.Context) (manager, error) { return s, nil }
	return k
}

func TestKeeper_SyncUnits(t *testing.T) {
	both, none, member := State{Corosync: true, Pacemaker: true}, State{}, State{Corosync: true}
	for _, c := range []struct {
		name                string
		corosync, pacemaker string // states of the units
		want                State
		result              string // the result of every job; "" means "done"
		refuse              error
		settled             bool
		calls               []string
	}{
		{name: "synchronized", corosync: "active", pacemaker: "active", want: both, settled: true},
		{name: "nothing runs", corosync: "inactive", pacemaker: "failed", want: none, settled: true},
		{name: "started", corosync: "inactive", pacemaker: "inactive", want: both, settled: true,
			calls: []string{"start corosync.service fail", "start pacemaker.service fail"}},
		{name: "stopped", corosync: "active", pacemaker: "active", want: none, settled: true,
			calls: []string{"stop pacemaker.service fail", "stop corosync.service fail"}},
		{name: "resources stopped", corosync: "active", pacemaker: "active", want: member, settled: true,
			calls: []string{"stop pacemaker.service fail"}},
		{name: "systemctl start corosync", corosync: "activating", pacemaker: "inactive", want: both},
		{name: "systemctl start pacemaker", corosync: "active", pacemaker: "activating", want: both},
		{name: "systemctl stop corosync", corosync: "active", pacemaker: "deactivating", want: none},
		{name: "failed stop", corosync: "active", pacemaker: "failed", want: both, settled: true,
			calls: []string{"start pacemaker.service fail"}},
		{name: "failed job", corosync: "inactive", pacemaker: "inactive", want: both, result: "failed",
			calls: []string{"start corosync.service fail"}},
		{name: "shutdown", corosync: "inactive", pacemaker: "inactive", want: both, refuse: errors.New("conflicts with a shutdown"),
			calls: []string{"start corosync.service fail"}},
	} {
		s := &fakeSystemd{state: map[string]string{"corosync.service": c.corosync, "pacemaker.service": c.pacemaker},
			result: "done", refuse: c.refuse}
		if c.result != "" {
			s.result = c.result
		}
		if settled := newTestKeeper(s, c.want).syncUnits(t.Context()); settled != c.settled {
			t.Errorf("%s: syncUnits() = %v, want %v", c.name, settled, c.settled)
		}
		if diff := cmp.Diff(c.calls, s.calls); diff != "" {
			t.Errorf("%s: %s", c.name, diff)
		}
	}
}

// corosync-qdevice has its own unit, which requires corosync.service.
func TestKeeper_OrdersQdeviceUnit(t *testing.T) {
	s := &fakeSystemd{state: map[string]string{"corosync.service": "inactive", "pacemaker.service": "inactive",
		"corosync-qdevice.service": "inactive"}, result: "done"}
	for _, want := range []State{{true, true, true}, {true, true, false}, {true, true, true}, {}} {
		if !newTestKeeper(s, want).syncUnits(t.Context()) {
			t.Errorf("syncUnits() for %+v = false, want true", want)
		}
	}
	want := []string{"start corosync.service fail", "start pacemaker.service fail", "start corosync-qdevice.service fail", "stop corosync-qdevice.service fail",
		"start corosync-qdevice.service fail", "stop corosync-qdevice.service fail", "stop pacemaker.service fail", "stop corosync.service fail"}
	if diff := cmp.Diff(want, s.calls); diff != "" {
		t.Error(diff)
	}
}

// IsOwnJob is true only for the job that the Keeper queued and is waiting for. Any other command is a user's request.
func TestKeeper_IsOwnJob(t *testing.T) {
	s := &fakeSystemd{state: map[string]string{"corosync.service": "inactive", "pacemaker.service": "inactive"}, result: "done"}
	k := newTestKeeper(s, State{Corosync: true, Pacemaker: true})
	var echoes []bool
	s.command = func(do, component string) {
		echoes = append(echoes, k.IsOwnJob(do, component), k.IsOwnJob("stop", component))
	}
	k.syncUnits(t.Context())
	if diff := cmp.Diff([]bool{true, false, true, false}, echoes); diff != "" {
		t.Error(diff)
	}
	if k.IsOwnJob("start", Pacemaker) {
		t.Error("IsOwnJob() = true after the job has finished, want false")
	}
}

// When Sync returns, the units have the wanted state.
func TestKeeper_SyncWaitsForUnits(t *testing.T) {
	defer goleak.VerifyNone(t)
	s := &fakeSystemd{state: map[string]string{"corosync.service": "inactive", "pacemaker.service": "inactive"}, result: "done"}
	k := newTestKeeper(s, State{Corosync: true, Pacemaker: true})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- k.Run(ctx) }()
	k.Sync(ctx)
	if got := s.state["pacemaker.service"]; got != "active" {
		t.Errorf("pacemaker.service is %s, want active", got)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestKeeper_Enable(t *testing.T) {
	s := &fakeSystemd{}
	k := newTestKeeper(s, State{})
	if known, err := k.Enable(t.Context(), true); !known || err != nil {
		t.Errorf("Enable(true) = %v, %v, want true, nil", known, err)
	}
	if known, err := k.Enable(t.Context(), false); !known || err != nil {
		t.Errorf("Enable(false) = %v, %v, want true, nil", known, err)
	}
	want := []string{"enable corosync.service pacemaker.service", "daemon-reload",
		"disable corosync.service pacemaker.service corosync-qdevice.service", "daemon-reload"}
	if diff := cmp.Diff(want, s.calls); diff != "" {
		t.Error(diff)
	}
	s.refuse = errors.New("no")
	if known, err := k.Enable(t.Context(), true); !known || err == nil {
		t.Errorf("Enable() rejected by systemd = %v, %v, want true and an error", known, err)
	}
	k.present = func() bool { return false }
	if known, err := k.Enable(t.Context(), true); known || err != nil {
		t.Errorf("Enable() without units = %v, %v, want false, nil", known, err)
	}
}

func TestControl_RejectsInvalidArguments(t *testing.T) {
	for _, args := range [][2]string{{"reload", Corosync}, {"start", "sbd"}} {
		if err := Control(t.Context(), "/nowhere", args[0], args[1]); err == nil || !strings.Contains(err.Error(), args[1]) {
			t.Errorf("Control(%v) = %v, want an error that names the component", args, err)
		}
	}
}
