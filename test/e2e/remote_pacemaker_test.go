package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// stackEnv is the environment variable that names a Debian root directory with Corosync and Pacemaker.
const stackEnv = "GPCS_STACK_ROOT"

// stackRoot returns the Debian root directory with Corosync and Pacemaker, or skips the test if there is none.
func stackRoot(t *testing.T) string {
	t.Helper()
	root := os.Getenv(stackEnv)
	if root == "" {
		t.Skipf("NOT RUN: needs the real stack; set %s or run 'make test-full'", stackEnv)
	}
	for _, program := range []string{"/usr/sbin/corosync", "/usr/lib/pacemaker/pacemaker-controld", "/usr/lib/ocf/resource.d/pacemaker/remote"} {
		if _, err := os.Stat(filepath.Join(root, program)); err != nil {
			t.Skipf("NOT RUN: %s names a root directory without Debian's corosync and pacemaker: %v", stackEnv, err)
		}
	}
	return root
}

// installFromRoot makes programs from /usr/sbin of a Debian root directory available on a node, without a chroot. They
// run with that root's dynamic loader and libraries, because its C library may be newer than the node's. env holds
// optional environment assignments.
func installFromRoot(t *testing.T, c *failover.Cluster, node, root, env string, programs ...string) {
	t.Helper()
	// The link makes the process name equal the program name, so that pgrep and pidof find it.
	const script = `root=$1 env=$2; shift 2
libraries=$(echo $root/usr/lib/*-linux-gnu)
mkdir -p /usr/lib/loader
for program; do
	ln -sf $libraries/ld-linux-*.so.* /usr/lib/loader/$program
	rm -f /usr/sbin/$program
	printf '#!/bin/sh\n%s exec /usr/lib/loader/%s --library-path %s %s "$@"\n' "$env" $program $libraries $root/usr/sbin/$program >/usr/sbin/$program
	chmod 755 /usr/sbin/$program
done`
	must(t, c, node, append([]string{"sh", "-ec", script, "sh", root, env}, programs...)...)
}

// startStack starts a one-node Pacemaker cluster on node1, in the root directory $1.
const startStack = `set -e
mount -t proc proc $1/proc; mount --rbind /dev $1/dev; mount --rbind /sys $1/sys; mount -t tmpfs tmpfs $1/run
mountpoint -q $1/dev/shm || mount -t tmpfs tmpfs $1/dev/shm
mkdir -p $1/run/crm $1/run/lock $1/run/resource-agents $1/etc/corosync $1/etc/pacemaker $1/var/log/pacemaker
rm -f $1/var/lib/pacemaker/cib/*
cat >$1/etc/corosync/corosync.conf <<END
totem {
    version: 2
    cluster_name: debian
    transport: knet
}
nodelist {
    node {
        ring0_addr: 192.168.1.10
        name: node1
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
    expected_votes: 1
}
logging {
    to_logfile: yes
    logfile: /var/log/corosync.log
}
END
head -c 256 /dev/urandom >$1/etc/pacemaker/authkey
chroot $1 chown hacluster:haclient /run/crm /etc/pacemaker/authkey /var/log/pacemaker
run() { setsid chroot $1 env PATH=/usr/sbin:/usr/bin:/sbin:/bin PCMK_logfile=/var/log/pacemaker/pacemaker.log "$2" -f >/dev/null 2>&1 </dev/null & }
run $1 /usr/sbin/corosync
until chroot $1 corosync-quorumtool >/dev/null 2>&1; do sleep 0.1; done
run $1 /usr/sbin/pacemakerd
until chroot $1 /usr/sbin/cibadmin -Q >/dev/null 2>&1; do sleep 0.1; done
`

// remoteResources defines the remote connection to node2 and a resource to run there.
const remoteResources = `<resources>
<primitive id="r1" class="ocf" provider="pacemaker" type="remote">
 <instance_attributes id="r1-i"><nvpair id="r1-s" name="server" value="192.168.1.11"/></instance_attributes>
 <operations><op id="r1-start" name="start" interval="0" timeout="90s"/><op id="r1-m" name="monitor" interval="1s" timeout="3s"/></operations>
</primitive>
<primitive id="app" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="app-m" name="monitor" interval="1s" timeout="20s"/></operations></primitive>
</resources>`

