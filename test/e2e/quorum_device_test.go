package e2e

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// gpcsQnetd is the shell command that starts the gpcs qnetd server.
const gpcsQnetd = "gpcsd qnetd"

// qnetdCommands returns the available qnetd servers by name, each as a shell command for node3.
func qnetdCommands(t *testing.T) map[string]string {
	all := map[string]string{"gpcsd qnetd": gpcsQnetd}
	if os.Getenv(stackEnv) != "" {
		all["corosync-qnetd"] = "chroot " + stackRoot(t) + " /usr/bin/corosync-qnetd -f"
	}
	return all
}

// qdeviceCluster is the tutorial's two-node cluster with a qnetd server on node3.
type qdeviceCluster struct {
	*failover.Cluster
	t                  *testing.T
	program, algorithm string
}

func newQdeviceCluster(t *testing.T, program, algorithm string) *qdeviceCluster {
	t.Helper()
	c := &qdeviceCluster{newNodes(t, 3), t, program, algorithm}
	c.QnetdNode = "node3"
	if strings.Contains(program, "chroot") {
		must(t, c.Cluster, "node3", "sh", "-c", adoptCertificates, "adopt", stackRoot(t))
	} else {
		must(t, c.Cluster, "node3", "pcs", "qdevice", "setup", "model", "net")
	}
	c.startQnetd()
	form(t, c.Cluster, failover.Layout{})
	must(t, c.Cluster, "node1", "pcs", "host", "auth", "node3", "-u", "hacluster", "-p", sandbox.Password)
	c.useDevice(true)
	c.awaitVote()
	if err := c.Resources(); err != nil {
		t.Fatal(err)
	}
	return c
}

// useDevice adds the quorum device to the running cluster, or removes it.
func (c *qdeviceCluster) useDevice(enabled bool) {
	c.t.Helper()
	line := "pcs quorum device remove"
	if enabled {
		line = "pcs quorum device add timeout=2000 model net host=node3 algorithm=" + c.algorithm +
			" heuristics mode=sync exec_fit='/usr/bin/test ! -e /run/unfit'"
	}
	sh(c.t, c.Cluster, "node1", line)
}

// startQnetd starts the qnetd server.
func (c *qdeviceCluster) startQnetd() {
	c.t.Helper()
	qnetdOn("node3").start(c.t, c.Cluster, c.program)
}

func (c *qdeviceCluster) killQnetd() {
	c.t.Helper()
	qnetdOn("node3").kill(c.t, c.Cluster)
}

// awaitQuorumStatus waits until a node's quorum status and warnings contain the given texts.
func (c *qdeviceCluster) awaitQuorumStatus(node string, want ...string) {
	c.t.Helper()
	eventually(c.t, func() error {
		text := sh(c.t, c.Cluster, node, "pcs quorum status; pcs status | grep -A 5 WARN || true")
		for _, w := range want {
			if !strings.Contains(text, w) {
				return fmt.Errorf("%s does not show %q:\n%s", node, w, text)
			}
		}
		return nil
	})
}

// awaitVote waits until both nodes are in one view and have the quorum device's vote.
func (c *qdeviceCluster) awaitVote() {
	c.t.Helper()
	for _, node := range c.Nodes() {
		c.awaitQuorumStatus(node, "Nodes:            2", "Total votes:      3", "A,V,NMW node1", "A,V,NMW node2")
	}
}

// In a two-node cluster with a quorum device, the web site keeps running on exactly one node when qnetd dies, when
// either node dies, and when the nodes are partitioned.
func TestQuorumDevice_TwoNodeFailover(t *testing.T) {
	t.Parallel()
	for name, program := range qnetdCommands(t) {
		for _, algorithm := range []string{"ffsplit", "lms"} {
			t.Run(name+" "+algorithm, func(t *testing.T) {
				if program == gpcsQnetd && algorithm == "ffsplit" {
					fastTier(t)
				} else {
					slowTier(t)
				}
				c := newQdeviceCluster(t, program, algorithm)
				c.checkQnetdLoss()
				for range 2 {
					c.checkActiveNodeLoss()
				}
				c.checkPartition("node1", "node2")
				sh(t, c.Cluster, "node1", "touch /run/unfit")
				c.checkPartition("node2", "node1")
				c.checkRemoveAndAdd()
			})
		}
	}
}

