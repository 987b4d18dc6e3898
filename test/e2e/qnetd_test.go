package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// startCorosync starts Corosync and pcsd for one node of a two-node cluster, in the root directory $1. Corosync spins
// during some of the faults, and with real-time priority it would starve the nodes of other tests.
const startCorosync = `set -e
mount -t proc proc $1/proc; mount --rbind /dev $1/dev; mount --rbind /sys $1/sys; mount -t tmpfs tmpfs $1/run
mountpoint -q $1/dev/shm || mount -t tmpfs tmpfs $1/dev/shm
cp /etc/hosts /etc/hostname $1/etc
mkdir -p $1/run/lock $1/run/pcsd $1/run/corosync-qdevice $1/etc/corosync $1/var/log/pcsd
cat >$1/etc/corosync/corosync.conf <<END
totem {
    version: 2
    cluster_name: hacl
    transport: knet
    token: 1000
}
nodelist {
    node {
        ring0_addr: 192.168.1.10
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 192.168.1.11
        name: node2
        nodeid: 2
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
system {
    sched_rr: no
}
END
echo hacluster:hacluster | chroot $1 chpasswd
run() { setsid chroot $1 env PATH=/usr/sbin:/usr/bin:/sbin:/bin RACK_ENV=production PCSD_PORT=2225 $2 $3 >>/var/log/$(basename $2).log 2>&1 </dev/null & }
run $1 /usr/sbin/corosync -f
run $1 /usr/share/pcsd/pcsd
until [ -S $1/run/pcsd-ruby.socket ]; do sleep 0.1; done
run $1 /usr/sbin/pcsd
until ss -ltn | grep -q :2225; do sleep 0.1; done
`

// adoptCertificates sets node3 up as a qnetd server with the certificates of Debian's corosync-qnetd, in the root
// directory $1.
const adoptCertificates = `set -e
mount --rbind /dev $1/dev; mount -t tmpfs tmpfs $1/run; mkdir -p $1/run/corosync-qnetd /etc/corosync/qnetd/nssdb
mount --bind $1/etc/corosync/qnetd/nssdb /etc/corosync/qnetd/nssdb
printf '#!/bin/sh\nexec chroot %s /usr/bin/pk12util "$@"\n' $1 >/usr/local/bin/pk12util; chmod +x /usr/local/bin/pk12util
pcs qdevice setup model net
`

// corosyncCluster is a Corosync cluster on node1 and node2, with node3 as its qnetd host.
type corosyncCluster struct {
	*failover.Cluster
	t         *testing.T
	root      string
	realQnetd bool // the qnetd server is corosync-qnetd
}

func (c *corosyncCluster) shInRoot(node, line string) string {
	c.t.Helper()
	return sh(c.t, c.Cluster, node, "cd / && chroot "+c.root+" env PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c '"+line+"'")
}

// await waits until node1 and node2 have the given quorum states.
func (c *corosyncCluster) await(what string, quorate ...bool) {
	c.t.Helper()
	eventually(c.t, func() error {
		for i, want := range quorate {
			node := fmt.Sprintf("node%d", i+1)
			if text := c.shInRoot(node, "corosync-quorumtool -s || true"); strings.Contains(text, "Quorate:          Yes") != want {
				return fmt.Errorf("%s: quorum of %s is not %v:\n%s\n%s", what, node, want, text,
					sh(c.t, c.Cluster, "node3", "tail -n 30 /var/log/qnetd.log; tail -n 30 "+c.root+"/var/log/qdevice.log 2>/dev/null || true"))
			}
		}
		return nil
	})
}

// awaitJoined waits until the nodes see each other and both have the quorum device's vote.
func (c *corosyncCluster) awaitJoined(what string) {
	c.t.Helper()
	eventually(c.t, func() error {
		for _, node := range []string{"node1", "node2"} {
			if text := c.shInRoot(node, "corosync-quorumtool -s || true"); !strings.Contains(text, "Total votes:      3") || strings.Count(text, "A,V,NMW") != 2 {
				return fmt.Errorf("%s: %s:\n%s", what, node, text)
			}
		}
		return nil
	})
}

// partition blocks ("add") or unblocks ("del") the traffic between the nodes.
func (c *corosyncCluster) partition(verb string) {
	c.t.Helper()
	sh(c.t, c.Cluster, "node1", "ip route "+verb+" blackhole 192.168.1.11")
	sh(c.t, c.Cluster, "node2", "ip route "+verb+" blackhole 192.168.1.10")
}

