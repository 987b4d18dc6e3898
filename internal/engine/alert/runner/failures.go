package runner

import "gpcs/internal/engine/alert"

// failureKey identifies an agent and a recipient. Changing the agent or the recipient changes the key, so an old
// failure is no longer reported.
type failureKey struct{ alert, path, recipient string }

func failureKeyOf(t alert.Target) failureKey { return failureKey{t.Alert, t.Path, t.Recipient} }

// Failure returns why the target's agent failed the last time that it ran, or "" if it succeeded or has not run.
func (r *Runner) Failure(t alert.Target) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failures[failureKeyOf(t)]
}

// HasFailures reports whether Failure returns a reason for any target.
func (r *Runner) HasFailures() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.failures) > 0
}

func (r *Runner) recordOutcome(t alert.Target, err error) {
	key := failureKeyOf(t)
	r.mu.Lock()
	old := r.failures[key]
	if err == nil {
		delete(r.failures, key)
	} else {
		r.failures[key] = err.Error()
	}
	changed := r.failures[key] != old
	r.mu.Unlock()
	if changed && r.opts.FailuresChanged != nil {
		r.opts.FailuresChanged()
	}
}
