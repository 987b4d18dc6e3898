package server

import (
	"context"
	"time"
)

// Poll calls done at short intervals until it returns true or an error, or until the context ends.
func Poll(ctx context.Context, done func() (bool, error)) error {
	for pause := 10 * time.Millisecond; ; pause = min(pause*5/4, 500*time.Millisecond) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// PollFor is like Poll, but returns false instead of an error after the given time.
func PollFor(ctx context.Context, limit time.Duration, done func() (bool, error)) (ok bool, err error) {
	end := time.Now().Add(limit)
	err = Poll(ctx, func() (bool, error) {
		ok, err = done()
		return ok || time.Now().After(end), err
	})
	return ok && err == nil, err
}
