package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/checks/docs"
	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

const (
	postgresqlUpgradePage = "docs/services/postgresql/upgrade.md"
	patroniPage           = "docs/migrate/postgresql.md#patroni"
)

// newDebian13Nodes returns nodes that run the root of the real stack, which has PostgreSQL 17 and the given files.
func newDebian13Nodes(t *testing.T, files ...string) *recipeRun {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	root := stackRoot(t)
	for _, file := range files {
		if _, err := os.Stat(filepath.Join(root, file)); err != nil {
			t.Skipf("NOT RUN: %v; create the directory with scripts/stack-root", err)
		}
	}
	postgresqlPrograms(t) // the client reads with the host's psql
	r := newDatabaseNodes(t, root, "")
	for _, node := range r.Nodes() {
		sh(t, r.Cluster, node, "pg_dropcluster 17 main && install -d -o postgres -g postgres /run/postgresql")
	}
	return r
}

func indexOfBlock(t *testing.T, blocks []*docs.Block, text string) int {
	at := slices.IndexFunc(blocks, func(b *docs.Block) bool { return strings.Contains(b.Text, text) })
	if at < 0 {
		t.Fatalf("no block of the page has %q", text)
	}
	return at
}

// installPostgreSQL15 adds the version that scripts/stack-root has unpacked, as on a host that was upgraded from Debian 12.
const installPostgreSQL15 = `set -e
old=/opt/postgresql-15/usr
ln -s $old/lib/postgresql/15 /usr/lib/postgresql/15
ln -s $old/share/postgresql/15 /usr/share/postgresql/15
echo $old/lib/*-linux-gnu >/etc/ld.so.conf.d/postgresql-15.conf
ldconfig
pg_createcluster 15 main -- --no-sync`

// The page's upgrade loses no acknowledged write, and the upgraded database fails over. The way back has the rows from
// before the upgrade. A change of pgdata without the command starts nothing, and the status names the command.
func TestPostgreSQLUpgrade_KeepsAcknowledgedWrites(t *testing.T) {
	r := newDebian13Nodes(t, "/opt/postgresql-15", "/usr/bin/pgbackrest")
	for _, node := range r.Nodes() {
		sh(t, r.Cluster, node, installPostgreSQL15)
	}
	r.createArchivedDatabase()
	blocks := databasePage(t, postgresqlUpgradePage).Blocks
	stop, adopt := indexOfBlock(t, blocks, "resource disable"), indexOfBlock(t, blocks, "postgresql adopt")
	back := indexOfBlock(t, blocks, "vacuumdb") + 1

	var before []dbclient.Write
	_, _, outages := r.measure("upgrade", func(string) {
		r.runBlocks(blocks[:stop+1])
		before = r.writer.Acknowledged()
		r.runBlocks(blocks[stop+1 : adopt])
		sh(t, r.Cluster, "node1", "pcs resource update db pgdata=/etc/postgresql/17/main && pcs resource enable db-clone && pcs status wait 60")
		r.awaitStatus("node1", "if the data on node1 is to replace the database")
		sh(t, r.Cluster, "node1", "pcs resource disable db-clone --wait && pcs resource update db pgdata=")
		r.runBlocks(blocks[adopt:back])
	})
	if len(outages) != 1 {
		t.Errorf("the outages are %q, want one", outages)
	}
	for _, node := range r.Nodes() {
		if version := r.query(node, "show server_version"); !strings.HasPrefix(version, "17.") {
			t.Errorf("%s runs PostgreSQL %s, want 17", node, version)
		}
	}
	r.observe("power loss", r.powerCycle)

	r.writer.Stop()
	r.runBlocks(blocks[back:])
	r.awaitReady()
	last := before[len(before)-1].Number // the next write may have committed without an acknowledgement
	for _, node := range r.Nodes() {
		got := r.query(node, fmt.Sprintf("select current_setting('server_version_num')::int / 10000, count(*) >= %d, max(n) - %d in (0, 1) from numbers",
			len(before), last))
		if got != "15|t|t" {
			t.Errorf("after the way back, the version, the count and the last row on %s are %s, want 15|t|t", node, got)
		}
	}
}

// In RHEL's layout, the configuration is in the data directory, and an upgrade keeps the path. The standbys then hold data that
// the new programs cannot read.
func TestPostgreSQLUpgrade_InTheSameDirectory(t *testing.T) {
	r := newDebian13Nodes(t, "/opt/postgresql-15")
	const initialize = `su - postgres -c '/usr/lib/postgresql/%d/bin/initdb --no-sync --auth=peer --auth-host=scram-sha-256 /var/lib/pgsql/data'
echo 'host all all samenet scram-sha-256' >>/var/lib/pgsql/data/pg_hba.conf
`
	for _, node := range r.Nodes() {
		sh(t, r.Cluster, node, installPostgreSQL15+"\npg_dropcluster 15 main\ninstall -d -o postgres -g postgres /var/lib/pgsql /var/lib/pgsql/data")
	}
	sh(t, r.Cluster, "node1", "set -e\n"+fmt.Sprintf(initialize, 15)+
		"su - postgres -c '/usr/lib/postgresql/15/bin/pg_ctl start --log=/dev/null --pgdata=/var/lib/pgsql/data'\n"+postgresqlSchema+
		"\npcs postgresql create db bindir=/usr/lib/postgresql/15/bin ip="+failover.VIP+" --wait")
	r.startClients()
	r.measure("upgrade", func(string) {
		sh(t, r.Cluster, "node1", `set -e
pcs resource disable db-clone --wait
cd /var/lib/pgsql
rm data/standby.signal
mv data data-old
`+fmt.Sprintf(initialize, 17)+
			`su - postgres -c '/usr/lib/postgresql/17/bin/pg_upgrade -b /usr/lib/postgresql/15/bin -d /var/lib/pgsql/data-old -D /var/lib/pgsql/data'`)
		r.expect("node1", "pcs postgresql adopt db node1 --yes", 1, "set bindir", "Nothing was changed")
		sh(t, r.Cluster, "node1", "pcs postgresql adopt db node1 bindir=/usr/lib/postgresql/17/bin --yes --wait")
	})
	r.expect("node2", "cd /var/lib/pgsql && cat data.replaced-*/PG_VERSION data/PG_VERSION", 0, "15 17")
}

