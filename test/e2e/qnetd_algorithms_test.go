package e2e

import (
	"fmt"
	"testing"
)

// configureDevice sets the quorum device's algorithm and heuristics on both nodes.
func (c *corosyncCluster) configureDevice(algorithm, heuristics string) {
	c.t.Helper()
	if heuristics != "" {
		heuristics = fmt.Sprintf(`        heuristics {\n            mode: on\n            interval: 1000\n            exec_well: %s\n        }\n`, heuristics)
	}
	votes := "" // lms computes the number of votes itself
	if algorithm == "ffsplit" {
		votes = `        votes: 1\n`
	}
	for _, node := range []string{"node1", "node2"} {
		sh(c.t, c.Cluster, node, fmt.Sprintf(`cd %s/etc/corosync && sed -i '/^ *heuristics {/,/^ *}/d; /^ *votes:/d; `+
			`s/algorithm: .*/algorithm: %s/; s/^    device {/&\n%s%s/' corosync.conf && sed -i '/^ *$/d' corosync.conf`,
			c.root, algorithm, votes, heuristics))
	}
	c.shInRoot("node1", "corosync-cfgtool -R")
	for _, node := range []string{"node1", "node2"} {
		c.shInRoot(node, "corosync-qdevice-tool -H || true") // a shell loop restarts it
	}
}

func (c *corosyncCluster) cut(node string) {
	if _, err := c.Cut(node); err != nil {
		c.t.Fatal(err)
	}
}

func (c *corosyncCluster) heal(node string) {
	if err := c.Heal(node); err != nil {
		c.t.Fatal(err)
	}
}

// With algorithms other than ffsplit, and with heuristics, gpcsd qnetd gives the vote to the same node as
// corosync-qnetd.
func TestQnetd_AlgorithmsMatchCorosync(t *testing.T) {
	slowTier(t)
	c := newCorosyncCluster(t)
	const well = "\\/usr\\/bin\\/test -e \\/run\\/well"
	for _, c.realQnetd = range []bool{true, false} {
		c.startQnetd()
		for _, test := range []struct {
			algorithm, heuristics string
			one, other            bool // whether node1 and node2 are quorate after a partition
		}{
			{"lms", "", true, false},
			{"2nodelms", "", true, false},
			{"ffsplit", well, false, true},
			{"lms", well, false, true},
			{"2nodelms", well, false, true},
		} {
			what := fmt.Sprintf("corosync-qnetd %v, %s, heuristics: %v", c.realQnetd, test.algorithm, test.heuristics != "")
			c.shInRoot("node2", "touch /run/well")
			c.shInRoot("node1", "touch /run/well")
			c.configureDevice(test.algorithm, test.heuristics)
			c.awaitJoined(what)
			c.shInRoot("node1", "rm /run/well")
			c.partition("add")
			c.await(what+", partitioned", test.one, test.other)
			c.shInRoot("node1", "touch /run/well")
			c.partition("del")
			c.awaitJoined(what + ", healed")
			if test.algorithm == "2nodelms" {
				continue // 2nodelms clients cast the vote even without a qnetd server
			}
			c.cut("node1")
			c.await(what+", node1 isolated", false, true)
			c.heal("node1")
			c.awaitJoined(what + ", node1 back")
		}
		c.killQnetd()
	}
}
