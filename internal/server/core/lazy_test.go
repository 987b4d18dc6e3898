package core

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestLazy_RefreshesOnlyOnDemandAndNeverWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var v Lazy[int]
		calls := 0
		refresh := func(_ context.Context, old int) int {
			calls++
			time.Sleep(10 * time.Minute)
			return old + 1
		}
		for _, step := range []struct {
			name         string
			after        time.Duration
			value, calls int
		}{
			{"the first scrape", 0, 0, 1},
			{"during a slow refresh", 9 * time.Minute, 0, 1},
			{"just after the refresh", 2 * time.Minute, 1, 1},
			{"after a day without scrapes", 24 * time.Hour, 1, 2},
			{"after the second refresh", 11 * time.Minute, 2, 2},
		} {
			time.Sleep(step.after)
			start := time.Now()
			got := v.Get(slog.Default(), time.Now, 5*time.Minute, refresh)
			synctest.Wait()
			if got != step.value || calls != step.calls || time.Since(start) != 0 {
				t.Errorf("%s: Get = %d after %v with %d refreshes, want %d at once with %d", step.name, got, time.Since(start), calls, step.value, step.calls)
			}
		}
	})
}

func TestLazy_SurvivesPanic(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		var v Lazy[int]
		one := func(context.Context, int) int { return 1 }
		got := 0
		for _, refresh := range []func(context.Context, int) int{func(context.Context, int) int { panic("bug") }, one, one} {
			got = v.Get(slog.New(slog.DiscardHandler), time.Now, 0, refresh)
			synctest.Wait()
		}
		if got != 1 {
			t.Errorf("Get = %d, want the result of the refresh that followed the panic", got)
		}
	})
}