// pacemakerCluster is a cluster of Debian's Corosync and Pacemaker on node1. Its remote node r1 is gpcsd on node2.
type pacemakerCluster struct {
	*failover.Cluster
	t    *testing.T
	root string
}

// run runs a Pacemaker tool on node1.
func (d *pacemakerCluster) run(argv ...string) string {
	d.t.Helper()
	return must(d.t, d.Cluster, "node1", append([]string{"chroot", d.root, "/usr/sbin/" + argv[0]}, argv[1:]...)...)
}

// await waits until the cluster status contains the given texts. Pacemaker's first election takes 20 s.
func (d *pacemakerCluster) await(what string, wants ...string) {
	d.t.Helper()
	status := ""
	if wait.Holds(2*stepTimeout, 100*time.Millisecond, func() bool {
		status = d.run("crm_mon", "-1rf")
		return !slices.ContainsFunc(wants, func(want string) bool { return !strings.Contains(status, want) })
	}) {
		return
	}
	d.t.Fatalf("%s: the status lacks %q:\n%s\ncluster:\n%s\nremote node:\n%s", what, wants, status,
		sh(d.t, d.Cluster, "node1", `grep -E "(notice|warning|error):" `+d.root+"/var/log/pacemaker/pacemaker.log | tail -n 60"),
		sh(d.t, d.Cluster, d.Nodes()[len(d.Nodes())-1], "tail -n 30 /var/log/remote.log /var/log/pacemaker/bundles/*/*.log 2>/dev/null || true"))
}

// startRemote starts gpcsd remote on node2.
func (d *pacemakerCluster) startRemote() {
	d.t.Helper()
	remoteOn("node2").start(d.t, d.Cluster, "gpcsd remote")
}

// state identifies the running instance of the resource by its state file, which the agent creates at each start.
func (d *pacemakerCluster) state() string {
	return runOn(d.t, d.Cluster, "node2", "stat", "-c", "%i %z", "/run/Dummy-app.state").Stdout
}

