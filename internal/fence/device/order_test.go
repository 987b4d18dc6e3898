package device

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/fence"
	"gpcs/test/testutil/wait"
)

// A job is retried according to pcmk_off_retries, but only while it is valid.
func TestFence_RetriesWhileJobIsValid(t *testing.T) {
	for name, c := range map[string]struct {
		retries int
		inForce int // number of validity checks that succeed
		want    fence.Reply
	}{
		"once":                      {1, 9, fence.Reply{Reason: "no answer"}},
		"twice":                     {2, 9, fence.Reply{OK: true, Verified: true}},
		"canceled between attempts": {2, 2, staleReply},
		"canceled after the checks": {1, 1, staleReply},
		"canceled at the start":     {2, 0, staleReply},
	} {
		r, dir := newFakeRunner(t)
		touch(t, dir, "fails")
		o, checks := job(nil), 0
		o.Retries = c.retries
		o.IsValid = func() bool { checks++; return checks <= c.inForce }
		if got := r.Fence(context.Background(), o); got != c.want {
			t.Errorf("%s: Fence() = %+v, want %+v", name, got, c.want)
		}
	}
}

// A device runs one action at a time unless pcmk_action_limit allows more.
func TestFence_ActionLimit(t *testing.T) {
	for limit, busy := range map[string]bool{"": true, "1": true, "2": false, "-1": false} {
		r, dir := newFakeRunner(t)
		hold := filepath.Join(dir, "hold")
		touch(t, dir, "hold")
		params := map[string]string{"pcmk_action_limit": limit}
		first := make(chan fence.Reply, 1)
		go func() { first <- r.Fence(context.Background(), job(params)) }()
		wait.Until(t, "the agent to run", func() bool { _, err := os.Stat(filepath.Join(dir, "input")); return err == nil })
		o := job(params)
		o.TimeoutMS, o.Retries = 100, 1
		if got := r.Fence(context.Background(), o); got.OK || strings.Contains(got.Reason, "busy") != busy {
			t.Errorf("limit %q: second Fence() = %+v, want a failure with busy = %t", limit, got, busy)
		}
		if err := os.Remove(hold); err != nil {
			t.Fatal(err)
		}
		if got := <-first; !got.OK {
			t.Errorf("limit %q: first Fence() = %+v, want success", limit, got)
		}
	}
}
