package e2e

import (
	"os/exec"
	"slices"
	"testing"

	"gpcs/test/internal/failover"
)

// A connection is moved to a member that cannot reach the remote node. The remote node is never fenced for that, and
// its connection is still monitored afterwards.
func TestRemoteNode_SurvivesFailedMove(t *testing.T) {
	slowTier(t)
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skipf("NOT RUN: %v; install nftables", err)
	}
	f := newRemoteCluster(t, 1)
	remote := f.remote[0]
	source := f.router(remote)
	target := f.members()[(slices.Index(f.members(), source)+1)%3]
	run := func(line string) { t.Helper(); sh(t, f.Cluster, source, line) }
	await := func(line, want string) { t.Helper(); eventuallyPrints(t, f.Cluster, source, line, want) }
	const block = "nft 'table inet fw { chain out { type filter hook output priority 0; tcp dport 3121 drop; }; }'"
	run("pcs resource update " + remote + " reconnect_interval= op migrate_from timeout=4s")
	run("pcs constraint location " + remote + " prefers " + source + "=50")
	run("pcs status wait 60")
	failMove := func() {
		t.Helper()
		await("pcs status --full", remote+"_migrate_from_0 on "+target)
		run("pcs status wait 60")
		if got := f.router(remote); got != source {
			t.Fatalf("the connection is on %s, want %s", got, source)
		}
	}
	site := watchSite(f.Client)
	f.power.clear()

	sh(t, f.Cluster, target, block)
	run("pcs constraint location " + remote + " prefers " + target + "=100")
	failMove()

	t.Log("the target is lost during the next attempt")
	run("pcs resource update " + remote + " op migrate_from timeout=60s && pcs resource cleanup " + remote + " >/dev/null 2>&1 &")
	await(`cibadmin --query --xpath '//lrm_rsc_op[@operation="migrate_from" and @op-status="-1"]' || true`, "migrate_from")
	run("pcs constraint delete location-" + remote + "-" + target + "-100")
	if _, err := f.Kill(target); err != nil {
		t.Fatal(err)
	}
	await("pcs stonith history", "of "+target+" successful")
	f.awaitSettled()
	run("pcs status wait 60")
	if o, off := failover.FindOutage(site.Stop()), f.power.poweredOff(); o.Lost > 0 || slices.Contains(off, remote) {
		t.Fatalf("%d requests were lost, and %q were powered off; want the remote node undisturbed", o.Lost, off)
	}

	t.Log("the remote node dies after a failed move")
	sh(t, f.Cluster, target, block)
	run("pcs resource update " + remote + " op migrate_from timeout=4s")
	run("pcs constraint location " + remote + " prefers " + target + "=100")
	failMove()
	if _, err := f.Kill(remote); err != nil {
		t.Fatal(err)
	}
	await("pcs stonith history", "of "+remote+" successful")
}
