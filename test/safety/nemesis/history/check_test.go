package history

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const s = time.Second

// validHistory returns a history without violations.
func validHistory() []Event {
	both := map[string]string{"node1": "0.9.0 abc", "node2": "0.9.0 abc"}
	return []Event{
		{Kind: Hold, Node: "node1", Begun: 0, Ended: 4 * s},
		{Kind: Write, Key: "k", Value: "1", Outcome: Acked, Quorate: Quorate, Version: "0.5.0", Begun: 1 * s, Ended: 2 * s},
		{Kind: Add, Value: "x", Outcome: Acked, Quorate: Quorate, Version: "0.6.0", Begun: 2500 * time.Millisecond, Ended: 3 * s},
		{Kind: Fault, Name: "cut", Nodes: []string{"node1"}, Begun: 3 * s, Ended: 6 * s},
		{Kind: Add, Value: "y", Outcome: Refused, Begun: 3 * s, Ended: 4 * s},
		{Kind: Write, Key: "k", Value: "2", Outcome: Unknown, Begun: 3 * s, Ended: 6 * s},
		{Kind: Hold, Node: "node2", Begun: 5 * s, Ended: 9 * s},
		{Kind: Read, Values: map[string]string{"k": "1"}, Outcome: Acked, Quorate: Quorate, Begun: 6 * s, Ended: 7 * s},
		{Kind: Converge, Outcome: Acked, Begun: 7 * s, Ended: 8 * s, Values: map[string]string{"k": "2"}, Set: []string{"x"}, Holds: both},
		{Kind: Remove, Set: []string{"x"}, Outcome: Acked, Begun: 8 * s, Ended: 9 * s},
		{Kind: Converge, Outcome: Acked, Begun: 10 * s, Ended: 11 * s, Values: map[string]string{"k": "2"}, Holds: both},
	}
}

func TestCheck_ValidHistory(t *testing.T) {
	if found := Check(validHistory()); len(found) > 0 {
		t.Errorf("Check() = %q, want no violations", found)
	}
}

// nthEvent returns the event of the given kind with index n, counting from 0.
func nthEvent(events []Event, kind string, n int) *Event {
	for i := range events {
		if events[i].Kind == kind {
			if n--; n < 0 {
				return &events[i]
			}
		}
	}
	panic("no such event")
}

// Each case introduces one violation into the valid history.
func TestCheck_FindsViolations(t *testing.T) {
	for _, c := range []struct {
		name, want string
		harm       func(h []Event) []Event
	}{
		{"address held twice", "node1 and node2 both had the virtual IP, 4.999", func(h []Event) []Event {
			nthEvent(h, Hold, 1).Begun = 3*s + 999*time.Millisecond
			nthEvent(h, Hold, 0).Ended = 5 * s
			return append(h, Event{Kind: DaemonDown, Node: "node1", Begun: 3 * s, Ended: 4*s + 999*time.Millisecond})
		}},
		{"acknowledged addition lost", "LOST: x was acknowledged", func(h []Event) []Event {
			nthEvent(h, Converge, 0).Set = nil
			return h
		}},
		{"lost without a quorum", "LOST: x was acknowledged", func(h []Event) []Event {
			nthEvent(h, Add, 0).Quorate = Inquorate
			nthEvent(h, Converge, 0).Set = nil
			return h
		}},
		{"saved but acknowledged by a quorum", "LOST: x was acknowledged", func(h []Event) []Event {
			nthEvent(h, Converge, 0).Set, nthEvent(h, Converge, 0).Saved = nil, []string{"x"}
			return h
		}},
		{"refused addition applied", "y was refused by", func(h []Event) []Event {
			nthEvent(h, Converge, 0).Set = []string{"x", "y"}
			return h
		}},
		{"acknowledged write lost", "writes and reads of k are not linearizable", func(h []Event) []Event {
			nthEvent(h, Read, 0).Values = map[string]string{"k": ""}
			return h
		}},
		{"lost after a heal only", "writes and reads of k are not linearizable", func(h []Event) []Event {
			nthEvent(h, Converge, 1).Values = map[string]string{"k": "1"}
			return h
		}},
		{"one version for two changes", "both acknowledged as version 0.5.0", func(h []Event) []Event {
			nthEvent(h, Add, 0).Version = "0.5.0"
			return h
		}},
		{"version rolled back", "x was acknowledged as version 0.4.0 after 1 was acknowledged as 0.5.0", func(h []Event) []Event {
			nthEvent(h, Add, 0).Version = "0.4.0"
			return h
		}},
		{"two CIBs", "the nodes hold different CIBs", func(h []Event) []Event {
			nthEvent(h, Converge, 1).Holds = map[string]string{"node1": "0.9.0 abc", "node2": "0.9.0 abd"}
			return h
		}},
		{"no convergence", "the cluster did not converge, 10.000 s to 11.000 s: node2 is not online", func(h []Event) []Event {
			*nthEvent(h, Converge, 1) = Event{Kind: Converge, Outcome: Unknown, Text: "node2 is not online", Begun: 10 * s, Ended: 11 * s}
			return h
		}},
	} {
		found := Check(c.harm(validHistory()))
		if len(found) != 1 && c.name != "one version for two changes" || !strings.Contains(strings.Join(found, "\n"), c.want) {
			t.Errorf("%s: found %q, want %q", c.name, found, c.want)
		}
	}
}

