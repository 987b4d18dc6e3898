package e2e

import (
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

// stackBundle is a bundle for a Pacemaker cluster. Storage mappings put gpcsd into its containers.
const stackBundle = `<resources><bundle id="web">
 <podman image="busybox" replicas="2" replicas-per-host="2" promoted-max="1" run-command="/usr/sbin/gpcsd remote"/>
 <network ip-range-start="192.168.1.50" host-netmask="24"/>
 <storage>
  <storage-mapping id="web-s1" source-dir="/usr/lib/gpcs/gpcsd" target-dir="/usr/sbin/gpcsd" options="ro"/>
  <storage-mapping id="web-s2" source-dir="/usr/lib/gpcs/gpcs" target-dir="/usr/sbin/gpcs" options="ro"/>
 </storage>
 <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations><op id="db-m" name="monitor" interval="1s" timeout="20s"/></operations></primitive>
</bundle></resources>`

// useNodePodman installs a podman wrapper in the chroot $1 that runs the node's own podman.
const useNodePodman = `printf '#!/bin/sh\nexec chroot /proc/1/root /usr/bin/podman "$@"\n' >$1/usr/bin/podman; chmod 755 $1/usr/bin/podman
mkdir -p /var/log/pacemaker; mount --bind $1/var/log/pacemaker /var/log/pacemaker; cp $1/etc/pacemaker/authkey /etc/pacemaker/`

// A Pacemaker bundle can run gpcsd in a minimal image.
func TestBundle_PacemakerRunsGpcsd(t *testing.T) {
	tier.Slow(t) // runs alone, because Pacemaker throttles its actions under load
	needPodman(t)
	root := stackRoot(t)
	d := &pacemakerCluster{newNodes(t, 1), t, root}
	must(t, d.Cluster, "node1", "sh", "-c", startStack, "sh", root)
	buildImages(t, d.Cluster)
	must(t, d.Cluster, "node1", "sh", "-c", useNodePodman, "sh", root)
	d.run("crm_attribute", "-n", "stonith-enabled", "-v", "false")
	d.run("cibadmin", "--replace", "-o", "resources", "-X", stackBundle)
	d.await("start", "Promoted node1", "Unpromoted node1", "GuestOnline: [ web-0 web-1 ]")
	sh(t, d.Cluster, "node1", "podman kill web-podman-0")
	d.await("killed", "fail-count")
	d.await("recovered", "Promoted node1", "Unpromoted node1", "GuestOnline: [ web-0 web-1 ]")
	d.run("crm_resource", "-r", "web", "--meta", "-p", "target-role", "-v", "Stopped")
	d.run("crm_resource", "--wait")
	if left := strings.TrimSpace(must(t, d.Cluster, "node1", "podman", "ps", "-aq")); left != "" {
		t.Errorf("containers are left: %s", left)
	}
}

// stackImage builds an image with pacemaker-remoted, the Pacemaker tools, the agents and their libraries, from the
// Debian root $1.
const stackImage = `set -e
dir=$(mktemp -d); cd $dir
mkdir -p usr/sbin usr/bin lib64 tmp run var/log var/lib/pacemaker/cores etc/pacemaker usr/share usr/lib
ln -s usr/bin bin; ln -s usr/sbin sbin; ln -s /run var/run
for program in sbin/pacemaker-remoted sbin/crm_attribute sbin/crm_master sbin/crm_node sbin/attrd_updater sbin/crm_mon sbin/crm_resource \
    bin/bash bin/cat bin/true bin/sed bin/grep bin/mawk bin/wc bin/expr bin/getopt \
    bin/ps bin/rm bin/touch bin/mkdir bin/chmod bin/chown bin/date bin/tty bin/basename bin/dirname bin/uname bin/id bin/tr bin/cut bin/sleep; do
    cp -L $1/usr/$program usr/$program
    for library in $(chroot $1 ldd /usr/$program 2>/dev/null | grep -o '/[^ ]*'); do
        mkdir -p .$(dirname $library); [ -e .$library ] || cp -L $1$library .$library
    done
done
ln -s bash usr/bin/sh; ln -s mawk usr/bin/awk
cp -a $1/usr/lib/ocf usr/lib; cp -a $1/usr/share/pacemaker usr/share; cp $1/etc/passwd $1/etc/group $1/etc/nsswitch.conf etc
tar c . | podman import -q - localhost/pacemaker:1; cd /; rm -r $dir`

// An image that was built for Pacemaker runs unchanged. No gpcs file is mounted into its containers.
func TestBundle_RunsPacemakerImage(t *testing.T) {
	slowTier(t)
	needPodman(t)
	root := stackRoot(t)
	c := newCluster(t, 2)
	for _, node := range c.Nodes() {
		must(t, c, node, "sh", "-c", stackImage, "sh", root)
	}
	sh(t, c, "node1", `pcs resource bundle create db container podman image=localhost/pacemaker:1 replicas=2 promoted-max=1 network ip-range-start=192.168.1.50 host-netmask=24 &&
pcs resource create store ocf:pacemaker:Stateful bundle db`)
	first := awaitReplicas(t, c, "node1", "db", "Promoted", "Unpromoted")
	if got := sh(t, c, first,
		"podman ps --format '{{.Command}}'; podman inspect --format '{{.Mounts}}' $(podman ps -q)"); !strings.HasPrefix(got,
		"/usr/sbin/pacema") || strings.Contains(got, "gpcs") {
		t.Errorf("the container differs from one that Pacemaker creates: %s", got)
	}
	killContainer(t, c, first, "db", "")
	awaitReplicas(t, c, "node1", "db", "Promoted", "Unpromoted")
	sh(t, c, "node1", "pcs resource disable db")
	awaitReplicas(t, c, "node1", "db", "Stopped", "Stopped")
}
