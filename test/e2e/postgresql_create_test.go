package e2e

import (
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

// Of two used databases, one is replaced only with a choice and with consent. Until then, all servers keep running.
func TestPostgreSQLCreate_ReplacesUsedDataOnlyWithConsent(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	if *postgresqlPrefix != "" {
		t.Skip("NOT RUN: needs Debian's layout")
	}
	c := newRecipeRun(t, databasePage(t, postgresqlPage)).Cluster
	sh(t, c, "node2", `su - postgres -c "psql -c 'create table chosen (); create unlogged table cache as select 1'"`)
	for _, tt := range []struct {
		line, want string
		status     int
	}{
		{"pcs postgresql create db --yes", "Add from=NODE", 1},
		{"pcs postgresql create db from=node3 --yes", "names a node without data", 1},
		{"pcs postgresql create db from=node2", "unlogged tables on node2", 1},
		{"pcs postgresql create db from=node2 ip=203.0.113.1 --yes", "No interface of node2", 1},
		{"pcs plan -- postgresql create db from=node2 --yes", "node3: unused database", 0},
	} {
		if r := runOn(t, c, "node1", "sh", "-c", tt.line); r.Code != tt.status || !strings.Contains(r.Stderr, tt.want) {
			t.Fatalf("%s: status %d, want %d and %q:\n%s", tt.line, r.Code, tt.status, tt.want, r.Stderr)
		}
	}
	for _, node := range c.Nodes() {
		sh(t, c, node, "pg_isready && grep -x auto /etc/postgresql/15/main/start.conf && ! pcs resource config db")
	}
	sh(t, c, "node1", "pcs postgresql create db from=node2 --yes --wait")
	for _, node := range c.Nodes() {
		sh(t, c, node, `su - postgres -c "psql -c 'table chosen'" && grep -x manual /etc/postgresql/15/main/start.conf`)
	}
	sh(t, c, "node1", "test -s /var/lib/postgresql/15/main.replaced-*/PG_VERSION")

	// The first start has kept the row of the unlogged table. A switchover needs consent, if there is a terminal to ask on.
	sh(t, c, "node2", `su - postgres -c "psql -Atc 'table cache'" | grep -x 1 && pcs status wait 60`)
	sh(t, c, "node1", "echo no | script -qc 'pcs resource switchover db-clone' /dev/null | grep Canceled")
	sh(t, c, "node1", "pcs plan -- node standby node2 2>&1 | grep 'unlogged tables.*away from node2'")
	const countCheckpoints = "grep -c 'checkpoint starting: immediate' /var/log/postgresql/postgresql-15-main.log"
	checkpoints := sh(t, c, "node2", countCheckpoints+" || true")
	if r := runOn(t, c, "node1", "pcs", "resource", "switchover", "db-clone"); r.Code != 0 || !strings.Contains(r.Stderr, "away from node2") {
		t.Errorf("the switchover has status %d, want 0 and a warning about unlogged tables:\n%s", r.Code, r.Stderr)
	}
	// The command requests one checkpoint, and the notification before the demotion another.
	sh(t, c, "node2", "test $("+countCheckpoints+") -ge $(("+checkpoints+" + 2))")
}

// The replaced database is a mount point, and has its WAL and a tablespace on other mount points.
func TestPostgreSQLCreate_ReplacesMountPointsAndTablespaces(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	if *postgresqlPrefix != "" {
		t.Skip("NOT RUN: needs Debian's layout")
	}
	c := newRecipeRun(t, databasePage(t, postgresqlPage)).Cluster
	for _, node := range c.Nodes() {
		sh(t, c, node, "install -d -o postgres -g postgres -m 700 /srv/space && mount --bind /srv/space /srv/space")
	}
	sh(t, c, "node1", `set -e
cd /var/lib/postgresql/15
pg_ctlcluster --skip-systemctl-redirect 15 main stop
mv main/pg_wal /srv/wal && ln -s /srv/wal main/pg_wal && mount --bind /srv/wal /srv/wal && mount --bind main main
pg_ctlcluster --skip-systemctl-redirect 15 main start`)
	for node, table := range map[string]string{"node1": "replaced", "node2": "chosen"} {
		sh(t, c, node, `su - postgres -c "psql -c \"create tablespace space location '/srv/space'\" -c 'create table `+table+` tablespace space as select 1'"`)
	}
	sh(t, c, "node1", "pcs postgresql create db from=node2 --yes --wait")
	for _, node := range c.Nodes() {
		sh(t, c, node, `su - postgres -c "psql -c 'table chosen'"`)
	}
	sh(t, c, "node1", `set -e
cd /var/lib/postgresql/15/main
test "$(readlink pg_wal)" = /srv/wal
old=$(echo $PWD/gpcs-replaced/*.replaced-*)
cp /etc/postgresql/15/main/pg_hba.conf $old && touch $old/postgresql.conf
echo 'table replaced' | su postgres -c "/usr/lib/postgresql/15/bin/postgres --single -D $old postgres" | grep '= "1"'`)
}
