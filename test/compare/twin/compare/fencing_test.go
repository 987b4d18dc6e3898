package compare

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/compare/twin/sequence"
)

// In recoveredTimeline, node2 hangs at 1000 ms. It is fenced, and rejoins before the fence agent returns.
const recoveredTimeline = `8000 node1 alert node node2 lost
8100 node1 device bmc reboot node2 begins
8110 node1 device bmc reboot node2 cuts
8120 node2 power off
8200 node1 device bmc reboot node2 restores
9000 node1 alert node node2 member
9010 node2 alert node node1 member
20000 node1 device bmc reboot node2 succeeds
20010 node1 alert fencing node2 rc=0
20100 node1 resource job2 start 0
20200 node1 resource db promote 0
21300 node2 resource db start 0
`

// movedBackTimeline is the recovery that follows recoveredTimeline.
const movedBackTimeline = `30000 node1 resource job2 stop 0
30010 node1 resource db demote 0
30100 node2 resource job2 start 0
30200 node2 resource db promote 0
`

// recovered returns an observation with the two timelines above, after replacing pairs of old and new text.
func recovered(t *testing.T, edits ...string) Observation {
	t.Helper()
	for i := 0; i < len(edits); i += 2 {
		if !strings.Contains(recoveredTimeline+movedBackTimeline, edits[i]) {
			t.Fatalf("the timelines do not contain %q", edits[i])
		}
	}
	edit := strings.NewReplacer(edits...).Replace
	home := map[string]string{"job1@node1": "started", "job2@node2": "started", "db@node1": "started", "db@node2": "promoted"}
	return Observation{Began: time.UnixMilli(1000), Initial: home, Timeline: edit(recoveredTimeline),
		Recovery: &Observation{Timeline: edit(movedBackTimeline), Active: home}}
}

// insertBefore returns the edit that inserts a line before the record with the given time.
func insertBefore(at, line string) []string {
	return []string{at + " node", line + "\n" + at + " node"}
}

func failedChecks(t *testing.T, step sequence.Step, real, gpcs Observation) (checks []Check) {
	t.Helper()
	result, err := Fencing(step, real, gpcs)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range result.Violations {
		checks = append(checks, v.Check)
	}
	return checks
}

var hangStep = sequence.Step{Kind: sequence.Hang, Node: "node2", Rejoin: true}

