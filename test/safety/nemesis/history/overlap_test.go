package history

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// checkFinds fails the test unless Check reports exactly one violation that contains want, or none if want is empty.
func checkFinds(t *testing.T, events []Event, want string) {
	t.Helper()
	got := Check(events)
	if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0], want)) {
		t.Errorf("Check() = %q, want %q", got, want)
	}
}

func TestCheck_Overlaps(t *testing.T) {
	// handover returns events in which node1 is active until the given time, and node2 from 10 s on.
	handover := func(kind string, until time.Duration, more ...Event) []Event {
		return append(more,
			Event{Kind: kind, Node: "node1", Ended: until}, Event{Kind: kind, Node: "node2", Begun: 10 * s, Ended: 60 * s})
	}
	fencing := Event{Kind: Setup, Fencing: true}
	device := Event{Kind: Setup, QuorumDevice: true}
	cut := Event{Kind: Fault, Name: "cut", Begun: 8 * s, Ended: 40 * s}
	standby := Event{Kind: Fault, Name: "standby", Begun: 8 * s, Ended: 40 * s, Orderly: true}
	paused := Event{Kind: DaemonDown, Node: "node1", Begun: 8 * s, Ended: 30 * s}
	earlierCut := Event{Kind: Fault, Name: "cut", Begun: 1 * s, Ended: 2 * s}
	recovered := Event{Kind: Converge, Outcome: Acked, Begun: 2 * s, Ended: 3 * s, Holds: map[string]string{"node1": "x"}}
	const twoIPs, twoWriters = "node1 and node2 both had the virtual IP", "node1 and node2 both had the promoted writer"
	for _, c := range []struct {
		name   string
		events []Event
		want   string
	}{
		{"fencing, IP released in time", handover(Hold, 10*s, fencing, cut), ""},
		{"fencing, writer stopped in time", handover(Tenure, 10*s, fencing, cut), ""},
		{"fencing, IP released late", handover(Hold, 10*s+time.Millisecond, fencing, cut), twoIPs},
		{"fencing, writer stopped late", handover(Tenure, 10*s+time.Millisecond, fencing, cut), twoWriters},
		{"fencing, IP on a paused node", handover(Hold, 20*s, fencing, cut, paused), twoIPs},
		{"fencing, writer on a paused node", handover(Tenure, 20*s, fencing, cut, paused), twoWriters},
		{"fencing, endpoint fails in time", handover(Healthy, 10*s, fencing, cut), ""},
		{"fencing, endpoint fails late", handover(Healthy, 11*s, fencing, cut, paused), "both had the status 200"},
		{"no fencing, IP released late", handover(Hold, 10*s+time.Millisecond, cut), twoIPs},
		{"no fencing, IP on a paused node", handover(Hold, 30*s, cut, paused), ""},
		{"no fencing, IP kept after a pause", handover(Hold, 31*s, cut, paused), twoIPs + ", 30.000 s to 31.000 s"},
		{"no fencing, writer is stopping", handover(Tenure, 12*s, cut), ""},
		{"no fencing, writer stops after a pause", handover(Tenure, 32*s, cut, paused), ""},
		{"quorum device, writer stops after the connect timeout", handover(Tenure, 22*s, device, cut), ""},
		{"quorum device, writer is not stopped", handover(Tenure, 30*s, device, cut), twoWriters},
		{"no fencing, writer is stopped late", handover(Tenure, 22*s, cut), twoWriters},
		{"no fencing, writer is not stopped", handover(Tenure, 30*s, cut), twoWriters},
		{"no fencing, writers overlap in an orderly move", handover(Tenure, 11*s, standby), twoWriters},
		{"no fencing, writers overlap after the recovery", handover(Tenure, 11*s, earlierCut, recovered), twoWriters},
		{"no fencing, IP seen once on a second node", []Event{
			{Kind: Hold, Node: "node1", Ended: 9 * s}, {Kind: Hold, Node: "node2", Begun: 5 * s, Ended: 5 * s},
		}, twoIPs},
	} {
		t.Run(c.name, func(t *testing.T) { checkFinds(t, c.events, c.want) })
	}
}

