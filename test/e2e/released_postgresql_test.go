package e2e

import (
	"os"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// upgradePostgreSQL upgrades a cluster with the built-in PostgreSQL agent node by node, while a client commits. No server
// restarts, no commit fails or is lost, and the upgraded cluster fails over.
func upgradePostgreSQL(t *testing.T, old string) {
	r := newReleasedPostgreSQL(t, old)
	servers := func() (list string) { // the process ID, the data directory and the start time
		for _, node := range r.Nodes() {
			list += sh(t, r.Cluster, node, "head -3 /var/lib/postgresql/15/main/postmaster.pid") + "\n"
		}
		return list
	}
	before, primary := servers(), r.awaitReady()
	var order []string
	for _, node := range r.Nodes() {
		if node != primary {
			order = append(order, node)
		}
	}
	// The primary is the second, so that each release is the primary for a standby of the other one.
	for _, node := range []string{order[0], primary, order[1]} {
		_, to, outages := r.measure("upgrade of "+node, func(string) {
			upgradeNode(t, r.Cluster, node)
			if err := r.AwaitSettled(stepTimeout); err != nil {
				t.Fatalf("after the upgrade of %s: %v", node, err)
			}
			// The probe makes the new agent judge the server that the old one has started.
			sh(t, r.Cluster, node, "! pcs status | grep Failed && pcs resource refresh db node="+node+" && pcs status wait 60")
			r.awaitWrites(r.writer, 20)
		})
		if to != primary || len(outages) > 0 {
			t.Errorf("after the upgrade of %s, the primary is %s with the outages %q, want %s and none", node, to, outages, primary)
		}
	}
	if after := servers(); after != before {
		t.Errorf("the servers after the upgrade are\n%swant\n%s", after, before)
	}
	checkFeatureLevel(t, r.Cluster)
	r.observe("power loss", func(node string) {
		r.powerCycle(node)
		// The node boots with the release again, as after a restore. Its agent must not stop the database elsewhere.
		awaitOutput(t, r.Cluster, order[0], "pcs status", "replication_password must be set")
		sh(t, r.Cluster, order[0], "pcs status wait 60")
		r.awaitWrites(r.writer, 20)
		upgradeNode(t, r.Cluster, node)
		sh(t, r.Cluster, order[0], "pcs resource cleanup db")
	})
}

// adoptNextToRelease adopts a standby's data while the last primary, which has a later row, still runs the earlier release.
func adoptNextToRelease(t *testing.T, old string) {
	r := newReleasedPostgreSQL(t, old)
	upgradeNode(t, r.Cluster, "node2")
	_, rows := r.markTime(-1)
	r.query("node1", "delete from numbers where n = -1")
	sh(t, r.Cluster, "node2", "pcs node standby node2 --wait")
	r.query("node1", "insert into numbers values (-2)")
	sh(t, r.Cluster, "node2", "pcs resource disable db-clone --wait && pcs node unstandby node2 --wait")
	r.expect("node2", "pcs postgresql adopt db node2 --yes --wait", 0, "The primary is on node2")
	r.expectRows("node2", rows)
	r.expectOldData("node1")
}

// newReleasedPostgreSQL creates a database with the programs of a release, and starts a client.
func newReleasedPostgreSQL(t *testing.T, programs string) *recipeRun {
	recipe := recipes[postgresqlPage]
	if _, err := os.Stat("/etc/postgresql/15/main"); err != nil {
		t.Skipf("NOT RUN: %v; install the Debian package postgresql", err)
	}
	c := newPristineNodes(t, sandbox.Options{Nodes: 3, BMC: true, BinDir: programs})
	form(t, c, failover.Layout{})
	if err := c.FenceByBMC("", ""); err != nil {
		t.Fatal(err)
	}
	r := &recipeRun{replicatedDatabase: &replicatedDatabase{Cluster: c, t: t, server: recipe.client}, recipe: recipe}
	t.Cleanup(r.saveArtifacts)
	// All servers are stopped, and only node1 has data.
	const control = "\npg_ctlcluster --skip-systemctl-redirect 15 main "
	sh(t, c, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql"+control+"start\n"+postgresqlSchema+control+"stop")
	for _, node := range c.Nodes()[1:] {
		sh(t, c, node, "rm -r /var/lib/postgresql/15/main/*")
	}
	for _, node := range c.Nodes() {
		sh(t, c, node, "echo 'host all all samenet scram-sha-256' >> /etc/postgresql/15/main/pg_hba.conf")
	}
	sh(t, c, "node1", "pcs property set stonith-action=off && pcs cluster enable --all && pcs postgresql create db ip="+failover.VIP)
	r.startClients()
	return r
}
