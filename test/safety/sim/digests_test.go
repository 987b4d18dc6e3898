package main

import (
	"strings"
	"testing"

	"gpcs/test/safety/simulator"
)

func TestPrintDigests_DependOnlyOnBehaviour(t *testing.T) {
	mix, err := parseMix("core=1,fencing=1")
	if err != nil {
		t.Fatal(err)
	}
	digests := func(opt simulator.Options, workers int) string {
		var out strings.Builder
		printDigests(&out, interleave(mix, opt), 4, workers)
		return out.String()
	}
	want := digests(simulator.Options{}, 1)
	if !strings.HasPrefix(want, "core 0 ") || !strings.Contains(want, "\nfencing 1 ") {
		t.Errorf("digests = %q, want lines that begin with the kind and the seed", want)
	}
	if got := digests(simulator.Options{}, 3); got != want {
		t.Errorf("digests with 3 workers = %q, want %q", got, want)
	}
	if got := digests(simulator.Options{Timing: 1}, 1); got == want {
		t.Errorf("digests with other delays = %q, want different ones", got)
	}
}
