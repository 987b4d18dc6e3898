package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"gpcs/internal/history"
	"gpcs/test/failover"
	"gpcs/test/tier"
)

// Any node can show the history: who changed what and why, which node was lost, which resources moved as a result, and
// their downtime. A change can be undone.
func TestHistory_RecordsChangesAndFailover(t *testing.T) {
	fastTier(t)
	c := newCluster(t, 3)
	must(t, c, "node1", "pcs", "resource", "create", "vip", "ocf:heartbeat:IPaddr2", "ip=192.168.1.100", "--reason", "new web site")
	must(t, c, "node1", "pcs", "status", "wait", "30") // otherwise one transition may cover both changes
	must(t, c, "node1", "pcs", "stonith", "create", "spare", "fence_ipmilan", "ip=192.168.2.99", "username=admin", "password=tr0ub4dor", "--force")
	must(t, c, "node1", "pcs", "status", "wait", "30")
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		out := must(t, c, "node3", "pcs", "history")
		for _, want := range []string{`root on node1: pcs resource create vip .*\s+c\d+\n\s+"new web site"\n\s+vip started on node1`,
			`node1 was lost \(silent for \d\.\d s\)\s+v\d+\n\s+vip moved to node[23], down for [12]\.\d s`} {
			if !regexp.MustCompile(want).MatchString(out) {
				return fmt.Errorf("no %s in\n%s", want, out)
			}
		}
		return nil
	})
	must(t, c, "node2", "pcs", "resource", "refresh", "vip", "--reason", "probe again")
	must(t, c, "node2", "pcs", "status", "wait", "30") // until the probe has finished, vip is shown as stopped
	must(t, c, "node2", "pcs", "property", "set", "maintenance-mode=true")
	for _, q := range []struct{ command, want string }{
		{"pcs why vip", "moved from node1, which was lost (v"},
		{"pcs blame vip", "pcs resource create vip"},
		{"pcs at c4 status", "Online: [ node1 node2 node3 ]"}, // c1 and c2 can precede the nodes' joins
		{"pcs history --kind command", "pcs resource refresh vip"},
		{"pcs history --kind command", "probe again"},
		{"PCS_AUTO_COMPLETE=1 COMP_WORDS='pcs undo c' COMP_LENGTHS='3 4 1' COMP_CWORD=2 pcs", "c3\nc2"},
		{"pcs undo --yes", "property maintenance-mode=true"},
		{"pcs history --output-format=json --kind view", `"gone":["node1"]`},
		{"pcs history --verify", "None was altered"},
	} {
		if out := sh(t, c, "node2", q.command); !strings.Contains(out, q.want) {
			t.Errorf("%s does not print %q:\n%s", q.command, q.want, out)
		}
	}
	if out := sh(t, c, "node2", "pcs property"); strings.Contains(out, "maintenance-mode") {
		t.Errorf("maintenance-mode is still set after the undo:\n%s", out)
	}
	if out := sh(t, c, "node2", "grep -rl tr0ub4dor /var/lib/gpcs/history/*.jsonl || true"); out != "" {
		t.Errorf("a password appears in %s", out)
	}
}

// The downtime in the history matches the outage that a client measured.
func TestHistory_DowntimeMatchesClient(t *testing.T) {
	tier.Slow(t) // runs alone, because it compares two durations
	c := newTutorialCluster(t, 3)
	k, err := c.KillActive(stepTimeout)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		var h history.History
		if err := json.Unmarshal([]byte(must(t, c, k.Successor, "pcs", "history", "--output-format=json")), &h); err != nil {
			return err
		}
		list := h.Outages("web_server")
		if len(list) == 0 || list[len(list)-1].To == 0 {
			return errors.New("the history has no completed outage of web_server")
		}
		last := list[len(list)-1]
		recorded, saw := last.Length(0), k.Outage.Gap().Milliseconds()
		t.Logf("down for %d ms, the client saw %d ms: began %d ms later, ended %d ms later", recorded, saw,
			k.Outage.Last.End.UnixMilli()-last.From, k.Outage.First.End.UnixMilli()-last.To)
		if recorded < saw-100 || recorded > saw+100 {
			return fmt.Errorf("the history has a downtime of %d ms, but the client saw %d ms", recorded, saw)
		}
		return nil
	})
}

