package server

import (
	"context"
	"time"

	"gpcs/internal/base/ctxtime"
)

// Poll calls done at short intervals until it returns true or an error, or until the context ends.
func Poll(ctx context.Context, done func() (bool, error)) error {
	backoff := ctxtime.Backoff{First: 10 * time.Millisecond, Max: 500 * time.Millisecond, Factor: 1.25}
	return backoff.Poll(ctx, done)
}

// PollFor is like Poll, but returns false instead of an error after the given time. Unlike ctxtime.Backoff.PollFor,
// it passes on the errors of done and of the context.
func PollFor(ctx context.Context, limit time.Duration, done func() (bool, error)) (ok bool, err error) {
	end := time.Now().Add(limit)
	err = Poll(ctx, func() (bool, error) {
		ok, err = done()
		return ok || time.Now().After(end), err
	})
	return ok && err == nil, err
}
