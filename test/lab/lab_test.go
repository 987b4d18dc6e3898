package lab

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/wait"
)

// timeout limits every wait. No test asserts a shorter duration.
const timeout = 2 * time.Minute

var run = flag.Bool("lab", false, "run the tests in the lab; they take minutes")

// testLab is a running lab with its nodes.
type testLab struct {
	t     *testing.T
	path  string // path of the lab executable
	names []string

	keyring string // GnuPG directory with the key that signs the repositories
}

// up boots nodes and installs the package on them as an administrator would. The nodes are removed when the test ends.
func up(t *testing.T, count int) *testLab {
	t.Helper()
	t.Setenv("LAB_PKGS", "resource-agents fence-agents pacemaker-common") // recommended or suggested by the gpcs package
	return boot(t, count, "recommended").install()
}

// bootWithAutomation boots nodes that have rpm and Ansible installed, but not gpcs.
func bootWithAutomation(t *testing.T, count int) *testLab {
	t.Helper()
	t.Setenv("LAB_PKGS", "resource-agents pacemaker-common rpm ansible-core python3-apt libxml2-utils")
	t.Setenv("LAB_APT_OPTS", "--no-install-recommends")
	return boot(t, count, "automation")
}

// install installs the package on all nodes.
func (l *testLab) install() *testLab {
	l.t.Helper()
	for _, n := range l.names {
		l.on(n, "apt-get install -y --no-install-recommends -o Dpkg::Use-Pty=0 /root/gpcs.deb")
		l.on(n, "echo hacluster:hacluster | chpasswd")
	}
	return l
}

// boot boots nodes with one of the lab's profiles and copies the package to /root. The nodes are removed when the test
// ends. LAB_SUITE selects a different Debian release. LAB_DIR and LAB_NS select a different lab.
func boot(t *testing.T, count int, profile string) *testLab {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	l := &testLab{t: t, path: filepath.Join(root, "test/lab/lab")}
	deb := newest(filepath.Join(root, "dist/gpcs_*_"+runtime.GOARCH+".deb"))
	switch {
	case !*run:
		t.Skip("NOT RUN: real nodes take minutes; run 'make lab'")
	case os.Geteuid() != 0:
		t.Skip("NOT RUN: creating nodes requires root")
	case deb == "":
		t.Skip("NOT RUN: there is no package in dist/; run 'make packages'")
	}
	// The tests use their own directory and namespace, so that they do not remove the nodes of an interactive lab
	// or of a run on another release.
	suite := cmp.Or(os.Getenv("LAB_SUITE"), "bookworm")
	t.Setenv("LAB_DIR", cmp.Or(os.Getenv("LAB_DIR"), "/var/lib/gpcs-test/lab-tests-"+suite))
	t.Setenv("LAB_NS", cmp.Or(os.Getenv("LAB_NS"), "gpcs-lab-tests-"+suite))
	t.Setenv("LAB_COPY", deb+":/root/gpcs.deb")
	l.lab("down")
	t.Cleanup(func() {
		if t.Failed() {
			for _, n := range l.names {
				out, _ := l.try(n, "journalctl -b -u gpcsd -u pcsd -u corosync -u pacemaker --no-pager | tail -60")
				t.Logf("%s:\n%s", n, out)
			}
		}
		l.lab("down")
	})
	l.lab("up", fmt.Sprint(count), profile)
	for i := range count {
		l.names = append(l.names, fmt.Sprintf("node%d", i+1))
	}
	return l
}

func newest(pattern string) string {
	found, _ := filepath.Glob(pattern)
	at := func(name string) int64 {
		info, err := os.Stat(name)
		if err != nil {
			return 0
		}
		return info.ModTime().Unix()
	}
	return slices.MaxFunc(append(found, ""), func(a, b string) int { return int(at(a) - at(b)) })
}

