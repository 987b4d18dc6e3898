package web

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/animation"
	"github.com/chromedp/chromedp"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// fixture holds the cluster and browser that all tests share. The tests run sequentially, and each must leave the nodes
// running. The configuration is restored after each test.
var fixture struct {
	once     sync.Once
	programs string
	name     string
	*failover.Cluster
	browser       *Browser
	configuration string // as CreateSample left it; also saved in sampleFile
	inUse         bool   // whether a running test will restore the configuration
	err           error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if fixture.browser != nil {
		fixture.browser.Close()
	}
	if err := errors.Join(tearDown(fixture.Cluster), os.RemoveAll(fixture.programs)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func tearDown(c *failover.Cluster) error {
	if c == nil {
		return nil
	}
	return c.Down()
}

// sharedCluster returns the fixture's cluster, and creates it on the first call.
func sharedCluster(t testing.TB) *failover.Cluster {
	t.Helper()
	skipUnlessSupported(t)
	fixture.once.Do(func() {
		removeOrphans()
		start := time.Now()
		fixture.err = setUpFixture(3)
		t.Logf("cluster ready after %.1f s", time.Since(start).Seconds())
	})
	if fixture.err != nil {
		t.Fatal(fixture.err)
	}
	if !fixture.inUse {
		fixture.inUse = true
		t.Cleanup(func() {
			fixture.inUse = false
			restoreSample(t)
		})
	}
	return fixture.Cluster
}

const (
	queryConfiguration = "cibadmin -Q -o configuration"
	sampleFile         = "/root/sample.xml"
)

// restoreSample restores the sample's configuration if a test has changed it, and waits until the cluster is idle. It
// also clears all failures except those of the resource "mail", which is meant to fail.
func restoreSample(t testing.TB) {
	if sh(t, "node1", queryConfiguration) != fixture.configuration {
		sh(t, "node1", "cibadmin -R -o configuration -x "+sampleFile)
	}
	awaitSettled(t)
	failures := sh(t, "node1", "pcs resource failcount show")
	for _, match := range regexp.MustCompile(`resource '([^':]+)`).FindAllStringSubmatch(failures, -1) {
		if id := match[1]; id != "mail" {
			t.Logf("clearing the failures of %s", id)
			sh(t, "node1", "crm_resource --cleanup --resource "+id)
			awaitSettled(t)
		}
	}
	checkWebServer(t)
}

// checkWebServer fails the test if it has stopped the sample's web server without the cluster's knowledge. The next
// monitor would otherwise restart the server during a later test.
func checkWebServer(t testing.TB) {
	status, err := statusOn("node1")
	if err != nil {
		t.Fatal(err)
	}
	nodes := status.runsOn("web_server")
	if len(nodes) != 1 {
		t.Fatalf("after the test, web_server runs on %v, want one node", nodes)
	}
	if _, err := fixture.Sh(nodes[0], "crm_resource --force-check --resource web_server"); err != nil {
		t.Errorf("after the test, the monitor of web_server fails: %v", err)
	}
}

func skipUnlessSupported(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: whole nodes need root (namespaces, mounts)")
	}
	if _, err := Chromium(); err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/nginx"); err != nil {
		t.Skipf("NOT RUN: %v; scripts/setup installs it", err)
	}
}

func setUpFixture(n int) (err error) {
	if fixture.programs, err = BuildBinaries(); err != nil {
		return err
	}
	if fixture.Cluster, err = failover.Up(sandbox.Options{Name: fmt.Sprintf("web-%d", os.Getpid()), BinDir: fixture.programs, Nodes: n, BMC: true}); err != nil {
		return err
	}
	if err = CreateSample(fixture.Cluster, 0, true); err != nil {
		return err
	}
	if fixture.configuration, err = fixture.Sh("node1", queryConfiguration+" | tee "+sampleFile); err != nil {
		return err
	}
	fixture.browser, err = Launch(fixture.Cluster)
	return err
}

// removeOrphans removes the clusters of earlier test runs that were killed.
func removeOrphans() {
	names, _ := sandbox.List()
	for _, name := range names {
		var pid int
		if _, err := fmt.Sscanf(name, "web-%d", &pid); err != nil {
			continue
		}
		if _, err := os.Stat(fmt.Sprintf("/proc/%d", pid)); os.IsNotExist(err) {
			if err := sandbox.Down(name); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
		}
	}
}

