package e2e

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/checks/docs"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

const (
	postgresqlRecoveryPage = "docs/services/postgresql/backups.md#recovery"

	// recoveryTarget is the time in that page.
	recoveryTarget = "2027-01-04 09:30:00+00"
	// pgBackRestSetup runs on each node. The repository is shared.
	pgBackRestSetup = `set -e
install -d -o postgres -g postgres ` + sandbox.SharedMount + `/repo
cat >/etc/pgbackrest.conf <<END
[global]
repo1-path=` + sandbox.SharedMount + `/repo
repo1-retention-full=9
repo1-bundle=y
start-fast=y
compress-type=lz4
[db]
pg1-path=/var/lib/postgresql/15/main
END
chmod 644 /etc/pgbackrest.conf
cat >/etc/postgresql/15/main/conf.d/archive.conf <<END
archive_mode = on
archive_command = 'pgbackrest --stanza=db archive-push %p'
restore_command = 'pgbackrest --stanza=db archive-get %f "%p"'
END`
)

// newDatabaseNodes returns three nodes with fencing and a shared directory. root is as in sandbox.Options. If qnetdNode is
// not "", that node is the witness of a pair.
func newDatabaseNodes(t *testing.T, root, qnetdNode string) *recipeRun {
	c := newNodesWith(t, sandbox.Options{Nodes: 3, BMC: true, Root: root, SharedDir: sharedDirectory(t)})
	c.QnetdNode = qnetdNode
	form(t, c, failover.Layout{HasQuorumDevice: qnetdNode != ""})
	if err := c.FenceByBMC("", ""); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs property set stonith-action=off")
	recipe := recipes[postgresqlPage]
	r := &recipeRun{replicatedDatabase: &replicatedDatabase{Cluster: c, t: t, server: recipe.client}, recipe: recipe,
		replacer: strings.NewReplacer(postgresqlVIP, failover.VIP)}
	t.Cleanup(r.saveArtifacts)
	return r
}

// createArchivedDatabase sets up the database of the manual with pgBackRest, starts the client, and takes a backup.
func (r *recipeRun) createArchivedDatabase() {
	for _, node := range r.Nodes() {
		sh(r.t, r.Cluster, node, pgBackRestSetup+"\ninstall -d -o postgres -g postgres /run/postgresql\n"+
			"echo 'host all all samenet scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf")
	}
	sh(r.t, r.Cluster, "node1", "set -e\npg_ctlcluster --skip-systemctl-redirect 15 main start\n"+postgresqlSchema+
		"\nsu - postgres -c 'pgbackrest --stanza=db stanza-create'\npcs cluster enable --all\npcs postgresql create db ip="+failover.VIP+" --wait")
	r.startClients()
	sh(r.t, r.Cluster, r.awaitReady(), "su - postgres -c 'pgbackrest --stanza=db --type=full backup'")
	r.awaitWrites(r.writer, 30) // pgBackRest compares a target with the end of the backup in whole seconds
}

// runBlocks runs blocks of a page, and gives the consent for which a terminal would ask. pairs are further replacements.
func (r *recipeRun) runBlocks(blocks []*docs.Block, pairs ...string) {
	for _, b := range blocks {
		adapted := *b
		adapted.Text = strings.NewReplacer(append(pairs, "postgresql adopt", "postgresql adopt --yes")...).Replace(b.Text)
		r.runBlock(adapted, b.Place)
	}
}

// query runs a statement on a node's server.
func (r *recipeRun) query(node, statement string) string {
	r.t.Helper()
	return strings.TrimSpace(must(r.t, r.Cluster, node, "runuser", "-u", "postgres", "--", "env", "-C", "/", "psql", "-At", "-c", statement))
}

// expect runs a shell command on a node, and checks its result.
func (r *recipeRun) expect(node, line string, status int, texts ...string) {
	r.t.Helper()
	result := runOn(r.t, r.Cluster, node, "sh", "-c", line)
	output := strings.Join(strings.Fields(result.Stdout+result.Stderr), " ")
	for _, text := range append(texts, "") {
		if result.Code != status || !strings.Contains(output, text) {
			r.t.Fatalf("%s: status %d, want %d and %q:\n%s%s", line, result.Code, status, text, result.Stdout, result.Stderr)
		}
	}
}

