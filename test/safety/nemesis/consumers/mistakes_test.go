package consumers

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

const listSlots = "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots where slot_name !~ '^gpcs_'"

func (c *cluster) awaitReport(text string) {
	c.t.Helper()
	c.await("the status", func() error {
		d, err := c.status()
		if err == nil && !strings.Contains(d.Report(), text) {
			err = fmt.Errorf("want %q in:\n%s", text, d.Report())
		}
		return err
	})
}

func (c *cluster) awaitOutput(node, statements, want string) {
	c.t.Helper()
	c.await(statements, func() error {
		got, err := c.Sh(node, psql(statements))
		if err == nil && got != want {
			err = fmt.Errorf("%s returns %q, want %q", node, got, want)
		}
		return err
	})
}

// Slots without consumers, on a protected pair.
func TestSlots_ChangeAndRunOut(t *testing.T) {
	tier.Full(t)
	c := newCluster(t, true)
	const switchOver = "pcs status wait 60 && pcs resource switchover db-clone 2>&1"

	// A switchover at once after a change carries exactly the primary's slots.
	c.sh("node1", psql("select pg_create_physical_replication_slot('old', true)"))
	c.awaitOutput("node2", listSlots, "old")
	c.sh("node1", psql("select pg_drop_replication_slot('old'), pg_create_physical_replication_slot('fresh', true)")+"\n"+switchOver)
	if got := c.sh("node2", psql(listSlots)); got != "fresh" {
		t.Errorf("the new primary has the slots %q, want only fresh", got)
	}

	// The standby has no room for all copies, but keeps room for the old primary.
	c.awaitReport("node1 could take over")
	c.awaitOutput("node1", "select count(*) from pg_replication_slots where slot_name = 'gpcs_node2'", "1")
	c.sh("node1", psql("select pg_create_physical_replication_slot('own')"))
	c.sh("node2", psql("select pg_create_physical_replication_slot('s' || n, true) from generate_series(1, 8) n"))
	c.awaitReport("all replication slots are in use")
	if output := c.sh("node1", switchOver); strings.Count(output, "Warning") != 1 || !strings.Contains(output, "replication slot s8") {
		t.Errorf("the switchover prints:\n%s\nwant one warning about the last slot", output)
	}
	c.awaitReport("node2: standby, streaming, synchronous")
	c.awaitReport("db has lost the replication slot s8")

	// A logical slot without the option failover is lost in any change of the primary.
	c.sh("node1", psql(`select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name !~ '^gpcs_';
select pg_create_logical_replication_slot('feed', 'test_decoding')`))
	c.awaitReport("A failover of db would lose the replication slot feed")
	c.awaitReport("node2 could take over")
	if output := c.sh("node2", "pcs node standby node1 --wait 2>&1"); !strings.Contains(output, "will lose the replication slot feed") {
		t.Errorf("the command prints:\n%s\nwant a warning about the slot", output)
	}
	c.awaitReport("db has lost the replication slot feed")
}

// A consumer does not return after a switchover. The old primary's slot is then ahead of the new one's, which stops PostgreSQL from
// synchronizing any slot. The slot must keep the consumer's position.
func TestSlots_ConsumerStaysAway(t *testing.T) {
	tier.Full(t)
	c := newCluster(t, true)
	const (
		consume  = "select count(*) from pg_logical_slot_get_changes('feed', null, null);"
		position = "select confirmed_flush_lsn from pg_replication_slots where slot_name = 'feed' and not temporary"
	)
	c.sh("node1", psql("create table t (n int); select pg_create_logical_replication_slot('feed', 'test_decoding', failover => true)"))
	for _, step := range [][2]string{{"node1", "node2"}, {"node2", "node1"}} {
		primary, standby := step[0], step[1]
		c.await("a copy", func() error {
			c.sh(primary, psql("select pg_log_standby_snapshot();"+consume))
			_, err := c.Sh(standby, "crm_attribute -l reboot -n gpcs-postgresql-db -G | grep -q ' slots=feed' && pcs plan resource switchover db-clone")
			return err
		})
		// The standby's worker cannot log in again, so its copy stays behind.
		c.sh(primary, psql(`alter database postgres connection limit 0;
select pg_terminate_backend(pid) from pg_stat_activity where usename = 'gpcs_replication' and backend_type = 'client backend'`))
		confirmed := c.sh(primary, psql("insert into t values (1);"+strings.TrimSuffix(consume, ";")+" \\g /dev/null\n"+position))
		c.sh(primary, "pcs resource switchover db-clone")
		c.sh(standby, psql("set synchronous_commit = local; alter database postgres connection limit -1"))
		if standby == "node1" { // node2 has been a standby before, so its slot is marked as synchronized
			c.awaitOutput(standby, position, confirmed)
		}
	}
	c.sh("node1", psql("insert into t values (2)"))
	if changes := c.sh("node1", psql("select data from pg_logical_slot_get_changes('feed', null, null) where data ~ 'INSERT'")); !strings.HasSuffix(changes, ":2") ||
		strings.Contains(changes, ":1") {
		t.Errorf("the consumer gets %q, want only the last row", changes)
	}
	c.awaitOutput("node2", position, c.sh("node1", psql(position)))
}
