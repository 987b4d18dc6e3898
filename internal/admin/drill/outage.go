package drill

import (
	"slices"
	"time"

	"gpcs/internal/cib/drilljob"
)

const (
	// AttemptTimeout is how long an attempt may take. It is below one second, after which TCP would repeat a lost SYN.
	AttemptTimeout = 900 * time.Millisecond

	// stableAfter is how long a probe must succeed without interruption to count as up. By then, all attempts that
	// began during an outage have ended.
	stableAfter = AttemptTimeout + 100*time.Millisecond
	// minRecovery is how long a probe must succeed between two outages. A shorter run of successes does not show that the service was
	// back: the processes of a crashing service die one after another, and a busy observer reads responses late.
	minRecovery = 250 * time.Millisecond
	// maxOutages limits the size of the record. Further outages extend the last one.
	maxOutages = 20
)

// Measurement is the state of a probe. Its times are by the observer's clock.
type Measurement struct {
	Step      int               `json:"step"` // index of the step
	StartedMS int64             `json:"started"`
	NowMS     int64             `json:"now"`
	Up        bool              `json:"up"`
	Error     string            `json:"error,omitempty"` // of the last failed attempt
	Outages   []drilljob.Outage `json:"outages,omitempty"`
}

// gap is the time between two consecutive successful attempts.
type gap struct {
	from, to time.Time
	isOutage bool // an attempt that began during the gap has failed
}

// addFailure records a failed attempt, unless it began outside the gap.
func (g *gap) addFailure(began time.Time) {
	if !began.Before(g.from) && (g.to.IsZero() || began.Before(g.to)) {
		g.isOutage = true
	}
}

// Tracker derives outages from the results of a probe. It is not safe for concurrent use.
type Tracker struct {
	step    int
	started time.Time
	open    gap   // begins at the last success; its end is not set
	gaps    []gap // outages, and recent gaps that a pending attempt can still turn into outages
	// disturbed is the time of the last failure, or the end of the last long gap.
	disturbed time.Time
	lastError string
}

// NewTracker returns the tracker for a probe that starts at now, in the step with the given index.
func NewTracker(step int, now time.Time) *Tracker {
	return &Tracker{step: step, started: now, open: gap{from: now}, disturbed: now}
}

// Add records the result of an attempt. Calls must be in the order of now, the end of the attempt.
func (t *Tracker) Add(began, now time.Time, err error) {
	if err != nil {
		t.disturbed, t.lastError = now, err.Error()
		t.open.addFailure(began)
		for i := range t.gaps {
			t.gaps[i].addFailure(began)
		}
		return
	}
	t.gaps = slices.DeleteFunc(t.gaps, func(g gap) bool { return !g.isOutage && now.Sub(g.to) > 2*stableAfter })
	t.open.to = now
	if length := now.Sub(t.open.from); t.open.isOutage || length > ProbeInterval*3/2 {
		t.gaps = append(t.gaps, t.open)
		if length > stableAfter/4 {
			t.disturbed = now
		}
	}
	t.open = gap{from: now}
}

// Measurement returns the state of the probe at now. Durations are not affected if the clock is set.
func (t *Tracker) Measurement(now time.Time) *Measurement {
	ms := func(at time.Time) int64 { return t.started.UnixMilli() + at.Sub(t.started).Milliseconds() }
	m := &Measurement{Step: t.step, StartedMS: ms(t.started), NowMS: ms(now), Error: t.lastError,
		Up: now.Sub(t.disturbed) >= stableAfter && now.Sub(t.open.from) < stableAfter/4}
	open := t.open
	open.to = now
	var previousEnd time.Time
	for i, g := range append(slices.Clone(t.gaps), open) {
		if !g.isOutage {
			continue
		}
		if len(m.Outages) == 0 || g.from.Sub(previousEnd) >= minRecovery && len(m.Outages) < maxOutages {
			m.Outages = append(m.Outages, drilljob.Outage{StartMS: ms(g.from)})
		}
		previousEnd = g.to
		last := &m.Outages[len(m.Outages)-1]
		last.DurationMS, last.Ongoing = ms(g.to)-last.StartMS, i == len(t.gaps)
	}
	return m
}