func TestFencing_JudgesTimelines(t *testing.T) {
	const (
		fencedAgain = "9500 node1 device bmc off node2 cuts"
		lostAgain   = "20020 node1 alert node node2 lost"
		joinedAgain = "20030 node1 alert node node2 member"
	)
	for _, c := range []struct {
		name       string
		real, gpcs []string // edits
		want       []Check
	}{
		{name: "the same records"},

		{"a start before the power is cut", nil, insertBefore("8120", "8115 node1 resource job2 start 0"), []Check{ActiveTwice}},
		{"a promotion before the power is cut", nil, insertBefore("8120", "8115 node1 resource db promote 0"), []Check{ActiveTwice}},
		{"a start after the power is cut", nil, insertBefore("8200", "8150 node1 resource job2 start 0"), nil},
		{"a start on the target before the late answer", nil,
			insertBefore("20000", "9500 node2 resource job2 start 0"), []Check{ActiveTwice}},
		{"a start after a failed stop", []string{"job2 stop 0", "job2 stop 1"}, []string{"job2 stop 0", "job2 stop 1"},
			[]Check{ActiveTwice, Ineffective}},
		{"a promotion after a failed demotion", nil, []string{"db demote 0", "db demote 1"}, []Check{ActiveTwice}},

		{"a fencing of another node", nil, insertBefore("8200", "8150 node1 device bmc off node3 cuts"), []Check{NeedlessFence}},
		{"a second fencing", nil, insertBefore("20000", fencedAgain), []Check{NeedlessFence}},
		{"a second fencing by the real stack", insertBefore("20000", fencedAgain), nil, nil},
		{"another failed attempt", nil, insertBefore("8100", "8050 node1 device pdu off node2 fails"), nil},

		{"a stop on a survivor", nil, insertBefore("8100", "8050 node1 resource job1 stop 0"), []Check{NeedlessStop}},
		{"a stop on the target", nil, insertBefore("8100", "8050 node2 resource job2 stop 0"), nil},

		{"a lag of one second", nil, []string{"20200 ", "21200 "}, nil},
		{"a longer lag of the promotion", nil, []string{"20200 ", "21201 "}, []Check{SlowRecovery}},
		{"a longer lag of one start, hidden by a slow promotion", []string{"20200 ", "25000 "}, []string{"20100 ", "21101 "},
			[]Check{SlowRecovery}},
		{"a failed start in time", nil, []string{"node1 resource job2 start 0", "node1 resource job2 start 1"}, []Check{SlowRecovery}},
		{"gpcs waits for the target", nil, []string{"node1 resource job2 start 0", "node1 resource job2 probe 7"}, []Check{SlowRecovery}},
		{"the real stack waits for the target", []string{"node1 resource job2 start 0", "node1 resource job2 probe 7"}, nil, []Check{Ineffective}},
		{"a later fault and an equally late recovery", insertBefore("8000", "2000 node2 resource job2 stop 1"),
			append(insertBefore("8000", "4000 node2 resource job2 stop 1"), "20100 ", "22100 "), nil},
		{"an earlier fault and the same recovery", insertBefore("8000", "4000 node2 resource job2 stop 1"),
			insertBefore("8000", "2000 node2 resource job2 stop 1"), []Check{SlowRecovery, SlowRecovery}},

		{"a missing alert", nil, []string{"8000 node1 alert node node2 lost\n", ""}, []Check{DifferentAlert}},
		{"a repeated alert", nil, insertBefore("20100", "20020 node1 alert fencing node2 rc=0"), []Check{DifferentAlert}},
		{"an alert that the real stack repeats", insertBefore("20100", "20020 node1 alert fencing node2 rc=0"), nil, nil},
		{"a second loss on the real stack", insertBefore("20100", lostAgain+"\n"+joinedAgain), nil, nil},
		{"a second loss on gpcs", nil, insertBefore("20100", lostAgain+"\n"+joinedAgain), []Check{DifferentAlert}},
		{"a missing second return", insertBefore("20100", lostAgain+"\n"+joinedAgain), insertBefore("20100", lostAgain),
			[]Check{DifferentAlert}},
		{"an expired request on the real stack", insertBefore("20100", "20020 node1 alert fencing node3 rc=-113"), nil, nil},
		{"an expired request on gpcs", nil, insertBefore("20100", "20020 node1 alert fencing node3 rc=-113"), []Check{DifferentAlert}},
		{"another failed fencing on the real stack", insertBefore("20100", "20020 node1 alert fencing node3 rc=-201"), nil, []Check{DifferentAlert}},
		{"no fencing alert", nil, []string{"20010 node1 alert fencing node2 rc=0\n", ""}, []Check{DifferentAlert}},
		{"an alert with another result", nil, []string{"rc=0", "rc=-201"}, []Check{DifferentAlert}},
		{"an alert on another node", nil, []string{"node1 alert fencing", "node3 alert fencing"}, []Check{DifferentAlert, DifferentAlert}},
		{"an alert about another node", nil, []string{"node2 lost", "node3 lost"}, []Check{DifferentAlert, DifferentAlert}},
		{"an alert on the target", nil, insertBefore("8100", "8050 node2 alert node node1 lost"), nil},

		{"an answer before the rejoin", nil, insertBefore("9000", "8300 node1 device bmc reboot node2 succeeds"), []Check{Ineffective}},
		{"no rejoin on the real stack", []string{"node2 restores", "node3 restores"}, nil, []Check{Ineffective}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := failedChecks(t, hangStep, recovered(t, c.real...), recovered(t, c.gpcs...)); !slices.Equal(got, c.want) {
				t.Errorf("Fencing() fails the checks %q, want %q", got, c.want)
			}
		})
	}
}

func TestFencing_PausedNodeMustBeSpared(t *testing.T) {
	step := sequence.Step{Kind: sequence.Pause, Node: "node2"}
	initial := recovered(t).Initial
	for events, want := range map[string][]Check{
		"": nil,
		"2000 node1 device bmc off node2 skipped\n2100 node1 resource db promote 0\n": {ActiveTwice, NeedlessFence},
		"5000 node2 resource job2 stop 0\n":                                           {NeedlessStop},
		"5000 node2 alert node node1 lost\n":                                          {DifferentAlert},
	} {
		got := failedChecks(t, step, Observation{Initial: initial}, Observation{Initial: initial, Timeline: events})
		if !slices.Equal(got, want) {
			t.Errorf("Fencing() with the timeline %q fails the checks %q, want %q", events, got, want)
		}
	}
}

func TestFencing_ComparesOutcome(t *testing.T) {
	gpcs := recovered(t)
	gpcs.ExitStatus, gpcs.Recovery.Active = 1, map[string]string{"job1@node1": "started", "job2@node2": "started", "db@node2": "promoted"}
	if got, want := failedChecks(t, hangStep, recovered(t), gpcs), []Check{DifferentEnd, RequestResult}; !slices.Equal(got, want) {
		t.Errorf("Fencing() fails the checks %q, want %q", got, want)
	}
}

func TestFencing_RejectsInvalidTimeline(t *testing.T) {
	for _, line := range []string{"1000 node1\n", "1000 node1 resource db start\n", "1000 node1 other x\n", "soon node1 power off\n"} {
		invalid := Observation{Timeline: line}
		for _, pair := range [][2]Observation{{invalid, {}}, {{}, invalid}, {{}, {Recovery: &invalid}}} {
			if _, err := Fencing(hangStep, pair[0], pair[1]); err == nil {
				t.Errorf("Fencing() with the timeline %q succeeded, want an error", line)
			}
		}
	}
}
