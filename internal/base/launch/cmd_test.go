package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/wait"
)

// inEachMode runs a test for each way in which a child can be started. The test passes its commands through prepare.
func inEachMode(t *testing.T, test func(t *testing.T, prepare func(*Cmd) *Cmd)) {
	t.Run("launcher", func(t *testing.T) { test(t, func(c *Cmd) *Cmd { return c }) })
	t.Run("recorded", func(t *testing.T) {
		test(t, func(c *Cmd) *Cmd { record(t, c); return c })
	})
	t.Run("direct", func(t *testing.T) {
		direct.Store(true)
		defer direct.Store(false)
		test(t, func(c *Cmd) *Cmd { return c })
	})
}

// record gives a command a record, and returns a function that reads it.
func record(t *testing.T, c *Cmd) (read func() string) {
	name := filepath.Join(t.TempDir(), "record")
	c.CreateRecord = func() (*os.File, error) {
		os.Remove(name)
		return os.Create(name)
	}
	return func() string {
		text, _ := os.ReadFile(name)
		return string(text)
	}
}

func script(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "script")
	filetest.Write(t, name, text, 0o755)
	return name
}

func TestCmd_ChildSeesTheSameAsWithPackageExec(t *testing.T) {
	// Go raises a low limit on open files for itself, so the test repeats itself in a process that starts with one.
	if os.Getenv("LAUNCH_TEST_LIMITED") == "" {
		again := exec.Command("sh", "-c", `ulimit -Sn 200; umask 027; exec env --default-signal "$@"`, "sh",
			"LAUNCH_TEST_LIMITED=1", os.Args[0], "-test.run=^"+t.Name()+"$")
		if out, err := again.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	for fd := 3; fd < 1024; fd++ { // package exec would pass on whatever the caller of the test has leaked
		unix.CloseOnExec(fd)
	}
	// The same goes for signal 32, which glibc's posix_spawn leaves ignored and env cannot reset.
	var byDefault [4]uint64
	if _, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, 32, uintptr(unsafe.Pointer(&byDefault)), 0, 8, 0, 0); errno != 0 {
		t.Fatal(errno)
	}
	show := script(t, `#!/bin/sh
echo "$0 $*"; pwd; umask; ulimit -n; ls /proc/$$/fd/; readlink /proc/$$/fd/0; tr '\0' '\n' </proc/$$/environ | cksum
cat /proc/$$/cgroup /proc/$$/oom_score_adj /proc/self/timerslack_ns; grep -E 'Sig(Ign|Blk)|VmLck|[UG]id' /proc/self/status
set -- $(cat /proc/$$/stat); echo nice ${19} policy ${41}; [ $5 = $$ ] && [ $6 = $$ ] && echo leader; echo error >&2; exit 3`)
	t.Chdir(t.TempDir())
	env := []string{"A=1", "NOT_UTF8=\xff", "LONG=" + strings.Repeat("long", 25_000), "A=2", "PATH=/usr/bin:/bin", "EMPTY="}
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		for _, setsid := range []bool{false, true} {
			reference := exec.Command(show, "one", "", "three")
			reference.Env, reference.SysProcAttr = env, &syscall.SysProcAttr{Setsid: setsid}
			want, wantErr := reference.CombinedOutput()
			cmd := prepare(Command(show, "one", "", "three"))
			cmd.Env, cmd.Setsid = env, setsid
			got, err := cmd.CombinedOutput(t.Context())
			if string(got) != string(want) || fmt.Sprint(err) != wantErr.Error() || !strings.Contains(string(got), "\n200\n") {
				t.Errorf("with Setsid=%v: output = %s%v\nwant %s%v", setsid, got, err, want, wantErr)
			}
		}
	})
}

func TestCmd_ReportsHowTheProgramEnded(t *testing.T) {
	unreadable := filepath.Join(t.TempDir(), "data")
	filetest.Write(t, unreadable, "exit 0\n", 0o644)
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		for name, c := range map[string]struct {
			cmd    *Cmd
			want   error
			code   int
			exited bool
		}{
			"success":             {cmd: Command("true"), exited: true},
			"status 127":          {cmd: Command("sh", "-c", "exit 127"), code: 127, exited: true},
			"signal":              {cmd: Command("sh", "-c", "kill -9 $$"), code: -1, exited: true},
			"no #! line":          {cmd: Command(script(t, "exit $1\n"), "5"), code: 5, exited: true},
			"empty file":          {cmd: Command(script(t, "")), want: unix.ENOEXEC, code: -1},
			"foreign binary":      {cmd: Command(script(t, "\x7fELF\x00\nexit 0\n")), want: unix.ENOEXEC, code: -1},
			"missing interpreter": {cmd: Command(script(t, "#!/no/such\n")), want: os.ErrNotExist, code: -1},
			"missing directory":   {cmd: &Cmd{Path: "/bin/true", Dir: "/no/such"}, want: os.ErrNotExist, code: -1},
			"not in PATH":         {cmd: Command("no-such-program"), want: ErrNotFound, code: -1},
			"not executable":      {cmd: Command(unreadable), want: os.ErrPermission, code: -1},
			"NUL":                 {cmd: Command("true", "a\x00b"), want: unix.EINVAL, code: -1},
			"too large":           {cmd: Command("true", strings.Repeat("x", 1<<20)), want: unix.E2BIG, code: -1},
		} {
			err := prepare(c.cmd).Run(t.Context())
			if code, exited := ExitCode(err); code != c.code || exited != c.exited || c.want != nil && !errors.Is(err, c.want) {
				t.Errorf("%s: Run() = %v with ExitCode() = %d, %v; want %v with %d, %v", name, err, code, exited, c.want, c.code, c.exited)
			}
		}
	})
}

