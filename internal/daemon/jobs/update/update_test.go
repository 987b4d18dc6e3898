package update

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/wait"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == SupervisorCommand {
		if Supervise(paths.FromEnv(), os.Args[2]) != nil {
			os.Exit(1)
		}
		return
	}
	m.Run()
}

// testHost is a Host under a temporary root directory.
type testHost struct {
	*Host
	t *testing.T
}

func newTestHost(t *testing.T) testHost {
	t.Helper()
	h := testHost{NewHost(machine.Local, paths.Root(t.TempDir())), t}
	h.must(errors.Join(os.MkdirAll(h.root.RunDir(), 0o755), os.MkdirAll(h.root.StateDir(), 0o755)))
	return h
}

func (h testHost) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// start starts a command in the root directory as the update of a job.
func (h testHost) start(job, command string) {
	h.t.Helper()
	h.must(h.Permit(job, "", "cd '"+string(h.root)+"'; "+command))
	h.must(h.Start(h.t.Context(), job))
}

// startBlocked starts an update that runs until release is called, and returns the PID of its supervisor.
func (h testHost) startBlocked(job string) (supervisor int, release func()) {
	h.t.Helper()
	h.start(job, "touch hold; echo waiting; while [ -e hold ]; do sleep 0.01; done")
	wait.Until(h.t, "the first output", func() bool { return h.Output(job) == "waiting" })
	started, err := readJSON[run](runFile(h.root))
	h.must(err)
	return started.PID, func() { h.must(os.Remove(h.root.Join("/hold"))) }
}

// awaitEnd returns the status of the update once it has ended.
func (h testHost) awaitEnd() (status Status) {
	h.t.Helper()
	wait.Until(h.t, "the end of the update", func() bool {
		var err error
		status, err = h.Status()
		h.must(err)
		return !status.Running
	})
	return status
}

func TestHost_ResultAndOutput(t *testing.T) {
	for _, c := range []struct{ command, failure, output string }{
		{`echo "a  b"; echo '$c' >&2`, "<nil>", "a  b\n$c"},
		{"echo broken; exit 100", "exit status 100", "broken"},
		{"printf 'Continue? '; read answer", "exit status 1", "Continue? "},
		{"kill -9 $$", "signal: killed", ""},
		{"echo stopped; kill 0", "signal: terminated", "stopped"},
		{"env | grep -c GPCS_; grep -c 'unique[-]word' /proc/$$/cmdline # unique-word", "exit status 1", "0\n0"},
		{`printf '1%%\r99%%\r\n\377\n'`, "<nil>", "99%\n?"},
	} {
		h := newTestHost(t)
		h.start("job", c.command)
		status := h.awaitEnd()
		if got := h.Output("job"); fmt.Sprint(status.Failure) != c.failure || got != c.output {
			t.Errorf("%s: failure = %v with the output %q, want %s with %q", c.command, status.Failure, got,
				c.failure, c.output)
		}
	}
}

func TestHost_StartsEachPermittedUpdateOnce(t *testing.T) {
	h := newTestHost(t)
	expectRefusal := func(job, want string) {
		t.Helper()
		restarted := NewHost(machine.Local, h.root)
		if err := restarted.Start(t.Context(), job); err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("Start(%q) = %v, want %q", job, err, want)
		}
	}
	h.must(h.Permit("other", "", "true"))
	expectRefusal("unknown", "no update command")
	_, release := h.startBlocked("job")
	expectRefusal("job", "still running")
	expectRefusal("other", "still running")
	release()
	if status := h.awaitEnd(); !status.Succeeded("job") || status.Succeeded("other") {
		t.Errorf("Status = %+v, want the success of only the first job", status)
	}
	expectRefusal("job", "already run")
}

func TestHost_ResumedJobInheritsCommandUntilRevoked(t *testing.T) {
	h := newTestHost(t)
	if err := h.Permit("resumed", "job", ""); err == nil {
		t.Error("Permit inherited a command that the host does not have")
	}
	h.start("job", "echo once >>runs; cat runs; exit 1")
	h.awaitEnd()
	h.must(h.Permit("resumed", "job", ""))
	h.must(h.Start(t.Context(), "resumed"))
	if h.awaitEnd(); h.Output("resumed") != "once\nonce" || h.Output("job") != "" {
		t.Errorf("outputs = %q and %q, want only that of the second run", h.Output("job"), h.Output("resumed"))
	}
	if h.must(h.Revoke("resumed")); h.IsPermitted("job") || h.IsPermitted("resumed") {
		t.Error("the host still has the command after Revoke")
	}
}

func TestHost_RevokeDeletesReplacedCommands(t *testing.T) {
	h := newTestHost(t)
	h.must(errors.Join(h.Permit("job", "", "false"), h.Permit("resumed", "job", "true"), h.Permit("next", "", "true")))
	if h.must(h.Revoke("resumed")); h.IsPermitted("job") || !h.IsPermitted("next") {
		t.Errorf("the replaced command is kept: %t, and the later one: %t; want only the later one",
			h.IsPermitted("job"), h.IsPermitted("next"))
	}
}

func TestHost_UpdateOutlivesKilledSupervisor(t *testing.T) {
	h := newTestHost(t)
	supervisor, release := h.startBlocked("job")
	h.must(syscall.Kill(supervisor, syscall.SIGKILL))
	wait.Until(t, "the exit of the supervisor", func() bool {
		_, exists := machine.Local.Process(supervisor)
		return !exists
	})
	if err := h.CheckIdle(); !errors.Is(err, errRunning) {
		t.Errorf("CheckIdle while the command runs = %v, want %v", err, errRunning)
	}
	release()
	if status := h.awaitEnd(); !errors.Is(status.Failure, errKilled) || h.Output("job") != "waiting" {
		t.Errorf("Status = %+v with the output %q, want %v and the output from the log", status, h.Output("job"),
			errKilled)
	}
}

func TestHost_LimitsOutput(t *testing.T) {
	h := newTestHost(t)
	h.start("job", "seq 1000000")
	h.awaitEnd()
	lines := strings.Split(h.Output("job"), "\n")
	if len(lines) != maxTailLines || lines[len(lines)-1] != "1000000" || readLogTail(h.root, "job") != h.Output("job") {
		t.Errorf("Output = %q, want the last %d lines, as in the log", lines, maxTailLines)
	}
	info, err := os.Stat(h.root.Join(api.UpdateLog))
	if h.must(err); info.Size() > maxLogBytes+100 || info.Mode() != 0o600 {
		t.Errorf("the log has %d bytes and the mode %v, want about %d at most and 0600", info.Size(), info.Mode(),
			maxLogBytes)
	}
}

func TestHost_KeepsOutputWithoutLog(t *testing.T) {
	h := newTestHost(t)
	h.must(os.Remove(h.root.StateDir()))
	h.start("job", "echo no space left; exit 1")
	if status := h.awaitEnd(); fmt.Sprint(status.Failure) != "exit status 1" || h.Output("job") != "no space left" {
		t.Errorf("Status = %+v with the output %q, want the command's status and output", status, h.Output("job"))
	}
}
