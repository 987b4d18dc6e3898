package selffence

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/test/testutil/wait"
)

// logViolations makes a violated invariant return, as in gpcsd, instead of panicking.
func logViolations(t *testing.T) {
	invariant.LogTo(slog.New(slog.DiscardHandler))
	t.Cleanup(func() { invariant.LogTo(nil) })
}

func TestInvariant_RefusesToArmBeforeHeaderWasRead(t *testing.T) {
	logViolations(t)
	s, _ := newSessionWithoutProcesses(t, "/dev/a")
	if _, err := s.startWatchdog(t.Context()); !errors.Is(err, errInvariant) || s.state.armed.Load() {
		t.Errorf("startWatchdog() = %v with armed = %t, want a refusal", err, s.state.armed.Load())
	}
}

func TestInvariant_RefusedTimeoutKeepsWatchdogFed(t *testing.T) {
	logViolations(t)
	root := newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n")
	s := start(t, root)
	if err := s.SetTimeout(t.Context(), time.Millisecond); !errors.Is(err, errInvariant) {
		t.Errorf("SetTimeout(1ms) = %v, want a refusal", err)
	}
	wait.Until(t, "a feed", func() bool { return strings.HasPrefix(deviceContent(t, root), "timeout=60\n\n") })
}
