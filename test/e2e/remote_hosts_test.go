package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// newClusterWithHosts creates a cluster of node1 to node3, and additional hosts that are not part of it.
func newClusterWithHosts(t *testing.T, hosts int) *failover.Cluster {
	t.Helper()
	c := newNodes(t, 3+hosts)
	form(t, c, failover.Layout{Members: c.Nodes()[:3]})
	return c
}

// awaitStartedOn waits until a resource is started on a node.
func awaitStartedOn(t *testing.T, c *failover.Cluster, rsc, node string) {
	t.Helper()
	eventually(t, func() error {
		if text := sh(t, c, "node1", "pcs status resources"); !regexp.MustCompile(rsc + `\t.*Started ` + node).MatchString(text) {
			return fmt.Errorf("%s is not started on %s:\n%s", rsc, node, text)
		}
		return nil
	})
}

// checkClean fails the test if a host still has the files or processes of a remote node.
func checkClean(t *testing.T, c *failover.Cluster, host string) {
	t.Helper()
	if left := sh(t, c, host, "ls /etc/pacemaker; ss -tlnH sport = :3121; pgrep -af '[n]ginx: master'; true"); left != "" {
		t.Errorf("%s still has\n%s", host, left)
	}
}

// pcs turns a plain host into a remote node, which runs resources. Removing the node cleans the host and leaves no
// trace in the CIB.
func TestRemoteNode_AddAndRemove(t *testing.T) {
	slowTier(t)
	c := newClusterWithHosts(t, 1)
	sh(t, c, "node1", "pcs cluster node add-remote node4 reconnect_interval=5s --wait=60")
	sh(t, c, "node1", "pcs resource create web ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor timeout=20s interval=10s && "+
		"pcs constraint location web prefers node4=100 && pcs node attribute node4 rack=7")
	awaitStartedOn(t, c, "web", "node4")
	if status := sh(t, c, "node4", "pcs status"); !strings.Contains(status, "RemoteOnline: [ node4 ]") ||
		!strings.Contains(status, "pacemaker_remote: active/enabled") {
		t.Errorf("the remote node sees\n%s", status)
	}
	sh(t, c, "node1", "pcs constraint location web prefers node2=50")
	sh(t, c, "node4", "pcs node standby --wait=60") // without a node name, this applies to the remote node itself
	awaitStartedOn(t, c, "web", "node2")
	sh(t, c, "node1", "pcs node unstandby node4 --wait=60")
	awaitStartedOn(t, c, "web", "node4")
	if r := runOn(t, c, "node1", "pcs", "cluster", "node", "add-remote", "node4"); r.Code != 1 || !strings.Contains(r.Stderr, "'node4' already exists") {
		t.Errorf("adding the node twice = %+v, want a refusal", r)
	}
	for range 2 { // the first round must not leave state behind that makes the second fail
		sh(t, c, "node1", "pcs cluster node remove-remote node4")
		awaitStartedOn(t, c, "web", "node2")
		checkClean(t, c, "node4")
		if cib := sh(t, c, "node1", "pcs cluster cib"); strings.Contains(cib, "node4") {
			t.Errorf("the cluster still knows node4:\n%s", cib)
		}
		sh(t, c, "node1", "pcs cluster node add-remote node4 --wait=60")
	}

	// An unreachable node may still be running resources, so removing it could start them twice.
	sh(t, c, "node1", "pcs constraint location web prefers node4=100")
	awaitStartedOn(t, c, "web", "node4")
	if _, err := c.Cut("node4"); err != nil {
		t.Fatal(err)
	}
	r := runOn(t, c, "node1", "pcs", "cluster", "node", "remove-remote", "node4", "--skip-offline", "--request-timeout=1")
	if r.Code != 1 || !strings.Contains(r.Stderr, "pcs stonith confirm node4") {
		t.Errorf("removing an unreachable node with resources = %+v, want a refusal", r)
	}
	for _, member := range []string{"node1", "node2", "node3"} {
		if r := runOn(t, c, member, "pgrep", "-f", "[n]ginx: master"); r.Code == 0 {
			t.Errorf("the web server runs on %s, too", member)
		}
	}
	sh(t, c, "node1", "pcs stonith confirm node4 --yes")
	awaitStartedOn(t, c, "web", "node2")
}

// Adding and removing a guest node does not restart the resource that launches the guest. Destroying the cluster also
// cleans the guest.
func TestGuestNode_AddAndRemove(t *testing.T) {
	slowTier(t)
	c := newClusterWithHosts(t, 1)
	sh(t, c, "node1", "pcs resource create vm ocf:pacemaker:Dummy && pcs constraint location vm prefers node2=100 && pcs status wait 60")
	started := func() string { return sh(t, c, "node2", "stat -c '%i %z' /run/Dummy-vm.state") }
	before := started()
	sh(t, c, "node1", "pcs cluster node add-guest node4 vm --wait=60")
	sh(t, c, "node1", "pcs resource create app ocf:pacemaker:Dummy && pcs constraint location app prefers node4=100")
	awaitStartedOn(t, c, "app", "node4")
	sh(t, c, "node1", "pcs cluster node remove-guest node4")
	if where := sh(t, c, "node1", "pcs status resources"); strings.Contains(where, "Stopped") || strings.Contains(where, "Started node4") {
		t.Errorf("resources did not move after the guest node was removed:\n%s", where)
	}
	checkClean(t, c, "node4")
	if after := started(); after != before {
		t.Errorf("the guest was started again: %s, was %s", after, before)
	}
	sh(t, c, "node1", "pcs cluster node add-guest node4 vm --wait=60 && pcs cluster destroy --all --yes")
	checkClean(t, c, "node4")
}