// awaitStatus waits until 'pcs postgresql status' has a text.
func (r *recipeRun) awaitStatus(node, text string) {
	r.t.Helper()
	r.await(func() error {
		if status := sh(r.t, r.Cluster, node, "pcs postgresql status 2>&1 || true"); !strings.Contains(strings.Join(strings.Fields(status), " "), text) {
			return fmt.Errorf("the status lacks %q:\n%s", text, status)
		}
		return nil
	})
}

// markTime stops the client, and returns a recovery target with the rows that exist at that time. It then adds a later row.
func (r *recipeRun) markTime(later int) (target, rows string) {
	r.writer.Stop()
	primary := r.awaitReady()
	r.await(func() error { // a cancelled write may still commit
		if n := r.query(primary, "select count(*) from pg_stat_activity where usename = 'app'"); n != "0" {
			return fmt.Errorf("the client has %s sessions", n)
		}
		return nil
	})
	rows, target = r.query(primary, rowsQuery), r.query(primary, "select clock_timestamp()")
	r.query(primary, fmt.Sprintf("insert into numbers values (%d)", later))
	return target, rows
}

const rowsQuery = "select count(*), sum(n) from numbers"

// expectRows checks that a node is the primary, and that all nodes have the given result of rowsQuery.
func (r *recipeRun) expectRows(primary, rows string) {
	r.t.Helper()
	if got := r.awaitReady(); got != primary {
		r.t.Fatalf("the primary is on %s, want %s", got, primary)
	}
	for _, node := range r.Nodes() {
		if got := r.query(node, rowsQuery); got != rows {
			r.t.Fatalf("%s has the rows %s, want %s", node, got, rows)
		}
	}
}

// expectOldData checks that a node has kept a directory with the client's table. The package's own directory has none.
func (r *recipeRun) expectOldData(node string) {
	r.t.Helper()
	sh(r.t, r.Cluster, node, "ls /var/lib/postgresql/15/main.replaced-*/base/5/1638?")
}

func (r *recipeRun) timelineID(node string) int {
	id, err := strconv.ParseInt(r.query(node, "select left(pg_walfile_name(pg_current_wal_lsn()), 8)"), 16, 32)
	if err != nil {
		r.t.Fatal(err)
	}
	return int(id)
}

func restoreTo(target string) string {
	return `su - postgres -c "pgbackrest --stanza=db --delta --type=time --target='` + target + `' restore"`
}

func newArchivedDatabase(t *testing.T) *recipeRun {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	for _, file := range []string{"/etc/postgresql/15/main", "/usr/bin/pgbackrest"} {
		if _, err := os.Stat(file); err != nil {
			t.Skipf("NOT RUN: %v; 'scripts/setup all' installs PostgreSQL and pgBackRest", err)
		}
	}
	r := newDatabaseNodes(t, "", "")
	r.createArchivedDatabase()
	return r
}