// checkPartitions applies each kind of partition and checks which node stays quorate. The result must not depend on
// the qnetd server in use.
func (c *corosyncCluster) checkPartitions(server string) {
	c.t.Helper()
	c.awaitJoined(server)
	c.partition("add")
	c.await(server+", the nodes partitioned", true, false)
	c.partition("del")
	c.awaitJoined(server + ", healed")
	if _, err := c.Cut("node1"); err != nil {
		c.t.Fatal(err)
	}
	c.await(server+", node1 without network", false, true)
	if err := c.Heal("node1"); err != nil {
		c.t.Fatal(err)
	}
	c.awaitJoined(server + ", healed again")
	c.killQnetd()
	eventually(c.t, func() error {
		for _, node := range []string{"node1", "node2"} {
			if text := c.shInRoot(node, "corosync-quorumtool -s || true"); !strings.Contains(text, "NV,NMW") || !strings.Contains(text, "Quorate:          Yes") {
				return fmt.Errorf("%s is dead, %s:\n%s", server, node, text)
			}
		}
		return nil
	})
}

// newCorosyncCluster starts a Corosync cluster and uses Debian's pcs to add node3 as its quorum device. It does not
// start qnetd.
func newCorosyncCluster(t *testing.T) *corosyncCluster {
	t.Helper()
	root := stackRoot(t)
	for _, program := range []string{"/usr/sbin/corosync-qdevice", "/usr/bin/corosync-qnetd", "/usr/bin/pk12util", "/usr/sbin/pcsd"} {
		if _, err := os.Stat(filepath.Join(root, program)); err != nil {
			t.Skipf("NOT RUN: %s names a root directory without Debian's quorum device: %v", stackEnv, err)
		}
	}
	c := &corosyncCluster{Cluster: newNodes(t, 3), t: t, root: root}
	for _, node := range []string{"node1", "node2"} {
		must(t, c.Cluster, node, "sh", "-c", startCorosync, "start", root)
	}
	must(t, c.Cluster, "node3", "sh", "-c", adoptCertificates, "adopt", root)
	c.shInRoot("node1", "pcs host auth node1 addr=node1:2225 node2 addr=node2:2225 node3 -u hacluster -p hacluster")
	c.shInRoot("node1", "pcs quorum device add timeout=2000 sync_timeout=8000 model net host=node3 algorithm=ffsplit && corosync-cfgtool -R")
	for _, node := range []string{"node1", "node2"} {
		sh(t, c.Cluster, node, "setsid chroot "+root+" sh -c 'while :; do corosync-qdevice -f; sleep 0.2; done' >/dev/null 2>&1 </dev/null &")
	}
	return c
}

// startQnetd starts the qnetd server.
func (c *corosyncCluster) startQnetd() {
	c.t.Helper()
	program := gpcsQnetd
	if c.realQnetd {
		program = "chroot " + c.root + " /usr/bin/corosync-qnetd -f"
	}
	qnetdOn("node3").start(c.t, c.Cluster, program)
}

func (c *corosyncCluster) killQnetd() {
	c.t.Helper()
	qnetdOn("node3").kill(c.t, c.Cluster)
}

// Debian's corosync, corosync-qdevice and pcs work with gpcsd qnetd. It uses the certificates of corosync-qnetd and
// gives quorum to the same partition.
func TestQnetd_ServesCorosyncCluster(t *testing.T) {
	slowTier(t)
	c := newCorosyncCluster(t)
	c.realQnetd = true
	c.startQnetd()
	c.checkPartitions("corosync-qnetd")
	c.realQnetd = false
	c.startQnetd()
	c.checkPartitions("gpcsd qnetd")

	c.startQnetd()
	c.awaitJoined("started again")
	if text := sh(t, c.Cluster, "node3", "pcs qdevice status net hacl"); !strings.Contains(text, "Connected clients:\t\t2\n") ||
		!strings.Contains(text, `Cluster "hacl":`) {
		t.Errorf("qdevice status lacks the cluster or its two clients: %s", text)
	}
	if r := runOn(t, c.Cluster, "node3", "pcs", "qdevice", "stop", "net"); r.Code == 0 || !strings.Contains(r.Stderr, "used by cluster(s): 'hacl'") {
		t.Errorf("stopping a qnetd server that is in use: status %d, want a refusal: %s", r.Code, r.Stderr)
	}
}
