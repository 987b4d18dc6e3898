package main

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"gpcs/test/safety/nemesis/history"
)

func TestSetup_Tolerance(t *testing.T) {
	wantMS := map[string]int64{
		"bmc": 6600, "disk": 6600, "qdevice": 1000, "qdevice-watchdog": 6600, "watchdog": 8030, "tie-breaker": 9460,
		"token": 12430, "unfenced": 1000,
	}
	for _, s := range setups {
		if got := s.tolerance().Milliseconds(); got != wantMS[s.name] {
			t.Errorf("tolerance of %s = %d ms, want %d ms", s.name, got, wantMS[s.name])
		}
	}
}

// planRounds returns the faults of a set-up and the first rounds of a run.
func planRounds(t *testing.T, s setup, only string) ([]fault, []plan) {
	t.Helper()
	faults, err := selectFaults(s, only)
	if err != nil {
		t.Fatal(err)
	}
	p, rounds := newPlanner(s, faults, rand.New(rand.NewPCG(1, 1))), make([]plan, 100)
	for i := range rounds {
		rounds[i] = p.next()
	}
	return faults, rounds
}

func TestPlanner_DurationsAreFarFromTheTolerance(t *testing.T) {
	for _, s := range setups {
		_, rounds := planRounds(t, s, "")
		for _, round := range rounds {
			for _, step := range round.steps {
				shortest, longest := s.tolerance()/5, s.tolerance()*4/5
				if step.effect == history.Pauses && s.hasWatchdog() {
					longest = watchdogTimeout - time.Second
				}
				if step.severity == brief && (step.duration < shortest || step.duration > longest) {
					t.Errorf("%s: %s lasts %v, want %v to %v", s.name, step.name, step.duration, shortest, longest)
				}
				if step.severity == severe && round.duration < s.tolerance()*11/10 {
					t.Errorf("%s: %s lasts %v, want at least 110%% of %v",
						s.name, step.name, round.duration, s.tolerance())
				}
			}
		}
	}
}

func TestPlanner_BeginsWithTakeover(t *testing.T) {
	for _, s := range setups {
		_, rounds := planRounds(t, s, "")
		r := rounds[0]
		if r.steps[len(r.steps)-1].name != cutFault || !r.aimsAtWriter || !r.awaitsService || !r.awaitsTakeover {
			t.Errorf("%s: first round = %+v, want a cut of the writer's node until the takeover", s.name, r)
		}
	}
}

func TestPlanner_UsesExactlyTheSelectedFaults(t *testing.T) {
	for _, s := range setups {
		for _, only := range []string{"", "cut", "short-cut,leave"} {
			faults, rounds := planRounds(t, s, only)
			var got, want []string
			for _, f := range faults {
				want = append(want, f.name)
			}
			for _, round := range rounds {
				for _, step := range round.steps {
					got = append(got, step.name)
				}
			}
			slices.Sort(got)
			slices.Sort(want)
			if got = slices.Compact(got); !slices.Equal(got, want) {
				t.Errorf("%s with -only %q: planned faults = %v, want %v", s.name, only, got, want)
			}
		}
	}
}
