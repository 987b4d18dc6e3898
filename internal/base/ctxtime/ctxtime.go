// Package ctxtime sleeps and polls until a context ends.
package ctxtime

import (
	"context"
	"time"
)

// Sleep pauses for d, and returns true. It returns false as soon as ctx is done, even if d is not positive.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Backoff describes the pauses between the checks of a condition. The first pause is First. Each later one is Factor times
// as long as the one before, up to Max.
type Backoff struct {
	First, Max time.Duration
	Factor     float64
}

// Every returns the Backoff whose pauses all have the same length.
func Every(pause time.Duration) Backoff { return Backoff{First: pause, Max: pause, Factor: 1} }

func (b Backoff) next(pause time.Duration) time.Duration {
	return min(time.Duration(float64(pause)*b.Factor), b.Max)
}

// Poll calls done until it returns true or an error, and returns that error. If ctx ends first, it returns ctx.Err().
// It calls done at least once.
func (b Backoff) Poll(ctx context.Context, done func() (bool, error)) error {
	for pause := b.First; ; pause = b.next(pause) {
		if isDone, err := done(); isDone || err != nil {
			return err
		}
		if !Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// PollFor reports whether done has returned true before the timeout expired or ctx ended. It calls done at least once, and
// a last time when the timeout expires.
func (b Backoff) PollFor(ctx context.Context, timeout time.Duration, done func() bool) bool {
	began := time.Now()
	for pause := b.First; !done(); pause = b.next(pause) {
		left := timeout - time.Since(began)
		if left <= 0 || !Sleep(ctx, min(pause, left)) {
			return false
		}
	}
	return true
}
