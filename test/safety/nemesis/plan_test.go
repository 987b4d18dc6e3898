package main

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSetup_Tolerance(t *testing.T) {
	wantMS := map[string]int64{
		"bmc": 6600, "disk": 6600, "qdevice": 1000, "qdevice-watchdog": 6600, "watchdog": 8030, "tie-breaker": 9460,
		"token": 12430, "fabric": 8030, "unfenced": 1000,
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

// The oracle looks for needless actions only in calm rounds and in those with a single fault.
func TestPlanner_MostRoundsCanBeJudged(t *testing.T) {
	for _, s := range setups {
		_, rounds := planRounds(t, s, "")
		judged, near := 0, 0
		for _, round := range rounds {
			first := round.steps[0]
			if round.isTolerable || len(round.steps) == 1 {
				judged++
			}
			if !round.isTolerable && len(round.steps) == 1 && first.severity == brief {
				near++
			}
			if round.isTolerable && first.duration > toleratedSilence(s.tolerance()) {
				t.Errorf("%s: %s lasts %v in a calm round", s.name, first.name, first.duration)
			}
			if first.severity == severe && round.duration < s.tolerance()*11/10 {
				t.Errorf("%s: %s lasts %v, want at least 110%% of %v", s.name, first.name, round.duration, s.tolerance())
			}
		}
		if judged < 60 || near < 5 {
			t.Errorf("%s: %d rounds can be judged and %d are near the tolerance, want at least 60 and 5", s.name, judged, near)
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
