package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cluster"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/releases"
	"gpcs/test/testutil/tier"
)

var releaseCommits = flag.String("releases", "", "comma-separated commits of the releases to upgrade from, oldest first")

// A cluster that runs any release can be upgraded on all nodes at once, and one that runs the previous release also
// node by node. The resources keep running, and nothing is lost.
func TestUpgradeFromReleases(t *testing.T) {
	tier.Slow(t) // a busy machine would lose requests
	if *releaseCommits == "" {
		t.Skip("NOT RUN: builds whole releases, which takes minutes; run 'make compat'")
	}
	commits := strings.Split(*releaseCommits, ",")
	for i, commit := range commits {
		t.Run(commit, func(t *testing.T) {
			release, err := releases.Find(commit)
			if err != nil {
				t.Fatal(err)
			}
			old, format := buildRelease(t, release.Commit), fmt.Sprintf("../fixtures/format-%d/", release.Format)
			t.Run("all at once", func(t *testing.T) { upgradeAllAtOnce(t, old, format) })
			if i == len(commits)-2 {
				t.Run("rolling is refused", func(t *testing.T) { refuseRollingUpgrade(t, old) })
			}
			if i == len(commits)-1 {
				t.Run("rolling with stored data", func(t *testing.T) { upgradeStoredNodeByNode(t, old, format) })
				t.Run("rolling with watchdogs", func(t *testing.T) { upgradeWithWatchdogs(t, old) })
				t.Run("rolling without node names", func(t *testing.T) { upgradeWithoutNames(t, old) })
				t.Run("rolling with PostgreSQL", func(t *testing.T) { upgradePostgreSQL(t, old) })
				t.Run("adoption next to the release", func(t *testing.T) { adoptNextToRelease(t, old) })
				t.Run("rolling with 16 nodes", func(t *testing.T) { upgradeLargeCluster(t, old) })
			}
		})
	}
}

// upgradeAllAtOnce upgrades a cluster in maintenance mode, while cluster services are stopped on all members.
func upgradeAllAtOnce(t *testing.T, old, format string) {
	var c *failover.Cluster
	check, storedMode := func() { checkStored(t, c, format) }, ""
	if format == format1 {
		c, check, storedMode = storedNodes(t, old, format, 3), func() { checkFormat1(t, c) }, "false"
	} else {
		c = startStored(t, old, format)
	}
	check()
	undisturbed := watchDisturbances(t, c)
	sh(t, c, "node1", "pcs property set maintenance-mode=true && pcs status wait 60")
	if format == format1 { // that release removes the virtual IP if the other nodes stop first; see docs/operate/upgrade.md
		must(t, c, "node1", "pcs", "cluster", "stop", activeNode(t, c))
	}
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	for _, node := range c.Nodes() {
		upgradeNode(t, c, node)
	}
	sh(t, c, "node1", "pcs cluster start --all --wait=60 && pcs status wait 60 && pcs property set maintenance-mode="+storedMode)
	check()
	undisturbed()
}

// refuseRollingUpgrade upgrades one of three nodes from a release that is too old. The package refuses that while the
// node is a member. Afterwards the node cannot join, and starts nothing although it ignores its lack of quorum.
func refuseRollingUpgrade(t *testing.T, old string) {
	c := newPristineNodes(t, sandbox.Options{Nodes: 3, BinDir: old})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	guard, err := os.ReadFile("../../packaging/upgrade-guard")
	if err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs property set no-quorum-policy=ignore && pcs resource ban virtual_ip node3 && pcs status wait 60 && "+
		"pcs resource clear virtual_ip && pcs status wait 60")
	undisturbed := watchDisturbances(t, c)
	if r := runOn(t, c, "node3", "sh", "-ec", string(guard)); r.Code != 1 || !strings.Contains(r.Stderr, "cannot share a cluster") {
		t.Errorf("the package's guard on a member = %+v, want a refusal", r)
	}
	must(t, c, "node3", "pcs", "cluster", "stop")
	must(t, c, "node3", "sh", "-ec", string(guard))
	upgradeNode(t, c, "node3")
	must(t, c, "node3", "pcs", "cluster", "start")
	awaitOutput(t, c, "node1", "pcs status", "gpcs here is too old")
	awaitOutput(t, c, "node3", "pcs status", "has quorum with an incompatible gpcs release")
	awaitOutput(t, c, "node3", "cibadmin --query", "virtual_ip_monitor_0")
	if cib := sh(t, c, "node3", "pcs status wait 60 && cibadmin --query"); strings.Contains(cib, "_start_0") {
		t.Errorf("the upgraded node has started a resource:\n%s", cib)
	}
	undisturbed()
}

