package ctxtime

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep_EndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		for _, c := range []struct {
			d, wantTook time.Duration
			want        bool
		}{{0, 0, true}, {time.Second, time.Second, true}, {time.Hour, 2 * time.Second, false}, {0, 0, false}} {
			began := time.Now()
			if got := Sleep(ctx, c.d); got != c.want || time.Since(began) != c.wantTook {
				t.Errorf("Sleep(%v) = %t after %v, want %t after %v", c.d, got, time.Since(began), c.want, c.wantTook)
			}
		}
	})
}

func TestPollFor_BacksOffUntilTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var calls []time.Duration
		isDone := Backoff{First: time.Second, Max: 3 * time.Second, Factor: 2}.PollFor(t.Context(), 10*time.Second, func() bool {
			calls = append(calls, time.Since(began))
			return false
		})
		if want := "[0s 1s 3s 6s 9s 10s]"; isDone || fmt.Sprint(calls) != want {
			t.Errorf("PollFor() = %t with calls at %v, want false with calls at %s", isDone, calls, want)
		}
		if !Every(time.Second).PollFor(t.Context(), 0, func() bool { return true }) {
			t.Error("PollFor() without time = false, want true for a condition that holds")
		}
	})
}

func TestPoll_ReturnsWhatEndedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		errFailed := errors.New("failed")
		for _, c := range []struct {
			isDone    bool
			err, want error
		}{{true, nil, nil}, {false, errFailed, errFailed}, {false, nil, context.DeadlineExceeded}} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if got := Every(time.Second).Poll(ctx, func() (bool, error) { return c.isDone, c.err }); !errors.Is(got, c.want) {
				t.Errorf("Poll() with the result %t, %v = %v, want %v", c.isDone, c.err, got, c.want)
			}
			cancel()
		}
	})
}
