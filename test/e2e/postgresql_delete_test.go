package e2e

import (
	"fmt"
	"testing"

	"gpcs/test/testutil/tier"
)

const serverControl = "pg_ctlcluster --skip-systemctl-redirect 15 main "

// Each way of deleting the resource leaves one server that starts as a writable one. An undo keeps what was written meanwhile.
func TestPostgreSQLDelete_ReleasesTheLastPrimary(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	r := newDatabaseNodes(t, "", "node3")
	sh(t, r.Cluster, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql\n"+serverControl+"start\n"+postgresqlSchema+
		"\npcs postgresql create db synchronous=always --wait\npcs resource switchover db-clone node2")
	r.query("node2", "create unlogged table cache as select 1 n")
	const awaitOrphans = " && pcs status wait 60"
	for rows, deletion := range []struct{ command, message, undo string }{
		{"pcs resource delete db-clone", "run 'pg_ctlcluster 15 main start' on node2", "pcs undo --yes"},
		{"pcs resource disable db-clone --wait && pcs resource delete db --force", "last primary node2", "pcs postgresql create db --yes --wait"},
		{"pcs cluster cib >/tmp/old.xml && cp /tmp/old.xml /tmp/new.xml && pcs -f /tmp/new.xml resource delete db && " +
			"pcs cluster cib-push /tmp/new.xml --config" + awaitOrphans, "its primary node2", "pcs cluster cib-push /tmp/old.xml --config"},
		{"pcs cluster destroy --all --yes", "last primary node2", ""},
	} {
		r.awaitStatus("node1", "node1: standby, streaming, synchronous")
		r.expect("node1", deletion.command, 0, deletion.message)
		for _, node := range []string{"node1", "node2"} {
			r.expect(node, "pg_isready", 2)
			sh(t, r.Cluster, node, serverControl+"start")
		}
		r.query("node2", fmt.Sprintf("insert into numbers values (%d)", rows))
		if got := r.query("node2", "select count(*) from cache"); got != "1" {
			t.Fatalf("after %q, the unlogged table has %s rows, want 1", deletion.command, got)
		}
		const state = "select pg_is_in_recovery(), count(*), (select count(*) from pg_replication_slots) from numbers"
		for node, want := range map[string]string{"node1": fmt.Sprintf("t|%d|0", rows), "node2": fmt.Sprintf("f|%d|0", rows+1)} {
			if got := r.query(node, state); got != want {
				t.Fatalf("after %q, the recovery, the rows and the slots on %s are %s, want %s", deletion.command, node, got, want)
			}
		}
		if deletion.undo != "" { // both servers are still running
			sh(t, r.Cluster, "node1", deletion.undo)
		}
	}
}

// A pushed CIB with another ID deletes one resource, and starts the other one for the first time.
func TestPostgreSQLRename_KeepsAllRows(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	r := newDatabaseNodes(t, "", "node3")
	sh(t, r.Cluster, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql\n"+serverControl+"start\n"+postgresqlSchema+
		"\npcs postgresql create db --wait")
	r.query("node1", "create unlogged table cache as select 1 n; insert into numbers values (1)")
	sh(t, r.Cluster, "node1", `pcs cluster cib | sed 's/id="db"/id="shop"/' >/tmp/new.xml && `+
		`pcs cluster cib-push /tmp/new.xml --config >/tmp/output 2>&1 && ! grep writable /tmp/output`)
	r.await(func() error {
		_, err := r.Sh("node1", "pcs postgresql status shop | grep 'node2: *standby, streaming, synchronous'")
		return err
	})
	if got := r.query("node1", "select (select count(*) from cache), count(*) from numbers"); got != "1|1" {
		t.Errorf("the unlogged and the logged table have %s rows, want 1|1", got)
	}
	sh(t, r.Cluster, "node1", "! pcs status | grep 'Failed Resource Actions'")

	// An adoption empties the table, so it must say that.
	sh(t, r.Cluster, "node1", "pcs resource disable db-clone --wait")
	r.expect("node1", "pcs postgresql adopt shop node1", 1, "are emptied, now and at every failover")
}

