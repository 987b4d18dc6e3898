package attr

import (
	"time"

	"gpcs/internal/cib/option"
)

// Verdict turns the results of a check's runs into the value of its node attribute. Set Rise and Fall before use.
type Verdict struct {
	// Rise and Fall are the numbers of consecutive successes and failures that decide the verdict, also the first one.
	Rise, Fall int

	value  string
	lastOK bool
	streak int // number of consecutive runs with the result lastOK
}

// Value returns option.CheckPassed, option.CheckFailed, or "" before the first verdict.
func (v *Verdict) Value() string { return v.value }

// Add records the result of a run, and reports whether it changed the verdict.
func (v *Verdict) Add(ok bool) bool {
	if ok != v.lastOK {
		v.lastOK, v.streak = ok, 0
	}
	value, needed := option.CheckFailed, v.Fall
	if ok {
		value, needed = option.CheckPassed, v.Rise
	}
	if v.streak = min(v.streak+1, needed); v.streak < needed || value == v.value {
		return false
	}
	v.value = value
	return true
}

// NextCheck returns when to run a check whose last run began at began. Runs are due at the multiples of interval on the
// wall clock. Nodes with synchronized clocks thus notice the failure of a shared service together, and no resource moves
// to a node that is about to fail too. Runs that a stall has skipped are not repeated, and at least half an interval
// separates two runs.
func NextCheck(began time.Time, interval time.Duration) time.Time {
	wait := interval - time.Duration(began.UnixNano())%interval
	if wait < interval/2 {
		wait += interval
	}
	return began.Add(wait)
}
