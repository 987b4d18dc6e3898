package main

import "testing"

func TestBaseline_FailsOnlyForNewDifferences(t *testing.T) {
	older, newer, other := result{Stdout: "older"}, result{Stdout: "newer"}, result{Stdout: "other"}
	both := []string{"3.0.0", "3.0.3"}
	outcomes := func(got result, want ...result) []outcome {
		return []outcome{{call: call{command: "crm_mon -1"}, got: got, want: want}}
	}
	for _, c := range []struct {
		name     string
		recorded result
		versions []string
		now      []outcome
		wantOK   bool
	}{
		{"unchanged", newer, both, outcomes(newer, older, newer), true},
		{"matches the other release", newer, both, outcomes(older, older, newer), true},
		{"regression", newer, both, outcomes(other, older, newer), false},
		{"known difference", other, both, outcomes(other, older, newer), true},
		{"the matching release is not installed", newer, both[:1], outcomes(newer, older), true},
		{"regression with one release", older, both[:1], outcomes(other, older), false},
		{"unknown release", other, []string{"3.1.0"}, outcomes(other, older), false},
	} {
		b := parseBaseline(formatBaseline(both, outcomes(c.recorded, older, newer)))
		if err := b.check(c.versions, c.now); (err == nil) != c.wantOK {
			t.Errorf("%s: check() = %v, want success = %t", c.name, err, c.wantOK)
		}
	}
}