// The page's recovery has exactly the commits up to its target. A second recovery reads the archive across the first.
// Neither a restore without the command nor a target that is not reached changes any data.
func TestPostgreSQLAdopt_RecoversToTheTarget(t *testing.T) {
	r := newArchivedDatabase(t)
	blocks := databasePage(t, postgresqlRecoveryPage).Blocks
	target, rows := r.markTime(-1)
	r.expect("node1", "pcs postgresql adopt db node2 --yes", 1, "pcs resource switchover")
	r.expect("node1", "pcs postgresql adopt db node1 --yes", 0, "already the database")

	r.runBlocks(blocks[:2], recoveryTarget, time.Now().Add(48*time.Hour).Format(time.DateTime))
	r.expect("node2", "pcs postgresql adopt db node1", 1, "recovery_target_time=", "add --yes")
	r.expect("node2", "pcs postgresql adopt db node1 --yes", 1, "recovery ended before configured recovery target", "No data was moved")
	r.expect("node2", "ls /var/lib/postgresql/15/main/PG_VERSION && pcs resource config db-clone", 0, "target-role=Stopped")

	sh(t, r.Cluster, "node1", restoreTo(target)+" && pcs resource enable db-clone && pcs status wait 60")
	r.awaitStatus("node1", "pcs postgresql adopt db node1")
	r.expect("node1", "cd /var/lib/postgresql/15/main && ls recovery.signal backup_label && ! ls standby.signal && ! pcs status | grep Promoted:", 0)

	sh(t, r.Cluster, "node1", "pcs resource disable db --wait") // as the status advises
	r.expect("node2", "pcs plan -- postgresql adopt db node1 --yes", 0, "restored backup", "move /var/lib/postgresql/15/main aside")
	r.runBlocks(blocks[2:3])
	r.expectRows("node1", rows)
	r.expectOldData("node3")

	r.query("node1", "insert into numbers values (-2)")
	target, rows = r.markTime(-3)
	r.runBlocks(blocks, recoveryTarget, target)
	r.expectRows("node1", rows)
}

// A primary that was fenced before the command returns with its old data, its old record and timelines that the archive lacks.
func TestPostgreSQLAdopt_OldPrimaryNeverWins(t *testing.T) {
	r := newArchivedDatabase(t)
	target, rows := r.markTime(-1)
	r.query("node1", "select pg_switch_wal()")
	sh(t, r.Cluster, "node1", "su - postgres -c 'pgbackrest --stanza=db check'")
	for _, node := range r.Nodes() {
		r.query(node, "alter system set archive_command = 'true'")
		r.query(node, "select pg_reload_conf()")
	}
	for _, node := range []string{"node2", "node3"} {
		sh(t, r.Cluster, "node1", "pcs resource switchover db-clone "+node)
		r.awaitReady()
	}
	used := r.timelineID("node3")
	sh(t, r.Cluster, "node1", "pcs resource disable db-clone --wait && pcs stonith fence node3 --off")
	sh(t, r.Cluster, "node2", restoreTo(target))
	r.expect("node1", "pcs postgresql adopt db node2 --yes --wait", 0, "node3 is offline", fmt.Sprint("on timeline ", used+1))

	// The undo only disables the resource. The old primary then starts first.
	sh(t, r.Cluster, "node1", `pcs undo --yes $(pcs undo --yes 2>&1 | sed -n "s/.*run 'pcs undo \(.*\)'.*/\1/p") && pcs status wait 60 &&
pcs resource config db-clone | grep target-role=Stopped`)
	r.bootAndAwait("node3")
	sh(t, r.Cluster, "node1", "pcs node standby node1 node2 && pcs resource enable db-clone && pcs status wait 60")
	r.awaitStatus("node1", "node3 lacks the commits of the last primary node2")
	sh(t, r.Cluster, "node1", "pcs node unstandby node2 --wait && pcs node unstandby node1")
	r.expectRows("node2", rows)
	r.expectOldData("node3")
}

// The command can be repeated after a timeout, after a power loss during the recovery, and after a failure on another node.
func TestPostgreSQLAdopt_CanBeRepeated(t *testing.T) {
	r := newArchivedDatabase(t)
	target, rows := r.markTime(-1)
	const adopt, hold = "pcs postgresql adopt db node2 --yes", sandbox.SharedMount + "/hold"
	sh(t, r.Cluster, "node2", "set -e\npcs resource disable db-clone --wait\n"+restoreTo(target)+`
cat >>/var/lib/postgresql/15/main/postgresql.auto.conf <<'END'
restore_command = 'case %f in *.history) ;; *) while [ -e `+hold+` ]; do sleep 0.1; done;; esac; pgbackrest --stanza=db archive-get %f "%p"'
END
touch `+hold)
	for range 2 {
		r.expect("node1", adopt+" --wait=1", 1, "continues without clients")
	}
	r.expect("node2", "pg_isready || pg_isready --host=node2", 2)

	sh(t, r.Cluster, "node1", "pcs stonith fence node2 --off && rm "+hold)
	r.expect("node1", adopt, 1, "node2 is offline")
	r.bootAndAwait("node2")

	sh(t, r.Cluster, "node3", "cd /etc/postgresql/15/main && echo auto >start.conf && chmod a-w .")
	r.expect("node1", adopt, 1, "is now the database", "cannot prepare node3", "run the command again")
	sh(t, r.Cluster, "node3", "chmod u+w /etc/postgresql/15/main")
	sh(t, r.Cluster, "node1", adopt+" --wait")
	r.expectRows("node2", rows)
	r.expectOldData("node3")
}