func TestWriteLog_LineOrderRevealsOverlap(t *testing.T) {
	const twoWriters = "both had the promoted writer"
	for _, c := range []struct{ name, file, want string }{
		{"handover", "a 1 1.000000\na 1 1.020000\nb 2 1.030000\nb 2 1.050000\n", ""},
		{"handover and back", "a 1 1.000000\nb 2 2.000000\na 3 3.000000\n", ""},
		{"interleaved", "a 1 1.000000\nb 2 1.010000\na 1 1.020000\nb 2 1.030000\n", twoWriters},
		{"late write with an old time", "a 1 1.000000\nb 2 5.000000\na 1 1.020000\n", twoWriters},
	} {
		t.Run(c.name, func(t *testing.T) {
			log := NewWriteLog(func(at time.Time) time.Duration { return at.Sub(time.Unix(0, 0)) })
			for part := range slices.Chunk([]byte(c.file), 5) {
				if _, err := log.Write(part); err != nil {
					t.Fatal(err)
				}
			}
			checkFinds(t, append(log.Tenures(), Event{Kind: Setup, Fencing: true}), c.want)
		})
	}
}

func TestWriteLog_WritersSince(t *testing.T) {
	log := NewWriteLog(func(at time.Time) time.Duration { return at.Sub(time.Unix(0, 0)) })
	if _, err := log.Write([]byte("a 1 1.000000\nb 2 2.080000\n")); err != nil {
		t.Fatal(err)
	}
	if got, want := log.WritersSince(2*s+70*time.Millisecond), []string{"b"}; !slices.Equal(got, want) {
		t.Errorf("WritersSince(2.07 s) = %v, want %v", got, want)
	}
	if _, err := log.Write([]byte("garbage\n")); err == nil {
		t.Error("Write(garbage) = nil, want an error")
	}
}

func TestCheck_ChangesOfALoneNode(t *testing.T) {
	// discarded returns events in which node1 alone acknowledges x at 5 s, and x is not in the CIB after the recovery.
	discarded := func(saved []string, more ...Event) []Event {
		return append(more,
			Event{Kind: Add, Node: "node1", Value: "x", Outcome: Acked, Quorate: Alone, Begun: 5 * s, Ended: 6 * s},
			Event{Kind: Converge, Outcome: Acked, Begun: 9 * s, Ended: 10 * s, Saved: saved, Holds: map[string]string{"node1": "x"}})
	}
	off := func(node string, at time.Duration) Event { return Event{Kind: PowerOff, Node: node, Begun: at} }
	together := Event{Kind: Read, Outcome: Acked, Quorate: Quorate, Begun: 3 * s, Ended: 4 * s}
	saved := []string{"x"}
	for _, c := range []struct {
		name   string
		events []Event
		want   string
	}{
		{"the loser's change is saved", discarded(saved, off("node1", 7*s)), ""},
		{"the loser's change is not saved", discarded(nil, off("node1", 7*s)), "LOST: x"},
		{"the survivor's change is discarded", discarded(saved, off("node2", 2*s)), "LOST: x"},
		{"the peer had rejoined before the split", discarded(saved, off("node2", 2*s), together), ""},
	} {
		t.Run(c.name, func(t *testing.T) { checkFinds(t, c.events, c.want) })
	}
}

func TestCheck_ServiceDuringFault(t *testing.T) {
	e := Event{Kind: Service, Name: "power", Nodes: []string{"node1"}, Outcome: Acked}
	checkFinds(t, []Event{e}, "")
	e.Outcome = Unknown
	checkFinds(t, []Event{e}, "service unavailable during fault power on [node1]")
}
