package qnetd

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/invariant"
)

func TestServer_StatusShowsViolatedInvariant(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	defer invariant.LogTo(log)()
	s := New(Options{Log: log, Holders: filepath.Join(t.TempDir(), "holders.json")})
	const warning = "has detected a bug in gpcs"
	if text, err := s.command("status"); err != nil || strings.Contains(text, warning) {
		t.Errorf("status without a violation = %q, %v, want no warning", text, err)
	}
	invariant.Check(false, "a test's invariant")
	if text, err := s.command("status"); err != nil || !strings.Contains(text, warning) {
		t.Errorf("status after a violation = %q, %v, want it to contain %q", text, err, warning)
	}
}
