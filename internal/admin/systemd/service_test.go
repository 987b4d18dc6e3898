package systemd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/wait"
)

func remoteNode(s *fakeSystemd) *Service {
	return &Service{server: remoteServer, present: func() bool { return true }, connect: func(context.Context) (manager, error) { return s, nil }}
}

func TestRemoteNode(t *testing.T) {
	s := &fakeSystemd{state: map[string]string{remoteUnit: "inactive"}, result: "done"}
	r := remoteNode(s)
	for _, c := range []struct {
		do   string
		want api.Service
	}{
		{"enable", api.Service{Installed: true, Enabled: true}},
		{"start", api.Service{Installed: true, Enabled: true, Running: true}},
		{"disable", api.Service{Installed: true, Running: true}},
		{"stop", api.Service{Installed: true}},
	} {
		if err := r.Do(t.Context(), c.do); err != nil {
			t.Errorf("%s: %v", c.do, err)
		}
		if got, err := r.Service(t.Context()); err != nil || got != c.want {
			t.Errorf("after %s: Service() = %+v, %v, want %+v", c.do, got, err, c.want)
		}
	}
	want := []string{"enable " + remoteUnit, "daemon-reload", "start " + remoteUnit + " replace", "disable " + remoteUnit, "daemon-reload",
		"stop " + remoteUnit + " replace"}
	if diff := cmp.Diff(want, s.calls); diff != "" {
		t.Error(diff)
	}
	s.state[remoteUnit] = "deactivating"
	if got, err := r.Service(t.Context()); err != nil || !got.Running {
		t.Errorf("Service() of a deactivating unit = %+v, %v, want running", got, err)
	}
}

func TestRemoteNode_ExplainsFailures(t *testing.T) {
	for _, c := range []struct {
		name, do string
		systemd  fakeSystemd
		want     string
	}{
		{"no unit", "start", fakeSystemd{}, "is not installed"},
		{"no unit", "enable", fakeSystemd{}, "is not installed"},
		{"it fails", "start", fakeSystemd{state: map[string]string{remoteUnit: "inactive"}, result: "failed"}, "journalctl -u pacemaker_remote"},
		{"masked", "enable", fakeSystemd{state: map[string]string{remoteUnit: "inactive"}, refuse: errors.New("unit is masked")}, "unit is masked"},
		{"shutdown", "stop", fakeSystemd{state: map[string]string{remoteUnit: "active"}, refuse: errors.New("shutdown")}, "failed to stop"},
		{"invalid command", "kill", fakeSystemd{state: map[string]string{remoteUnit: "active"}}, "invalid command 'kill'"},
	} {
		if err := remoteNode(&c.systemd).Do(t.Context(), c.do); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s, Do(%s) = %v, want an error containing %q", c.name, c.do, err, c.want)
		}
	}
	elsewhere := NewRemoteNode(paths.Root(t.TempDir())) // systemd does not manage an alternative root
	if err := elsewhere.Do(t.Context(), "start"); err == nil || !strings.Contains(err.Error(), "systemd does not manage this host") {
		t.Errorf("Do() without systemd = %v, want an error about systemd", err)
	}
	if got, err := elsewhere.Service(t.Context()); err != nil || got != (api.Service{}) {
		t.Errorf("Service() without systemd = %+v, %v, want the zero value", got, err)
	}
}

// Without systemd, the remote node daemon runs as a detached process.
func TestRemoteNode_WithoutSystemd(t *testing.T) {
	program := filepath.Join(t.TempDir(), "gpcsd")
	if err := os.WriteFile(program, []byte("#!/bin/sh\ntrap 'exit 0' TERM\nwhile :; do sleep 0.01; done\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	root := paths.Root(t.TempDir())
	for _, dir := range []string{root.StateDir(), root.RunDir(), root.Join("/var/log")} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	r := &Service{server: remoteServer, present: func() bool { return false }, process: &serviceProcess{remoteServer, machine.Local, root, program}}
	if err := r.Boot(); err != nil {
		t.Error(err)
	}
	for _, c := range []struct {
		do   string
		want api.Service
	}{
		{"enable", api.Service{Installed: true, Enabled: true}},
		{"start", api.Service{Installed: true, Enabled: true, Running: true}},
		{"stop", api.Service{Installed: true, Enabled: true}},
		{"boot", api.Service{Installed: true, Enabled: true, Running: true}},
		{"disable", api.Service{Installed: true, Running: true}},
		{"stop", api.Service{Installed: true}},
	} {
		do := func() error { return r.Do(t.Context(), c.do) }
		if c.do == "boot" {
			do = r.Boot
		}
		if err := do(); err != nil {
			t.Errorf("%s: %v", c.do, err)
		}
		if got, err := r.Service(t.Context()); err != nil || got != c.want {
			t.Errorf("after %s: Service() = %+v, %v, want %+v", c.do, got, err, c.want)
		}
	}
	if err := r.Do(t.Context(), "start"); err != nil {
		t.Fatal(err)
	}
	first := r.process.pid()
	if err := syscall.Kill(first, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the restart of the killed daemon", func() bool {
		pid := r.process.pid()
		return pid != 0 && pid != first
	})
	if err := r.Do(t.Context(), "stop"); err != nil {
		t.Error(err)
	}
	if err := r.Do(t.Context(), "start"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(syscall.Kill(r.process.pid(), syscall.SIGKILL), r.Do(t.Context(), "stop")); err != nil {
		t.Fatal(err)
	}
	time.Sleep(restartPause + startCheckDelay)
	if r.process.pid() != 0 {
		t.Error("a daemon that was stopped after a crash was restarted")
	}
	r.process.program = "/bin/false"
	if err := r.Do(t.Context(), "start"); err == nil || !strings.Contains(err.Error(), r.process.log()) {
		t.Errorf("start of a daemon that exits immediately = %v, want an error that names the log", err)
	}
}
