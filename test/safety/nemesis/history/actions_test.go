package history

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestParseAgentLog(t *testing.T) {
	since := func(t time.Time) time.Duration { return t.Sub(time.Unix(100, 0)) }
	got, err := ParseAgentLog("a failure 101.500000\na demotion 102.000250\n", since)
	want := []Event{{Kind: Failure, Node: "a", Begun: at(1.5)}, {Kind: Action, Name: Demotion, Node: "a", Begun: 2*s + 250_000}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("ParseAgentLog() returned error %v and a different result (-want +got):\n%s", err, diff)
	}
	if _, err := ParseAgentLog("a stop\n", since); err == nil {
		t.Error("ParseAgentLog() accepted a line without a time")
	}
}

func TestCheck_RequiresTakeover(t *testing.T) {
	fenced := Event{Kind: Setup, Fencing: true, RequiresTakeover: true}
	unfenced := Event{Kind: Setup, RequiresTakeover: true}
	cut, standby := fault(Isolates, "a", 10, 40), Event{Kind: Fault, Orderly: true, Begun: 10 * s}
	first := Event{Kind: Tenure, Node: "a", Ended: 18 * s}
	second := func(node string) Event { return Event{Kind: Tenure, Node: node, Begun: 20 * s, Ended: 50 * s} }
	const noTakeover, noFencing = "recovery was not tested", "fencing was not tested"
	for _, c := range []struct {
		name   string
		events []Event
		want   string
	}{
		{"fenced and taken over", []Event{fenced, first, cut, action(Fencing, "a", 18), second("b")}, ""},
		{"reset and taken over", []Event{fenced, first, cut, off("a", 18), second("b")}, ""},
		{"taken over without fencing", []Event{unfenced, first, cut, second("b")}, ""},
		{"only a power loss", []Event{fenced, first, fault(CutsPower, "a", 17, 40), off("a", 18), second("b")}, noFencing},
		{"restarted on the same node", []Event{unfenced, first, cut, second("a")}, noTakeover},
		{"moved by a command", []Event{unfenced, first, standby, second("b")}, noTakeover},
		{"selected faults", []Event{{Kind: Setup, Fencing: true}, first}, ""},
	} {
		t.Run(c.name, func(t *testing.T) { checkFinds(t, c.events, c.want) })
	}
}