// checkTools queries and updates the cluster with the tools on the remote host. It runs them directly, and through a
// promotable agent that sets its score with crm_master.
func (d *pacemakerCluster) checkTools() {
	d.t.Helper()
	sh(d.t, d.Cluster, "node2", "attrd_updater -n color -U red && crm_attribute -n lasting -N r1 -v 7")
	for line, want := range map[string]string{"crm_node -n": "r1", "attrd_updater -n color -Q": `name="color" host="r1" value="red"`,
		"crm_attribute -n lasting -N r1 -G -q": "7", "crm_resource --locate -r r1": "resource r1 is running on: node1",
		"crm_resource -r app -p fake -v x && crm_resource -r app -g fake && crm_resource -r app -d fake >/dev/null": "Set 'app' option: id=app-instance_attributes-fake set=app-instance_attributes name=fake value=x\nx",
		"crmadmin -D": "Designated Controller is: node1", "crm_failcount -r app -D >/dev/null && crm_failcount -r app -G -q": "0",
		"attrd_updater -n lsn -U 17 -p && attrd_updater -n lsn -Q": `name="lsn" host="r1" value="17"`,
		`cibadmin -C -o resources -X '<primitive id="d2" class="ocf" provider="pacemaker" type="Dummy"/>' && cibadmin -D -X ` +
			`'<primitive id="d2"/>' && crm_resource -l`: "r1\napp"} {
		if got := sh(d.t, d.Cluster, "node2", line); got != want {
			d.t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
	if got := d.run("attrd_updater", "-n", "color", "-Q", "-N", "r1"); !strings.Contains(got, `value="red"`) {
		d.t.Errorf("the cluster returns %s, want the value red", got)
	}
	d.run("cibadmin", "--create", "-o", "resources", "-X", `<clone id="db-clone"><meta_attributes id="db-m"><nvpair id="db-p" name="promotable" value="true"/>`+
		`<nvpair id="db-n" name="clone-max" value="1"/></meta_attributes><primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>`)
	d.run("cibadmin", "--create", "-o", "constraints", "-X", `<rsc_location id="l-db" rsc="db-clone" node="r1" score="1000"/>`)
	d.await("promotion", "Promoted: [ r1 ]")
	d.run("cibadmin", "--delete", "-o", "constraints", "-X", `<rsc_location id="l-db"/>`)
	d.run("cibadmin", "--delete", "-o", "resources", "-X", `<clone id="db-clone"/>`)
	d.run("crm_resource", "--wait")
}

// Pacemaker starts, monitors, recovers and stops a resource on a gpcs remote node. The resource keeps running through a
// partition and a daemon crash. When the daemon is stopped, Pacemaker moves the resource away first.
func TestRemoteNode_ManagedByPacemaker(t *testing.T) {
	tier.Slow(t) // runs alone, because the connection monitor has a timeout of 3 s
	root := stackRoot(t)
	d := &pacemakerCluster{newNodes(t, 2), t, root}
	must(t, d.Cluster, "node1", "sh", "-c", startStack, "sh", root)
	key := sh(t, d.Cluster, "node1", "base64 -w0 "+root+"/etc/pacemaker/authkey")
	sh(t, d.Cluster, "node2", "mkdir -p /etc/pacemaker && echo "+key+" | base64 -d >/etc/pacemaker/authkey")
	d.startRemote()
	d.run("crm_attribute", "-n", "stonith-enabled", "-v", "false")
	d.run("cibadmin", "--replace", "-o", "resources", "-X", remoteResources)
	d.run("cibadmin", "--create", "-o", "constraints", "-X", `<rsc_location id="l" rsc="app" node="r1" score="1000"/>`)
	online, there := "RemoteOnline: [ r1 ]", "Started r1"
	d.await("start", online, there)

	sh(t, d.Cluster, "node2", "rm /run/Dummy-app.state")
	d.await("failure", "fail-count=1", there)
	eventually(t, func() error {
		if d.state() == "" {
			return fmt.Errorf("the resource was not restarted")
		}
		return nil
	})
	d.run("crm_resource", "-r", "app", "--meta", "-p", "target-role", "-v", "Stopped")
	d.await("stop", "Stopped (disabled)")
	if s := d.state(); s != "" {
		t.Errorf("the resource is running after its stop: %s", s)
	}
	d.run("crm_resource", "-r", "app", "--meta", "-d", "target-role")
	d.run("crm_resource", "--cleanup", "-r", "app")
	d.await("start after a stop", there)
	d.checkTools()

	before := d.state()
	if _, err := d.Cut("node2"); err != nil {
		t.Fatal(err)
	}
	d.await("cut", "r1: migration-threshold=1000000 fail-count=1")
	if err := d.Heal("node2"); err != nil {
		t.Fatal(err)
	}
	d.run("crm_resource", "--cleanup") // without fencing, Pacemaker marks the monitored resources as failed
	d.await("healed", online, there)
	d.run("crm_resource", "--wait")
	remoteOn("node2").kill(t, d.Cluster)
	d.await("killed", "r1: migration-threshold=1000000 fail-count=1")
	d.startRemote()
	d.run("crm_resource", "--cleanup")
	d.await("started again", online, there)
	if after := d.state(); before == "" || after != before {
		t.Errorf("the resource was disturbed: %q, then %q", before, after)
	}

	remoteOn("node2").signal(t, d.Cluster, "TERM")
	d.await("ended", "RemoteOFFLINE: [ r1 ]", "Started node1")
	remoteOn("node2").awaitExit(t, d.Cluster)
	if s := d.state(); s != "" {
		t.Errorf("the resource was not stopped before the daemon exited: %s", s)
	}
}
