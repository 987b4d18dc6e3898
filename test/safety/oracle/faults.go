package oracle

import (
	"cmp"
	"slices"
	"time"
)

// reconnectTime is what nodes may need to exchange heartbeats after a silence. Silences that are closer count as one.
const reconnectTime = 600 * time.Millisecond

// fault is a Fault event, with its end.
type fault struct {
	Event
	isLasting bool
	endedAt   time.Duration
}

// class is the class of a period; see the package comment.
type class int

const (
	calm class = iota
	single
	overlapping
)

// classify returns the class of a period with the given faults, which are in the order of their beginning.
func classify(faults []fault, tolerated, now time.Duration, lackedMember bool) class {
	isSevere := func(f fault) bool { return f.Effect == Loss || f.Effect == Instability }
	switch {
	case !slices.ContainsFunc(faults, isSevere) && !hasLongSilence(faults, tolerated, now):
		return calm
	case len(faults) == 1 && faults[0].Effect != Instability && !lackedMember:
		return single
	}
	return overlapping
}

func hasLongSilence(faults []fault, tolerated, now time.Duration) bool {
	from, until := time.Duration(0), -2*reconnectTime
	for _, f := range faults {
		if f.Effect != Silence {
			continue
		}
		end := f.endedAt
		if f.isLasting {
			end = now
		}
		if f.At-until > reconnectTime {
			from = f.At
		}
		if until = max(until, end); until-from > tolerated || end-f.At > cmp.Or(f.Tolerated, tolerated) {
			return true
		}
	}
	return false
}
