package invariant

import (
	"log/slog"
	"strings"
	"testing"
)

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestCheck_PanicsUnlessLogged(t *testing.T) {
	if !Check(true, "a") || !panics(func() { Check(false, "a") }) {
		t.Error("without LogTo, Check must pass a true condition and panic on a false one")
	}
	before := Violations()
	restore := LogTo(slog.New(slog.DiscardHandler))
	if Check(false, "a") || Violations() != before+1 {
		t.Errorf("after LogTo, Check(false) must return false and count once; the count rose by %d", Violations()-before)
	}
	restore()
	if got := Violations(); got != before {
		t.Errorf("Violations() after restore = %d, want %d", got, before)
	}
	if !panics(func() { Check(false, "a") }) {
		t.Error("Check(false) does not panic after restore")
	}
}

func TestCheck_RepeatedViolationHidesNoOther(t *testing.T) {
	var text strings.Builder
	defer LogTo(slog.New(slog.NewTextHandler(&text, nil)))()
	before := Violations()
	for range 100 {
		Check(false, "frequent")
	}
	Check(false, "rare")
	for what, want := range map[string]int{"frequent": maxLogged, "rare": 1} {
		if got := strings.Count(text.String(), "invariant="+what); got != want {
			t.Errorf("invariant %q is logged %d times, want %d", what, got, want)
		}
	}
	if got := Violations() - before; got != 101 {
		t.Errorf("%d violations are counted, want 101", got)
	}
}
