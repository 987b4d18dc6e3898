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
	var text strings.Builder
	LogTo(slog.New(slog.NewTextHandler(&text, nil)))
	defer LogTo(nil)
	violations.Store(0)
	for range 2 * maxLogged {
		if Check(false, "b") {
			t.Fatal("Check(false) = true")
		}
	}
	if logged := strings.Count(text.String(), LogMessage); logged != maxLogged || Violations() != 2*maxLogged {
		t.Errorf("%d violations are logged and %d counted, want %d and %d", logged, Violations(), maxLogged, 2*maxLogged)
	}
	if !panics(func() { Require(false, "c") }) || !strings.Contains(text.String(), "invariant=c") {
		t.Error("Require(false) must log and panic")
	}
}
