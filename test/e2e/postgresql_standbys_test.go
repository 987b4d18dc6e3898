package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

const postgresqlStandbysPage = "docs/services/postgresql/replicas.md"

// issueCertificate gives a node a certificate for the name $0. The authority is in the shared directory.
const issueCertificate = `set -e; cd /srv/shared; key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
test -e ca.crt || openssl req -x509 $key -subj /CN=test -keyout ca.key -out ca.crt
cp ca.crt /etc/postgresql/; cd /etc/postgresql/15/main
openssl req -x509 $key -subj /CN=$0 -addext subjectAltName=DNS:$0 -CA /srv/shared/ca.crt -CAkey /srv/shared/ca.key -keyout node.key -out node.crt
chown postgres node.key node.crt
printf "ssl = on\nssl_cert_file = '$PWD/node.crt'\nssl_key_file = '$PWD/node.key'\n" >conf.d/tls.conf
su - postgres -c 'psql -c "select pg_reload_conf()"'`

// awaitStatus waits until the status has all the given texts. A text that begins with "!" must be absent.
func (r backupRun) awaitStatus(node string, texts ...string) {
	r.t.Helper()
	r.await(func() error {
		status, err := r.Sh(node, "pcs postgresql status; pcs resource status db-read")
		status = strings.Join(strings.Fields(status), " ")
		for _, text := range texts {
			if absent, isAbsent := strings.CutPrefix(text, "!"); strings.Contains(status, absent) == isAbsent {
				return errors.Join(err, fmt.Errorf("want %q in the status: %s", text, status))
			}
		}
		return err
	})
}

// A report outlasts a switchover, the address for reading follows the standbys, and a wrong certificate stops no commit.
func TestRecipe_PostgreSQLStandbys(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	if *postgresqlPrefix != "" {
		t.Skip("NOT RUN: needs Debian's layout")
	}
	recipe, _ := setUpRecipe(t, databasePage(t, postgresqlPage))
	r := backupRun{recipe}
	for node, name := range map[string]string{"node1": "wrong", "node2": "node2", "node3": "node3"} {
		must(t, r.Cluster, node, "sh", "-c", issueCertificate, name)
	}
	for _, b := range databasePage(t, postgresqlStandbysPage).Blocks {
		r.runBlock(*b, b.Place)
	}
	r.awaitStatus("node1", "keeps its old connection", `"wrong" does not match host name`)
	r.awaitWrites(r.writer, 2)
	must(t, r.Cluster, "node1", "sh", "-c", issueCertificate, "node1")
	r.awaitStatus("node1", "node3: standby, streaming, reporting", "node2 could take over", "Started node3", "!Next step")
	sh(t, r.Cluster, "node1", "grep -q '^hostssl replication,postgres' /etc/postgresql/15/main/pg_hba.conf")

	must(t, r.Cluster, "node2", "sh", "-c", issueCertificate, "wrong")
	r.awaitStatus("node1", "the certificate", "no standby is ready")
	must(t, r.Cluster, "node2", "sh", "-c", issueCertificate, "node2")
	r.awaitStatus("node1", "node2 could take over")

	if result := runOn(t, r.Cluster, "node1", "pcs", "resource", "switchover", "db-clone", "node3"); !strings.Contains(result.Stderr, "reporting standby") {
		t.Errorf("a switchover to the reporting standby has the status %d:\n%s", result.Code, result.Stderr)
	}
	const countReports = `psql -Atc "select count(*) from pg_stat_activity where wait_event = 'PgSleep'"`
	r.asPostgres("node1", "psql -c 'create table report ()'")
	r.await(func() error { _, err := r.Sh("node3", "su - postgres -c 'psql -c \"table report\"'"); return err })
	r.asPostgres("node3", "setsid psql -c 'table report; select pg_sleep(1000)' >/dev/null 2>&1 </dev/null &\nuntil "+countReports+" | grep -q 1; do :; done")
	r.asPostgres("node1", "psql -c 'drop table report'") // the replay now waits for the report
	sh(t, r.Cluster, "node1", "pcs resource switchover db-clone")
	r.awaitStatus("node1", "the primary is on node2", "node1 could take over")
	r.awaitWrites(r.writer, 2)
	if r.asPostgres("node3", countReports) != "1" {
		t.Error("the switchover has ended the report")
	}

	r.asPostgres("node3", `psql -c "select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'"`)
	r.awaitStatus("node1", "streaming, reporting")
	r.asPostgres("node3", `psql -c "alter system set recovery_min_apply_delay = '1h'" -c 'select pg_reload_conf()'`)
	r.awaitStatus("node1", "reporting, lag", "delayed", "Started node1", "!Next step")
	if _, err := r.Kill("node2"); err != nil {
		t.Fatal(err)
	}
	r.awaitStatus("node1", "the primary is on node1")
	powerOn(t, r.Cluster, "node2")
	r.awaitStatus("node1", "the primary is on node1", "node2 could take over", "connecting, reporting, delayed", "Started node2", "!Next step")
	r.awaitWrites(r.writer, 2)
}

// A delayed standby is adopted at a time before a mistake.
func TestPostgreSQLAdopt_StopsDelayedStandbyAtTarget(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	r, _ := setUpRecipe(t, databasePage(t, postgresqlPage))
	sh(t, r.Cluster, "node1", "pcs resource update db reporting_nodes=node3 --wait")
	r.query("node3", "alter system set recovery_min_apply_delay = '1h'")
	r.query("node3", "select pg_reload_conf()")
	r.awaitStatus("node1", "delayed")
	r.writer.Stop()
	r.query("node1", "insert into numbers values (-1)")
	target := r.query("node1", "select clock_timestamp()")
	r.query("node1", "delete from numbers")
	sh(t, r.Cluster, "node1", "pcs resource disable db-clone --wait")
	r.expect("node1", "pcs postgresql adopt db node3", 1, "including any that it has delayed")
	sh(t, r.Cluster, "node3", `echo "recovery_target_time = '`+target+`'" >>/var/lib/postgresql/15/main/postgresql.auto.conf`)
	r.expect("node1", "pcs resource update db reporting_nodes= && pcs postgresql adopt db node3 --yes --wait", 0, "after the recovery target")
	for _, node := range r.Nodes() {
		if got := r.query(node, "select count(*) from numbers where n = -1"); got != "1" {
			t.Errorf("%s has %s of the last row before the mistake, want 1", node, got)
		}
	}
}
