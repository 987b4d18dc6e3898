package main

import (
	"testing"

	"gpcs/test/safety/simulator"
)

func TestInterleave_ReleaseMixHasConsecutiveSeedsPerKind(t *testing.T) {
	mix, err := parseMix("release")
	if err != nil {
		t.Fatal(err)
	}
	const first, total = 500, 20000
	next, counts := interleave(mix, simulator.Options{Seed: first}), map[string]uint64{}
	for range total {
		opt := next()
		if want := first + counts[opt.Kind()]; opt.Seed != want {
			t.Fatalf("seed of the next %s history = %d, want %d", opt.Kind(), opt.Seed, want)
		}
		counts[opt.Kind()]++
	}
	if others := total - counts[simulator.CoreKind] - counts["remote"]; counts["remote"] < 2000 || others < 2000 {
		t.Errorf("counts = %v, want at least 2000 with remote nodes and 2000 others with engines", counts)
	}
}

func TestParseMix(t *testing.T) {
	for text, valid := range map[string]bool{"default": true, "all": true, "core=8,remote=1": true,
		"": false, "core": false, "core=0": false, "core=-1": false, "unknown=1": false, "core=1,core=2": false} {
		if _, err := parseMix(text); (err == nil) != valid {
			t.Errorf("parseMix(%q) returned error %v, want valid = %v", text, err, valid)
		}
	}
}
