package recorder

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cluster"
	"gpcs/internal/history/store"
)

func TestFlush_ReportsWhyItGaveUp(t *testing.T) {
	for _, tc := range []struct {
		name      string
		stopAfter time.Duration
		want      error
		wantAfter time.Duration
	}{
		{"cluster services stop", time.Second, cluster.ErrStopped, time.Second},
		{"the caller's deadline passes", time.Hour, store.ErrDiskTimeout, 10 * time.Second},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				services, stop := context.WithTimeout(t.Context(), tc.stopAfter)
				defer stop()
				r := New(services, Options{Root: paths.Root(t.TempDir()), Log: slog.New(slog.DiscardHandler),
					Inbox: queue.New[any]()})
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				begin := time.Now()
				if err := r.Flush(ctx); !errors.Is(err, tc.want) || time.Since(begin) != tc.wantAfter {
					t.Errorf("Flush() = %v after %v, want %v after %v", err, time.Since(begin), tc.want, tc.wantAfter)
				}
			})
		})
	}
}