// A change that was acknowledged without quorum may be discarded if it is saved as a lost change.
func TestCheck_InquorateChangeMayBeDiscardedIfSaved(t *testing.T) {
	h := validHistory()
	for i := range h {
		switch e := &h[i]; {
		case e.Kind == Add && e.Outcome == Acked:
			e.Quorate, e.Version = Inquorate, "0.4.0"
		case e.Kind == Converge:
			e.Set, e.Saved = nil, []string{"x"}
		case e.Kind == Read:
			e.Quorate, e.Values = ViewChanged, map[string]string{"k": "another"}
		}
	}
	if found := Check(h); len(found) > 0 {
		t.Errorf("Check() = %q, want no violations", found)
	}
}

// Without fencing, the virtual IP may overlap while the daemon of one of the two nodes is down.
func TestCheck_OverlapWhileDaemonIsDown(t *testing.T) {
	holds := []Event{
		{Kind: Hold, Node: "node1", Begun: 0, Ended: 10 * s},
		{Kind: Hold, Node: "node2", Begun: 4 * s, Ended: 12 * s},
	}
	daemonDown := func(node string, begun, ended time.Duration) Event {
		return Event{Kind: DaemonDown, Node: node, Begun: begun, Ended: ended}
	}
	for _, c := range []struct {
		name    string
		excuses []Event
		want    int
	}{
		{"none", nil, 1},
		{"all of it", []Event{daemonDown("node1", 1*s, 11*s)}, 0},
		{"both, in turn", []Event{daemonDown("node1", 1*s, 7*s), daemonDown("node2", 6*s, 11*s)}, 0},
		{"ends too soon", []Event{daemonDown("node1", 1*s, 9*s)}, 1},
		{"a gap between two", []Event{daemonDown("node1", 1*s, 6*s), daemonDown("node1", 7*s, 11*s)}, 1},
		{"another node", []Event{daemonDown("node3", 1*s, 11*s)}, 1},
	} {
		if found := Check(append(c.excuses, holds...)); len(found) != c.want {
			t.Errorf("%s: Check() = %q, want %d violations", c.name, found, c.want)
		}
	}
}

func TestOlder(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{{"", "0.1.0", true}, {"0.1.0", "", false}, {"0.9.0", "0.10.0", true}, {"1.0.0", "0.9.9", false}, {"0.1.0", "0.1.0", false}} {
		if got := older(c.a, c.b); got != c.want {
			t.Errorf("older(%q, %q) = %v, want %v", c.a, c.b, got, c.want)
		}
	}
}

func TestLoad_ReturnsRecordedEvents(t *testing.T) {
	var file bytes.Buffer
	r := NewRecorder(&file)
	for _, e := range validHistory() {
		r.Add(e)
	}
	got, err := Load(&file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(r.Events(), got); diff != "" {
		t.Errorf("Load() mismatch (-recorded +loaded):\n%s", diff)
	}
}

func TestMarkSurvivors(t *testing.T) {
	byPeer := Event{Kind: Add, Node: "node2", Outcome: Acked, Quorate: Alone}
	readByPeer := Event{Kind: Read, Node: "node2", Outcome: Acked, Quorate: Alone}
	for _, tc := range []struct {
		name   string
		device bool
		later  []Event
		want   string
	}{
		{"the peer stays off", true, nil, Quorate},
		{"the peer gets the vote and is changed", true, []Event{byPeer}, Alone},
		{"only the peer's log shows the change", true, []Event{{Kind: LoneEdit, Node: "node2"}}, Alone},
		{"the peer's change spans the rejoin", true, []Event{{Kind: Add, Node: "node2", Outcome: Acked, Quorate: ViewChanged}}, Quorate},
		{"the peer gets the vote and is only read", true, []Event{readByPeer}, Quorate},
		{"the peer is changed after a rejoin", true, []Event{{Kind: Converge}, byPeer}, Quorate},
		{"the fenced peer is changed", false, []Event{byPeer}, Quorate},
		{"the survivor loses power at once", false, []Event{{Kind: PowerOff, Node: "node1", Begun: minConfirmTime / 2}}, Alone},
		{"the survivor loses power later", false, []Event{{Kind: PowerOff, Node: "node1", Begun: minConfirmTime}}, Quorate},
	} {
		events := append([]Event{{Kind: Setup, QuorumDevice: tc.device, Fencing: true}, {Kind: PowerOff, Node: "node2"},
			{Kind: Add, Node: "node1", Outcome: Acked, Quorate: Alone}}, tc.later...)
		if got := markSurvivors(events)[2].Quorate; got != tc.want {
			t.Errorf("%s: the survivor's change counts as %q, want %q", tc.name, got, tc.want)
		}
	}
}
