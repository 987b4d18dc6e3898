package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/cib/drilljob"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

var postgresqlPrefix = flag.String("postgresql-prefix", "",
	"directory with bin/postgres of another release, which the PostgreSQL pages then use in RHEL's layout")

const (
	postgresqlFailuresPage = "docs/services/postgresql/failures.md"
	postgresqlTwoNodesPage = "docs/services/postgresql/README.md#two-nodes"

	// postgresqlVIP is the database's address in the manual. The clients of the tests use failover.VIP instead.
	postgresqlVIP = "192.168.1.101"
)

// preparePostgreSQL gives node1 a database with the client's table, and leaves the other nodes as the package would.
func preparePostgreSQL(t *testing.T, c *failover.Cluster) *strings.Replacer {
	const socketDir = "set -e\ninstall -d -o postgres -g postgres /run/postgresql\n"
	if *postgresqlPrefix == "" {
		const control = "\npg_ctlcluster --skip-systemctl-redirect 15 main "
		for _, node := range c.Nodes() { // ANALYZE is what autovacuum does after a minute
			sh(t, c, node, socketDir+control+"start\nsu - postgres -c 'psql -c analyze'")
		}
		sh(t, c, "node1", postgresqlSchema)
		return strings.NewReplacer(postgresqlVIP, failover.VIP)
	}
	const data = "/var/lib/pgsql/data"
	for _, node := range c.Nodes() {
		sh(t, c, node, "set -e\nrm -r /etc/postgresql /usr/lib/postgresql/*/bin/postgres\ninstall -d -o postgres -g postgres /var/lib/pgsql "+data+
			"\nln -s "+*postgresqlPrefix+" /usr/pgsql-$("+*postgresqlPrefix+`/bin/postgres -V | grep -oE '[0-9]+' | head -1)`)
	}
	run := func(program string) string {
		return "\nsu - postgres -c '" + *postgresqlPrefix + "/bin/" + program + " -D " + data + "'\n"
	}
	t.Log(sh(t, c, "node1", *postgresqlPrefix+"/bin/postgres -V"))
	sh(t, c, "node1", socketDir+run("initdb --auth=peer --auth-host=scram-sha-256 --no-sync")+
		`echo "unix_socket_directories = '/run/postgresql, /tmp'" >> `+data+"/postgresql.conf"+
		run("pg_ctl start --log=/dev/null")+postgresqlSchema+run("pg_ctl stop"))
	return strings.NewReplacer("echo 'host", "[ ! -e "+data+"/pg_hba.conf ] || echo 'host", "/etc/postgresql/15/main", data,
		postgresqlVIP, failover.VIP)
}

// installPAF copies the agent pgsqlms from the root of the real stack, unless the host has it.
func installPAF(t *testing.T, c *failover.Cluster) *strings.Replacer {
	const agent = "/usr/lib/ocf/resource.d/heartbeat/pgsqlms"
	if _, err := os.Stat(agent); err == nil {
		return strings.NewReplacer(postgresqlVIP, failover.VIP)
	}
	root := stackRoot(t)
	if _, err := os.Stat(filepath.Join(root, agent)); err != nil {
		t.Skipf("NOT RUN: %s has no resource-agents-paf: %v", stackEnv, err)
	}
	for _, node := range c.Nodes() {
		sh(t, c, node, "cp "+root+agent+" "+agent+" && cp "+root+"/usr/lib/ocf/lib/heartbeat/OCF_*.pm /usr/lib/ocf/lib/heartbeat/")
	}
	return strings.NewReplacer(postgresqlVIP, failover.VIP)
}

// A rolling reboot and a drill with all scenarios lose no acknowledged write. A forced promotion ends the wait for nodes
// that are down, and those rejoin afterwards.
func TestRecipe_PostgreSQLRebootDrillAndOverride(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	r, _ := setUpRecipe(t, databasePage(t, postgresqlPage))
	sh(t, r.Cluster, "node1", `set -e
pcs property set stonith-action=reboot
pcs plan -- postgresql restart db
pcs plan -- postgresql rebuild db node2`)
	r.measure("rolling reboot", func(string) {
		sh(t, r.Cluster, "node1", "setsid pcs cluster reboot --rolling --yes >/root/reboot.log 2>&1 </dev/null &")
		r.await(r.bootUntilRebootEnds)
	})
	r.measure("drill", func(string) {
		startDrill(t, r.Cluster, "node1", "--scenarios standby,kill,fence,cut --resource db --probe tcp://"+failover.VIP+":5432")
		if report := awaitDrill(t, r.Cluster); report.State != drilljob.Passed {
			t.Fatalf("the drill ended as %s, want it to pass:\n%+v", report.State, report)
		}
	})

	if history := sh(t, r.Cluster, "node1", "pcs history"); strings.Contains(history, "gpcs-postgresql") {
		t.Errorf("the history shows the agent's record or status:\n%s", history)
	} else {
		t.Log(history)
	}

	blocks := databasePage(t, postgresqlFailuresPage).Blocks
	r.runBlock(*blocks[0], blocks[0].Place)
	sh(t, r.Cluster, "node1", "pcs plan -- postgresql promote db node2 --accept-data-loss")
	for _, b := range blocks[1:] {
		r.runBlock(*b, b.Place)
	}
	r.awaitWrites(r.writer, 2)
	sh(t, r.Cluster, "node1", "pcs node unstandby --all")
	if primary := r.awaitReady(); primary != "node2" {
		t.Errorf("the primary is on %s after the other nodes have returned, want node2", primary)
	}
}

// A database on two of three nodes starts, and takes a third server later.
func TestRecipe_PostgreSQLOnTwoNodes(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	r := newRecipeRun(t, databasePage(t, postgresqlPage))
	for _, b := range databasePage(t, postgresqlTwoNodesPage).Blocks {
		r.runBlock(*b, b.Place)
	}
	if primary := r.awaitReady(); primary != "node1" {
		t.Errorf("the primary is on %s, want node1, which had the database", primary)
	}
}

// bootUntilRebootEnds boots the node that a rolling reboot has powered off. It returns nil once all nodes have rebooted.
func (r *recipeRun) bootUntilRebootEnds() error {
	for _, node := range r.Nodes() {
		if state, _ := r.Sandbox.State(node); state == sandbox.Off {
			powerOn(r.t, r.Cluster, node)
		}
	}
	status, err := r.Sh("node1", rebootStatus)
	if err != nil || strings.Count(status, ": done") != 1+len(r.Nodes()) {
		return fmt.Errorf("the rolling reboot has not ended: %s %v", status, err)
	}
	return nil
}