// upgradeStoredNodeByNode upgrades the members of a cluster that has a quorum device and a remote node.
func upgradeStoredNodeByNode(t *testing.T, old, format string) {
	c := startStored(t, old, format)
	checkStored(t, c, format)
	undisturbed := watchDisturbances(t, c)
	for _, node := range storedMembers {
		upgradeNode(t, c, node)
		checkStored(t, c, format)
		for _, from := range storedMembers { // old and new nodes both replicate changes
			must(t, c, from, "pcs", "property", "set", "cluster-delay=61s")
			must(t, c, from, "pcs", "property", "set", "cluster-delay=")
		}
	}
	undisturbed()
	checkFeatureLevel(t, c)
}

// upgradeWithWatchdogs upgrades three nodes whose only means of fencing is their watchdogs.
func upgradeWithWatchdogs(t *testing.T, old string) {
	c := newPristineNodes(t, sandbox.Options{Nodes: 3, Watchdog: true, BinDir: old})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	enableWatchdogs(t, c)
	// A reset would follow within the watchdog timeout of 2 s, and a fencing within the 4 s that the peers wait for it.
	upgradeNodeByNode(t, c, 5*time.Second)
}

// upgradeWithoutNames upgrades two nodes whose nodelist has no names. A third node with the old release then joins for the
// first time, and /etc/hosts does not have its name.
func upgradeWithoutNames(t *testing.T, old string) {
	c := newPristineNodes(t, sandbox.Options{Nodes: 3, BinDir: old})
	form(t, c, failover.Layout{})
	removeNodeNames(t, c, `192.168.1.10 node1\n192.168.1.11 node2\n`)
	must(t, c, "node2", "pcs", "cluster", "start")
	sh(t, c, "node1", "pcs cluster start --wait=60 && pcs property set stonith-enabled=false && "+
		"pcs resource create service ocf:pacemaker:Dummy clone --wait=60")
	check := func(nodes string) {
		t.Helper()
		eventually(t, func() error {
			for _, node := range []string{"node1", "node2"} {
				out := must(t, c, node, "pcs", "status")
				if !strings.Contains(out, "Started: [ "+nodes+" ]") || strings.Contains(out, "corosync.conf") {
					return fmt.Errorf("status on %s, want the clone on %s and no warning about corosync.conf:\n%s", node, nodes, out)
				}
			}
			return nil
		})
	}
	for _, node := range []string{"node1", "node2"} {
		upgradeNode(t, c, node)
		check("node1 node2")
	}
	must(t, c, "node3", "pcs", "cluster", "start")
	check("node1 node2 node3")
	// A resource with data starts only after the members of both releases have switched to the long tolerance.
	sh(t, c, "node1", "pcs resource create data ocf:heartbeat:symlink link=/run/data target=/etc --disabled && "+
		"pcs constraint location data prefers node1 && pcs resource enable data --wait=60")
	if out := must(t, c, "node1", "cibadmin", "--query"); strings.Contains(out, `operation="stop"`) {
		t.Errorf("a resource was stopped:\n%s", out)
	}
}

