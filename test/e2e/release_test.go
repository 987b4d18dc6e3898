package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// A primary with many sessions is partitioned, and later paused, for longer than its lease. Each time, it kills its server without
// being reset, and returns as a standby before its fencing has ended.
func TestRelease_PrimaryIsKilledAndReturnsAsStandby(t *testing.T) {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	c := newPair(t)
	for _, node := range c.Nodes() {
		sh(t, c, node, "install -d -o postgres -g postgres /run/postgresql")
	}
	sh(t, c, "node1", "set -e; "+protectWithWitness+" --fast; pg_ctlcluster --skip-systemctl-redirect 15 main start; "+
		"pcs postgresql create db --wait")
	const psql = "cd /; runuser -u postgres -- psql -At -c "
	await := func(node, line, want string) {
		t.Helper()
		eventually(t, func() error {
			if out, err := c.Sh(node, line); err != nil || strings.TrimSpace(out) != want {
				return fmt.Errorf("%s on %s = %q, %v, want %q", line, node, out, err, want)
			}
			return nil
		})
	}
	awaitReleasable := func(primary, standby string) {
		t.Helper()
		await(primary, psql+`"select sync_state from pg_stat_replication" | grep -c -x -e sync -e quorum`, "1")
		await(standby, `cibadmin --query | grep -c '<node_state .*releases="[^"]*db'`, "2")
	}
	awaitReleasable("node1", "node2")
	sh(t, c, "node1", psql+`"create table numbers (n int)"`)

	for _, round := range []struct {
		primary, standby string
		begin, end       func(node string) error
	}{
		{"node1", "node2", func(node string) error { _, err := c.Cut(node); return err }, c.Heal},
		{"node2", "node1", c.Pause, c.Resume},
	} {
		old, next := round.primary, round.standby
		sh(t, c, old, `for i in $(seq 80); do (`+psql+`"select pg_sleep(600)") >/dev/null 2>&1 & done`)
		await(old, psql+`"select count(*) from pg_stat_activity where wait_event = 'PgSleep'"`, "80")
		began := time.Now()
		if err := round.begin(old); err != nil {
			t.Fatal(err)
		}
		await(next, psql+`"select pg_is_in_recovery()"`, "f")
		t.Logf("%s was promoted after %v", next, time.Since(began).Round(100*time.Millisecond))
		postmaster := sh(t, c, next, psql+`"select pg_postmaster_start_time()"`)
		if err := round.end(old); err != nil {
			t.Fatal(err)
		}
		await(old, psql+`"select pg_is_in_recovery()"`, "t")
		await(old, `grep -c 'killed the resources.*db' /var/log/gpcsd.log`, "1")
		awaitReleasable(next, old)
		sh(t, c, next, psql+`"insert into numbers values (1)"`)
		await(next, psql+`"select pg_postmaster_start_time()"`, strings.TrimSpace(postmaster))
		if state, err := c.Sandbox.State(old); err != nil || state == sandbox.Off {
			t.Fatalf("%s is %s, %v, want it running", old, state, err)
		}
		if status := sh(t, c, next, "pcs status --full"); strings.Contains(status, "fail-count") || strings.Contains(status, "Failed Resource") {
			t.Errorf("pcs status = %s, want no failure", status)
		}
	}
}

// Without the watchdog process's check, the node would keep serving until its watchdog fires.
func TestRelease_HungDaemonIsResetBeforeTakeover(t *testing.T) {
	tier.Full(t)
	p := newProtectedPair(t)
	sh(t, p.Cluster, p.active, "kill -STOP $(pgrep -xo gpcsd)")
	if err := wait.Poll(time.Minute, 10*time.Millisecond, func() error {
		_, err := p.Sh(p.other, "ip -o address | grep -F "+failover.VIP)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if state, err := p.Sandbox.State(p.active); err != nil || state != sandbox.Off {
		t.Errorf("%s is %s, %v when its peer adds the virtual IP, want it off", p.active, state, err)
	}
}
