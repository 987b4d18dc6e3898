package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

// startDebianRemoted starts Debian's pacemaker-remoted in the root directory $1.
const startDebianRemoted = `set -e
mount -t proc proc $1/proc; mount --rbind /dev $1/dev; mount --rbind /sys $1/sys; mount -t tmpfs tmpfs $1/run
mkdir -p $1/run/crm $1/run/lock $1/run/resource-agents $1/etc/pacemaker $1/var/log/pacemaker
cp /etc/pacemaker/authkey $1/etc/pacemaker/authkey
setsid chroot $1 env PATH=/usr/sbin:/usr/bin:/sbin:/bin PCMK_logfile=/var/log/pacemaker/pacemaker.log /usr/sbin/pacemaker-remoted >/dev/null 2>&1 </dev/null &
until ss -tlnH sport = :3121 | grep -q .; do sleep 0.1; done
`

// These scripts switch node1 between the two stacks, which use the same files.
const (
	// switchToGpcs stops Corosync and Pacemaker in the root directory $1 and starts gpcs with their files.
	switchToGpcs = `set -e
for p in pacemakerd corosync; do kill $(pidof $p); while pidof $p >/dev/null; do sleep 0.1; done; done
mkdir -p /etc/corosync /etc/pacemaker /var/lib/pacemaker/cib
for f in etc/corosync/corosync.conf etc/pacemaker/authkey; do cp -p $1/$f /$f; done
cp -p $1/var/lib/pacemaker/cib/cib.xml* /var/lib/pacemaker/cib/
head -c 256 /dev/urandom >/etc/corosync/authkey; chmod 400 /etc/corosync/authkey
chown -R hacluster:haclient /var/lib/pacemaker/cib /etc/pacemaker/authkey
pcs migrate check
pcs cluster start --wait=60 >&2`
	// switchToDebian stops gpcs and starts Corosync and Pacemaker again.
	switchToDebian = `set -e
pcs cluster stop --force
cp /var/lib/pacemaker/cib/cib.xml* $1/var/lib/pacemaker/cib/
chroot $1 chown -R hacluster:haclient /var/lib/pacemaker/cib
run() { setsid chroot $1 env PATH=/usr/sbin:/usr/bin:/sbin:/bin PCMK_logfile=/var/log/pacemaker/pacemaker.log "$2" -f >/dev/null 2>&1 </dev/null & }
run $1 /usr/sbin/corosync
until chroot $1 corosync-quorumtool >/dev/null 2>&1; do sleep 0.1; done
run $1 /usr/sbin/pacemakerd
until chroot $1 /usr/sbin/cibadmin -Q >/dev/null 2>&1; do sleep 0.1; done`
)

