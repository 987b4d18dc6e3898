package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// switchoverResult is the JSON output of "pcs resource switchover".
type switchoverResult struct {
	Succeeded         bool   `json:"succeeded"`
	From              string `json:"from_node"`
	Node              string `json:"node"`
	OutageMS          int    `json:"outage_ms"`
	OldPrimaryRunning bool   `json:"old_primary_running"`
}

// switchOver runs a switchover that must succeed and leave no constraint. It returns the result and the messages.
func switchOver(t *testing.T, c *failover.Cluster, id string, node ...string) (result switchoverResult, messages string) {
	t.Helper()
	r := runOn(t, c, "node1", append([]string{"pcs", "--output-format=json", "--wait=90", "resource", "switchover", id}, node...)...)
	t.Logf("switchover of %s:\n%s", id, r.Stderr)
	err := json.Unmarshal([]byte(r.Stdout), &result)
	if err != nil || r.Code != 0 || !result.Succeeded || result.OutageMS <= 0 || len(node) > 0 && result.Node != node[0] {
		t.Fatalf("switchover of %s to %q: status %d, output %q, %v", id, node, r.Code, r.Stdout, err)
	}
	if err := noSwitchoverConstraint(t, c, "node1"); err != nil {
		t.Fatal(err)
	}
	return result, r.Stderr
}

func noSwitchoverConstraint(t *testing.T, c *failover.Cluster, node string) error {
	if out := sh(t, c, node, "cibadmin --query --scope constraints"); strings.Contains(out, "switchover") {
		return fmt.Errorf("a temporary constraint remains:\n%s", out)
	}
	return nil
}

// expectDemotions waits until the cluster is idle, and checks the number of demotions in the logs of all nodes.
func expectDemotions(t *testing.T, c *failover.Cluster, want int) {
	t.Helper()
	sh(t, c, "node1", "pcs status wait 60")
	got := 0
	for _, node := range c.Nodes() {
		n, _ := strconv.Atoi(sh(t, c, node, "grep 'op=demote ' /var/log/gpcsd.log | grep -c ' rc=' || true"))
		got += n
	}
	if got != want {
		t.Errorf("the nodes ran %d demotions, want %d", got, want)
	}
}

// lateScoresAgent is a promotable agent that updates its score only in monitors, as pgsqlms does. Files in /run control
// it: "stale" suspends the updates, "hang" blocks a promotion, "fail" makes a promotion fail, and "hang-stop" blocks a
// stop.
const lateScoresAgent = `mkdir -p /usr/lib/ocf/resource.d/test && cd /usr/lib/ocf/resource.d/test && cat >Late <<'END' && chmod +x Late
#!/bin/sh
score() { [ -e /run/stale ] || crm_attribute --promotion --update $1; }
case $1 in
meta-data) echo '<resource-agent name="Late"><version>1.1</version><parameters/><actions><action name="monitor" timeout="20s"/>
	<action name="promote" timeout="60s"/><action name="demote" timeout="60s"/></actions></resource-agent>' ;;
start|demote) echo unpromoted >/run/role ;;
stop)
	touch /run/stopping
	while [ -e /run/hang-stop ]; do sleep 0.1; done
	rm -f /run/role ;;
promote)
	touch /run/promoting
	while [ -e /run/hang ]; do sleep 0.1; done
	[ ! -e /run/fail ] || { echo "ocf-exit-reason:the disk is full" >&2; exit 1; }
	echo promoted >/run/role ;;
monitor)
	case $(cat /run/role) in
	promoted) score 10; exit 8 ;;
	unpromoted) score 5 ;;
	*) exit 7 ;;
	esac ;;
esac
END`

