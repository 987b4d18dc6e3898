package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/wait"
)

// blockedCommands is more than any limit on the starts in flight.
const blockedCommands = 40

func TestCmd_BlockedExecveDelaysNothingElse(t *testing.T) {
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		shell, release := filetest.BlockedShell(t)
		agent := script(t, "#!"+shell+"\nexit 4\n")
		var blocked []*Cmd
		for range blockedCommands {
			cmd := prepare(Command(agent))
			cmd.Setsid, cmd.StopSignal = true, unix.SIGTERM
			if err := cmd.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			blocked = append(blocked, cmd)
		}
		runtime.GC()
		if out, err := prepare(Command("echo", "free")).Output(t.Context()); err != nil || string(out) != "free\n" {
			t.Errorf("another command = %q, %v, want its output", out, err)
		}
		wait.Until(t, "a blocked child to close the descriptors of its parent", func() bool {
			files, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", blocked[1].PID()))
			return len(files) == 4 // the standard streams and its socket
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := blocked[0].Wait(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Wait() with a timeout = %v, want %v", err, context.DeadlineExceeded)
		}
		wait.Until(t, "the exit of the child that timed out", func() bool { return unix.Kill(blocked[0].PID(), 0) == unix.ESRCH })
		release()
		for _, cmd := range blocked[1:] {
			if code, _ := ExitCode(cmd.Wait(t.Context())); code != 4 {
				t.Errorf("exit status after the block = %d, want 4", code)
			}
		}
	})
}

// launcherPID returns the ID of a launcher that has served a request.
func launcherPID(t *testing.T) int {
	t.Helper()
	if err := Command("true").Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	c, err := currentLauncher()
	if err != nil {
		t.Fatal(err)
	}
	return c.process.pid
}

// signalLauncher sends SIGKILL or SIGSTOP to the launcher, waits for the effect, and returns the process ID.
func signalLauncher(t *testing.T, sig unix.Signal) int {
	t.Helper()
	pid := launcherPID(t)
	if err := unix.Kill(pid, sig); err != nil {
		t.Fatal(err)
	}
	for unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WSTOPPED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	return pid
}

// startWaiting starts a command that exits with 3 when finish is called.
func startWaiting(t *testing.T, prepare func(*Cmd)) (cmd *Cmd, finish func()) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	cmd = Command("sh", "-c", "read line; exit 3")
	cmd.Stdin = r
	prepare(cmd)
	if err := cmd.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return cmd, func() { w.Close() }
}

func TestLauncher_DeathAffectsOnlyRecordedChildren(t *testing.T) {
	plain, finishPlain := startWaiting(t, func(*Cmd) {})
	recorded, finishRecorded := startWaiting(t, func(c *Cmd) { record(t, c) })
	defer finishRecorded()
	killed := signalLauncher(t, unix.SIGKILL)
	var starts sync.WaitGroup
	for range 20 {
		starts.Go(func() {
			if err := Command("true").Run(t.Context()); err != nil {
				t.Errorf("Run() after the launcher's death = %v, want success", err)
			}
		})
	}
	starts.Wait()
	wait.Until(t, "the dead launcher to be reaped", func() bool { return unix.Kill(killed, 0) == unix.ESRCH })
	finishPlain()
	if code, _ := ExitCode(plain.Wait(t.Context())); code != 3 {
		t.Errorf("exit status of a child of the dead launcher = %d, want 3", code)
	}
	if err := recorded.Wait(t.Context()); !errors.Is(err, ErrStatusLost) {
		t.Errorf("Wait() for a recorded child = %v, want %v", err, ErrStatusLost)
	}
}

func TestLauncher_StalledRequestNeverRunsLate(t *testing.T) {
	runs := filepath.Join(t.TempDir(), "runs")
	note := func(word string) *Cmd { return Command("sh", "-c", "echo $0 >>$1", word, runs) }
	stopped := signalLauncher(t, unix.SIGSTOP)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := note("abandoned").Run(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Run() with a timeout = %v, want %v", err, context.DeadlineExceeded)
	}
	repeated := note("repeated")
	readRecord := record(t, repeated)
	if err := repeated.Run(t.Context()); err != nil {
		t.Errorf("Run() = %v, want a new launcher to run the command", err)
	}
	_ = unix.Kill(stopped, unix.SIGCONT)
	wait.Until(t, "the exit of the replaced launcher", func() bool { return unix.Kill(stopped, 0) == unix.ESRCH })
	wait.Until(t, "all other children to be reaped", func() bool { return len(children()) == 1 })
	if got, _ := os.ReadFile(runs); string(got) != "repeated\n" || strings.Count(readRecord(), "exit") != 1 {
		t.Errorf("runs = %q with the record %q, want one run of the repeated command", got, readRecord())
	}
}

// children returns the process IDs of this process's children, including zombies.
func children() (pids []string) {
	files, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, name := range files {
		if text, _ := os.ReadFile(name); strings.Contains(string(text), fmt.Sprintf("\nPPid:\t%d\n", os.Getpid())) {
			pids = append(pids, filepath.Base(filepath.Dir(name)))
		}
	}
	return pids
}

func TestLauncher_RecordsExitAfterItsClientHasGone(t *testing.T) {
	pid := launcherPID(t)
	var readRecord func() string
	cmd, finish := startWaiting(t, func(c *Cmd) { readRecord = record(t, c) })
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", cmd.PID()))
	wait.Until(t, "the launch record", func() bool { return strings.Contains(readRecord(), "launch\n") })
	cmd.process.socket.Close()
	ReplaceLauncher()
	for _, sig := range []unix.Signal{unix.SIGTERM, unix.SIGHUP, unix.SIGINT} {
		_ = unix.Kill(pid, sig)
	}
	finish()
	wait.Until(t, "the launcher's exit", func() bool { return unix.Kill(pid, 0) == unix.ESRCH })
	const startTimeField = 21
	want := fmt.Sprintf("^(launch\n)?pid %d %s\n(launch\n)?exit 768\n$", cmd.PID(), strings.Fields(string(stat))[startTimeField])
	if got := readRecord(); !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("record = %q, want %q", got, want)
	}
}
