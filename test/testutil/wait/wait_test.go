package wait

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestPoll_ReturnsLastResult(t *testing.T) {
	for _, test := range []struct {
		timeout   time.Duration
		succeedAt int
		want      string
	}{
		{time.Minute, 1, "1 calls, <nil>"},
		{time.Minute, 3, "3 calls, <nil>"},
		{2500 * time.Millisecond, 4, "4 calls, <nil>"}, // the last call follows the deadline
		{2500 * time.Millisecond, 5, "4 calls, call 4 failed"},
		{-time.Second, 2, "1 calls, call 1 failed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			err := Poll(test.timeout, time.Second, func() error {
				if calls++; calls == test.succeedAt {
					return nil
				}
				return fmt.Errorf("call %d failed", calls)
			})
			if got := fmt.Sprintf("%d calls, %v", calls, err); got != test.want {
				t.Errorf("Poll(%v) with success at call %d = %s, want %s", test.timeout, test.succeedAt, got, test.want)
			}
		})
	}
}

// fatalRecorder records the message with which a helper would stop the test.
type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) { r.message = fmt.Sprintf(format, args...) }

func TestHelpers_FailOnlyAfterTimeout(t *testing.T) {
	for want, helper := range map[string]func(testing.TB){
		"":                               func(t testing.TB) { Until(t, "the file", func() bool { return true }) },
		"timed out waiting for the file": func(t testing.TB) { Until(t, "the file", func() bool { return false }) },
		"timed out: " + errFalse.Error(): func(t testing.TB) { NoError(t, func() error { return errFalse }) },
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &fatalRecorder{TB: t}
			if helper(r); r.message != want {
				t.Errorf("failure message = %q, want %q", r.message, want)
			}
		})
	}
}
