package compare

import (
	"os"
	"strings"
	"testing"

	"gpcs/test/twin/sequence"
)

func TestRules_MatchThePage(t *testing.T) {
	page, err := os.ReadFile("../../../docs/differences.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Differences that the twin test accepts")
	section, _, _ = strings.Cut(section, "\n## ")
	if rows, listed := strings.Count(section, "\n| `"), len(Rules(section)); rows != len(allRules) || listed != len(allRules) {
		t.Errorf("the page has %d rows, of which %d name a rule; want %d of each", rows, listed, len(allRules))
	}
	if rules := Rules("the text mentions `remote-node-entry`"); len(rules) != 0 {
		t.Errorf("a page without rows enables %d rules, want none", len(rules))
	}
}

func TestRules_AreNarrow(t *testing.T) {
	facts := Facts{
		{Calls, "db@node1"}: "start@node1=0()", {Probes, "db@node2"}: "probed",
		{Placement, "db@node3"}: "started", {Resource, "db"}: "Started node3", {Resource, "node3"}: "Started managed node1",
	}
	disconnected := Facts{{Calls, "db@node1"}: "start@node1=0()", {Placement, "db@node3"}: "started", {Resource, "node3"}: "Stopped managed"}
	const move = "pcs resource move-with-constraint db node1"
	for _, test := range []struct {
		command string
		d       Difference
		want    string
	}{
		{"", Difference{Key{Configuration, "/nodes/node[node3]"}, "", "<type=remote uname=node3>"}, "remote-node-entry"},
		{"", Difference{Key{Configuration, "/nodes/node[node3]"}, "<type=remote uname=node3>", ""}, ""},
		{"pcs resource cleanup", Difference{Key{Probes, "db@node1"}, "", "probed"}, "probe-after-cleanup"},
		{"pcs resource cleanup", Difference{Key{Probes, "db@node1"}, "probed", ""}, ""},
		{"pcs resource cleanup", Difference{Key{Probes, "db@node2"}, "", "probed"}, ""},
		{"pcs resource enable db", Difference{Key{Probes, "db@node1"}, "", "probed"}, ""},
		{"", Difference{Key{Notifications, "db@node2: post-start on node1"}, "", "received"}, "post-notification"},
		{"", Difference{Key{Notifications, "db@node2: post-start on node1"}, "received", ""}, ""},
		{"", Difference{Key{Notifications, "db@node2: post-stop on node1"}, "", "received"}, ""},
		{"", Difference{Key{Notifications, "db@node1: pre-start on node2"}, "", "received"}, "announced-start-not-needed"},
		{"", Difference{Key{Notifications, "db@node1: pre-start on node3"}, "", "received"}, ""},
		{move, Difference{Key{ExitStatus, ""}, "1", "0"}, "move-to-current-node"},
		{move, Difference{Key{Placement, "db@node1"}, "started", ""}, ""},
		{"pcs resource move db node1", Difference{Key{ExitStatus, ""}, "1", "0"}, ""},
		{"", Difference{Key{Node, "node3"}, "", "online"}, "connection-with-unmanaged-resource"},
		{"", Difference{Key{Node, "node2"}, "", "online"}, ""},
		{"", Difference{Key{Fenced, ""}, "", "node3"}, ""},
	} {
		s := &step{Step: sequence.Step{Argv: strings.Fields(test.command)}, seq: sequence.Sequence{Remote: "node3"},
			real: disconnected, gpcs: facts, realOutput: "Requested item already exists"}
		got := ""
		for _, rule := range allRules {
			if rule.accepts(s, test.d) {
				got += rule.Name
			}
		}
		if got != test.want {
			t.Errorf("after %q, %v\nis accepted by %q, want %q", test.command, test.d, got, test.want)
		}
	}
}

func TestRules_StopAfterNodeLeft(t *testing.T) {
	for _, test := range []struct {
		db, vmCalls string // the state of the resource that stays on node1, and what gpcs does to its dependent
		key         Key
		want        bool
	}{
		{"Promoted", "start@node2=0(), stop@node2=0()", Key{Placement, "vm@node2"}, true},
		{"Promoted", "start@node2=0(), stop@node2=0()", Key{Placement, "job@node2"}, false},
		{"Promoted managed", "start@node2=0(), stop@node2=0()", Key{Placement, "vm@node2"}, false},
		{"Promoted", "start@node2=0(), stop@node2=0(), start@node2=0()", Key{Calls, "vm@node2"}, false},
	} {
		s := &step{
			Step: sequence.Step{Kind: sequence.StopNode, Node: "node1"},
			real: Facts{{Placement, "db@node1"}: "promoted", {Calls, "vm@node2"}: "start@node2=0()"},
			gpcs: Facts{{Resource, "db"}: test.db, {Calls, "vm@node2"}: test.vmCalls},
		}
		if got := isStopAfterNodeLeft(s, Difference{Key: test.key}); got != test.want {
			t.Errorf("isStopAfterNodeLeft(%+v) = %t", test, got)
		}
	}
}

func TestRules_LeftInMaintenance(t *testing.T) {
	s := &step{Step: sequence.Step{Kind: sequence.StopNode, Node: "node1"}, real: Facts{{Placement, "db@node1"}: "started"}}
	for resource, want := range map[string]bool{"db": true, "job": false} {
		d := Difference{Key{Resource, resource}, "Stopped", "Started node1"}
		if got := isLeftInMaintenance(s, d); got != want {
			t.Errorf("isLeftInMaintenance(%v) = %t, want %t", d, got, want)
		}
	}
}
