package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// Without fencing, the member that hosts a remote node's connection is isolated, and another member connects. When the
// first member returns, it reports no failure of the connection that it closed. The remote node keeps its attributes,
// and clients lose no request.
func TestRemoteNode_SurvivesIsolatedRouter(t *testing.T) {
	slowTier(t)
	f := newRemoteCluster(t, 1)
	remote := f.remote[0]
	sh(t, f.Cluster, "node1", "pcs property set stonith-enabled=false")
	sh(t, f.Cluster, remote, "attrd_updater -n color -U red")
	site := watchSite(f.Client)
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
		return fmt.Errorf("the connection has not moved")
	})
	if err := f.Heal(victim); err != nil {
		t.Fatal(err)
	}
	f.awaitSettled()
	if err := f.AwaitIdle(other, stepTimeout); err != nil {
		t.Fatal(err)
	}
	f.awaitSettled()
	if status := must(t, f.Cluster, other, "pcs", "status", "--full"); strings.Contains(status, "Failed") || strings.Contains(status, "fail-count") {
		t.Errorf("something has failed:\n%s", status)
	}
	if got := must(t, f.Cluster, other, "attrd_updater", "-n", "color", "-Q", "-N", remote); !strings.Contains(got, `value="red"`) {
		t.Errorf("the remote node lost its attributes although it kept running: %s", got)
	}
	if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
		t.Errorf("%d requests to the remote node were lost with the member that had its connection", o.Lost)
	}
}

// An administrator can fence a remote node like a member. The node is rebooted once and reconnects. Manual confirmation
// is refused while the node is connected.
func TestRemoteNode_ManualFencing(t *testing.T) {
	slowTier(t)
	f := newRemoteCluster(t, 1)
	remote, by := f.remote[0], f.members()[0]
	if r, err := f.Do(by, "pcs", "stonith", "confirm", remote, "--yes"); err != nil || r.Code == 0 ||
		!strings.Contains(r.Stderr, "is currently connected to the cluster") {
		t.Errorf("confirmation was not refused for a connected node: %+v, %v", r, err)
	}
	f.power.clear()
	must(t, f.Cluster, by, "pcs", "stonith", "fence", remote)
	if log := f.power.events(); !slices.Contains(log, "off "+remote) {
		t.Errorf("the power events are %q, want the remote node powered off", log)
	}
	f.awaitSettled()
	if log := f.power.events(); strings.Count(strings.Join(log, "\n"), "off "+remote) != 1 {
		t.Errorf("fenced more than once: %q", log)
	}
}
