package attr

import (
	"cmp"
	"testing"
	"time"
)

func TestVerdict_NeedsConsecutiveResults(t *testing.T) {
	// A run is "+" for a success or "-" for a failure. want has the verdict after each run, or "?" if there is none.
	for _, tt := range []struct {
		rise, fall int
		runs, want string
	}{
		{2, 3, "++--+---+-++", "?11111100001"},
		{2, 3, "+-+--+---", "????????0"},
		{1, 1, "-++-", "0110"},
	} {
		v, got := Verdict{Rise: tt.rise, Fall: tt.fall}, ""
		for _, run := range tt.runs {
			before := v.Value()
			if changed := v.Add(run == '+'); changed != (v.Value() != before) {
				t.Errorf("runs %q: Add() = %t, but the verdict went from %q to %q", tt.runs, changed, before, v.Value())
			}
			got += cmp.Or(v.Value(), "?")
		}
		if got != tt.want {
			t.Errorf("rise %d, fall %d, runs %q: verdicts = %q, want %q", tt.rise, tt.fall, tt.runs, got, tt.want)
		}
	}
}

func TestNextCheck_AlignsWithTheClock(t *testing.T) {
	for beganMS, wantMS := range map[int64]int64{1000: 1200, 1003: 1200, 1100: 1200, 1101: 1400, 1199: 1400} {
		if got := NextCheck(time.UnixMilli(beganMS), 200*time.Millisecond).UnixMilli(); got != wantMS {
			t.Errorf("NextCheck(%d ms, 200ms) = %d ms, want %d ms", beganMS, got, wantMS)
		}
	}
}