// In a split, the vote goes to the serving node, although the node in standby has the lowest ID. The node in standby
// still gets the vote as the lone survivor.
func TestQuorumDevice_PrefersTheNodeThatIsNotInStandby(t *testing.T) {
	t.Parallel()
	for name, program := range qnetdCommands(t) {
		t.Run(name, func(t *testing.T) {
			slowTier(t)
			c := newQdeviceCluster(t, program, "ffsplit")
			sh(t, c.Cluster, "node1", "pcs quorum device heuristics remove && pcs node standby node1 --wait=60")
			c.awaitVote()
			c.checkPartition("node2", "node1")
			if _, err := c.Kill("node2"); err != nil {
				t.Fatal(err)
			}
			c.awaitQuorumStatus("node1", "Nodes:            1", "Quorate:          Yes", "A,V,NMW node1")
		})
	}
}

func (c *qdeviceCluster) checkQnetdLoss() {
	c.t.Helper()
	site := watchSite(c.Client)
	c.killQnetd()
	for _, node := range c.Nodes() {
		c.awaitQuorumStatus(node, "Quorate:          Yes", "Total votes:      2", "A,NV,NMW "+node, "Quorum device node3:5403")
	}
	c.startQnetd()
	c.awaitVote()
	if out := failover.FindOutage(site.Stop()); out.Lost > 0 {
		c.t.Errorf("%d requests were lost when qnetd died: %+v", out.Lost, out)
	}
}

func (c *qdeviceCluster) checkActiveNodeLoss() {
	c.t.Helper()
	k, err := c.KillActive(stepTimeout)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Logf("%s killed: noticed after %d ms, gap %d ms", k.Victim, k.Noticed.Sub(k.FailedAt).Milliseconds(), k.Outage.Gap().Milliseconds())
	if k.TwoHadAddress || k.Successor == k.Victim {
		c.t.Errorf("want another node, and only one, to take over: %+v", k)
	}
	c.awaitQuorumStatus(k.Successor, "Quorate:          Yes", "Total votes:      2", "A,V,NMW "+k.Successor)
	if err := errors.Join(c.Boot(k.Victim), c.AwaitSettled(stepTimeout)); err != nil {
		c.t.Fatal(err)
	}
	c.awaitVote()
}

// checkPartition partitions the nodes from each other, but not from qnetd. Only the winner may stay quorate.
func (c *qdeviceCluster) checkPartition(winner, loser string) {
	c.t.Helper()
	owners := watchOwners(c.t, c.Cluster)
	cut := func(verb string) {
		sh(c.t, c.Cluster, "node1", "ip route "+verb+" blackhole 192.168.1.11")
		sh(c.t, c.Cluster, "node2", "ip route "+verb+" blackhole 192.168.1.10")
	}
	cut("add")
	c.awaitQuorumStatus(winner, "Nodes:            1", "Quorate:          Yes", "Total votes:      2")
	c.awaitQuorumStatus(loser, "Nodes:            1", "Quorate:          No", "Total votes:      1", "Qdevice (votes 1)")
	eventually(c.t, func() error {
		if now := activeNode(c.t, c.Cluster); now != winner {
			return fmt.Errorf("%s has the site, not %s", now, winner)
		}
		return nil
	})
	cut("del")
	c.awaitVote()
	if err := c.AwaitSettled(stepTimeout); err != nil {
		c.t.Fatal(err)
	}
	if now := activeNode(c.t, c.Cluster); now != winner {
		c.t.Errorf("the site has moved from %s to %s after the nodes were reunited", winner, now)
	}
	events, err := owners.Stop()
	if at, twice := failover.HeldTwice(events); err != nil || twice {
		c.t.Errorf("two nodes had the virtual IP at %v: %+v, %v", at, events, err)
	}
}

// checkRemoveAndAdd removes the quorum device from the running cluster and adds it again.
func (c *qdeviceCluster) checkRemoveAndAdd() {
	c.t.Helper()
	site := watchSite(c.Client)
	c.useDevice(false)
	for _, node := range c.Nodes() {
		c.awaitQuorumStatus(node, "Expected votes:   2", "Flags:            2Node Quorate", "NR "+node)
	}
	c.useDevice(true)
	c.awaitVote()
	if out := failover.FindOutage(site.Stop()); out.Lost > 0 {
		c.t.Errorf("%d requests were lost when the quorum device was removed and added: %+v", out.Lost, out)
	}
}
