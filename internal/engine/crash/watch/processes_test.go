package watch

import (
	"bufio"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"gpcs/internal/engine/crash"
	"gpcs/test/testutil/wait"
)

// testWatcher is a Watcher that collects the crashes.
type testWatcher struct {
	*Watcher
	t      *testing.T
	causes chan string
}

// newTestWatcher returns a watcher that gets exit statuses if hasStatus is true, and otherwise behaves as on an old kernel.
func newTestWatcher(t *testing.T, hasStatus bool) testWatcher {
	t.Parallel()
	causes := make(chan string, 10)
	w := testWatcher{New(slog.New(slog.DiscardHandler), t.TempDir(), func(_, cause string) { causes <- cause }), t, causes}
	t.Cleanup(w.Close)
	if !hasStatus {
		w.readStatus = func(pidfd) *crash.Status { return nil }
		return w
	}
	var major, minor int
	release, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	if _, err := fmt.Sscanf(string(release), "%d.%d", &major, &minor); err != nil || major*100+minor < 615 {
		t.Skip("NOT RUN: exit statuses need Linux 6.15")
	}
	return w
}

// start runs a program until the test ends, and reaps it when it exits.
func start(t *testing.T, cmd *exec.Cmd) int {
	t.Helper()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	go func() { _, _ = cmd.Process.Wait() }()
	t.Cleanup(func() { _ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL) })
	return cmd.Process.Pid
}

// verdictAfter watches pids, sends a signal to the first one, and returns the crash that is reported, or "".
func (w testWatcher) verdictAfter(signal unix.Signal, pids ...int) string {
	w.t.Helper()
	w.Processes("db", func() []int { return pids })
	if err := unix.Kill(pids[0], signal); err != nil {
		w.t.Fatal(err)
	}
	wait.Until(w.t, "the exit to be judged", w.processes["db"].outdated.Load)
	w.Close()
	if len(w.causes) == 0 {
		return ""
	}
	return <-w.causes
}

func TestWatcher_ReportsOnlyFatalSignals(t *testing.T) {
	for signal, want := range map[unix.Signal]string{unix.SIGKILL: "(sleep) was killed by SIGKILL", unix.SIGTERM: ""} {
		t.Run(signal.String(), func(t *testing.T) {
			got := newTestWatcher(t, true).verdictAfter(signal, start(t, exec.Command("sleep", "600")))
			if !strings.HasSuffix(got, want) || (got == "") != (want == "") {
				t.Errorf("crash = %q, want %q", got, want)
			}
		})
	}
}

// The real programs are the test of crash.Process.RemovesPIDFile. sleep stands for a program that never removes its file.
func TestWatcher_TrustsStalePIDFileOnlyOfKnownPrograms(t *testing.T) {
	const nginxConf = "daemon off; pid service.pid; error_log stderr; events {}"
	for name, script := range map[string]string{
		"nginx":        "echo '" + nginxConf + "' >conf && exec nginx -p . -c conf",
		"redis-server": "exec redis-server --port 0 --unixsocket socket --save '' --pidfile service.pid",
		"sleep":        "echo $$ >service.pid && exec sleep 600",
	} {
		for _, signal := range []unix.Signal{unix.SIGKILL, unix.SIGTERM, unix.SIGINT} {
			t.Run(name+"/"+signal.String(), func(t *testing.T) {
				w := newTestWatcher(t, false)
				if _, err := exec.LookPath(name); err != nil {
					t.Skipf("NOT RUN: %v", err)
				}
				cmd := exec.Command("sh", "-c", script)
				cmd.Dir = w.runDir
				pid := start(t, cmd)
				wait.Until(t, "the PID file", func() bool {
					p, _ := readProcess(pid)
					// nginx can miss a signal until it has started its worker.
					return p.Name == name && findPIDFile(w.runDir, pid) != "" &&
						(name != "nginx" || exec.Command("pgrep", "-P", fmt.Sprint(pid)).Run() == nil)
				})
				got, want := w.verdictAfter(signal, pid), signal == unix.SIGKILL && name != "sleep"
				if strings.Contains(got, "without removing") != want {
					t.Errorf("crash = %q, want a crash: %t", got, want)
				}
			})
		}
	}
}

