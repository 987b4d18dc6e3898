package postgresql

import (
	"fmt"
	"testing"
	"time"
)

func TestArchiveWatch_ReportsOnlyLackOfProgress(t *testing.T) {
	segment := func(timeline, n int) string { return fmt.Sprintf("%08X%016X", timeline, n) }
	// Each case returns the marks after a number of seconds. The other files have been withdrawn.
	for name, tt := range map[string]struct {
		marks   func(second int) (ready, done []string)
		changes string
	}{
		"idle": {func(int) (ready, done []string) { return nil, []string{segment(2, 1)} }, "[]"},
		"a file never succeeds": {func(s int) (ready, done []string) {
			return []string{segment(2, 1), segment(2, 2+s)}, nil
		}, "[60]"},
		"an outage ends": {func(s int) (ready, done []string) {
			if s >= 100 {
				return []string{segment(2, s)}, []string{segment(2, s-1)}
			}
			return []string{segment(2, 1)}, nil
		}, "[60 100]"},
		"a slow archive": {func(s int) (ready, done []string) {
			return []string{segment(2, 1+s/50), segment(2, 300)}, []string{segment(2, s/50)}
		}, "[]"},
		"a long backlog of inherited files": {func(s int) (ready, done []string) {
			return []string{segment(1, 1+s/2)}, []string{segment(1, s/2), segment(2, 300)}
		}, "[]"},
		"inherited files are refused, and others succeed": {func(s int) (ready, done []string) {
			return []string{segment(1, s/2%3)}, []string{segment(2, s/10)}
		}, "[]"},
		"inherited files are withdrawn during an outage": {func(s int) (ready, done []string) {
			return []string{segment(1, s/2), "00000002.history"}, nil
		}, "[60]"},
	} {
		var w ArchiveWatch
		changes, wasFailing := []int{}, false
		for second := 0; second < 200; second += 2 {
			s := ArchiveState{Files: map[string]bool{}, Ready: map[string]bool{}, Done: map[string]bool{}}
			for n := range 301 {
				s.Files[segment(1, n)], s.Files[segment(2, n)] = true, true
			}
			ready, done := tt.marks(second)
			for _, file := range ready {
				s.Ready[file] = true
			}
			for _, file := range done {
				s.Done[file] = true
			}
			now := time.Unix(int64(second), 0)
			if w = w.Next(s, now); w.IsFailing(now) != wasFailing {
				changes, wasFailing = append(changes, second), !wasFailing
			}
		}
		if got := fmt.Sprint(changes); got != tt.changes {
			t.Errorf("%s: the status changes after %s seconds, want %s", name, got, tt.changes)
		}
	}
}