// The cluster cannot release a server in these cases, so the administrator chooses one.
func TestPostgreSQLRelease_PreparesTheLocalServer(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	r := newDatabaseNodes(t, "", "node3")
	sh(t, r.Cluster, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql\n"+serverControl+"start\n"+postgresqlSchema+
		"\npcs postgresql create db synchronous=always --wait\npcs resource switchover db-clone node2")
	release := func(row int) {
		t.Helper()
		r.expect("node2", "pcs postgresql release db", 1, "knows of is node2")
		r.expect("node2", "pcs postgresql release other --yes", 1, "Use one of these IDs: db")
		r.expect("node2", "pcs postgresql release db --yes", 0, "run 'pg_ctlcluster 15 main start' on this node")
		sh(t, r.Cluster, "node2", serverControl+"start")
		r.query("node2", fmt.Sprintf("insert into numbers values (%d)", row))
		r.expect("node2", "pcs postgresql release db --yes", 1, "its server is running")
	}
	r.expect("node2", "pcs postgresql release db --yes", 1, "still manages 'db'")
	sh(t, r.Cluster, "node1", "pcs resource disable db-clone --wait")
	r.expect("node2", "pcs postgresql release db --yes", 1, "still manages 'db'")
	sh(t, r.Cluster, "node1", "pcs cluster cib >/tmp/new.xml && pcs -f /tmp/new.xml resource delete db && cibadmin --replace --xml-file /tmp/new.xml")
	release(1)

	sh(t, r.Cluster, "node1", "pcs postgresql create db synchronous=always --yes --wait && pcs cluster stop --all")
	r.expect("node2", "pcs postgresql release db --yes", 1, "CIB still has 'db'")
	r.expect("node1", "pcs cluster destroy --all --yes", 0, "pcs postgresql release db")
	release(2)
	if got := r.query("node2", "select count(*) from numbers"); got != "2" {
		t.Errorf("the released server has %s rows, want 2", got)
	}
}

// The administrator releases a standby that lacks rows, and then looks at the last primary's data.
func TestPostgreSQLRelease_OfStandbyShowsTheFork(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	r := newDatabaseNodes(t, "", "node3")
	sh(t, r.Cluster, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql\n"+serverControl+"start\n"+postgresqlSchema+
		"\npcs postgresql create db --wait\npcs node standby node2 --wait")
	r.query("node1", "insert into numbers values (1)")
	sh(t, r.Cluster, "node1", "set -e; pcs resource disable db-clone --wait; pcs node unstandby node2; pcs cluster cib >/tmp/new.xml\n"+
		"pcs -f /tmp/new.xml resource delete db; cibadmin --replace --xml-file /tmp/new.xml")
	r.expect("node2", "pcs postgresql release db --yes", 0, "knows of is node1")
	sh(t, r.Cluster, "node2", serverControl+"start")
	r.query("node2", "insert into numbers select generate_series(2, 100000)")
	sh(t, r.Cluster, "node1", serverControl+"start")
	r.expect("node1", "pcs postgresql create db --yes", 1, "may have commits that node2")
}

// The standby is started without its signal file. With archiving, both servers then shut down at the same position.
func TestPostgreSQLJoin_CopiesStandbyThatHasRunAsPrimary(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	r := newDatabaseNodes(t, "", "node3")
	for _, node := range []string{"node1", "node2"} {
		sh(t, r.Cluster, node, `printf "archive_mode = on\narchive_command = 'true'\n" >>/etc/postgresql/15/main/postgresql.conf`)
	}
	sh(t, r.Cluster, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql\n"+serverControl+"start\n"+postgresqlSchema+
		"\npcs postgresql create db --wait\npcs node standby node2 --wait")
	r.query("node1", "insert into numbers values (1)")
	sh(t, r.Cluster, "node2", "rm /var/lib/postgresql/15/main/standby.signal && "+serverControl+"start")
	r.query("node2", "set synchronous_commit = local; insert into numbers values (-1)")
	// A start as a standby hides what the data has been.
	sh(t, r.Cluster, "node2", "set -e\n"+serverControl+"stop\ntouch /var/lib/postgresql/15/main/standby.signal\n"+
		serverControl+"start\n"+serverControl+"stop")
	sh(t, r.Cluster, "node1", "pcs postgresql restart db node1 && pcs node unstandby node2")
	r.awaitStatus("node1", "node2: standby, streaming, synchronous")
	if got := r.query("node2", "select string_agg(n::text, ' ') from numbers"); got != "1" {
		t.Errorf("the standby has the rows %q, want those of the primary: 1", got)
	}
}
