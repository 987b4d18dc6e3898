package simulator

import (
	"bytes"
	"fmt"
	"testing"
	"time"
)

// This test runs a few core histories. `make sim` runs thousands.
func TestRun_CoreHistories(t *testing.T) {
	total := runSeeds(t, 40, Options{})
	if total.Acked == 0 || total.Reads == 0 || total.Faults == 0 || total.Views == 0 || total.Lost == 0 {
		t.Errorf("stats = %+v, want responses, reads, faults, views and discarded CIBs", total)
	}
	for _, f := range faults {
		if f.weight > 0 && !engineOnly[f.name] && total.ByKind[f.name] == 0 {
			t.Errorf("fault %q was never injected", f.name)
		}
	}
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
	for _, f := range harmlessFaults {
		if total.ByKind[f.name] == 0 {
			t.Errorf("fault %q was never injected", f.name)
		}
	}
}

// runSeeds runs the given number of seeds, starting at 0, and returns the sum of their statistics.
func runSeeds(t *testing.T, seeds uint64, opt Options) (total Stats) {
	for seed := range seeds {
		opt.Seed = seed
		stats, err := Run(opt)
		if err != nil {
			t.Errorf("seed %d: %v\nreplay: %s", seed, err, opt.Replay())
		}
		total.Add(stats)
	}
	return total
}

// Each of these core seeds once exposed a bug in gpcs or a false positive in a check. Bugs found with an engine have
// unit tests in their own packages instead, because those histories change whenever a component is added.
//
// A core history changes with the protocol too, and may then no longer reach its bug, as with seed 8054. A fix therefore
// also needs a unit test and a mutant; see quorum-vote-change-forgotten in test/safety/mutants.
func TestRun_RegressionSeeds(t *testing.T) {
	for _, c := range []struct {
		seed uint64
		what string
	}{
		{101059, "two proposers outbid each other until the next periodic hello"},
		{103169, "a change that too few disks had stored was replaced without being reported"},
		{28, "a request was applied twice after all nodes restarted"},
		{80, "a request was applied twice after one node restarted"},
		{163, "a stalled node installed a view that the others had left"},
		{171, "a node that died soon after a jump in ballot numbers reused a ballot"},
		{168, "a read returned a change that was not on any disk and was later lost"},
		{892, "a change made without quorum was stored as shared before the others had it"},
		{415, "false positive: a stalled DC opened its view when the others were in the next one"},
		{1328, "a change made without quorum was marked as shared while the others' disks were full"},
		{3717, "a rebooted node helped a partition win a tie that the other partition had already won"},
		{527, "rebooted nodes forgot that another node was the last man standing"},
		{7943, "nodes that missed the last view were quorate based on the previous view"},
		{8377, "a restarted node did not know that no other node had its CIB"},
		{60584, "a read returned a change that only a lost DC had, and the CIB of an intermediate view replaced it"},
		{199, "the full cluster had no quorum because an inquorate view had raised the expected votes"},
		{1508, "false positive: three nodes with all votes did not wait for a fourth without votes"},
		{9477, "a node with a full disk won a tie based on a view whose CIB it had lost"},
		{17353, "one of two nodes with a full disk did not wait for the other after a start of its daemon"},
		{9214, "a DC treated a view that never opened as final"},
		{8054, "a partition during a change of votes left one quorum under the old votes and one under the new"},
		{14509, "false positive: a node that had not won a tie held the votes of a partition that had"},
		{805486, "false positive: two nodes still needed a quorum under the expected votes that a third had not stored"},
		{805778, "changes between two unshared patches were lost without being reported"},
		{1009760, "a stream that was established long after the peer's last heartbeat made that peer up"},
		{1311798, "a CIB took a ballot that a failed disk had not reserved, and replaced a majority's later change"},
	} {
		opt := Options{Seed: c.seed}
		if _, err := Run(opt); err != nil {
			t.Errorf("seed %d (%s): %v\nreplay: %s", c.seed, c.what, err, opt.Replay())
		}
	}
}

// The checks must detect the mutants that need no engine. `make sim-mutants` covers all mutants.
func TestRun_DetectsCoreMutants(t *testing.T) {
	for _, m := range Mutants() {
		if m.Engine {
			continue // too slow for a unit test
		}
		detected := false
		for seed := uint64(0); seed < 300 && !detected; seed++ {
			_, err := Run(Options{Seed: seed, Mutant: m.Rule})
			detected = err != nil
		}
		if !detected {
			t.Errorf("mutant not detected in 300 seeds: %s", m.Rule)
		}
	}
}

// Two runs with the same seed must produce identical traces.
func TestRun_IsDeterministic(t *testing.T) {
	for seed := range uint64(4) {
		var runs [2]bytes.Buffer
		for i := range runs {
			_, _ = Run(Options{Seed: seed, Engine: seed%2 == 0, Trace: &runs[i]}) // other tests check for violations
		}
		if a, b := runs[0].Bytes(), runs[1].Bytes(); !bytes.Equal(a, b) {
			t.Errorf("seed %d: %s", seed, firstDifference(a, b))
		}
	}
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