// The cluster never waits for the history, even if its disk is full or hangs.
func TestHistory_BadDiskBlocksNothing(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	var usual time.Duration
	var survivor string
	for _, fault := range []struct{ disk, do string }{
		{"good", "true"},
		{"full", failover.HistoryFull},
		{"dead", failover.HistoryDead},
	} {
		for _, node := range c.Nodes() {
			sh(t, c, node, fault.do)
		}
		k, err := c.KillActive(stepTimeout)
		if err != nil {
			t.Fatalf("%s disk: %v", fault.disk, err)
		}
		survivor = k.Successor
		gap := k.Outage.Gap()
		t.Logf("%s disk: the site was down for %d ms", fault.disk, gap.Milliseconds())
		if fault.disk == "full" {
			must(t, c, survivor, "pcs", "property", "set", "batch-limit=7")
			if r := runOn(t, c, survivor, "pcs", "undo", "--yes"); r.Code != 1 || !strings.Contains(r.Stderr, "history is not up to date") {
				t.Errorf("pcs undo after a change that the history lacks: %+v, want a refusal", r)
			}
		}
		if usual == 0 {
			usual = gap
		} else if gap > usual+2*time.Second {
			t.Errorf("the site was down for %v with a %s history disk, and for %v with a good one", gap, fault.disk, usual)
		}
		must(t, c, k.Successor, "pcs", "resource", "create", fault.disk, "ocf:heartbeat:Dummy", "--wait=20")
		if err := c.Boot(k.Victim); err != nil {
			t.Fatal(err)
		}
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
	}
	begin := time.Now()
	if r, err := c.Do(survivor, "pcs", "history"); err != nil || r.Code != 1 ||
		!strings.Contains(r.Stderr, "the disk is not responding") || time.Since(begin) > stepTimeout {
		t.Errorf("pcs history on a dead disk, after %v: %+v, %v", time.Since(begin), r, err)
	}
	if output := must(t, c, survivor, "pcs", "why", "web_server"); !strings.Contains(output, "cannot determine when this state began") {
		t.Errorf("pcs why on a dead disk:\n%s", output)
	}
	must(t, c, survivor, "pcs", "cluster", "stop", "--force")
}

// After a partition heals, each node has the events that the other partition recorded.
func TestHistory_MergesAfterPartition(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	if _, err := c.Cut("node3"); err != nil {
		t.Fatal(err)
	}
	must(t, c, "node1", "pcs", "resource", "create", "a", "ocf:heartbeat:Dummy", "--reason", "while node3 was down")
	eventually(t, func() error { // succeeds once node3 has formed a one-node view
		if r := runOn(t, c, "node3", "pcs", "property", "set", "batch-limit=7"); r.Code != 0 {
			return errors.New(r.Stderr)
		}
		return nil
	})
	if err := c.Heal("node3"); err != nil {
		t.Fatal(err)
	}
	const list = "pcs history --output-format=json | tr ',' '\\n' | grep -o '\"id\":.*' | sort -u"
	eventually(t, func() error {
		want := sh(t, c, "node1", list)
		for _, node := range []string{"node2", "node3"} {
			if got := sh(t, c, node, list); got != want {
				return fmt.Errorf("node1 has the events\n%s\n%s has\n%s", want, node, got)
			}
		}
		if out := sh(t, c, "node1", "pcs history"); !strings.Contains(out, "batch-limit=7") || !strings.Contains(out, "discarded: overwritten") {
			return fmt.Errorf("the change that node3 made alone is not shown as discarded:\n%s", out)
		}
		return nil
	})
	if out := sh(t, c, "node3", "pcs history"); !strings.Contains(out, "while node3 was down") {
		t.Errorf("the history of node3 lacks the majority's change:\n%s", out)
	}
}

