package e2e

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// The MariaDB instances coordinate through their agent. Each publishes its GTID before a promotion, the promoted one
// publishes its name during it, and the others start replicating on the post-promote notification.
//
// A client writes during a switchover. Then gpcsd on the promoted node is killed, which must move nothing.
// Finally that node loses power. Every acknowledged write must survive and reach every node.
func TestMariaDB_KeepsAcknowledgedWrites(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	d := newMariaDB(t)
	written := 0
	more := func() error {
		written++
		return d.write(written)
	}
	everywhere := func() error {
		for _, node := range d.Nodes() {
			if err := d.checkRows(node); err != nil {
				return err
			}
		}
		return nil
	}
	eventually(t, more)
	eventually(t, everywhere)
	for range 10 {
		if err := more(); err != nil {
			t.Fatal(err)
		}
	}
	if result, _ := d.switchOver(t, more); !result.OldPrimaryRunning {
		t.Errorf("switchover = %+v, want the old primary running", result)
	}
	eventually(t, everywhere)
	expectDemotions(t, d.Cluster, 1)
	name, err := d.query(failover.VIP, "select @@hostname")
	if err != nil {
		t.Fatal(err)
	}
	host := strings.TrimSpace(name)
	ended := func() string {
		return sh(t, d.Cluster, host, "grep -cE 'op=(stop|demote) ' /var/log/gpcsd.log || true")
	}
	before, old := ended(), daemonPID(t, d.Cluster, host)
	sh(t, d.Cluster, host, "kill -9 "+old)
	eventually(t, func() error {
		if state, err := d.State(host); err != nil || !state.Running {
			return fmt.Errorf("gpcsd of %s is not back: %v", host, err)
		}
		return d.AwaitSettled(stepTimeout)
	})
	if after := ended(); after != before {
		t.Errorf("killing gpcsd stopped or demoted resources on %s: %s times, %s before", host, after, before)
	}
	if _, err := d.Kill(host); err != nil {
		t.Fatal(err)
	}
	eventually(t, more)
	if err := d.checkRows(failover.VIP); err != nil {
		t.Fatalf("after the loss of %s: %v", host, err)
	}
	if err := d.Boot(host); err != nil {
		t.Fatal(err)
	}
	eventually(t, everywhere)
}

// mariadbConf configures a server for GTID replication. Its format argument is the server ID.
const mariadbConf = `mkdir -p /srv/db /run/mysqld && chown mysql:mysql /srv/db /run/mysqld
cat >/srv/db.cnf <<END
[mysqld]
user=mysql
server_id=%d
log_bin=binlog
log_slave_updates=1
gtid_strict_mode=1
bind-address=0.0.0.0
innodb_log_file_size=4M
innodb_buffer_pool_size=16M
END`

// mariadbData creates the initial data of all nodes: the users, a table, and the replication position in
// mysql.gtid_slave_pos.
const mariadbData = `mariadb-install-db --defaults-file=/srv/db.cnf --datadir=/srv/db --user=mysql --skip-test-db >/dev/null 2>&1
mariadbd --defaults-file=/srv/db.cnf --datadir=/srv/db --socket=/run/mysqld/mysqld.sock --skip-networking >/dev/null 2>&1 &
until mariadb -S /run/mysqld/mysqld.sock -e 'select 1' >/dev/null 2>&1; do kill -0 $! || exit 1; sleep 0.1; done
mariadb -S /run/mysqld/mysqld.sock -e "
create user repl@'%' identified by 'repl', repl@localhost identified by 'repl';
grant all on *.* to repl@'%', repl@localhost;
create database app; create table app.numbers (n bigint primary key) engine=innodb;
set sql_log_bin=0;
insert into mysql.gtid_slave_pos select 0, 1, 1, substring_index(@@gtid_binlog_pos, '-', -1);
shutdown"
wait`

// newMariaDB configures the mariadb agent as its documentation describes: a promotable clone with notifications, on
// nodes that start with the same data.
func newMariaDB(t *testing.T) *database {
	t.Helper()
	for _, program := range []string{"mariadbd", "mysqld_safe", "mariadb-install-db", "bc"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("NOT RUN: %v; 'scripts/setup mariadbd' installs it", err)
		}
	}
	needAgents(t, "/usr/lib/ocf/resource.d/heartbeat/mariadb")
	c := newCluster(t, 3)
	for i, node := range c.Nodes() {
		sh(t, c, node, fmt.Sprintf(mariadbConf, i+1))
	}
	sh(t, c, "node1", mariadbData)
	data := must(t, c, "node1", "tar", "c", "-C", "/srv", "--exclude=binlog.*", "db")
	for _, node := range c.Nodes()[1:] {
		unpack := c.Command(node, "tar", "xp", "-C", "/srv")
		unpack.Stdin = bytes.NewBufferString(data)
		if r, err := c.DoCommand(node, unpack); err != nil || r.Code != 0 {
			t.Fatal(r, err)
		}
	}
	sh(t, c, "node1", `pcs property set stonith-enabled=false
pcs resource create db ocf:heartbeat:mariadb node_list="node1 node2 node3" binary=/usr/bin/mysqld_safe config=/srv/db.cnf datadir=/srv/db \
	log=/srv/db/log pid=/run/mysqld/mysqld.pid socket=/run/mysqld/mysqld.sock replication_user=repl replication_passwd=repl \
	op monitor interval=2s role=Promoted op monitor interval=3s role=Unpromoted promotable notify=true
pcs resource create vip ocf:heartbeat:IPaddr2 ip=`+failover.VIP+`
pcs constraint colocation add vip with Promoted db-clone
pcs constraint order promote db-clone then start vip`)
	return &database{Cluster: c, acknowledged: map[string]bool{}, client: func(host, statement string) []string {
		return []string{"mariadb", "--host=" + host, "--user=repl", "--password=repl", "--connect-timeout=1", "--skip-column-names",
			"--batch", "--execute=" + statement}
	}}
}
