package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// startPcsd starts Debian's corosync-qnetd, and Debian's pcsd on port 2225, in the root directory $1.
const startPcsd = `set -e
mount -t proc proc $1/proc; mount --rbind /dev $1/dev; mount -t tmpfs tmpfs $1/run
mkdir -p $1/run/lock $1/run/pcsd $1/run/corosync-qnetd $1/var/log/pcsd
cp /etc/hosts /etc/hostname $1/etc
echo hacluster:hacluster | chroot $1 chpasswd
[ -e $1/etc/corosync/qnetd/nssdb/cert9.db ] || chroot $1 corosync-qnetd-certutil -i
run() { program=$2; root=$1; shift 2; setsid chroot $root env PATH=/usr/sbin:/usr/bin:/sbin:/bin RACK_ENV=production PCSD_PORT=2225 $program "$@" >>/var/log/$(basename $program).log 2>&1 </dev/null & }
run $1 /usr/share/pcsd/pcsd
until [ -S $1/run/pcsd-ruby.socket ]; do sleep 0.1; done
run $1 /usr/sbin/pcsd
until ss -ltn | grep -q :2225; do sleep 0.1; done
run $1 /usr/bin/corosync-qnetd -f
`

// A quorum device is added to a running cluster, updated and removed, and clients lose no request. The qnetd host runs
// either gpcsd or Debian's pcsd.
func TestQuorumDevice_AddUpdateRemove(t *testing.T) {
	slowTier(t)
	hosts := map[string]string{"gpcs": "node3"}
	if os.Getenv(stackEnv) != "" {
		hosts["Debian"] = "node3 addr=node3:2225"
	}
	for name, host := range hosts {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := &qdeviceCluster{newNodes(t, 3), t, gpcsQnetd, "ffsplit"}
			c.QnetdNode = "node3"
			if name == "Debian" {
				must(t, c.Cluster, "node3", "sh", "-c", startPcsd, "start", stackRoot(t))
			} else {
				must(t, c.Cluster, "node3", "pcs", "qdevice", "setup", "model", "net")
				c.startQnetd()
			}
			if err := c.Tutorial(); err != nil {
				t.Fatal(err)
			}
			site := watchSite(c.Client)
			pcs := func(line string) string {
				r := runOn(t, c.Cluster, "node1", "sh", "-c", "pcs "+line)
				if r.Code != 0 || strings.Contains(r.Stderr, "Warning: ") {
					t.Fatalf("pcs %s: %d %s", line, r.Code, r.Stderr)
				}
				return r.Stdout
			}
			pcs("host auth " + host + " -u hacluster -p hacluster")
			pcs("quorum device add model net host=node3 algorithm=ffsplit")
			c.awaitVote() // the device must vote as soon as the command returns
			if text := pcs("quorum device status"); !slices.Contains(strings.Split(text, "\n"), "State:\t\t\tConnected") {
				t.Errorf("the quorum device is not connected: %s", text)
			}
			pcs("quorum device update timeout=5000 model tie_breaker=highest heuristics mode=on exec_true=/bin/true")
			c.awaitVote()
			pcs("quorum device heuristics remove")
			pcs("quorum device remove")
			for _, node := range c.Nodes() {
				c.awaitQuorumStatus(node, "Quorate:          Yes", "Total votes:      2", "2Node")
			}
			if out := failover.FindOutage(site.Stop()); out.Lost > 0 {
				t.Errorf("%d requests were lost: %+v", out.Lost, out)
			}
		})
	}
}

// While quorum depends on the device, a change that would lose its vote needs --force.
func TestQuorumDevice_RefusesUpdateThatLosesQuorum(t *testing.T) {
	slowTier(t)
	c := &qdeviceCluster{newNodes(t, 3), t, gpcsQnetd, "ffsplit"}
	c.QnetdNode = "node3"
	sh(t, c.Cluster, "node3", "pcs qdevice setup model net")
	c.startQnetd()
	form(t, c.Cluster, failover.Layout{})
	sh(t, c.Cluster, "node1", "pcs host auth node3 -u hacluster -p hacluster && pcs quorum device add model net host=node3 algorithm=ffsplit")
	sh(t, c.Cluster, "node1", "pcs cluster stop node2")
	c.awaitQuorumStatus("node1", "Quorate:          Yes", "Total votes:      2")
	r := runOn(t, c.Cluster, "node1", "pcs", "quorum", "device", "update", "model", "port=5999")
	if r.Code != 1 || !strings.Contains(r.Stderr, "the qnetd server cannot be used with the new settings") {
		t.Fatalf("update to a closed port = %+v, want a refusal", r)
	}
	sh(t, c.Cluster, "node1", "pcs quorum device update model port=5403")
	c.awaitQuorumStatus("node1", "Quorate:          Yes", "Total votes:      2")
}
