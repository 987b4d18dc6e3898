package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// Resources keep running when gpcsd is killed, and the new daemon adopts them.
func TestDaemon_CrashLosesNoRequest(t *testing.T) {
	tier.Slow(t) // runs alone, because a daemon must restart before its lease expires
	c := newTutorialCluster(t, 3)
	for _, whom := range []string{"the active node", "every node"} {
		node := activeNode(t, c)
		before := nginxPID(t, c, node)
		site := watchSite(c.Client)
		victims := []string{node}
		if whom == "every node" {
			victims = c.Nodes()
		}
		// Kill the daemons at the same time. A daemon that is down for longer than the token timeout must release its
		// virtual IPs, because another node may have taken them over.
		var olds []string
		for _, victim := range victims {
			olds = append(olds, daemonPID(t, c, victim))
		}
		for i, victim := range victims {
			sh(t, c, victim, "kill -9 "+olds[i])
		}
		for _, victim := range victims {
			eventually(t, func() error {
				if state, err := c.State(victim); err != nil || !state.Running {
					return fmt.Errorf("gpcsd of %s is not back: %v", victim, err)
				}
				return nil
			})
		}
		if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error { return checkHealthy(c, node) })
		if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
			t.Errorf("%s: %d requests lost", whom, o.Lost)
		}
		if after := nginxPID(t, c, node); after != before {
			t.Errorf("%s: nginx was restarted: process %s, was %s", whom, after, before)
		}
	}
}

// daemonPID returns the process ID of a node's gpcsd.
func daemonPID(t *testing.T, c *failover.Cluster, node string) string {
	t.Helper()
	return sh(t, c, node, "pgrep -xo gpcsd")
}

// checkHealthy returns an error unless both tutorial resources run on the node and no action has failed.
func checkHealthy(c *failover.Cluster, node string) error {
	r, err := c.Do(node, "pcs", "status")
	if err != nil || r.Code != 0 {
		return fmt.Errorf("%v %s", err, r.Stderr)
	}
	if strings.Count(r.Stdout, "Started "+node) != 2 || strings.Contains(r.Stdout, "Failed Resource Actions") {
		return fmt.Errorf("want both resources on %s and no failed action:\n%s", node, r.Stdout)
	}
	return nil
}

// The nginx master process dies and its workers keep port 80. The monitor detects this, the resource is recovered on
// the same node, and the fail count is 1.
func TestResource_RecoveredInPlace(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	must(t, c, "node1", "pcs", "resource", "update", "web_server", "op", "monitor", "interval=1s", "timeout=20s")
	node := activeNode(t, c)
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		master := nginxPID(t, c, node)
		sh(t, c, node, "kill -9 "+master)
		eventually(t, func() error {
			r, err := c.Do(node, "cat", "/run/nginx.pid")
			if err != nil || r.Code != 0 || strings.TrimSpace(r.Stdout) == master {
				return fmt.Errorf("round %d: nginx is not repaired on %s", i+1, node)
			}
			return nil
		})
		eventually(t, func() error {
			out := must(t, c, node, "pcs", "resource", "failcount", "show", "web_server")
			if !regexp.MustCompile(regexp.QuoteMeta(node) + `: 1\b`).MatchString(out) {
				return fmt.Errorf("round %d: failcount:\n%s", i+1, out)
			}
			return nil
		})
		if now := activeNode(t, c); now != node {
			t.Fatalf("round %d: the site moved from %s to %s", i+1, node, now)
		}
		must(t, c, node, "pcs", "resource", "cleanup", "web_server")
		if err := c.AwaitSettled(stepTimeout); err != nil { // otherwise a probe would find the next failure before the monitor does
			t.Fatal(err)
		}
		eventually(t, func() error { return checkHealthy(c, node) })
	}
}

// gpcsd uses at most 60 MB of resident memory in the tutorial's cluster.
func TestDaemon_MemoryUse(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	for _, node := range c.Nodes() {
		var kB int
		line := sh(t, c, node, "grep VmRSS /proc/"+daemonPID(t, c, node)+"/status")
		if _, err := fmt.Sscanf(line, "VmRSS: %d kB", &kB); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		t.Logf("gpcsd of %s: %d MB resident", node, kB/1024)
		if kB > 60*1024 {
			t.Errorf("gpcsd of %s: %d MB resident, want at most 60", node, kB/1024)
		}
	}
}

// A password appears in no log, state file or debug output, and only root can read the token and key files.
func TestSecrets_PasswordIsNotLogged(t *testing.T) {
	slowTier(t)
	c := newPristineNodes(t, sandbox.Options{Nodes: 2})
	const secret = "Xy7-marked-secret"
	for _, node := range c.Nodes() {
		sh(t, c, node, "echo hacluster:"+secret+" | chpasswd")
	}
	r := runOn(t, c, "node1", "pcs", "--debug", "host", "auth", "node1", "node2", "-u", "hacluster", "-p", secret)
	if r.Code != 0 {
		t.Fatalf("status %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	}
	if strings.Contains(r.Stdout+r.Stderr, secret) {
		t.Error("--debug shows the password")
	}
	for _, node := range c.Nodes() {
		if got := sh(t, c, node, "grep -rl -e "+secret+" /var/log /var/lib/pcsd /etc/corosync 2>/dev/null || true"); got != "" {
			t.Errorf("the password appears in %s on %s", got, node)
		}
	}
	for _, name := range []string{"/var/lib/pcsd/known-hosts", "/var/lib/pcsd/pcsd.key"} {
		path, err := c.Path("node1", name)
		if err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(path)
		if err != nil {
			t.Error(err)
		} else if info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %v, want 0600", filepath.Base(name), info.Mode())
		}
	}
}
