package daemons

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/causes"
	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

var (
	firstSeed = flag.Uint64("from", 1, "first seed of TestExplore")
	limit     = flag.Duration("for", 0, "time after which TestExplore starts no history")
	until     = flag.String("until", "", "end TestExplore at the first violation that this line \"expect\" would match")
	onLayout  = flag.String("layout", "", "make TestExplore skip the seeds of other layouts")
)

// A generated history can show a known issue, so this test checks only the rule that has none.
func TestGenerate_NothingIsActiveTwice(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			selectTier(t, false)
			o := mustRun(t, generate(seed))
			o.trace.keepOnFailure(t)
			for _, v := range o.violations {
				if v.Rule == oracle.ActiveTwice {
					t.Error(v)
				}
			}
		})
	}
}

// TestExplore runs generated histories. It saves each one that fails, once for each rule that it breaks.
func TestExplore(t *testing.T) {
	if *limit == 0 {
		t.SkipNow() // a tool, which has nothing to check without -for
	}
	if _, isKnown := layouts[*onLayout]; *onLayout != "" && !isKnown {
		t.Fatalf("unknown layout %q", *onLayout)
	}
	var counts oracle.Counts
	var tally causes.Tally
	found, seed, runs := map[oracle.Rule]int{}, *firstSeed, 0
	wanted, isFound := histories.History{Expect: histories.Split(*until)}, false
	for began := time.Now(); time.Since(began) < *limit && !isFound; seed++ {
		h := generate(seed)
		if *onLayout != "" && h.Layout[0] != *onLayout {
			continue
		}
		runs++
		running := finding{h, &trace{}}.save("running") // a panic in a daemon ends the process, and leaves this file
		o := mustRun(t, h)
		check(errors.Join(os.Remove(running), os.Remove(strings.TrimSuffix(running, ".history")+".trace")))
		isFound = slices.ContainsFunc(o.violations, wanted.Expects)
		counts.Add(o.counts)
		tally.Add(o.causes)
		for i, v := range o.violations {
			if !slices.ContainsFunc(o.violations[:i], func(earlier oracle.Violation) bool { return earlier.Rule == v.Rule }) {
				found[v.Rule]++
				h.Comment, h.Expect = v.String(), histories.Line{string(v.Rule)}
				t.Errorf("%s: %s: %v", finding{h, o.trace}.save(fmt.Sprint(v.Rule, "-", seed)), h.Layout[0], v)
			}
		}
	}
	t.Logf("summary: %d whole-daemon histories with %v", runs, counts)
	t.Logf("summary: the causes in pcs history were %v", tally)
	for _, rule := range slices.Sorted(maps.Keys(found)) {
		t.Logf("summary: %d histories break %s", found[rule], rule)
	}
	if tally.HasTooManyUnknown() {
		t.Error("too many causes are unknown")
	}
}