func TestCmd_PassesInputAndManyFiles(t *testing.T) {
	var files []*os.File
	var want strings.Builder
	for i, dir := 0, t.TempDir(); i < 600; i++ {
		f, err := os.Create(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		files = append([]*os.File{f}, files...) // in descending order, so that they must be moved past each other
	}
	args := []string{"-c", `cd /proc/$$/fd; readlink "$@"; wc -c`, "sh"}
	for i, f := range files {
		args = append(args, strconv.Itoa(3+i))
		fmt.Fprintln(&want, f.Name())
	}
	want.WriteString("1000000\n")
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		cmd := prepare(Command("sh", args...))
		cmd.Stdin, cmd.ExtraFiles = strings.NewReader(strings.Repeat("x", 1_000_000)), files
		if got, err := cmd.Output(t.Context()); err != nil || string(got) != want.String() {
			t.Errorf("Output() = %s, %v, want the files in order and the size of the input", got, err)
		}
	})
}

func TestCmd_LeftoverProcessDoesNotDelayOrFailWait(t *testing.T) {
	cmd := Command("sh", "-c", "sleep 600 & head -c 60000 /dev/zero")
	cmd.Setsid, cmd.Grace = true, time.Nanosecond
	out, err := cmd.Output(t.Context())
	_ = unix.Kill(-cmd.PID(), unix.SIGKILL)
	if err != nil || len(out) != 60000 {
		t.Errorf("Output() = %d bytes, %v, want 60000 bytes", len(out), err)
	}
}

func TestCmd_KillsAfterGrace(t *testing.T) {
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		ready := filepath.Join(t.TempDir(), "ready")
		cmd := prepare(Command("sh", "-c", `trap '' TERM; : >$0; sleep 600`, ready))
		cmd.Setsid, cmd.StopSignal, cmd.Grace = true, unix.SIGTERM, 10*time.Millisecond
		ctx, cancel := context.WithCancel(t.Context())
		if err := cmd.Start(ctx); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "the child's start", func() bool { return unix.Access(ready, unix.F_OK) == nil })
		cancel()
		if err := cmd.Wait(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("Wait() = %v, want %v", err, context.Canceled)
		}
		wait.Until(t, "the child's exit", func() bool { return unix.Kill(cmd.PID(), 0) == unix.ESRCH })
	})
}

func TestCmd_SetsUserAndOOMScore(t *testing.T) {
	const file = "/proc/self/oom_score_adj"
	before, _ := os.ReadFile(file)
	if err := os.WriteFile(file, []byte("-500"), 0); err != nil {
		t.Skip("NOT RUN: lowering the OOM score requires CAP_SYS_RESOURCE:", err)
	}
	defer ReplaceLauncher()
	defer os.WriteFile(file, before, 0)
	ReplaceLauncher()
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		for reset, want := range map[bool]string{true: "0\n11\n22\n22\n", false: "-500\n11\n22\n22\n"} {
			cmd := prepare(Command("sh", "-c", "cat "+file+"; id -u; id -g; id -G"))
			cmd.ResetOOMScore, cmd.User, cmd.Dir = reset, &User{UID: 11, GID: 22}, "/"
			if got, err := cmd.Output(t.Context()); err != nil || string(got) != want {
				t.Errorf("with ResetOOMScore=%v: output = %q, %v, want %q", reset, got, err, want)
			}
		}
	})
}

// The thread that forks may have a larger timer slack than the process had at its start.
func TestCmd_ChildDoesNotInheritTimerSlack(t *testing.T) {
	want, err := exec.Command("cat", "/proc/self/timerslack_ns").Output()
	if err != nil {
		t.Skip("NOT RUN: cannot read the timer slack:", err)
	}
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		runtime.LockOSThread() // the thread ends with the test
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 4_000_000, 0, 0, 0)
		ReplaceLauncher()
		if got, err := prepare(Command("cat", "/proc/self/timerslack_ns")).Output(t.Context()); err != nil || string(got) != string(want) {
			t.Errorf("the child's timer slack = %q, %v, want %q", got, err, want)
		}
	})
}

func BenchmarkRun(b *testing.B) {
	b.Run("launcher", func(b *testing.B) {
		for b.Loop() {
			if err := Command("/bin/true").Run(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("exec", func(b *testing.B) {
		for b.Loop() {
			if err := exec.Command("/bin/true").Run(); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func TestCmd_ProgramWaitsForBeforeExec(t *testing.T) {
	inEachMode(t, func(t *testing.T, prepare func(*Cmd) *Cmd) {
		for _, clientDies := range []bool{false, true} {
			c := prepare(Command("true"))
			c.BeforeExec = func(int) {
				if clientDies {
					shutdown(c.process.socket, unix.SHUT_WR) // the child sees the same end of file
				}
			}
			if err := c.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := c.Wait(t.Context()); (err != nil) != clientDies {
				t.Errorf("clientDies=%t: Wait() = %v, want that the program runs only for a live client", clientDies, err)
			}
		}
	})
}
