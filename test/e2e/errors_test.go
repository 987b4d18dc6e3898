package e2e

import (
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// expectRefusal runs a command that must exit with status 1, print an error that contains the given texts, and not
// crash.
func expectRefusal(t *testing.T, c *failover.Cluster, line string, texts ...string) {
	t.Helper()
	r := runOn(t, c, "node1", "sh", "-c", line)
	if r.Code != 1 {
		t.Errorf("%s: status %d, want 1\n%s%s", line, r.Code, r.Stdout, r.Stderr)
	}
	if !strings.Contains(r.Stderr, "Error: ") {
		t.Errorf("%s: no error on stderr: %q", line, r.Stderr)
	}
	for _, word := range texts {
		if !strings.Contains(r.Stderr, word) {
			t.Errorf("%s: %q is not in\n%s", line, word, r.Stderr)
		}
	}
	if strings.Contains(r.Stdout+r.Stderr, "panic") || strings.Contains(r.Stderr, "goroutine ") {
		t.Errorf("%s: crashed\n%s", line, r.Stderr)
	}
}

func TestHostAuth_Errors(t *testing.T) {
	fastTier(t)
	c := newNodes(t, 2)
	expectRefusal(t, c, "pcs host auth node2 -u hacluster -p wrong", "node2: Username and/or password is incorrect")
	expectRefusal(t, c, "pcs host auth nosuchhost -u hacluster -p x", "nosuchhost")
	if _, err := c.Kill("node2"); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, c, "pcs host auth node2 -u hacluster -p "+sandbox.Password+" --request-timeout 2", "node2")
	if got := sh(t, c, "node1", "cat /var/lib/pcsd/known-hosts 2>/dev/null || true"); strings.Contains(got, "node2") {
		t.Errorf("known-hosts lists a host that was not authorized: %s", got)
	}
}

func TestHostAuth_UnreachablePeer(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 2)
	expectRefusal(t, c, "pcs host auth node2 addr=192.168.1.11:2299 -u hacluster -p "+sandbox.Password,
		"node2", "port 2299 refused", "gpcsd")
	if err := c.Pause("node2"); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, c, "pcs host auth node2 -u hacluster -p x --request-timeout 1", "accepted the connection but did not respond")
	if err := c.Resume("node2"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Cut("node2"); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, c, "pcs host auth node2 -u hacluster -p x --request-timeout 1", "no response from node2 port 2224")
}

func TestClusterSetup_IsAllOrNothing(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 3)
	all := strings.Join(c.Nodes(), " ")
	must(t, c, "node1", "sh", "-c", "pcs host auth "+all+" -u hacluster -p "+sandbox.Password)
	if _, err := c.Kill("node3"); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, c, "pcs cluster setup my_cluster "+all+" --request-timeout 3", "node3")
	for _, node := range []string{"node1", "node2"} {
		if got := sh(t, c, node, "ls /etc/corosync /etc/pacemaker"); strings.Contains(got, "corosync.conf") {
			t.Errorf("%s was set up although the command failed: %s", node, got)
		}
	}
	if err := c.Boot("node3"); err != nil {
		t.Fatal(err)
	}
	must(t, c, "node1", "sh", "-c", "pcs cluster setup my_cluster "+all)
	before := sh(t, c, "node2", "cat /etc/corosync/corosync.conf")
	expectRefusal(t, c, "pcs cluster setup other "+all, "The host seems to be in a cluster already", "--force")
	if after := sh(t, c, "node2", "cat /etc/corosync/corosync.conf"); after != before {
		t.Error("the refused setup changed corosync.conf")
	}
}

func TestResource_CreateErrors(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	before := sh(t, c, "node1", "pcs resource config")
	expectRefusal(t, c, "pcs resource create x ocf:heartbeat:NoSuchAgent", "Agent 'ocf:heartbeat:NoSuchAgent' is not installed or does not provide valid metadata")
	expectRefusal(t, c, "pcs resource create x ocf:heartbeat:IPaddr2 ip=192.168.1.101 bogus=1", "invalid resource option 'bogus'")
	expectRefusal(t, c, "pcs resource create x ocf:heartbeat:IPaddr2 ip=192.168.1.101 op monitor interval=-1", "-1")
	expectRefusal(t, c, "pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=192.168.1.101", "'virtual_ip' already exists")
	if after := sh(t, c, "node1", "pcs resource config"); after != before {
		t.Errorf("a refused command changed the CIB:\n%s", after)
	}
}

// A node that dies during cluster setup does not leave a partially configured cluster.
func TestClusterSetup_PeerDies(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 3)
	all := strings.Join(c.Nodes(), " ")
	must(t, c, "node1", "sh", "-c", "pcs host auth "+all+" -u hacluster -p "+sandbox.Password)
	wait := killOnLog(t, c, "node3", "node3", "destroy") // setup's first step on each node
	r := runOn(t, c, "node1", "sh", "-c", "pcs cluster setup my_cluster "+all+" --request-timeout 3")
	wait()
	t.Logf("status %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	for _, node := range []string{"node1", "node2"} {
		conf := sh(t, c, node, "cat /etc/corosync/corosync.conf 2>/dev/null || true")
		if r.Code == 0 && conf == "" || r.Code != 0 && conf != "" {
			t.Errorf("setup ended with status %d, corosync.conf of %s: %q", r.Code, node, conf)
		}
	}
	if r.Code != 0 && !strings.Contains(r.Stderr, "node3") {
		t.Errorf("the error does not name node3: %s", r.Stderr)
	}
}

// After Ctrl-C while a node is unresponsive, the command rolls back the other nodes and reports the unresponsive one.
func TestClusterSetup_InterruptRollsBack(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 3)
	const attempts = 20
	r := interruptSetup(t, c)
	for n := 1; r.Code == 0; n++ { // the setup takes only milliseconds, and can finish before node3 is paused
		if n == attempts {
			t.Fatalf("the setup succeeded despite the interrupt, in all %d attempts", attempts)
		}
		must(t, c, "node1", "pcs", "cluster", "destroy", "--all", "--force")
		r = interruptSetup(t, c)
	}
	if !strings.Contains(r.Stderr, "Interrupted, rolling back the changes") {
		t.Errorf("status %d, want a message about the rollback: %s", r.Code, r.Stderr)
	}
	for _, node := range c.Nodes() {
		reported := strings.Contains(r.Stderr, "Error: "+node+": unable to roll back")
		if left := sh(t, c, node, "ls /etc/corosync/corosync.conf /etc/corosync/authkey 2>/dev/null || true"); left != "" && !reported {
			t.Errorf("%s still has %s", node, left)
		}
	}
}

// interruptSetup runs pcs cluster setup on node1. After node3 has stored the tokens, it pauses node3 and interrupts the command.
func interruptSetup(t *testing.T, c *failover.Cluster) failover.Result {
	t.Helper()
	all := strings.Join(c.Nodes(), " ")
	must(t, c, "node1", "sh", "-c", "pcs host auth "+all+" -u hacluster -p "+sandbox.Password)
	wait := onLog(t, c, "node3", "known-hosts changed", func() error {
		if err := c.Pause("node3"); err != nil {
			return err
		}
		_, err := c.Do("node1", "sh", "-c", "kill -INT $(cat /tmp/setup.pid)")
		return err
	})
	r := runOn(t, c, "node1", "sh", "-c", "echo $$ >/tmp/setup.pid; exec pcs cluster setup my_cluster "+all+" --request-timeout 5")
	wait()
	t.Logf("status %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	if err := c.Resume("node3"); err != nil {
		t.Fatal(err)
	}
	return r
}
