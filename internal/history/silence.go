package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Silences turns the silences that one member observes into records. It is not safe for concurrent use.
//
// Several members observe the same outage. Each waits for a time that depends on its rank, and discards the observations
// that another member's record has covered meanwhile. All members count all records against the same rate limit, so a
// flapping link causes few records, each of which sums up several outages.
type Silences struct {
	// Self is the name of this member.
	Self string

	// pending holds the observations that are not in a record yet, by the name of the silent node.
	pending map[string]observation
	// limitClearsAt is when the records so far stop counting against the rate limit.
	limitClearsAt time.Time
}

// observation sums up the silences of one node.
type observation struct {
	began, ended       time.Time // of the first silence
	longest, tolerance time.Duration
	count              int
}

const (
	// gatherTime is how long the DC waits for other nodes to be heard again after the same outage.
	gatherTime = time.Second
	// The other members wait for memberDelay, and for rankDelay more for each rank.
	memberDelay = 2500 * time.Millisecond
	rankDelay   = 500 * time.Millisecond
	// After a burst of silenceBurst records, the minimum time between records is silenceInterval.
	silenceBurst    = 10
	silenceInterval = 5 * time.Minute
)

// Observe notes that a node was heard again at the given time.
func (s *Silences) Observe(node string, at time.Time, silent, tolerance time.Duration) {
	if s.pending == nil {
		s.pending = map[string]observation{}
	}
	o, known := s.pending[node]
	if !known {
		o.began, o.ended = at.Add(-silent), at
	}
	o.longest, o.tolerance, o.count = max(o.longest, silent), tolerance, o.count+1
	s.pending[node] = o
}

// Receive notes a record of kind Silence that another member has just sent.
func (s *Silences) Receive(r *Record, now time.Time) {
	s.countRecord(now)
	maps.DeleteFunc(s.pending, func(node string, _ observation) bool {
		return slices.Contains(r.SilentNodes, node) || slices.Contains(r.SilentNodes, s.Self)
	})
}

func (s *Silences) countRecord(now time.Time) {
	ahead := min(max(s.limitClearsAt.Sub(now), 0)+silenceInterval, silenceBurst*silenceInterval)
	s.limitClearsAt = now.Add(ahead)
}

// Due returns when Take should be called, and false if nothing is pending. rank is 0 for the DC, and a different positive
// number for each other member.
func (s *Silences) Due(rank int) (time.Time, bool) {
	if len(s.pending) == 0 {
		return time.Time{}, false
	}
	at := slices.MinFunc(slices.Collect(maps.Values(s.pending)), func(a, b observation) int { return a.ended.Compare(b.ended) }).ended
	if allowed := s.limitClearsAt.Add(-(silenceBurst - 1) * silenceInterval); allowed.After(at) {
		at = allowed
	}
	if rank == 0 {
		return at.Add(gatherTime), true
	}
	return at.Add(memberDelay + time.Duration(rank)*rankDelay), true
}

// Take returns the record of all pending observations, of which there must be at least one. peers is the number of other
// members.
func (s *Silences) Take(view string, peers int, now time.Time) Record {
	began, details := now, &SilenceDetails{SilentNodes: slices.Sorted(maps.Keys(s.pending))}
	for _, o := range s.pending {
		if o.began.Before(began) {
			began = o.began
		}
		details.SilentMS = max(details.SilentMS, o.longest.Milliseconds())
		details.ToleranceMS = max(details.ToleranceMS, o.tolerance.Milliseconds())
		details.Outages = max(details.Outages, o.count)
	}
	clear(s.pending)
	s.countRecord(now)
	nodes := strings.Join(details.SilentNodes, ", ")
	if peers > 1 && len(details.SilentNodes) == peers {
		nodes = "any other member"
	}
	duration := "for " + FormatDuration(details.SilentMS)
	if details.Outages > 1 {
		duration = fmt.Sprintf("%d times, for up to %s", details.Outages, FormatDuration(details.SilentMS))
	}
	return Record{ID: silenceID(s.Self, began), At: began.UnixMilli(), View: view, Kind: Silence, Node: s.Self, SilenceDetails: details,
		Text: fmt.Sprintf("%s did not hear from %s %s (tolerance %s)", s.Self, nodes, duration, FormatDuration(details.ToleranceMS))}
}
