package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// pafStandby configures a node as a standby of the virtual IP's owner. It starts and stops the server once, because the
// agent checks how the server was shut down.
const pafStandby = `chown postgres /srv/pg/standby.signal
su postgres -c "$0/pg_ctl --pgdata=/srv/pg --no-wait --log=/dev/null start" >/dev/null
until su postgres -c "$0/pg_isready --quiet --host=/run/postgresql"; do sleep 0.1; done
su postgres -c "$0/pg_ctl --pgdata=/srv/pg --wait --mode=fast stop" >/dev/null`

// PostgreSQL Automatic Failover (the pgsqlms agent) compares the nodes' log positions during notifications. It uses
// private attributes and permanent promotion scores to choose the primary.
func TestPostgreSQL_AutomaticFailoverAgent(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	root, agent := "", "/usr/lib/ocf/resource.d/heartbeat/pgsqlms"
	if _, err := os.Stat(agent); err != nil {
		root = stackRoot(t)
	}
	if _, err := os.Stat(filepath.Join(root, agent)); err != nil {
		t.Skipf("NOT RUN: %s has no resource-agents-paf: %v", stackEnv, err)
	}
	bin := postgresqlPrograms(t)
	d := newPostgreSQLNodes(t, bin)
	for _, node := range d.Nodes() {
		if root != "" {
			sh(t, d.Cluster, node, `cp `+root+agent+` /usr/lib/ocf/resource.d/heartbeat/
cp `+root+`/usr/lib/ocf/lib/heartbeat/OCF_*.pm /usr/lib/ocf/lib/heartbeat/`)
		}
		sh(t, d.Cluster, node, `cat >>/srv/pg/postgresql.conf <<END
recovery_target_timeline = 'latest'
primary_conninfo = 'host=`+failover.VIP+` user=postgres application_name=`+node+`'
END`)
		if node != "node1" {
			must(t, d.Cluster, node, "sh", "-ec", "touch /srv/pg/standby.signal\n"+pafStandby, bin)
		}
	}
	sh(t, d.Cluster, "node1", `pcs property set stonith-enabled=false
pcs resource create db ocf:heartbeat:pgsqlms bindir=`+bin+` pgdata=/srv/pg pghost=/run/postgresql \
	op start timeout=60s op stop timeout=60s op promote timeout=30s op demote timeout=120s op notify timeout=60s \
	op monitor interval=5s timeout=10s role=Promoted op monitor interval=6s timeout=10s role=Unpromoted promotable notify=true
pcs resource create vip ocf:heartbeat:IPaddr2 ip=`+failover.VIP+`
pcs constraint colocation add vip with Promoted db-clone
pcs constraint order promote db-clone then start vip symmetrical=false
pcs constraint order demote db-clone then stop vip symmetrical=false`)
	written := 0
	more := func() error {
		written++
		return d.write(written)
	}
	eventually(t, more)
	d.awaitStandbys(t, "node1")

	// In a planned switchover, the old primary becomes a standby without manual steps.
	if result, _ := d.switchOver(t, more, "node2"); !result.OldPrimaryRunning {
		t.Errorf("switchover = %+v, want the old primary running", result)
	}
	d.awaitStandbys(t, "node2")
	expectDemotions(t, d.Cluster, 1)

	if _, err := d.Kill("node2"); err != nil {
		t.Fatal(err)
	}
	eventually(t, more)
	if err := d.checkRows(failover.VIP); err != nil {
		t.Fatalf("after the loss of node2: %v", err)
	}
}

// awaitStandbys waits until the other nodes have all rows and can be promoted. The agent updates their scores when it
// monitors the primary.
func (d *database) awaitStandbys(t *testing.T, promoted string) {
	t.Helper()
	for _, node := range d.Nodes() {
		if node == promoted {
			continue
		}
		eventually(t, func() error { return d.checkRows(node) })
		eventually(t, func() error {
			score, err := d.Sh("node1", "crm_master --resource db --lifetime forever --node "+node+" --quiet --get-value")
			if err != nil || strings.HasPrefix(score, "-") {
				return fmt.Errorf("%s cannot be promoted yet: %s %v", node, score, err)
			}
			return nil
		})
	}
}