// In a pair with a quorum device, the adopted node starts alone. Its peer ran alone before, and returns with a later record
// and a CIB with a higher version. If the peer returns while the adopted node is down, it must not be promoted. The
// adopted data must win in both cases, and also if the CIB gets the peer's record back.
func TestPostgreSQLAdopt_PeerReturnsWithNewerCIB(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	t.Run("joins", func(t *testing.T) { adoptWithoutPeer(t, false) })
	t.Run("starts alone", func(t *testing.T) { adoptWithoutPeer(t, true) })
}

func adoptWithoutPeer(t *testing.T, peerStartsAlone bool) {
	postgresqlPrograms(t)
	r := newDatabaseNodes(t, "", "node3")
	sh(t, r.Cluster, "node1", "set -e\ninstall -d -o postgres -g postgres /run/postgresql\npg_ctlcluster --skip-systemctl-redirect 15 main start\n"+
		postgresqlSchema+"\npcs cluster enable --all\npcs postgresql create db synchronous=if-possible --wait")
	r.query("node1", "insert into numbers values (1)")
	sh(t, r.Cluster, "node1", "pcs stonith fence node2 --off")
	r.query("node1", "insert into numbers values (2)")
	sh(t, r.Cluster, "node1", "for i in $(seq 30); do pcs resource meta db-clone edit=$i; done")
	oldRecord := sh(t, r.Cluster, "node1", `cibadmin --query --xpath "//nvpair[@id='gpcs-postgresql-db'][contains(@value, 'primary=')]"`)
	if _, err := r.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	r.bootAndAwait("node2")
	r.awaitStatus("node2", "the witness shows that node1 has continued without node2")
	sh(t, r.Cluster, "node2", "pcs resource disable db-clone --wait")
	r.expect("node2", "pcs postgresql adopt db node2 --yes --wait", 0, "node1 is offline", "The primary is on node2")
	r.query("node2", "insert into numbers values (4)")

	if peerStartsAlone {
		if _, err := r.Kill("node2"); err != nil {
			t.Fatal(err)
		}
		r.bootAndAwait("node1")
		r.awaitStatus("node1", "db has no primary: the witness shows that node2 has continued without node1")
		sh(t, r.Cluster, "node1", "pcs status wait 60")
		if got := r.query("node1", "select pg_is_in_recovery()"); got != "t" {
			t.Errorf("pg_is_in_recovery() on the outdated node1 = %q, want t", got)
		}
		r.bootAndAwait("node2")
	} else {
		r.bootAndAwait("node1")
	}
	r.awaitStatus("node2", "node1: standby, streaming, synchronous")
	sh(t, r.Cluster, "node2", "pcs resource disable db-clone --wait")
	must(t, r.Cluster, "node2", "cibadmin", "--modify", "--xml-text", oldRecord)
	sh(t, r.Cluster, "node2", "cibadmin --query --scope crm_config | grep primary=node1 && pcs resource enable db-clone")
	r.awaitStatus("node2", "could take over")
	for _, node := range r.Nodes() {
		if got := r.query(node, rowsQuery); got != "2|5" {
			t.Errorf("%s has the rows %s, want those with 1 and 4", node, got)
		}
	}
	r.expectOldData("node1")
}

// bootAndAwait powers a node on, and waits until it is a member and the cluster is idle.
func (r *recipeRun) bootAndAwait(node string) {
	powerOn(r.t, r.Cluster, node)
	r.await(func() error {
		_, err := r.Sh(node, "pcs status nodes | grep 'Online:.*"+node+"' && pcs status wait 60")
		return err
	})
}