func TestWatcher_LeavesChildToItsSupervisor(t *testing.T) {
	w := newTestWatcher(t, true)
	cmd := exec.Command("sh", "-c", "sleep 600 & echo $!; wait")
	output, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	parent, child := start(t, cmd), 0
	if _, err := fmt.Fscan(bufio.NewReader(output), &child); err != nil {
		t.Fatal(err)
	}
	if got := w.verdictAfter(unix.SIGKILL, child, parent); got != "" { // the parent exits with status 0
		t.Errorf("crash = %q, want none", got)
	}
}

func TestWatcher_ReportsOnlyMainProcessWithoutSurvivor(t *testing.T) {
	for name, tt := range map[string]struct {
		main, other unix.Signal // 0 leaves the process running
		isCrash     bool
	}{
		"supervisor survives":      {unix.SIGKILL, 0, false},
		"stop script kills helper": {unix.SIGTERM, unix.SIGKILL, false},
		"helper has exited":        {unix.SIGKILL, unix.SIGTERM, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestWatcher(t, true)
			top := crash.TopProcesses(readProcesses([]int{start(t, exec.Command("sleep", "600")), start(t, exec.Command("sleep", "600"))}))
			w.Processes("db", func() []int { return []int{top[0].PID, top[1].PID} })
			if err := unix.Kill(top[1].PID, tt.other); err != nil {
				t.Fatal(err)
			}
			wait.Until(t, "the other process to be reaped", func() bool { return tt.other == 0 || !exists(top[1]) })
			if got := w.verdictAfter(tt.main, top[0].PID); (got != "") != tt.isCrash {
				t.Errorf("crash = %q, want a crash: %t", got, tt.isCrash)
			}
		})
	}
}

func TestWatcher_ListsProcessesOnlyAfterAnExit(t *testing.T) {
	w := newTestWatcher(t, true)
	pid, lists := start(t, exec.Command("sleep", "600")), 0
	for range 3 {
		w.Processes("db", func() []int { lists++; return []int{pid} })
	}
	if lists != 1 {
		t.Errorf("three monitors listed the processes %d times, want 1", lists)
	}
	if err := unix.Kill(pid, unix.SIGTERM); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the exit to be judged", w.processes["db"].outdated.Load)
	if got := w.verdictAfter(unix.SIGKILL, start(t, exec.Command("sleep", "600"))); got == "" {
		t.Error("the crash of the successor was not reported")
	}
}

func TestWatcher_NeedsNoThreadPerProcess(t *testing.T) {
	const resources = 200
	w := New(slog.New(slog.DiscardHandler), t.TempDir(), nil)
	defer w.Close()
	before := pprof.Lookup("threadcreate").Count()
	for i := range resources {
		w.Processes(fmt.Sprint(i), func() []int { return []int{os.Getpid()} })
	}
	wait.Until(t, "all goroutines to wait in the runtime's poller", func() bool {
		var stacks strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&stacks, 2)
		return strings.Count(stacks.String(), "[IO wait") >= resources
	})
	if added := pprof.Lookup("threadcreate").Count() - before; added >= resources/2 {
		t.Errorf("watching %d processes created %d threads", resources, added)
	}
}

func TestFindPIDFile_IgnoresOtherFiles(t *testing.T) {
	dir := t.TempDir()
	want := filepath.Join(dir, "redis", "a.pid")
	cmd := exec.Command("sh", "-ec", "mkfifo fifo.pid; echo 42 >nginx.pid.oldbin; ln -s nginx.pid.oldbin link.pid; "+
		"echo 421 >other.pid; mkdir redis; echo 42 >redis/a.pid")
	cmd.Dir = dir
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
	if got := findPIDFile(dir, 42); got != want {
		t.Errorf("findPIDFile() = %q, want %q", got, want)
	}
}
