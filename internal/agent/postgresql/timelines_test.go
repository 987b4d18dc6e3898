package postgresql

import (
	"errors"
	"testing"
	"time"
)

func TestTimelineLookup_BoundsThePromotion(t *testing.T) {
	now, timedOut := time.Unix(1000, 0), errors.New("timed out")
	found := TimelineLookup{}.After(5, nil, now.Add(-time.Millisecond), now)
	hung := found.After(0, timedOut, now.Add(-LookupTimeout), now)
	for name, tt := range map[string]struct {
		lookup  TimelineLookup
		outcome Outcome
		timeout time.Duration
		highest uint32
	}{
		"no lookup":          {TimelineLookup{}, Allowed, firstLookupTimeout, 0},
		"a fast archive":     {found, Allowed, FailoverLookupTimeout, 5},
		"a hung archive":     {hung, Allowed, 0, 5},
		"a forced promotion": {hung, Forced, LookupTimeout, 5},
		"a new archive":      {hung.After(0, nil, now, now), Allowed, FailoverLookupTimeout, 0},
	} {
		got := tt.lookup.PromotionTimeout(Record{Primary: "a"}, Verdict{Outcome: tt.outcome}, now)
		if got != tt.timeout || tt.lookup.Highest != tt.highest {
			t.Errorf("%s: the timeout is %v and the highest ID %d, want %v and %d", name, got, tt.lookup.Highest, tt.timeout, tt.highest)
		}
	}
	if hung.IsFailing() || !hung.IsValid(now) || hung.IsValid(now.Add(lookupValidity)) {
		t.Errorf("%+v must not count as failing, and must be valid for %v", hung, lookupValidity)
	}
}
