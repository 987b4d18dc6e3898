package incidentd

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/engine/alert"
	"gpcs/internal/engine/alert/send"
)

// heartbeats requests the URLs of the heartbeat alerts. A monitoring service raises the alarm if the requests stop.
type heartbeats struct {
	opts    Options
	sending sync.WaitGroup

	mu    sync.Mutex           // guards the following
	beats map[string]heartbeat // by the key of the target
}

// heartbeat is the state of one recipient.
type heartbeat struct {
	isBusy  bool
	dueAt   time.Time
	warning string // about the last attempt
}

// send begins the requests that are due, and returns the warnings about those that have failed.
func (h *heartbeats) send(ctx context.Context, doc *cib.Document) (warnings []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	previous := h.beats
	h.beats = map[string]heartbeat{}
	for _, t := range slices.DeleteFunc(builtinTargets(doc), func(t alert.Target) bool { return t.Path != alert.HeartbeatPath }) {
		b := previous[t.Key()]
		// The next check would be too late. A shortened interval applies at once.
		if wait := time.Until(b.dueAt); !b.isBusy && (wait < reviewInterval || wait > t.HeartbeatInterval()) {
			b.isBusy, b.dueAt = true, time.Now().Add(t.HeartbeatInterval())
			h.sending.Go(func() { h.beat(ctx, t) })
		}
		if h.beats[t.Key()] = b; b.warning != "" {
			warnings = append(warnings, b.warning)
		}
	}
	return warnings
}

func (h *heartbeats) beat(ctx context.Context, t alert.Target) {
	err := send.To(ctx, machine.Or(h.opts.Machine), t, send.Message{})
	h.mu.Lock()
	defer h.mu.Unlock()
	b := heartbeat{dueAt: h.beats[t.Key()].dueAt}
	if err != nil && ctx.Err() == nil {
		if h.beats[t.Key()].warning == "" {
			h.opts.Log.Warn("failed to send a heartbeat", "alert", t.Alert, "recipient", t.RecipientID, "err", err)
		}
		b.warning = unreachableWarning(t, err)
		if retryAt := time.Now().Add(firstRetry + reviewInterval); retryAt.Before(b.dueAt) {
			b.dueAt = retryAt
		}
	}
	h.beats[t.Key()] = b
}

func unreachableWarning(t alert.Target, err error) string {
	return fmt.Sprintf("Alert '%s' cannot reach its recipient '%s': %v. The message is retried. Check the alert with 'pcs alert test %[1]s'",
		t.Alert, t.RecipientID, err)
}
