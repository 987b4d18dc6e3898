package e2e

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/testbin"
	"gpcs/test/testutil/wait"
)

// stepTimeout is the maximum duration of any one step of a test.
const stepTimeout = 30 * time.Second

// binDir is the directory that contains the gpcs and gpcsd under test.
var binDir string

// TestMain builds the programs once.
func TestMain(m *testing.M) { os.Exit(runTests(m)) }

func runTests(m *testing.M) int {
	if os.Geteuid() != 0 {
		return m.Run()
	}
	removeOrphans()
	dir, err := os.MkdirTemp("", "gpcs-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o755); err != nil { // agents may run the programs as another user
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	if err := testbin.Install(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	binDir = dir
	return m.Run()
}

// removeOrphans removes the sandboxes of earlier test runs that were killed.
func removeOrphans() {
	names, err := sandbox.List()
	if err != nil {
		return
	}
	for _, name := range names {
		var pid, n int
		if _, err := fmt.Sscanf(name, "e2e-%d-%d", &pid, &n); err != nil {
			continue
		}
		if _, err := os.Stat(fmt.Sprintf("/proc/%d", pid)); os.IsNotExist(err) {
			if err := sandbox.Down(name); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
		}
	}
}

var sandboxCount atomic.Int64

// sandboxName returns an unused sandbox name, in the form that removeOrphans recognizes.
func sandboxName() string { return fmt.Sprintf("e2e-%d-%d", os.Getpid(), sandboxCount.Add(1)) }

// newNodes creates a sandbox of unconfigured nodes, which is removed when the test ends. If the test fails, the
// daemons' logs are printed.
func newNodes(t *testing.T, n int) *failover.Cluster {
	t.Helper()
	return newNodesWith(t, sandbox.Options{Nodes: n})
}

// newNodesWith is like newNodes, but accepts sandbox options. BinDir defaults to the programs under test.
func newNodesWith(t *testing.T, o sandbox.Options) *failover.Cluster {
	t.Helper()
	needWholeNodes(t)
	o.Files = certificateFiles(t, o.Nodes)
	return newPristineNodes(t, o)
}

func needWholeNodes(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: whole-node tests need root (namespaces, mounts)")
	}
	for _, needed := range []string{"/usr/sbin/nginx", "/usr/lib/ocf/resource.d/heartbeat/nginx"} {
		if _, err := os.Stat(needed); err != nil {
			t.Skipf("NOT RUN: %v; scripts/setup installs it", err)
		}
	}
}

// newPristineNodes is like newNodesWith, but each daemon generates its own certificate, as on a new host.
func newPristineNodes(t *testing.T, o sandbox.Options) *failover.Cluster {
	t.Helper()
	needWholeNodes(t)
	o.Name, o.BinDir = sandboxName(), cmp.Or(o.BinDir, binDir)
	c, err := failover.Up(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		t.Logf("the nodes used %.1f s of CPU time", c.CPUTime().Seconds())
		checkInvariants(t, c)
		if t.Failed() {
			showLogs(t, c)
		}
		if err := c.Down(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// newCluster creates and starts a cluster without resources.
func newCluster(t *testing.T, n int) *failover.Cluster {
	t.Helper()
	c := newNodes(t, n)
	form(t, c, failover.Layout{})
	return c
}

// form creates and starts a cluster on existing nodes.
func form(t *testing.T, c *failover.Cluster, l failover.Layout) {
	t.Helper()
	if err := c.Form(l); err != nil {
		t.Fatal(err)
	}
}

// newTutorialCluster creates the tutorial's cluster and waits until its web site responds.
func newTutorialCluster(t *testing.T, n int) *failover.Cluster {
	t.Helper()
	c := newNodes(t, n)
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	return c
}

// checkInvariants fails the test if a daemon on a running node has logged a violation.
func checkInvariants(t *testing.T, c *failover.Cluster) {
	for _, node := range c.Nodes() {
		if r, err := c.Do(node, "grep", "-m", "1", "-F", invariant.LogMessage, "/var/log/gpcsd.log"); err == nil && r.Code == 0 {
			t.Errorf("log of %s: %s", node, r.Stdout)
		}
	}
}

func showLogs(t *testing.T, c *failover.Cluster) {
	for _, node := range c.Nodes() {
		r, err := c.Do(node, "tail", "-n", "25", "/var/log/gpcsd.log")
		if err == nil && r.Code == 0 {
			t.Logf("log of %s:\n%s", node, r.Stdout)
		}
	}
	for _, node := range c.Nodes() {
		if r, err := c.Do(node, "pcs", "status", "--full"); err == nil && r.Code == 0 {
			t.Logf("status on %s:\n%s", node, r.Stdout)
			return
		}
	}
}

// runOn runs a program on a node and returns its result, regardless of the exit status.
func runOn(t *testing.T, c *failover.Cluster, node string, argv ...string) failover.Result {
	t.Helper()
	r, err := c.Do(node, argv...)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// must runs a program on a node and returns its standard output. It fails the test unless the program succeeds.
func must(t *testing.T, c *failover.Cluster, node string, argv ...string) string {
	t.Helper()
	r := runOn(t, c, node, argv...)
	if r.Code != 0 {
		t.Fatalf("%s: %s: status %d\n%s%s", node, strings.Join(argv, " "), r.Code, r.Stdout, r.Stderr)
	}
	return r.Stdout
}

// sh is like must for a shell command line. It trims white space from the output.
func sh(t *testing.T, c *failover.Cluster, node, line string) string {
	t.Helper()
	return strings.TrimSpace(must(t, c, node, "sh", "-c", line))
}

// eventually calls f until it returns nil, and fails the test if that takes longer than stepTimeout.
func eventually(t *testing.T, f func() error) {
	t.Helper()
	within(t, stepTimeout, f)
}

// within is like eventually, with another timeout.
func within(t *testing.T, timeout time.Duration, f func() error) {
	t.Helper()
	if err := wait.Poll(timeout, 50*time.Millisecond, f); err != nil {
		t.Fatal(err)
	}
}

// activeNode waits until the web site responds on the virtual IP, and returns the node that serves it.
func activeNode(t *testing.T, c *failover.Cluster) string {
	t.Helper()
	r, err := c.AwaitSite(stepTimeout)
	if err != nil {
		t.Fatal(err)
	}
	return r.Body
}

// repository returns the root of the source tree.
func repository(t *testing.T) string {
	t.Helper()
	out, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(string(bytes.TrimSpace(out)))
}

// watchSite polls the site behind the virtual IP. A slow response on a busy machine does not count as lost.
func watchSite(client *sandbox.Network) *failover.Site {
	return failover.WatchSiteWithTimeout(client, failover.VIP, failover.LongRequestTimeout)
}
