package device

import (
	"log/slog"
	"testing"

	"gpcs/internal/base/invariant"
	"gpcs/internal/fence"
)

// logViolations makes a violated invariant return, as in gpcsd, instead of panicking.
func logViolations(t *testing.T) {
	invariant.LogTo(slog.New(slog.DiscardHandler))
	t.Cleanup(func() { invariant.LogTo(nil) })
}

func TestInvariant_JobWithoutDeviceFailsWithoutActing(t *testing.T) {
	logViolations(t)
	r, dir := newFakeRunner(t)
	j := job(nil)
	if got := r.newHandle(j.Device, j.Target, forFencing).execute(t.Context(), j); got.OK || agentActions(t, dir) != "" {
		t.Errorf("execute() = %+v after %q, want a failure without an action", got, agentActions(t, dir))
	}
}

func TestInvariant_StatusDoesNotBackFencing(t *testing.T) {
	logViolations(t)
	r, _ := newFakeRunner(t)
	j := job(nil)
	h := r.newHandle(j.Device, j.Target, forFencing)
	for _, action := range []string{fence.Status, fence.Off} {
		h.call(t.Context(), action, j.Target)
		if got := h.isBackedByAgent(j, fence.Reply{OK: true}); got != (action == fence.Off) {
			t.Errorf("isBackedByAgent() after %s = %t", action, got)
		}
	}
}