// A node that reboots between its change and the rejoin must still mark the change as discarded.
func TestHistory_MarksChangeDiscardedAfterReboot(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	must(t, c, "node1", "pcs", "resource", "create", "a", "ocf:heartbeat:Dummy", "meta", "priority=1", "--wait")
	if _, err := c.Cut("node3"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { // succeeds once node3 has formed a one-node view
		_, err := c.Sh("node3", "pcs resource meta a priority=2")
		return err
	})
	sh(t, c, "node3", "pcs history | grep priority=2")
	if _, err := c.Kill("node3"); err != nil {
		t.Fatal(err)
	}
	if err := c.Boot("node3"); err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes() {
		eventually(t, func() error {
			if out := runOn(t, c, node, "pcs", "history").Stdout; !strings.Contains(out, "discarded: overwritten") {
				return fmt.Errorf("%s does not show node3's change as discarded:\n%s", node, out)
			}
			return nil
		})
		if out := must(t, c, node, "pcs", "blame", "a"); strings.Contains(out, "not recorded") {
			t.Errorf("pcs blame on %s does not find the change that set priority=1:\n%s", node, out)
		}
	}
}

// A member that was down can show and restore the configurations that it missed.
func TestHistory_ReplicatesMissedConfigurations(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	must(t, c, "node2", "pcs", "cluster", "stop")
	must(t, c, "node1", "pcs", "resource", "create", "a", "ocf:heartbeat:Dummy")
	must(t, c, "node1", "pcs", "resource", "meta", "a", "priority=5")
	must(t, c, "node1", "pcs", "resource", "meta", "a", "priority=6")
	must(t, c, "node2", "pcs", "cluster", "start", "--wait")
	eventually(t, func() error {
		out := sh(t, c, "node2", "pcs at $(pcs history | awk '/priority=5/ { print $NF }') resource config a 2>&1 || true")
		if !strings.Contains(out, "priority=5") {
			return fmt.Errorf("node2 lacks a configuration from its downtime: %s", out)
		}
		return nil
	})
	must(t, c, "node2", "pcs", "undo", "--yes")
	if out := sh(t, c, "node1", "pcs resource config a"); !strings.Contains(out, "priority=5") {
		t.Errorf("after the undo:\n%s", out)
	}
	const config = "cibadmin --query --scope configuration"
	before := sh(t, c, "node1", config)
	must(t, c, "node1", "pcs", "resource", "delete", "a") // this stops the resource first, in a separate change
	must(t, c, "node1", "pcs", "undo", "--yes")
	if now := sh(t, c, "node1", config); now != before {
		t.Errorf("undoing the deletion did not restore the configuration:\n%s", now)
	}
}

