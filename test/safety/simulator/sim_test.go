package simulator

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// This test runs a few core histories. `make sim` runs thousands.
func TestRun_CoreHistories(t *testing.T) {
	total := runSeeds(t, 40, Options{})
	if total.Acked == 0 || total.Reads == 0 || total.Faults == 0 || total.Views == 0 || total.Lost == 0 || total.Positions == 0 {
		t.Errorf("stats = %+v, want responses, reads, faults, views, discarded CIBs and positions", total)
	}
	wantInjected(t, total, slices.DeleteFunc(slices.Clone(generalFaults), func(f weighted) bool {
		return slices.Contains([]string{"agent", "standby", "device", "maintenance"}, f.step)
	}))
	wantInjected(t, total, upgrades)
}

// This runs a few histories with controllers, executors and agents.
func TestRun_EngineHistories(t *testing.T) {
	total := runSeeds(t, 6, Options{Engine: true})
	if total.Starts == 0 || total.Stops == 0 || total.Failures == 0 {
		t.Errorf("stats = %+v, want resource starts, stops and failures", total)
	}
}

// This runs a few histories of events that a cluster with fencing must sit through.
func TestRun_HarmlessHistories(t *testing.T) {
	total := runSeeds(t, 32, Options{Harmless: true})
	wantInjected(t, total, slices.DeleteFunc(slices.Clone(harmlessFaults), func(f weighted) bool {
		return f.step == "maintenance" || strings.Contains(f.step, "qnetd")
	}))
	if p := total.Periods; p.Calm < 2*p.Overlapping {
		t.Errorf("got %v, want mostly calm periods", p)
	}
}

func wantInjected(t *testing.T, total Stats, faults []weighted) {
	t.Helper()
	for _, f := range faults {
		if total.ByKind[strings.Fields(f.step)[0]] == 0 {
			t.Errorf("fault %q was never injected", f.step)
		}
	}
}

// runSeeds runs the given number of seeds, starting at 0, and returns the sum of their statistics. The seeds in known must show
// the known issue of a node that rejoins during its fencing.
func runSeeds(t *testing.T, seeds uint64, opt Options, known ...uint64) (total Stats) {
	for seed := range seeds {
		opt.Seed = seed
		stats, err := Run(opt)
		isKnown := IsKnownIssue(err)
		if err != nil && !isKnown || isKnown != slices.Contains(known, seed) {
			t.Errorf("seed %d: violation = %v, known = %v\nreplay: %s", seed, err, known, opt.Replay())
		}
		total.Add(stats)
	}
	return total
}

func firstDifference(a, b []byte) string {
	x, y := bytes.Split(a, []byte("\n")), bytes.Split(b, []byte("\n"))
	for i := range min(len(x), len(y)) {
		if !bytes.Equal(x[i], y[i]) {
			return fmt.Sprintf("line %d differs between the runs:\n%s\n%s", i+1, x[i], y[i])
		}
	}
	return "one run is longer than the other"
}

func TestEventQueue_OrdersByTimeThenInsertion(t *testing.T) {
	var a eventQueue
	var got []int
	for i, at := range []int{5, 1, 5, 3, 1, 0, 5, 2} {
		a.add(event{at: time.Duration(at), do: func() { got = append(got, at*10+i) }})
	}
	for e, ok := a.next(); ok; e, ok = a.next() {
		e.do()
	}
	if want := "[5 11 14 27 33 50 52 56]"; fmt.Sprint(got) != want {
		t.Errorf("event order = %v, want %s", got, want)
	}
}

func BenchmarkSeed(b *testing.B) {
	for i := range b.N {
		_, _ = Run(Options{Seed: uint64(i)}) // the tests check for violations
	}
}

func BenchmarkEngineSeed(b *testing.B) {
	for i := range b.N {
		_, _ = Run(Options{Seed: uint64(i), Engine: true})
	}
}