// A Pacemaker cluster with a remote node and a bundle migrates to gpcs and back, following the manual. The remote host
// and the containers are not changed, and their resources keep running.
func TestMigrate_WithRemoteNodes(t *testing.T) {
	tier.Slow(t) // runs alone, because Pacemaker throttles its actions under load
	needPodman(t)
	root := stackRoot(t)
	d := &pacemakerCluster{newNodes(t, 2), t, root}
	must(t, d.Cluster, "node1", "sh", "-c", startStack, "sh", root)
	key := sh(t, d.Cluster, "node1", "base64 -w0 "+root+"/etc/pacemaker/authkey")
	sh(t, d.Cluster, "node2", "mkdir -p /etc/pacemaker && echo "+key+" | base64 -d >/etc/pacemaker/authkey")
	must(t, d.Cluster, "node2", "sh", "-c", startDebianRemoted, "sh", root)
	sh(t, d.Cluster, "node1", makeImage)
	must(t, d.Cluster, "node1", "sh", "-c", useNodePodman, "sh", root)
	d.run("crm_attribute", "-n", "stonith-enabled", "-v", "false")
	d.run("cibadmin", "--modify", "--allow-create", "-X", "<configuration>"+strings.ReplaceAll(remoteResources+stackBundle, "</resources><resources>", "")+
		`<constraints><rsc_location id="l" rsc="app" node="r1" score="1000"/><rsc_location id="m" rsc="web" node="r1" `+
		`score="-INFINITY" resource-discovery="never"/></constraints></configuration>`)
	wants := []string{"RemoteOnline: [ r1 ]", "GuestOnline: [ web-0 web-1 ]", "Started r1", "Promoted node1", "Unpromoted node1"}
	d.await("start", wants...)
	running := func() string {
		return sh(t, d.Cluster, "node2", "stat -c '%i %z' "+root+"/run/Dummy-app.state") + "\n" +
			sh(t, d.Cluster, "node1", "podman ps -q | sort; for c in web-podman-0 web-podman-1; do podman exec $c find /run /var "+
				"-name '*tateful*' -exec stat -c '%n %i %z' {} +; done")
	}
	before := running()
	if strings.Count(before, "Stateful") != 2 {
		t.Fatalf("want two running replicas:\n%s", before)
	}

	d.run("crm_attribute", "-n", "maintenance-mode", "-v", "true")
	if check := must(t, d.Cluster, "node1", "sh", "-c", switchToGpcs, "sh", root); !strings.Contains(check, "Everything is carried over") {
		t.Errorf("pcs migrate check found problems:\n%s", check)
	}
	if r := runOn(t, d.Cluster, "node1", "pcs", "migrate", "next"); r.Code != 2 || !strings.Contains(r.Stdout, "the resources on r1, web-0, web-1 are unknown") {
		t.Errorf("pcs migrate next = %+v, want a refusal that names the remote and guest nodes", r)
	} else {
		t.Log(r.Stdout)
	}
	sh(t, d.Cluster, "node1", "pcs property set maintenance-mode=false")
	eventually(t, func() error {
		status := sh(t, d.Cluster, "node1", "pcs status")
		for _, want := range wants {
			if !strings.Contains(status, want) {
				return fmt.Errorf("the gpcs status lacks %q:\n%s", want, status)
			}
		}
		return nil
	})
	if after := running(); after != before {
		t.Errorf("the migration to gpcs restarted resources:\n%s\nwas\n%s", after, before)
	}

	sh(t, d.Cluster, "node1", "pcs property set maintenance-mode=true && pcs status wait 60")
	must(t, d.Cluster, "node1", "sh", "-c", switchToDebian, "sh", root)
	d.run("crm_attribute", "-n", "maintenance-mode", "-v", "false")
	d.await("back", wants...)
	if after := running(); after != before {
		t.Errorf("the migration back to Pacemaker restarted resources:\n%s\nwas\n%s", after, before)
	}
}

// A cluster without fencing that starts from Pacemaker's CIB keeps Corosync's timeouts, also on a node that has no CIB.
func TestMigrate_KeepsCorosyncTimeouts(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	sh(t, c, "node1", "rm /var/lib/pacemaker/cib/*")
	sh(t, c, "node2", `cd /var/lib/pacemaker/cib && rm ./* && echo '<cib admin_epoch="0" epoch="9" num_updates="0"
		validate-with="pacemaker-3.9"><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
		<nvpair id="v" name="dc-version" value="2.1.5-a3f44794f94"/><nvpair id="s" name="stonith-enabled" value="false"/>
		</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration><status/></cib>' >cib.xml`)
	awaitTolerance := func(wantMS int64) {
		t.Helper()
		eventually(t, func() error {
			for _, node := range c.Nodes() {
				if s, err := c.State(node); err != nil || s.Timing.ToleranceMS != wantMS {
					return fmt.Errorf("timing on %s = %+v, %v; want a tolerance of %d ms", node, s.Timing, err, wantMS)
				}
			}
			return nil
		})
	}
	sh(t, c, "node1", "pcs cluster start --all --wait=60 && pcs status wait 60 && pcs property config | grep dc-version=.*gpcs")
	awaitTolerance(6600)
	must(t, c, "node1", "pcs", "property", "set", "corosync-timeouts=false")
	awaitTolerance(1000)
}
