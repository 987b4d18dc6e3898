package history

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/test/safety/oracle"
)

const s = time.Second

// newHistory returns a history of the fenced nodes a and b. setup holds the fields that nemesis adds to the first event.
func newHistory(setup Event, parts ...[]Event) []Event {
	setup.Event = oracle.Event{Kind: oracle.Setup, Cluster: &oracle.Cluster{Members: []string{"a", "b"}, Fencing: true, Tolerated: 5 * s}}
	return slices.Concat([]Event{setup}, plain(oracle.Event{Kind: oracle.Config, Resources: Resources}), slices.Concat(parts...))
}

func plain(events ...oracle.Event) (result []Event) {
	for _, e := range events {
		result = append(result, Event{Event: e})
	}
	return result
}

func checkFinds(t *testing.T, events []Event, want oracle.Rule) {
	t.Helper()
	found := Check(events).Violations
	if want == "" && len(found) > 0 || want != "" && (len(found) != 1 || found[0].Rule != want) {
		t.Errorf("Check() = %v, want %q", found, want)
	}
}

var rest = plain(oracle.Event{At: 100 * s, Kind: oracle.Rest})

func powerOff(node, name string, at time.Duration) []Event {
	return plain(oracle.Event{At: at, Kind: oracle.PowerOff, Node: node, Name: name})
}

func TestCheck_AgentLog(t *testing.T) {
	const start = "a start 1.000000\nb start 1.000000\n"
	running := plain(oracle.Event{At: s, Kind: oracle.Cause, Scope: oracle.Scope{Everything: true}},
		oracle.Event{At: s, Kind: oracle.Active, Node: "a", Resource: Writer}, oracle.Event{At: 2 * s, Kind: oracle.Rest})
	for log, want := range map[string]oracle.Rule{
		"b stop 4.000000\n": oracle.NeedlessStop,
		"b failure 3.000000\nb stop 4.000000\nb start 5.000000\n":           "",
		"b failure 3.000000\na stop 4.000000\n":                             oracle.NeedlessStop,
		"b failure 3.000000\na demote 4.000000\n":                           oracle.NeedlessStop,
		"a promoted-failure 3.000000\na demote 4.000000\na stop 5.000000\n": "",
		"b off 3.000000\n": oracle.NeedlessFencing,
	} {
		t.Run(log, func(t *testing.T) {
			events, err := ParseAgentLog(start+log, sinceEpoch)
			if err != nil {
				t.Fatal(err)
			}
			checkFinds(t, newHistory(Event{}, running, rest, plain(events...)), want)
		})
	}
	for _, log := range []string{"a stop\n", "a dance 1.000000\n"} {
		if _, err := ParseAgentLog(log, sinceEpoch); err == nil {
			t.Errorf("ParseAgentLog(%q) returned no error", log)
		}
	}
}

func TestCheck_UnexplainedPowerOffIsReset(t *testing.T) {
	fencing := plain(oracle.Event{At: s, Kind: oracle.Cause, Scope: oracle.Scope{Fenced: []string{"b"}}}, oracle.Event{At: s, Kind: oracle.Fence, Node: "b"})
	checkFinds(t, newHistory(Event{}, powerOff("a", "", 2*s), rest), oracle.NeedlessFencing)
	checkFinds(t, newHistory(Event{}, powerOff("a", PowerLoss, 2*s), rest), "")
	if got := Check(newHistory(Event{}, powerOff("b", "", 2*s), fencing, rest)).Summary; strings.Contains(got, oracle.Reset) {
		t.Errorf("the summary counts a fencing as a reset:\n%s", got)
	}
}

func TestCheck_Versions(t *testing.T) {
	change := func(version string, outcome oracle.Outcome, began time.Duration) Event {
		return Event{Event: oracle.Event{Kind: oracle.Change, Began: began, At: began + 2*s, Outcome: outcome}, Version: version}
	}
	for name, c := range map[string]struct {
		second Event
		want   oracle.Rule
	}{
		"higher":               {change("0.10.0", oracle.Kept, 4*s), ""},
		"lower":                {change("0.8.0", oracle.Kept, 4*s), VersionOrder},
		"lower and concurrent": {change("0.8.0", oracle.Kept, 2*s), ""},
		"equal and concurrent": {change("0.9.0", oracle.Kept, 2*s), VersionOrder},
		"lower in a minority":  {change("0.8.0", oracle.Replaceable, 4*s), ""},
	} {
		t.Run(name, func(t *testing.T) {
			checkFinds(t, newHistory(Event{}, []Event{change("0.9.0", oracle.Kept, s), c.second}), c.want)
		})
	}
}

