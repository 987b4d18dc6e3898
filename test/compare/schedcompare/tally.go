package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// tally counts the results of the comparisons. It is safe for concurrent use.
type tally struct {
	mu                              sync.Mutex
	inputs, rejected, agreed, risky int
	same                            map[string]int // by level
	kindInputs, kindAgreed          map[string]int // by kind of change
}

func newTally() *tally {
	return &tally{same: map[string]int{}, kindInputs: map[string]int{}, kindAgreed: map[string]int{}}
}

func (t *tally) count() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.inputs
}

// add counts a comparison, which is nil if Pacemaker rejected the input.
func (t *tally) add(in *input, c *comparison) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c == nil {
		t.rejected++
		return
	}
	t.inputs++
	for _, l := range levels {
		if !slices.Contains(c.differing, l) {
			t.same[l]++
		}
	}
	if c.risky() {
		t.risky++
	}
	agreed := 0
	if c.sameOutcome() {
		agreed = 1
	}
	t.agreed += agreed
	for _, k := range strings.Fields(in.kind) {
		t.kindInputs[k]++
		t.kindAgreed[k] += agreed
	}
}

// print prints the counts. It returns an error if less than minimum percent of the inputs have the same outcome.
func (t *tally) print(version string, minimum float64) error {
	fmt.Println("\nSame actions and placement, by kind of change:")
	for _, k := range slices.Sorted(maps.Keys(t.kindInputs)) {
		fmt.Printf("  %-16s %5d of %5d\n", k, t.kindAgreed[k], t.kindInputs[k])
	}
	fmt.Println("Same output, by level:")
	for _, l := range levels {
		fmt.Printf("  %-16s %5d\n", l, t.same[l])
	}
	share := 100 * float64(t.agreed) / float64(max(1, t.inputs))
	fmt.Printf("%d of %d inputs (%.2f%%) have the actions and placement of %s, which rejected %d more.\n",
		t.agreed, t.inputs, share, version, t.rejected)
	fmt.Printf("In %d inputs, only gpcs starts, promotes or fences something.\n", t.risky)
	if share < minimum {
		return fmt.Errorf("less than %g%% of the inputs agree; examine them with -keep DIR -reduce", minimum)
	}
	return nil
}