// The cluster rolls back a change that is not confirmed in time. It does so even if the DC that received the command
// dies, or if all nodes were stopped in the meantime.
func TestApply_RollsBackUnconfirmedChanges(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	must(t, c, "node1", "pcs", "resource", "create", "a", "ocf:heartbeat:Dummy")
	config := func(node string) string { return sh(t, c, node, "cibadmin --query --scope configuration") }
	gone := func(node, want string) {
		t.Helper()
		eventually(t, func() error {
			if got := config(node); got != want {
				return fmt.Errorf("the configuration was not rolled back:\n%s", got)
			}
			return nil
		})
	}

	must(t, c, "node1", "pcs", "apply", "--confirm-within", "5s", "--", "resource", "meta", "a", "priority=5")
	if out := sh(t, c, "node2", "pcs status"); !strings.Contains(out, "(pcs resource meta a priority=5) will be rolled back at ") {
		t.Errorf("the status does not show the pending rollback:\n%s", out)
	}
	if out := sh(t, c, "node2", "pcs apply --confirm-within 1min -- resource meta a priority=6 2>&1 || true"); !strings.Contains(out, "is awaiting confirmation") {
		t.Errorf("a second unconfirmed change was not refused: %s", out)
	}
	must(t, c, "node3", "pcs", "apply", "--confirm")

	before := config("node1")
	must(t, c, "node1", "pcs", "apply", "--confirm-within", "5s", "--", "resource", "delete", "a") // this makes several changes
	gone("node2", before)
	must(t, c, "node1", "pcs", "apply", "--confirm-within", "5s", "--", "undo", "--yes")
	gone("node2", before)
	must(t, c, "node1", "pcs", "apply", "--confirm-within", "20s", "--", "resource", "disable", "a")
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait")
	if config("node1") == before {
		t.Error("the change was rolled back before its deadline")
	}
	gone("node3", before)

	dc := strings.TrimSpace(sh(t, c, "node1", "crmadmin -D | awk '{print $NF}'"))
	other := map[string]string{"node1": "node2", "node2": "node3", "node3": "node1"}[dc]
	must(t, c, dc, "pcs", "apply", "--confirm-within=5s", "--", "resource", "disable", "a")
	if _, err := c.Kill(dc); err != nil {
		t.Fatal(err)
	}
	gone(other, before)
	if out := sh(t, c, other, "pcs history"); !strings.Contains(out, "not confirmed by") {
		t.Errorf("the history lacks the reason for the rollback:\n%s", out)
	}

	must(t, c, other, "pcs", "apply", "--confirm-within", "5s", "--", "resource", "create", "b", "ocf:heartbeat:Dummy")
	must(t, c, other, "pcs", "constraint", "location", "b", "prefers", other)
	eventually(t, func() error {
		if out := sh(t, c, other, "pcs status"); !strings.Contains(out, "could not roll it back") || !strings.Contains(out, "by root uses b (location") {
			return fmt.Errorf("the status does not show what blocks the rollback:\n%s", out)
		}
		return nil
	})
	must(t, c, other, "pcs", "resource", "config", "b")
	must(t, c, other, "pcs", "apply", "--confirm")
	if out := sh(t, c, other, "pcs status"); strings.Contains(out, "could not roll it back") {
		t.Errorf("the status still shows the failed rollback:\n%s", out)
	}
}

// pcs history --follow prints events as they happen, as text and as JSON, also across a restart of cluster services.
func TestHistory_Follow(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	const dir = "/tmp" // on the node
	pids := sh(t, c, "node1", "cd "+dir+"; pcs history --follow >text 2>&1 & echo $!; cd "+dir+
		"; pcs history --follow --kind view --output-format=json >json 2>&1 & echo $!")
	defer func() { sh(t, c, "node1", "kill "+strings.Join(strings.Fields(pids), " ")) }()
	must(t, c, "node2", "pcs", "resource", "create", "a", "ocf:heartbeat:Dummy")
	if _, err := c.Cut("node3"); err != nil {
		t.Fatal(err)
	}
	seen := func(file string, texts ...string) {
		t.Helper()
		eventually(t, func() error {
			out := sh(t, c, "node1", "cat "+dir+"/"+file)
			for _, want := range texts {
				if !strings.Contains(out, want) {
					return fmt.Errorf("%s has no %q:\n%s", file, want, out)
				}
			}
			return nil
		})
	}
	seen("text", "root on node2: pcs resource create a ocf:heartbeat:Dummy", "node3 was lost")
	seen("json", `"gone":["node3"]`)
	if err := c.Heal("node3"); err != nil {
		t.Fatal(err)
	}
	seen("json", `"came":["node3"]`)
	must(t, c, "node1", "pcs", "cluster", "stop")
	must(t, c, "node2", "pcs", "resource", "disable", "a", "--reason", "while node1 was down")
	must(t, c, "node1", "pcs", "cluster", "start", "--wait")
	must(t, c, "node2", "pcs", "resource", "enable", "a")
	seen("text", "pcs resource enable a", "pcs resource disable a")
	t.Log(sh(t, c, "node1", "cat "+dir+"/text"))
}
