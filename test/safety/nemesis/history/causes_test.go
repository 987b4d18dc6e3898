package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func at(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

// setupOf returns a Setup event with fencing and a tolerance of 8 s. Its nodes are named a, b, c and so on.
func setupOf(nodes int, change func(*Event)) Event {
	e := Event{Kind: Setup, Fencing: true, Cluster: &Cluster{Members: strings.Split("abcd", "")[:nodes], Tolerance: 8 * s}}
	if change != nil {
		change(&e)
	}
	return e
}

// fault returns a fault of the nodes whose names are the letters of the string nodes.
func fault(effect Effect, nodes string, from, to float64) Event {
	return Event{Kind: Fault, Name: string(effect), Effect: effect, Nodes: strings.Split(nodes, ""), Begun: at(from), Ended: at(to)}
}

func action(name, node string, seconds float64) Event {
	return Event{Kind: Action, Name: name, Node: node, Begun: at(seconds)}
}

func off(node string, seconds float64) Event {
	return Event{Kind: PowerOff, Node: node, Begun: at(seconds)}
}

func on(node string, seconds float64) Event {
	return Event{Kind: PowerOn, Node: node, Begun: at(seconds)}
}

func crash(node string, from, to float64) Event {
	return Event{Kind: Restart, Name: Crash, Node: node, Begun: at(from), Ended: at(to)}
}

func TestCheckNeeded(t *testing.T) {
	two, three := setupOf(2, nil), setupOf(3, nil)
	watchdogs := setupOf(3, func(e *Event) { e.Cluster.Watchdog = 5 * s })
	tieBreaker := setupOf(4, func(e *Event) { e.Cluster.Watchdog, e.Cluster.TieBreaker = 5*s, true })
	device := setupOf(2, func(e *Event) { e.Cluster.Watchdog, e.QuorumDevice = 5*s, true })
	unfenced := setupOf(3, func(e *Event) { e.Fencing = false })
	longCut := fault(Isolates, "a", 10, 40)
	powerCut := []Event{fault(CutsPower, "a", 10, 40), off("a", 10.1)}
	recovered := Event{Kind: Converge, Outcome: Acked, Begun: 41 * s, Ended: 42 * s}
	bothHold := []Event{{Kind: Hold, Node: "a", Ended: 30 * s}, {Kind: Hold, Node: "b", Begun: 20 * s, Ended: 31 * s}}
	crashes := []Event{crash("a", 10, 10.2), crash("a", 12, 12.2), crash("a", 14, 14.2), crash("a", 16, 16.2)}
	with := func(events []Event, more ...Event) []Event { return slices.Concat(events, more) }

	for _, c := range []struct {
		name   string
		setup  Event
		events []Event
		want   string // the needless actions, separated by commas
	}{
		{"no fault", three, []Event{action(Stop, "a", 5)}, "stop on a at 5"},
		{"fault without an effect", three, []Event{fault("", "a", 1, 40), action(Fencing, "a", 30)},
			"fencing on a at 30"},

		{"long silence", three, []Event{
			longCut, action(Withdrawal, "a", 18), action(Demotion, "a", 18), action(Stop, "a", 19), action(Fencing, "a", 20),
			off("a", 20.1),
		}, ""},
		{"short silence", three, []Event{fault(Isolates, "a", 10, 16.4), action(Demotion, "a", 19)},
			"demotion on a at 19"},
		{"short silence of all nodes", watchdogs, []Event{fault(Isolates, "abc", 10, 16), off("a", 20), off("b", 20)},
			"reset on a at 20, reset on b at 20"},
		{"action before the silence is long", three, []Event{longCut, action(Withdrawal, "a", 12)},
			"withdrawal on a at 12"},
		{"silence of another node", three, []Event{longCut, action(Stop, "b", 20)}, "stop on b at 20"},
		{"silences that add up", three, []Event{
			fault(Isolates, "a", 10, 14), fault(Pauses, "a", 14.3, 18), action(Fencing, "a", 18),
		}, ""},
		{"silences with a gap", three, []Event{
			fault(Isolates, "a", 10, 14), fault(Pauses, "a", 15, 20), action(Fencing, "a", 20),
		}, "fencing on a at 20"},
		{"two long silences with a short gap", three, []Event{
			fault(Isolates, "a", 10, 19), action(Stop, "a", 18), fault(Isolates, "a", 19.4, 40), action(Stop, "a", 22),
			action(Stop, "a", 28), action(Stop, "a", 38),
		}, "stop on a at 22, stop on a at 38"},
		{"lowered token", three, []Event{
			{Kind: NewToken, Begun: 5 * s, Tolerance: 4 * s}, fault(Isolates, "a", 10, 15), action(Fencing, "a", 14),
		}, ""},
		{"raised token", three, []Event{
			{Kind: NewToken, Begun: 5 * s, Tolerance: 30 * s}, longCut, action(Fencing, "a", 18),
		}, ""},

		{"cause used twice", three, []Event{longCut, action(Stop, "a", 18), action(Stop, "a", 30)}, "stop on a at 30"},
		{"cause from an earlier round", three, []Event{longCut, recovered, action(Stop, "a", 43)}, "stop on a at 43"},
		{"stop after the reboot", three, []Event{
			fault(Isolates, "a", 10, 19), action(Fencing, "a", 18), off("a", 18.1), on("a", 20), action(Stop, "a", 25),
		}, "stop on a at 25"},
		{"fenced twice", three, []Event{
			fault(Isolates, "a", 10, 19), action(Fencing, "a", 18), off("a", 18.1), on("a", 20), action(Fencing, "a", 25),
		}, "fencing on a at 25"},
		{"fenced again after the result may have been lost", three, []Event{
			longCut, action(Fencing, "a", 18), off("a", 18.1), crash("b", 18.2, 18.5), action(Fencing, "a", 20),
		}, ""},
		{"packet loss causes repeated stops", three, []Event{
			fault(Degrades, "a", 10, 40), action(Stop, "a", 18), action(Stop, "a", 26), action(Stop, "a", 27),
		}, "stop on a at 27"},

		{"either end of a broken link", three, []Event{fault(Separates, "ab", 10, 40), action(Fencing, "b", 18)}, ""},
		{"both ends of a broken link", two, []Event{
			longCut, action(Fencing, "b", 18), action(Fencing, "a", 18.1),
		}, "fencing on a at 18.1"},
		{"bystander of a broken link", three, []Event{fault(Separates, "ab", 10, 40), action(Stop, "c", 18)},
			"stop on c at 18"},
		{"peer of a paused node", two, []Event{fault(Pauses, "a", 10, 40), action(Fencing, "b", 20)},
			"fencing on b at 20"},
		{"peer of a resumed node", two, []Event{fault(Pauses, "a", 10, 20), action(Fencing, "b", 21)},
			"fencing on b at 21"},
		{"tie breaker", tieBreaker, []Event{
			fault(Partitions, "bd", 10, 40), off("b", 23), off("d", 23), action(Stop, "c", 24),
		}, "stop on c at 24"},

		{"power loss", three, with(powerCut, action(Fencing, "a", 11)), ""},
		{"power loss and a survivor's stop", two, with(powerCut, action(Demotion, "b", 30)), "demotion on b at 30"},
		{"reset after a power loss", watchdogs, with(powerCut, on("a", 41), off("a", 50)), "reset on a at 50"},
		{"pause that a watchdog cannot survive", watchdogs, []Event{
			fault(Pauses, "a", 10, 16), off("a", 14.5), action(Fencing, "a", 17),
		}, ""},
		{"short pause with a watchdog", watchdogs, []Event{fault(Pauses, "a", 10, 13), off("a", 15)},
			"reset on a at 15"},
		{"stopped daemon with a watchdog", watchdogs, []Event{fault(StopsDaemon, "a", 10, 16), off("a", 15)},
			"reset on a at 15"},

		{"quorum lost", watchdogs, with(powerCut, fault(Removes, "b", 11, 12), action(Stop, "c", 18), off("c", 23)),
			""},
		{"quorum lost without a watchdog", three, with(powerCut, fault(Removes, "b", 11, 12), action(Fencing, "c", 23)),
			"fencing on c at 23"},
		{"quorum kept by the tie breaker", tieBreaker, []Event{fault(Removes, "cd", 10, 11), off("b", 20)},
			"reset on b at 20"},
		{"quorum lost with the tie breaker", tieBreaker, []Event{fault(Removes, "ad", 10, 11), off("b", 20)}, ""},
		{"quorum device lost", device, []Event{fault(CutsDevice, "", 10, 40), off("b", 30)}, "reset on b at 30"},
		{"peer lost with a quorum device", device, with(powerCut, off("b", 30)), "reset on b at 30"},
		{"peer and quorum device lost", device, with(powerCut, fault(CutsDevice, "b", 11, 40), off("b", 30)), ""},
		{"last node loses its network", device, with(powerCut, fault(Isolates, "b", 11, 40), off("b", 30)), ""},

		{"standby", three, []Event{
			fault(Evacuates, "a", 10, 11), action(Demotion, "a", 10.5), action(Stop, "a", 11), action(Stop, "b", 11),
		}, "stop on b at 11"},
		{"added node is fenced", three, []Event{fault(Removes, "c", 10, 20), action(Fencing, "c", 21)},
			"fencing on c at 21"},
		{"failed monitor", three, []Event{
			{Kind: Failure, Node: "a", Begun: 10 * s}, action(Stop, "a", 11), action(Withdrawal, "a", 11),
		}, "withdrawal on a at 11"},
		{"short restart", three, []Event{crash("a", 10, 16), action(Stop, "a", 17)}, "stop on a at 17"},
		{"long restart", three, []Event{crash("a", 10, 19), action(Stop, "a", 19)}, ""},
		{"four crashes", three, with(crashes, action(Fencing, "a", 19)), "fencing on a at 19"},
		{"crash loop", three, with(crashes, crash("a", 18, 18.2), action(Fencing, "a", 19)), ""},
		{"active twice without fencing", unfenced, with(bothHold, action(Withdrawal, "b", 31)), ""},
		{"active twice with fencing", three, with(bothHold, action(Withdrawal, "b", 31)), "withdrawal on b at 31"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for _, violation := range checkNeeded(append(c.events, c.setup)) {
				var name, node string
				var seconds float64
				if _, err := fmt.Sscanf(violation, "needless %s on %s at %f s", &name, &node, &seconds); err != nil {
					t.Fatalf("cannot parse %q: %v", violation, err)
				}
				got = append(got, fmt.Sprintf("%s on %s at %g", name, node, seconds))
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("needless actions = %q, want %q", got, c.want)
			}
		})
	}
}

func TestCheck_DescribesNeedlessAction(t *testing.T) {
	checkFinds(t, []Event{
		setupOf(3, nil), fault(Isolates, "a", 10, 12), {Kind: Stall, Begun: 11 * s, Ended: 13 * s}, action(Stop, "a", 14),
	}, "needless stop on a at 14.000 s, after isolate of [a] from 10.000 s to 12.000 s; the machine had stalled for 2.0 s")
}
