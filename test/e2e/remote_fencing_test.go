package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/failover"
)

// Without fencing the member that holds a remote node's connection is cut off: another
// one connects. When it is back it has no failure to tell of the connection that it
// gave up, the remote node has its attributes, and nobody has noticed anything.
func TestRemoteNodeOutlivesAnIsolatedRouter(t *testing.T) {
	f := remoteNodes(t, 1)
	remote := f.remote[0]
	sh(t, f.Cluster, "node1", "pcs property set stonith-enabled=false")
	sh(t, f.Cluster, remote, "attrd_updater -n color -U red")
	site := failover.WatchSite(f.Client, failover.VIP)
	victim := f.router(remote)
	if _, err := f.Cut(victim); err != nil {
		t.Fatal(err)
	}
	other := ""
	eventually(t, func() error {
		for _, m := range f.members() {
			if r, err := f.Do(m, "crm_resource", "--locate", "-r", remote); m != victim && err == nil && r.Code == 0 && !strings.Contains(r.Stdout, victim) {
				other = m
				return nil
			}
		}
		return fmt.Errorf("the connection is where it was")
	})
	if err := f.Heal(victim); err != nil {
		t.Fatal(err)
	}
	f.settled()
	if err := f.AwaitIdle(other, patience); err != nil {
		t.Fatal(err)
	}
	f.settled()
	if status := must(t, f.Cluster, other, "pcs", "status", "--full"); strings.Contains(status, "Failed") || strings.Contains(status, "fail-count") {
		t.Errorf("something has failed:\n%s", status)
	}
	if got := must(t, f.Cluster, other, "attrd_updater", "-n", "color", "-Q", "-N", remote); !strings.Contains(got, `value="red"`) {
		t.Errorf("the remote node went on and has lost its attributes: %s", got)
	}
	if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
		t.Errorf("%d requests to the remote node were lost with the member that had its connection", o.Lost)
	}
}

// An administrator has a remote node fenced as he would a member: it is switched off
// and on, comes back, and what it ran is active once. While it is connected nobody
// can say that it is off.
func TestRemoteNodeIsFencedByHand(t *testing.T) {
	f := remoteNodes(t, 1)
	remote, by := f.remote[0], f.members()[0]
	if r, err := f.Do(by, "pcs", "stonith", "confirm", remote, "--yes"); err != nil || r.Code == 0 || !strings.Contains(r.Stderr, "is connected to the cluster at this moment") {
		t.Errorf("confirmed for a node that is connected: %+v, %v", r, err)
	}
	f.power.clear()
	must(t, f.Cluster, by, "pcs", "stonith", "fence", remote)
	if log := f.power.events(); !slices.Contains(log, "off "+remote) {
		t.Errorf("the power switch says %q", log)
	}
	f.settled()
	if log := f.power.events(); strings.Count(strings.Join(log, "\n"), "off "+remote) != 1 {
		t.Errorf("fenced more than once: %q", log)
	}
}