// session drives a tab for a test. Its methods fail the test immediately on an error.
type session struct {
	testing.TB
	*Tab
}

// newSession opens a tab in a new browser context, without logging in.
func newSession(t testing.TB) session {
	t.Helper()
	sharedCluster(t)
	tab, err := fixture.browser.NewProfile()
	return wrapTab(t, tab, err)
}

func wrapTab(t testing.TB, tab *Tab, err error) session {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	s := session{t, tab}
	t.Cleanup(func() {
		if t.Failed() {
			s.saveScreenshot()
		}
		tab.Close()
	})
	// Chromium paints each frame in software, and the highlight of a changed value lasts three seconds.
	_, err = chromedp.Call(tab.ctx, animation.SetPlaybackRate, animation.SetPlaybackRateParams{PlaybackRate: 20})
	s.must(err)
	return s
}

// adminSession returns a session that is logged in as hacluster on a node.
func adminSession(t testing.TB, node string) session {
	t.Helper()
	s := newSession(t)
	s.must(s.Login(node, User, Password))
	return s
}

// saveScreenshot logs the page's text and saves a screenshot, which 'go test -artifacts' keeps.
func (s session) saveScreenshot() {
	png, err := s.Screenshot()
	if err == nil {
		file := filepath.Join(s.ArtifactDir(), fmt.Sprintf("page-%p.png", s.Tab))
		err = os.WriteFile(file, png, 0o644)
		s.Log("screenshot:", file)
	}
	text, _ := s.Text()
	s.Logf("%v\nproblems: %s\n%s", err, strings.Join(s.Problems(), "\n"), text)
}

// must fails the test immediately if err is not nil.
func (s session) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s session) press(role, name string)    { s.Helper(); s.must(s.Press(role, name)) }
func (s session) awaitText(pattern string)   { s.Helper(); s.must(s.Await(pattern)) }
func (s session) awaitNoText(pattern string) { s.Helper(); s.must(s.AwaitGone(pattern)) }
func (s session) navigate(hash string)       { s.Helper(); s.must(s.Screen(hash)) }

// followLink clicks a link and waits for its screen. The previous screen stays visible while the next one loads, and may
// have fields with the same names.
func (s session) followLink(name string) {
	s.Helper()
	s.press("link", name)
	s.must(s.awaitRoute())
}

func (s session) find(role, name string) Element {
	s.Helper()
	element, err := s.Find(role, name)
	s.must(err)
	return element
}

// findAll returns the elements with the given role and a matching name, without waiting.
func (s session) findAll(role, name string) []Element {
	s.Helper()
	elements, err := s.Elements(role, name)
	s.must(err)
	return elements
}

// sh runs a shell command line on a node and returns its output.
func sh(t testing.TB, node, line string) string {
	t.Helper()
	out, err := fixture.Sh(node, line)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// awaitSettled waits until all nodes are online and the cluster is idle.
func awaitSettled(t testing.TB) {
	t.Helper()
	if err := fixture.AwaitSettled(2 * stepTimeout); err != nil {
		t.Fatal(err)
	}
}

// matrix waits for the overview table and returns its cells.
func (s session) matrix() map[string]map[string]string {
	s.Helper()
	var m map[string]map[string]string
	s.must(s.await(func() (err error) {
		if m, err = s.Matrix(); err == nil && len(m) == 0 {
			err = errors.New("there is no table")
		}
		return err
	}))
	return m
}

// kill powers off a node. The node boots again when boot is called or the test ends.
func kill(t testing.TB, node string) (boot func()) {
	t.Helper()
	if _, err := fixture.Kill(node); err != nil {
		t.Fatal(err)
	}
	off := true
	boot = func() {
		if t.Helper(); off {
			off = false
			powerOn(t, node)
		}
	}
	t.Cleanup(boot)
	return boot
}

// powerOn boots a node and waits until it has rejoined. It retries, because a pending fencing action may power the
// node off again.
func powerOn(t testing.TB, node string) {
	t.Helper()
	if err := wait.Poll(4*stepTimeout, 500*time.Millisecond, func() error {
		if fixture.AwaitSettled(3*time.Second) == nil {
			return nil
		}
		return fmt.Errorf("%s has not rejoined: %w", node, fixture.Boot(node))
	}); err != nil {
		t.Fatal(err)
	}
}