// A switchover ends with one primary and without its constraint, whatever happens to the command or the promotion.
func TestSwitchover_SurvivesInterruptionsAndFailures(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	onAll := func(line string) {
		for _, node := range c.Nodes() {
			sh(t, c, node, line)
		}
	}
	awaitScores := func(primary string) {
		t.Helper()
		for _, node := range c.Nodes() {
			want := map[bool]string{true: "value=10", false: "value=5"}[node == primary]
			eventuallyPrints(t, c, node, "crm_attribute --promotion=db --query", want)
		}
		sh(t, c, primary, "pcs status wait 30")
	}
	onAll(lateScoresAgent)
	sh(t, c, "node1", `set -e
pcs property set stonith-enabled=false
pcs resource create db ocf:test:Late op monitor interval=1s role=Promoted op monitor interval=2s role=Unpromoted promotable --disabled
pcs constraint location db-clone rule id=first role=Promoted score=-INFINITY '#uname ne node1'
pcs resource create ip ocf:pacemaker:Dummy --group clients meta resource-stickiness=1
pcs constraint colocation add clients with Promoted db-clone
pcs resource enable db-clone`) // only now, or another node could be promoted and demoted first
	awaitScores("node1")
	sh(t, c, "node1", "pcs constraint delete first")

	plan := sh(t, c, "node1", "pcs plan -- resource switchover db-clone node2")
	if t.Log(plan); !strings.Contains(plan, "node2") || !strings.Contains(plan, "Then:") {
		t.Errorf("plan:\n%s\nwant a move to node2, and then the restart of the old primary", plan)
	}
	t.Log("the agent is unknown, so the promotion waits for the stop, even in a new transition")
	sh(t, c, "node1", "touch /run/hang-stop; pcs resource switchover db-clone node2 >/run/out 2>&1 &")
	eventuallyPrints(t, c, "node1", "ls /run", "stopping")
	sh(t, c, "node1", "pcs resource create marker ocf:pacemaker:Dummy && pcs constraint location marker avoids node1")
	eventuallyPrints(t, c, "node1", "crm_resource --locate --resource marker", "is running on")
	if strings.Contains(sh(t, c, "node2", "ls /run"), "promoting") {
		t.Error("node2 was promoted before the old primary had stopped")
	}
	sh(t, c, "node1", "rm /run/hang-stop")
	eventuallyPrints(t, c, "node1", "cat /run/out", "The instance on node1 is running unpromoted")
	awaitScores("node2")
	expectDemotions(t, c, 1)

	t.Log("the command is killed before the agent has updated its scores")
	onAll("touch /run/stale")
	sh(t, c, "node1", "pcs resource switchover db-clone node3 >/run/out 2>&1 & echo $! >/run/pid")
	eventuallyPrints(t, c, "node1", "cat /run/out", "Waiting until it stays")
	sh(t, c, "node1", "kill -9 $(cat /run/pid)")
	if r := runOn(t, c, "node1", "pcs", "resource", "switchover", "db"); !strings.Contains(r.Stderr, "another switchover") {
		t.Errorf("second switchover: status %d, want a refusal:\n%s", r.Code, r.Stderr)
	}
	onAll("rm /run/stale")
	eventually(t, func() error { return noSwitchoverConstraint(t, c, "node1") })
	awaitScores("node3")
	expectDemotions(t, c, 2)
	if r := runOn(t, c, "node1", "pcs", "undo", "--yes"); !strings.Contains(r.Stderr, "made no lasting") {
		t.Errorf("undo: status %d, want a refusal:\n%s%s", r.Code, r.Stdout, r.Stderr)
	}

	t.Log("the promotion fails")
	onAll("touch /run/stale")
	sh(t, c, "node1", "touch /run/fail")
	r := runOn(t, c, "node1", "pcs", "resource", "switchover", "db-clone", "node1")
	// If the constraints end before the failed instance has stopped, the scheduler moves that instance to node3. Like
	// Pacemaker's, it does not promote a failed instance in the same transition, so it promotes node2.
	primary := "node3"
	if sh(t, c, "node2", "cat /run/role") == "promoted" {
		primary = "node2"
	}
	if r.Code != 1 || !strings.Contains(r.Stderr, "is promoted on "+primary) || !strings.Contains(r.Stderr, "the disk is full") {
		t.Errorf("status %d, want 1 with the primary %s and the agent's reason:\n%s", r.Code, primary, r.Stderr)
	}
	if err := noSwitchoverConstraint(t, c, "node1"); err != nil {
		t.Error(err)
	}
	sh(t, c, "node1", "rm /run/fail && pcs resource cleanup db-clone && pcs status wait 30") // the scores still favor node3
	onAll("rm -f /run/stale /run/promoting")
	awaitScores("node3")

	t.Log("the target, which runs the command, loses power during the promotion")
	sh(t, c, "node1", "touch /run/hang; pcs resource switchover db-clone node1 >/run/out 2>&1 &")
	eventuallyPrints(t, c, "node1", "ls /run", "promoting")
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { return noSwitchoverConstraint(t, c, "node2") })
	eventually(t, func() error {
		const readRole = "cat /run/role || echo stopped" // the old primary, node3, has to start again
		roles := []string{sh(t, c, "node2", readRole), sh(t, c, "node3", readRole)}
		if !slices.Contains(roles, "promoted") || !slices.Contains(roles, "unpromoted") {
			return fmt.Errorf("the roles of node2 and node3 are %q, want one primary and one replica", roles)
		}
		return nil
	})
}

// If the agent never updates its scores, the constraint must stay. The next switchover removes it.
func TestSwitchover_AgentKeepsItsScores(t *testing.T) {
	tier.Full(t) // waits for the agent's timeout of two minutes
	c := newCluster(t, 2)
	for node, score := range map[string]string{"node1": "10", "node2": "5"} {
		sh(t, c, node, lateScoresAgent)
		sh(t, c, node, "touch /run/stale && crm_attribute --lifetime reboot --name master-db --update "+score)
	}
	sh(t, c, "node1", `pcs property set stonith-enabled=false && pcs resource create db ocf:test:Late \
	op monitor interval=1s role=Promoted op monitor interval=2s role=Unpromoted promotable && pcs status wait 30`)
	const remedy = "run 'pcs resource switchover db-clone node1'"
	sh(t, c, "node1", "touch /run/out; pcs resource switchover db-clone >/run/out 2>&1 &")
	err := wait.Poll(5*time.Minute, time.Second, func() error {
		if out := sh(t, c, "node1", "cat /run/out"); !strings.Contains(out, remedy) {
			return fmt.Errorf("the command has printed %q, want %q", out, remedy)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes() {
		eventuallyPrints(t, c, node, "pcs status", remedy)
	}
	t.Log(sh(t, c, "node2", "pcs status"))
	expectDemotions(t, c, 1)
	switchOver(t, c, "db-clone", "node1")
	eventually(t, func() error {
		if status := sh(t, c, "node2", "pcs status"); strings.Contains(status, "switchover") {
			return fmt.Errorf("the warning remains:\n%s", status)
		}
		return nil
	})
	expectDemotions(t, c, 2)
}
