package dbclient

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// scriptedSession answers write number n as the n-th letter says: "e" fails, "h" hangs, "s" is slow, and all else succeeds.
type scriptedSession string

func (s scriptedSession) Write(ctx context.Context, number int) error {
	if number > len(s) {
		return errors.New("end of the script")
	}
	switch s[number-1] {
	case 'e':
		return errors.New("connection reset")
	case 'h':
		<-ctx.Done()
		return ctx.Err()
	case 's':
		time.Sleep(20 * Interval)
	}
	return nil
}

func (scriptedSession) Close() error { return nil }

func TestWriter_MeasuresOutages(t *testing.T) {
	for _, tt := range []struct {
		script  string
		outages []time.Duration
		longest time.Duration
	}{
		{"....", nil, Interval},
		{"ee..e", nil, Interval},
		{".ee.", []time.Duration{3 * Interval}, 3 * Interval},
		{".e..ee.", []time.Duration{2 * Interval, 3 * Interval}, 3 * Interval},
		{".h.", []time.Duration{Interval + writeTimeout}, Interval + writeTimeout},
		{".s.", nil, 21 * Interval},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := Start(nil, func(context.Context, Dial) (Session, error) { return scriptedSession(tt.script), nil })
			time.Sleep(time.Minute) // on the virtual clock
			w.Stop()
			var outages []time.Duration
			for _, outage := range Outages(w.Acknowledged()) {
				outages = append(outages, outage.Duration())
			}
			if longest := LongestGap(w.Acknowledged()); !cmp.Equal(outages, tt.outages) || longest != tt.longest {
				t.Errorf("%q: outages %v and longest gap %v, want %v and %v", tt.script, outages, longest, tt.outages, tt.longest)
			}
		})
	}
}