// startPatroni takes the node's name and address, and the members and endpoints of etcd.
const startPatroni = `set -e
cat >/etc/patroni/config.yml <<END
scope: db
name: %[1]s
restapi: {listen: "0.0.0.0:8008", connect_address: "%[2]s:8008"}
etcd3: {hosts: "%[4]s"}
bootstrap:
  dcs:
    loop_wait: 2
    synchronous_mode: true
    postgresql: {use_pg_rewind: true, parameters: {work_mem: 7MB, max_connections: 120}}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: %[2]s:5432
  bin_dir: /usr/lib/postgresql/17/bin
  data_dir: /var/lib/postgresql/patroni
  use_unix_socket: true
  parameters: {unix_socket_directories: /run/postgresql}
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres, password: secret}
    replication: {username: replicator, password: secret}
  pg_hba:
    - local all all peer
    - host all,replication all samenet scram-sha-256
END
cd /
setsid etcd --name %[1]s --data-dir /var/lib/etcd/db --initial-cluster %[3]s \
	--listen-peer-urls http://%[2]s:2380 --initial-advertise-peer-urls http://%[2]s:2380 \
	--listen-client-urls http://%[2]s:2379 --advertise-client-urls http://%[2]s:2379 >/var/log/etcd.log 2>&1 </dev/null &
setsid setpriv --reuid=postgres --regid=postgres --init-groups --reset-env patroni /etc/patroni/config.yml \
	>/var/log/postgresql/patroni.log 2>&1 </dev/null &
echo $! >/run/patroni.pid`

// stopPatroni does the work of its unit, which signals only the main process. Sandbox nodes have no systemd.
const stopPatroni = "kill $(cat /run/patroni.pid) && tail -f --sleep-interval=0.1 --pid=$(cat /run/patroni.pid) /dev/null"

// The move from a real Patroni loses no acknowledged write, copies no data and keeps the settings. The test logs its outage.
func TestPostgreSQLFromPatroni_KeepsAcknowledgedWrites(t *testing.T) {
	r := newDebian13Nodes(t, "/usr/bin/patroni", "/usr/bin/etcd")
	var addresses, members, endpoints []string
	for i, node := range r.Nodes() {
		address := sandbox.Address(i + 1)
		addresses, endpoints = append(addresses, address), append(endpoints, address+":2379")
		members = append(members, node+"=http://"+address+":2380")
	}
	for i, node := range r.Nodes() {
		sh(t, r.Cluster, node, fmt.Sprintf(startPatroni, node, addresses[i], strings.Join(members, ","), strings.Join(endpoints, ",")))
	}
	const list = "patronictl -c /etc/patroni/config.yml list --format=tsv"
	var leader string
	r.await(func() (err error) {
		leader, err = r.Sh("node1", list+` >/root/list && grep -q 'Sync Standby' /root/list && test $(grep -c streaming /root/list) = 2 &&
awk '/Leader/ { printf "%s", $2 }' /root/list`)
		return err
	})
	sh(t, r.Cluster, leader, postgresqlSchema)
	r.query(leader, "alter system set synchronous_standby_names = 'ANY 1 (node1, node2, node3)'")
	r.recipe.client.connect = dbclient.PostgreSQL(addresses...)
	r.writer = startWriter(t, r.Cluster, r.recipe.client)
	r.durableWriter = r.writer
	r.awaitWrites(r.writer, 20)

	blocks := databasePage(t, patroniPage).Blocks
	r.runBlocks(blocks[:len(blocks)-1], "systemctl mask --now patroni", stopPatroni)
	if primary := r.awaitReady(); primary != leader {
		t.Errorf("the primary is on %s, want Patroni's leader %s", primary, leader)
	}
	r.awaitHealthy(r.writer, 0)
	writes := r.writer.Acknowledged()
	t.Logf("the move: longest gap %.1f s, all %d acknowledged writes on all nodes", dbclient.LongestGap(writes).Seconds(), len(writes))
	r.observed = len(writes) - 1

	r.observe("switchover", func(string) { r.runBlocks(blocks[len(blocks)-1:]) })
	for _, node := range r.Nodes() {
		sh(t, r.Cluster, node, "! ls -d /var/lib/postgresql/patroni.replaced-*")
		const state = `select current_setting('work_mem'), current_setting('max_connections'), count(*) from pg_replication_slots
			where slot_name not like 'gpcs%'`
		if got := r.query(node, state); got != "7MB|120|0" {
			t.Errorf("%s has the settings and leftover slots %s, want 7MB|120|0", node, got)
		}
	}
	r.observe("power loss", r.powerCycle)
}
