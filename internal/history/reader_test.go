package history

import (
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
)

// A change counts as reverted after an undo, and no longer does once that undo is undone.
func TestReverted_FollowsUndoOfUndo(t *testing.T) {
	change := func(id, command string) Record {
		return Record{ID: id, Kind: Change, Edit: &Edit{User: "amy", Command: command, Parts: []Part{{Path: "/x"}}}}
	}
	h := History{Records: []Record{change("c4.aaaa", "pcs node standby n1"), change("c5.bbbb", "pcs undo c4 --yes"), change("c6.cccc", "pcs node standby n2")}}
	for _, c := range []struct{ id, command, want string }{
		{"", "", "c4.aaaa"}, {"c7.dddd", "pcs undo 5", "c5.bbbb"}, {"c8.eeee", "pcs undo", "c4.aaaa c7.dddd"},
	} {
		if c.id != "" {
			h.Records = append(h.Records, change(c.id, c.command))
		}
		gone, list := h.Reverted(), ""
		for _, r := range h.Records {
			if gone[r.ID] {
				list += " " + r.ID
			}
		}
		if strings.TrimSpace(list) != c.want {
			t.Errorf("after %q: reverted changes =%s, want %s", c.command, list, c.want)
		}
	}
}

// Records do not reveal resources that ACLs hide from the user.
func TestVisibleTo_HidesResources(t *testing.T) {
	sees := func(id string) bool { return id == "web" }
	for _, c := range []struct {
		name string
		r    Record
		text string // empty if the record is hidden from the user
	}{
		{"action of a visible resource", Record{Kind: Action, Text: "start web on n1", Result: &Result{Resource: "web:1"}}, "start web on n1"},
		{"action of a hidden resource", Record{Kind: Action, Text: "start db on n1", Result: &Result{Resource: "db"}}, ""},
		{"decisions", Record{Kind: Transition, Text: "stop db on n1, start web on n1", Decision: &Decision{Trigger: "attribute fail-count-db",
			Moves: []Move{{Resource: "db", Change: "stop", From: "n1"}, {Resource: "web", Change: "start", To: "n1", Why: "db stop"}}}}, "start web on n1"},
		{"decisions about a hidden resource",
			Record{Kind: Transition, Text: "stop db on n1",
				Decision: &Decision{Moves: []Move{{Resource: "db", Change: "stop", From: "n1"}}}}, ""},
		{"replication of a hidden database", Record{Kind: Replication, ReplicationDetails: &ReplicationDetails{Database: "db"}}, ""},
		{"replication with a log line", Record{Kind: Replication, Node: "n1", Text: "FATAL: secret",
			ReplicationDetails: &ReplicationDetails{Database: "web", InstanceState: postgresql.Stuck}}, "web on n1 " + postgresql.Stuck.Phrase()},
		{"incident", Record{Kind: Incident, Text: "db failed"}, ""},
		{"kind of a later release", Record{Kind: "backup", Text: "db was saved", Result: &Result{}}, ""},
		{"refused login", Record{Kind: Command, Edit: &Edit{User: "carol", Command: "login refused"}}, "carol: " + hiddenRequest},
		{"view", Record{Kind: View, Text: "n1 joined", Members: &Members{}}, "n1 joined"},
		{"fencing", Record{Kind: Fencing, Text: "x", Fence: &Fence{Target: "n1", Act: "off", State: "success", Device: "bmc"}}, "n1 was fenced (off)"},
	} {
		c.r.Cause = []string{"xn1.db_asyncmon_0.17"}
		got, ok := c.r.VisibleTo(sees)
		if ok && strings.Contains(string(got.Line()), "db") {
			t.Errorf("%s: the record names the hidden resource: %s", c.name, got.Line())
		}
		if ok != (c.text != "") || ok && got.Text != c.text {
			t.Errorf("%s: visible = %v with text %q, want text %q", c.name, ok, got.Text, c.text)
		}
	}
}

// "pcs resource move" adds a constraint and removes it again. Neither of the two changes is left to undo.
func TestReverted_IncludesChangesThatCancelOut(t *testing.T) {
	add, remove := Part{Path: "/x", New: "<x/>"}, Part{Path: "/x", Old: "<x/>"}
	change := func(id, command string, part Part) Record {
		return Record{ID: id, Kind: Change, Edit: &Edit{User: "amy", Command: command, Parts: []Part{part}}}
	}
	const move = "pcs resource move web"
	h := History{Records: []Record{
		change("c1", move, add), change("c2", move, remove),
		change("c3", move, add), // a second move that has not finished
		change("c4", "pcs resource clear web", remove),
	}}
	got := h.Reverted()
	for id, want := range map[string]bool{"c1": true, "c2": true, "c3": false, "c4": false} {
		if got[id] != want {
			t.Errorf("Reverted()[%s] = %t, want %t", id, got[id], want)
		}
	}
}
