package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"gpcs/internal/daemon/crashloop"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// After a failed promotion, the pgsql agent either elects the target again or leaves no instance that may be promoted.
// The switchover must tell the two apart, and each remedy that it prints must lead to a primary with all writes.
func TestPostgreSQL_FailedSwitchoverPrintsWorkingAdvice(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	d, written := newPostgreSQL(t), 0
	more := func() error {
		written++
		return d.write(written)
	}
	primary := func() string {
		eventually(t, more)
		if err := d.checkRows(failover.VIP); err != nil {
			t.Fatal(err)
		}
		return sh(t, d.Cluster, "node1", "crm_resource --resource vip --locate --quiet")
	}
	// When the target is demoted, the agent's notification hangs on the old primary, whose server has stopped.
	sh(t, d.Cluster, "node1", "pcs resource update db op notify timeout=10s")
	setTimeout := func(timeout string) { // pcs accepts no milliseconds
		must(t, d.Cluster, "node1", "cibadmin", "--modify", "--xml-text",
			`<op id="db-promote-interval-0s" timeout="`+timeout+`"/>`)
	}
	// fail runs a switchover whose promotion times out. If broken is true, the target cannot restart as a primary.
	fail := func(timeout string, broken bool) (source, target, advice string) {
		source, target = primary(), d.awaitSynchronousStandby(t)
		if broken {
			sh(t, d.Cluster, target, "echo 'no_such_setting = 1' >>/srv/pg/postgresql.conf")
		}
		setTimeout(timeout)
		sh(t, d.Cluster, source, "pcs status wait 60")
		r := runOn(t, d.Cluster, source, "pcs", "resource", "switchover", "db-clone", target)
		setTimeout("60s")
		if t.Log(r.Stderr); r.Code != 1 || !strings.Contains(r.Stderr, "is not promoted on any node") {
			t.Fatalf("switchover to %s: status %d, want 1 without a primary", target, r.Code)
		}
		if err := noSwitchoverConstraint(t, d.Cluster, source); err != nil {
			t.Fatal(err)
		}
		return source, target, r.Stderr
	}
	// follow unlocks a node, and runs the commands in the line of the advice that begins with prefix.
	follow := func(advice, prefix, node string) {
		line := regexp.MustCompile(prefix + ".*").FindString(advice)
		if line == "" {
			t.Fatalf("the advice lacks %q", prefix)
		}
		sh(t, d.Cluster, node, "rm /var/lib/pgsql/tmp/PGSQL.lock")
		for _, command := range regexp.MustCompile(`'(pcs [^']+)'`).FindAllStringSubmatch(line, -1) {
			sh(t, d.Cluster, node, command[1])
		}
		if got := primary(); got != node {
			t.Fatalf("after %q, the primary is %s, want %s", line, got, node)
		}
	}

	t.Log("the promotion fails before the agent has locked the target")
	source, target, advice := fail("10ms", false)
	if got := primary(); got != target || !strings.Contains(advice, "Do not remove a PGSQL.lock yet") {
		t.Fatalf("the primary is %s, want %s and the advice to wait for it", got, target)
	}
	d.rejoinOldPrimary(t, source)

	t.Log("the administrator repairs the target")
	source, target, advice = fail("10s", true)
	sh(t, d.Cluster, target, "sed -i /no_such_setting/d /srv/pg/postgresql.conf")
	follow(advice, "To complete the switchover", target)
	d.rejoinOldPrimary(t, source)

	t.Log("the administrator goes back to the old primary")
	source, _, advice = fail("10s", true)
	follow(advice, "To go back", source)
}

// The other nodes promote a standby at once. The agent would retry the demotion forever, and would skip the stop if it got no
// meta attributes.
func TestPostgreSQL_CrashLoopStopsThePrimary(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	d, written := newPostgreSQL(t), 0
	more := func() error {
		written++
		return d.write(written)
	}
	eventually(t, more)
	primary, standby := sh(t, d.Cluster, "node1", "crm_resource --resource vip --locate --quiet"), d.awaitSynchronousStandby(t)
	sh(t, d.Cluster, primary, "pcs status wait 60")
	sh(t, d.Cluster, primary, fmt.Sprintf("truncate --size=%d /run/gpcs/unsettled-starts; %s", crashloop.MaxCrashes, killGpcsd))
	// The server waits for its standbys, which used the virtual IP, until the agent uses force.
	err := wait.Poll(3*stepTimeout, time.Second, func() error {
		if r := runOn(t, d.Cluster, primary, "sh", "-c", "pgrep -ax postgres || ls /srv/pg/postmaster.pid"); r.Code == 0 {
			return errors.New("the old primary has not shut down:\n" + r.Stdout)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, more)
	if err := d.checkRows(standby); err != nil {
		t.Fatal(err)
	}
}
