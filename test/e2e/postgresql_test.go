package e2e

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// The pgsql agent publishes each node's data state in private and permanent attributes. It makes the primary wait for
// its standbys, and updates that list on notifications. Every acknowledged write must survive the loss of the primary,
// and must reach that node when it returns as a standby.
func TestPostgreSQL_KeepsAcknowledgedWrites(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	d := newPostgreSQL(t)
	written := 0
	more := func() error {
		written++
		return d.write(written)
	}
	host := func() string {
		return strings.TrimSpace(must(t, d.Cluster, "node2", "crm_resource", "--resource", "vip", "--locate", "--quiet"))
	}
	eventually(t, more)
	first := host()
	d.awaitSynchronousStandby(t)
	for range 10 {
		if err := more(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := d.Kill(first); err != nil {
		t.Fatal(err)
	}
	eventually(t, more)
	if err := d.checkRows(failover.VIP); err != nil {
		t.Fatalf("after the loss of %s: %v", first, err)
	}
	if err := d.Boot(first); err != nil {
		t.Fatal(err)
	}
	// The agent requires an administrator to discard the old primary's data. It writes to the data directory before it
	// refuses to start, so wait until its actions have ended.
	eventually(t, func() error {
		if r := runOn(t, d.Cluster, first, "pcs", "status"); !strings.Contains(r.Stdout, "My data may be inconsistent") {
			return errors.New("the agent has not refused to start yet:\n" + r.Stdout + r.Stderr)
		}
		return nil
	})
	sh(t, d.Cluster, first, "pcs status wait 60")
	d.rejoinOldPrimary(t, first)

	// Only the synchronous standby may take over. The old primary keeps its lock file.
	second, synchronous := host(), d.awaitSynchronousStandby(t)
	sh(t, d.Cluster, second, "pcs status wait 60")
	for _, node := range d.Nodes() {
		if node == second || node == synchronous {
			continue
		}
		if r := runOn(t, d.Cluster, node, "pcs", "resource", "switchover", "db-clone", node); !strings.Contains(r.Stderr, "is -INFINITY there") {
			t.Fatalf("switchover to the asynchronous standby: status %d, want a refusal:\n%s", r.Code, r.Stderr)
		}
	}
	result, messages := d.switchOver(t, more)
	if result.Node != synchronous || result.OldPrimaryRunning || !strings.Contains(messages, "My data may be inconsistent") {
		t.Errorf("switchover = %+v, want %s promoted and the reason why %s is down:\n%s", result, synchronous, second, messages)
	}
	d.rejoinOldPrimary(t, second)
	if got := host(); got != synchronous {
		t.Errorf("the primary is %s after %s has rejoined, want %s", got, second, synchronous)
	}
}

// awaitSynchronousStandby returns the standby that the agent permits to be promoted.
func (d *database) awaitSynchronousStandby(t *testing.T) (node string) {
	t.Helper()
	eventually(t, func() error {
		for _, node = range d.Nodes() {
			if sh(t, d.Cluster, node, "crm_attribute --lifetime reboot --name master-db --query --quiet || true") == "100" {
				return nil
			}
		}
		return errors.New("the primary has no synchronous standby")
	})
	return node
}

// rejoinOldPrimary replaces the data of a former primary, and waits until it has all rows.
func (d *database) rejoinOldPrimary(t *testing.T, node string) {
	t.Helper()
	sh(t, d.Cluster, node, `set -e
find /srv/pg -mindepth 1 -delete
su postgres -c "pg_basebackup --host=`+failover.VIP+` --checkpoint=fast --pgdata=/srv/pg"
rm /var/lib/pgsql/tmp/PGSQL.lock
pcs resource cleanup db-clone node=`+node)
	eventually(t, func() error { return d.checkRows(node) })
}

const postgresqlData = `su postgres -c "$0/initdb --auth=trust --pgdata=/srv/pg" >/dev/null
cat >>/srv/pg/postgresql.conf <<END
listen_addresses = '*'
wal_level = replica
max_wal_senders = 10
wal_keep_size = 64MB
shared_buffers = 16MB
END
echo 'host all,replication all 192.168.1.0/24 trust' >>/srv/pg/pg_hba.conf
su postgres -c "$0/pg_ctl --pgdata=/srv/pg --wait --log=/dev/null start" >/dev/null
psql --user=postgres --quiet --command='create schema app; create table app.numbers (n bigint primary key)'
su postgres -c "$0/pg_ctl --pgdata=/srv/pg --wait --mode=fast stop" >/dev/null`

// newPostgreSQL configures the pgsql agent with synchronous replication, following its guide, on nodes that start with
// the same data.
func newPostgreSQL(t *testing.T) *database {
	t.Helper()
	needAgents(t, "/usr/lib/ocf/resource.d/heartbeat/pgsql")
	bin := postgresqlPrograms(t)
	d := newPostgreSQLNodes(t, bin)
	c := d.Cluster
	sh(t, c, "node1", `pcs property set stonith-enabled=false
pcs resource create db ocf:heartbeat:pgsql pgctl=`+bin+`/pg_ctl psql=`+bin+`/psql pgdata=/srv/pg socketdir=/run/postgresql rep_mode=sync node_list="node1 node2 node3" \
	master_ip=`+failover.VIP+` restart_on_promote=true primary_conninfo_opt="keepalives_idle=5 keepalives_interval=1 keepalives_count=2" \
	op monitor interval=3s op monitor interval=2s role=Promoted promotable notify=true
pcs resource create vip ocf:heartbeat:IPaddr2 ip=`+failover.VIP+`
pcs constraint colocation add vip with Promoted db-clone
pcs constraint order promote db-clone then start vip symmetrical=false
pcs constraint order demote db-clone then stop vip symmetrical=false score=0`)
	return d
}

func postgresqlPrograms(t *testing.T) (dir string) {
	t.Helper()
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if err != nil || len(found) == 0 {
		t.Skipf("NOT RUN: PostgreSQL is not installed; 'scripts/setup pg_ctlcluster' installs it")
	}
	return filepath.Dir(found[len(found)-1])
}

// newPostgreSQLNodes returns three nodes that have the same data and no running server.
func newPostgreSQLNodes(t *testing.T, bin string) *database {
	t.Helper()
	c := newCluster(t, 3)
	for _, node := range c.Nodes() {
		sh(t, c, node, "mkdir -p /srv/pg /run/postgresql /var/lib/pgsql/tmp && chown postgres /srv/pg /run/postgresql "+
			"/var/lib/pgsql /var/lib/pgsql/tmp && chmod 700 /srv/pg")
	}
	must(t, c, "node1", "sh", "-ec", postgresqlData, bin)
	data := must(t, c, "node1", "tar", "c", "-C", "/srv", "pg")
	for _, node := range c.Nodes()[1:] {
		unpack := c.Command(node, "tar", "xp", "-C", "/srv")
		unpack.Stdin = bytes.NewBufferString(data)
		if r, err := c.DoCommand(node, unpack); err != nil || r.Code != 0 {
			t.Fatal(r, err)
		}
	}
	return &database{Cluster: c, acknowledged: map[string]bool{}, client: func(host, statement string) []string {
		return []string{"env", "PGCONNECT_TIMEOUT=1", "timeout", "3", "psql", "--host=" + host, "--user=postgres", "--dbname=postgres",
			"--no-align", "--tuples-only", "--command=" + statement}
	}}
}