// upgradeLargeCluster upgrades 16 nodes with the token timeout that cloud providers recommend.
func upgradeLargeCluster(t *testing.T, old string) {
	c := newPristineNodes(t, sandbox.Options{Nodes: 16, BinDir: old})
	all := strings.Join(c.Nodes(), " ")
	sh(t, c, "node1", "pcs host auth "+all+" -u hacluster -p "+sandbox.Password)
	sh(t, c, "node1", "pcs cluster setup large "+all+" totem token=30000 --enable --start --wait=80")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	if err := c.Resources(); err != nil {
		t.Fatal(err)
	}
	upgradeNodeByNode(t, c, time.Second)
}

// upgradeNodeByNode upgrades a cluster that runs the tutorial's resources. Each mix of versions stays under observation
// for the given time.
func upgradeNodeByNode(t *testing.T, c *failover.Cluster, observe time.Duration) {
	undisturbed := watchDisturbances(t, c)
	for _, node := range c.Nodes() {
		upgradeNode(t, c, node)
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatalf("after the upgrade of %s: %v", node, err)
		}
		time.Sleep(observe)
	}
	undisturbed()
	checkFeatureLevel(t, c)
}

// watchDisturbances starts a client that polls the web site. The returned function stops the client, and fails the
// test if a request was lost, nginx was restarted or a node was fenced.
func watchDisturbances(t *testing.T, c *failover.Cluster) (check func()) {
	t.Helper()
	active := activeNode(t, c)
	nginx := func() string { return sh(t, c, active, "pgrep -xo nginx") }
	ledger := func() string { return sh(t, c, "node1", "pcs stonith ledger | sed '/ left after /d'") } // only fencings
	pid, fencings := nginx(), ledger()
	site := watchSite(c.Client)
	t.Cleanup(func() { site.Stop() })
	return func() {
		t.Helper()
		requests := site.Stop()
		if outage := failover.FindOutage(requests); outage.Lost > 0 {
			t.Errorf("%d of %d requests were lost: %+v", outage.Lost, len(requests), outage)
		}
		if got := nginx(); got != pid {
			t.Errorf("nginx is process %s after the upgrade, want %s", got, pid)
		}
		if got := ledger(); got != fencings {
			t.Errorf("the ledger after the upgrade is\n%s\nwant\n%s", got, fencings)
		}
	}
}

// upgradeNode installs the programs under test on a node and restarts its daemon, as the package does.
func upgradeNode(t *testing.T, c *failover.Cluster, node string) {
	t.Helper()
	replaceProgram(t, c, node, filepath.Join(binDir, "gpcs"))
	replaceProgram(t, c, node, filepath.Join(binDir, "gpcsd"))
	restartDaemon(t, c, node)
}

func checkFeatureLevel(t *testing.T, c *failover.Cluster) {
	t.Helper()
	if state, err := c.State("node1"); err != nil || state.View.Level != cluster.FeatureLevel {
		t.Errorf("feature level after the upgrade = %d, %v; want %d", state.View.Level, err, cluster.FeatureLevel)
	}
}

// buildRelease builds the programs of a commit and returns their directory.
func buildRelease(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // agents may run them as another user
		t.Fatal(err)
	}
	source := filepath.Join(dir, "source")
	run := func(in string, argv ...string) {
		cmd := exec.Command(argv[0], argv[1:]...)
		cmd.Dir = in
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, output)
		}
	}
	run(repository(t), "git", "worktree", "add", "--detach", source, commit)
	t.Cleanup(func() { run(repository(t), "git", "worktree", "remove", "--force", source) })
	cgo := "CGO_ENABLED=0"
	if commit == releases.All()[0].Commit { // its sandbox works only in programs that were built with cgo
		cgo = "CGO_ENABLED=1"
	}
	run(source, "nice", "env", cgo, "go", "build", "-o", dir+"/", "./cmd/...")
	return dir
}
