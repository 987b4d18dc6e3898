package remoted

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// The expected values are those that pacemaker-remoted reads from these lines.
func TestLoadEnvironment(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pcmk-init.env")
	filetest.Write(t, file, `# for the daemon
BOX_SET=other
BOX_PLAIN=4444
  BOX_INDENTED=1   
BOX_DOUBLE="a b" # both
BOX_SINGLE='a "b"'
BOX_EMPTY=
BOX_COMMENT=1 # one
export BOX_EXPORTED=1
BOX_BLANKS = 1
BOX_OPEN="1
BOX_TWO=1 BOX_WORDS=2
BOX_ESCAPED="say \"a\b\""
BOX_JOINED=a\ b'$c'"d"#e
BOX_APOSTROPHE=it's
`, 0o644)
	names := []string{"SET", "PLAIN", "INDENTED", "DOUBLE", "SINGLE", "EMPTY", "COMMENT", "EXPORTED", "BLANKS", "OPEN", "TWO", "WORDS",
		"ESCAPED", "JOINED", "APOSTROPHE"}
	for _, name := range names {
		t.Setenv("BOX_"+name, "") // restored at the end
		os.Unsetenv("BOX_" + name)
	}
	os.Setenv("BOX_SET", "mine")
	err := LoadEnvironment(file)
	got := map[string]string{}
	for _, name := range names {
		if value, set := os.LookupEnv("BOX_" + name); set {
			got[name] = value
		}
	}
	want := map[string]string{"SET": "mine", "PLAIN": "4444", "INDENTED": "1", "DOUBLE": "a b", "SINGLE": `a "b"`, "EMPTY": "", "COMMENT": "1",
		"ESCAPED": `say "a\b"`, "JOINED": "a b$cd#e", "APOSTROPHE": "it's"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("variables (-want +got):\n%s", d)
	}
	for _, line := range []string{"line 9 ", "line 10 ", "line 11 ", "line 12 "} {
		if err == nil || !strings.Contains(err.Error(), line) {
			t.Errorf("the error does not mention %q: %v", line, err)
		}
	}
	if err := LoadEnvironment(file + ".not"); err != nil {
		t.Errorf("LoadEnvironment(missing file) = %v, want nil", err)
	}
}

func TestLoadEnvironment_NormalizesEncodings(t *testing.T) {
	for how, text := range filetest.EditorVariants("BOX_FIRST=1\n# comment\nBOX_LAST=\"a b\"\n") {
		file := filepath.Join(t.TempDir(), "pcmk-init.env")
		filetest.Write(t, file, text, 0o644)
		for _, name := range []string{"BOX_FIRST", "BOX_LAST"} {
			t.Setenv(name, "") // restored at the end
			os.Unsetenv(name)
		}
		if err := LoadEnvironment(file); err != nil || os.Getenv("BOX_FIRST") != "1" || os.Getenv("BOX_LAST") != "a b" {
			t.Errorf("%s: values = %q, %q, error %v, want \"1\" and \"a b\"", how, os.Getenv("BOX_FIRST"), os.Getenv("BOX_LAST"), err)
		}
	}
}

func TestPrepareContainer_KeepsImageFiles(t *testing.T) {
	dir := t.TempDir()
	root := paths.Root(dir)
	for name, text := range map[string]string{
		"usr/sbin/gpcs": "gpcs", "usr/sbin/crm_node": "image", "usr/lib/ocf/resource.d/heartbeat/db": "image", "tmp/x": "",
		"usr/libexec/gpcs/ocf/resource.d/heartbeat/db": "host", "usr/libexec/gpcs/ocf/resource.d/heartbeat/web": "host",
		"usr/libexec/gpcs/ocf/resource.d/pacemaker/Stateful": "host", "usr/libexec/gpcs/ocf/lib/heartbeat/ocf-shellfuncs": "host",
	} {
		filetest.Write(t, filepath.Join(dir, name), text, 0o755)
	}
	for range 2 { // a container may be started again
		if err := PrepareContainer(root); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{
		"/usr/sbin/crm_node": "", "/usr/sbin/crm_master": paths.ToolProgram, "/usr/libexec/gpcs/bin/crm_node": paths.ToolProgram,
		"/usr/lib/ocf/resource.d/pacemaker/Stateful": paths.ToolProgram, "/usr/lib/ocf/resource.d/heartbeat/db": "",
		"/usr/lib/ocf/resource.d/heartbeat/web": "/usr/libexec/gpcs/ocf/resource.d/heartbeat/web",
		"/usr/lib/ocf/lib":                      "/usr/libexec/gpcs/ocf/lib", "/var/run": "/run", "/tmp": "", "/run/lock": "",
	} {
		if _, err := os.Lstat(root.Join(name)); err != nil {
			t.Error(err)
		}
		if got, _ := os.Readlink(root.Join(name)); got != want {
			t.Errorf("%s links to %q, want %q", name, got, want)
		}
	}
}

// orphaned is a script that creates an orphan, waits until it has been reaped, and exits on SIGTERM. A zombie still
// accepts signals, so kill -0 fails only after the reaping.
const orphaned = `orphan=$(sh -c 'sleep 0.05 >/dev/null & echo $!')
trap 'echo terminated; exit 3' TERM
while kill -0 $orphan 2>/dev/null; do sleep 0.01; done
echo reaped
while :; do sleep 0.01; done`

// TestProcessOne is a helper that the next test runs as PID 1 of a new namespace.
func TestProcessOne(t *testing.T) {
	if os.Getpid() != 1 {
		t.Skip("runs only as PID 1")
	}
	status, err := RunInit([]string{"sh", "-c", orphaned}, os.Stdout)
	if err != nil {
		status = 99
	}
	os.Exit(status)
}

func TestRunInit_ReapsOrphansAndForwardsSignals(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: creating a PID namespace needs root")
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestProcessOne$")
	cmd.SysProcAttr = &unix.SysProcAttr{Cloneflags: unix.CLONE_NEWPID}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() }).Stop()
	output := bufio.NewReader(out)
	if line, err := output.ReadString('\n'); line != "reaped\n" {
		t.Fatalf("first line = %q, %v, want reaped", line, err)
	}
	if err := cmd.Process.Signal(unix.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if line, err := output.ReadString('\n'); line != "terminated\n" {
		t.Errorf("line after SIGTERM = %q, %v, want terminated", line, err)
	}
	_ = cmd.Wait()
	if status := cmd.ProcessState.ExitCode(); status != 3 {
		t.Errorf("exit status = %d, want the command's status 3", status)
	}
}