// lab runs a lab command, which must succeed.
func (l *testLab) lab(args ...string) {
	l.t.Helper()
	if out, err := l.command(args...); err != nil {
		l.t.Fatalf("lab %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func (l *testLab) command(args ...string) (string, error) {
	// The test's context is not used, because it is canceled before the cleanup removes the lab.
	ctx, cancel := context.WithTimeout(context.Background(), 10*timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, l.path, args...)
	cmd.WaitDelay = time.Second // booted nodes outlive the command that boots them
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// try runs a shell command on a node and returns its trimmed output.
func (l *testLab) try(node, line string) (string, error) {
	out, err := l.command("exec", node, "timeout", fmt.Sprint(int(timeout.Seconds())), "bash", "-c", line)
	return strings.TrimSpace(out), err
}

// on runs a shell command on a node. The command must succeed.
func (l *testLab) on(node, line string) string {
	l.t.Helper()
	out, err := l.try(node, line)
	if err != nil {
		l.t.Fatalf("%s: %s: %v\n%s", node, line, err, out)
	}
	return out
}

// wantOutput checks the output of a shell command, and ignores its exit status.
func (l *testLab) wantOutput(node, line, want string) {
	l.t.Helper()
	if got, _ := l.try(node, line); got != want {
		l.t.Errorf("%s: %s: output = %q, want %q", node, line, got, want)
	}
}

// await polls a condition until it is true.
func (l *testLab) await(what string, condition func() bool) {
	l.t.Helper()
	if !wait.Holds(timeout, 200*time.Millisecond, condition) {
		l.t.Fatalf("timed out waiting for %s", what)
	}
}

// web returns the node whose nginx responds on the virtual IP, or "".
func (l *testLab) web() string {
	out, err := l.command("client", "curl", "-s", "-m", "2", "http://192.168.1.100")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}

// awaitWeb waits until one of the given nodes serves the web site.
func (l *testLab) awaitWeb(nodes ...string) {
	l.t.Helper()
	l.await("the web server on "+strings.Join(nodes, " or "), func() bool { return slices.Contains(nodes, l.web()) })
}

// other returns the peer of node in a two-node cluster.
func (l *testLab) other(node string) string {
	return l.names[1-slices.Index(l.names, node)]
}

// reboot shuts nodes down cleanly and boots them again.
func (l *testLab) reboot(nodes ...string) {
	l.t.Helper()
	for _, n := range nodes {
		l.on(n, "systemctl reboot")
	}
	for _, n := range nodes {
		l.await(n+" to be down", func() bool { _, err := l.command("leader", n); return err != nil })
	}
	for _, n := range nodes {
		l.lab("boot", n)
	}
}

// wantShutdownOrder checks that the journal of a node's last shutdown has the given messages in this order.
func (l *testLab) wantShutdownOrder(node string, messages ...string) {
	l.t.Helper()
	log := l.on(node, "journalctl -b -1 -o cat --no-pager")
	if at := strings.LastIndex(log, messages[0]); at >= 0 {
		log = log[at:]
	}
	for _, message := range messages {
		_, after, found := strings.Cut(log, message)
		if !found {
			l.t.Fatalf("%s: in the shutdown %q is missing or comes too early:\n%s", node, message, log)
		}
		log = after
	}
}

// tutorial starts pcsd and runs the commands in scripts/tutorial.sh.
func (l *testLab) tutorial() {
	l.t.Helper()
	for _, n := range l.names {
		l.on(n, "systemctl enable --now pcsd")
	}
	l.runTutorialLines("pcs ")
}

// runTutorialLines runs the tutorial's commands that have one of the prefixes, and waits for the web site.
func (l *testLab) runTutorialLines(prefixes ...string) {
	l.t.Helper()
	text, err := os.ReadFile("../../scripts/tutorial.sh")
	if err != nil {
		l.t.Fatal(err)
	}
	for _, line := range strings.Split(string(text), "\n") {
		if slices.ContainsFunc(prefixes, func(b string) bool { return strings.HasPrefix(line, b) }) {
			l.on(l.names[0], line)
		}
	}
	l.awaitWeb(l.names...)
}

// wantUnits checks the output of a systemctl query, such as is-active, for pcsd, corosync and pacemaker.
func (l *testLab) wantUnits(node, query, want string) {
	l.t.Helper()
	l.wantOutput(node, "systemctl "+query+" pcsd corosync pacemaker | xargs", want)
}