func TestCheck_ChangeOfLoneNode(t *testing.T) {
	change := func(node string, quorum Quorum, began time.Duration) []Event {
		return []Event{{Event: oracle.Event{Kind: oracle.Change, Node: node, ID: node, Began: began, At: began + s, Outcome: oracle.Replaceable}, Quorum: quorum}}
	}
	read := func(kind oracle.Kind, quorum Quorum, at time.Duration) []Event {
		return []Event{{Event: oracle.Event{Kind: kind, Node: "b", At: at}, Quorum: quorum}}
	}
	off := powerOff("b", PowerLoss, 2*s)
	for name, c := range map[string]struct {
		hasDevice bool
		events    []Event
		want      oracle.Rule
	}{
		"the peer runs":                           {false, nil, ""},
		"the peer is off":                         {false, off, oracle.LostChange},
		"the peer had rejoined":                   {false, slices.Concat(off, read(oracle.Read, Majority, 4*s)), ""},
		"the fenced peer is changed":              {false, slices.Concat(off, change("b", Alone, 7*s)), oracle.LostChange},
		"the peer gets the vote and is changed":   {true, slices.Concat(off, change("b", Alone, 7*s)), ""},
		"only the peer's log shows the change":    {true, slices.Concat(off, read(LoneEdit, "", 7*s)), ""},
		"the peer's change spans the rejoin":      {true, slices.Concat(off, change("b", ViewChanged, 7*s)), oracle.LostChange},
		"the peer gets the vote and is only read": {true, slices.Concat(off, read(MinorityRead, Alone, 7*s)), oracle.LostChange},
		"the peer is changed after a rejoin":      {true, slices.Concat(off, read(oracle.Read, Majority, 6*s), change("b", Alone, 7*s)), oracle.LostChange},
		"the survivor loses power at once":        {false, slices.Concat(off, powerOff("a", PowerLoss, 2*s+minConfirmTime/2)), ""},
		"the survivor loses power later":          {false, slices.Concat(off, powerOff("a", PowerLoss, 7*s)), oracle.LostChange},
	} {
		t.Run(name, func(t *testing.T) {
			replaced := plain(oracle.Event{At: 20 * s, Kind: oracle.Stored, Saved: []string{"a", "b"}})
			checkFinds(t, newHistory(Event{HasQuorumDevice: c.hasDevice}, c.events, change("a", Alone, 5*s), replaced), c.want)
		})
	}
}

func TestCheck_RequiresTakeover(t *testing.T) {
	tenure := func(node string, at time.Duration) []Event {
		return plain(oracle.Event{At: at, Kind: oracle.Active, Node: node, Resource: Writer}, oracle.Event{At: at + s, Kind: oracle.Inactive, Node: node, Resource: Writer})
	}
	cut, reset := plain(oracle.Event{At: 3 * s, Kind: oracle.Fault, Effect: oracle.Silence}), powerOff("a", "", 9*s)
	for name, c := range map[string]struct {
		events []Event
		want   oracle.Rule
	}{
		"reset and taken over":       {slices.Concat(cut, reset, tenure("b", 10*s)), ""},
		"only a power loss":          {slices.Concat(cut, powerOff("a", PowerLoss, 9*s), tenure("b", 10*s)), NoCoverage},
		"restarted on the same node": {slices.Concat(cut, reset, tenure("a", 10*s)), NoCoverage},
		"moved by a command":         {slices.Concat(reset, tenure("b", 10*s)), NoCoverage},
	} {
		t.Run(name, func(t *testing.T) {
			checkFinds(t, newHistory(Event{RequiresTakeover: true}, tenure("a", s), c.events), c.want)
		})
	}
}

func TestLoad_ReturnsRecordedEvents(t *testing.T) {
	var file bytes.Buffer
	r := NewRecorder(&file)
	for _, e := range newHistory(Event{HasQuorumDevice: true}) {
		r.Record(e)
	}
	r.Report(NoService, "the writer is on no node")
	got, err := Load(&file)
	if diff := cmp.Diff(r.Events(), got); diff != "" || err != nil {
		t.Fatalf("Load() returned error %v and a different result (-recorded +loaded):\n%s", err, diff)
	}
	checkFinds(t, got, NoService)
	for _, text := range []string{"", `{"kind":"rest"}`, `{"kind":"setup"}`} {
		if _, err := Load(strings.NewReader(text)); err == nil {
			t.Errorf("Load(%q) returned no error", text)
		}
	}
}
