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
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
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
