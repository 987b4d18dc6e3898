package main

import (
	"strings"
	"time"

	"gpcs/internal/api"
)

const (
	// agreementTime is how long the cluster may take to agree with a client whose state no longer changes.
	agreementTime = 30 * time.Second
	// clientError is the error with which a client measures an outage.
	clientError = time.Second
)

// check names a way in which the cluster can disagree with its clients.
type check string

const (
	checkVerdict  check = "verdict"
	checkMessage  check = "message"
	checkOutage   check = "outage"
	checkTakeover check = "takeover"
	checkForecast check = "forecast"
	checkRepair   check = "repair"
	checkAlarm    check = "alarm"
)

// outage is the time between two successful attempts, between which an attempt has failed.
type outage struct{ from, to time.Time }

// timeline is what a client has experienced.
type timeline struct {
	isFailing   bool
	lastSuccess time.Time
	lastAttempt time.Time // when the last attempt that has ended began
	outages     []outage  // those that have ended
}

// record adds the result of an attempt that ended at the given time, and reports whether the client's state has changed.
func (t *timeline) record(at time.Time, hasSucceeded bool) (hasChanged bool) {
	hasChanged = t.isFailing == hasSucceeded
	if hasSucceeded && t.isFailing {
		t.outages = append(t.outages, outage{t.lastSuccess, at})
	}
	if t.isFailing = !hasSucceeded; hasSucceeded {
		t.lastSuccess = at
	}
	return hasChanged
}

// changedAt returns when the client's present state began.
func (t timeline) changedAt() time.Time {
	switch {
	case t.isFailing:
		return t.lastSuccess
	case len(t.outages) > 0:
		return t.outages[len(t.outages)-1].to
	}
	return time.Time{}
}

// longestOutage returns the length of the longest outage that ended after a time.
func (t timeline) longestOutage(since time.Time) (longest time.Duration) {
	for _, o := range t.outages {
		if o.to.After(since) {
			longest = max(longest, o.to.Sub(o.from))
		}
	}
	return longest
}

// observation is the state of one service at one moment.
type observation struct {
	works bool // for the client
	// settledFor is the time since the client's state changed, or since the last fault or repair if that is shorter.
	settledFor time.Duration
	verdict    api.ServiceVerdict
	verdictFor time.Duration // the time since the verdict's state changed
	message    api.ServiceState
	// isUntested is true if the client has not yet completed an attempt that began after the verdict's state changed.
	isUntested bool
	isPlanned  bool // the round is planned work
}

// mismatch returns the check that the observation does not pass, or "". isLate is true if the time to agree has run out.
func (o observation) mismatch() (c check, isLate bool) {
	state, isLate := o.verdict.State, o.settledFor > agreementTime
	agrees := func(s api.ServiceState) bool {
		return o.works && s.Works() || !o.works && (s == api.ServiceDown || s == api.ServiceStopped)
	}
	switch {
	case !agrees(state):
		return checkVerdict, isLate && !o.isUntested
	case state == api.ServiceStopped && o.message.Works(): // planned work sends nothing
	case !agrees(o.message):
		return checkMessage, isLate
	case state == api.ServiceAtRisk && !o.verdict.IsFault && strings.HasPrefix(o.verdict.Reason, "the files of "): // an edit has ten minutes
	case state == api.ServiceUp && o.message != state, state == api.ServiceAtRisk && (o.verdict.IsFault || !o.isPlanned) && o.message != state:
		return checkMessage, o.verdictFor > agreementTime // a client cannot see a risk
	}
	return "", false
}

// isOutageRight reports whether the longest outage that some incidents state is the client's, to within the interval of a check.
func isOutageRight(incidents []api.Incident, measured, interval time.Duration) (stated time.Duration, isRight bool) {
	for _, i := range incidents {
		stated = max(stated, time.Duration(i.OutageMS)*time.Millisecond)
	}
	return stated, (stated - measured).Abs() <= interval+clientError
}
