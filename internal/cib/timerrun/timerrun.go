// Package timerrun stores which runs of the cluster's systemd timers have begun, so that a timer that moves neither repeats nor skips
// one. The records are in the status section, are saved with the configuration, and only gpcsd can change them. The package does no I/O.
package timerrun

import (
	"slices"
	"strconv"
	"time"

	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
)

const (
	// Tag is the tag of the status element that holds the records.
	Tag       = "timer_runs"
	recordTag = "timer"

	// Level is the lowest feature level at which a DC stores the records.
	Level = 9
)

// Record describes the runs of one timer. Only the node that runs the timer changes it.
type Record struct {
	Timer string `json:"timer"` // the unit's name
	// CoveredUS is the Unix time in microseconds up to which no run is due. It is 0 if that is unknown.
	CoveredUS int64 `json:"covered_us,omitempty"`
	// TriggeredOn is the node on which the timer has elapsed at CoveredUS. It is empty before the first run.
	TriggeredOn string `json:"triggered_on,omitempty"`
	// Running is the run whose end has not been reported, if any. Invocation is systemd's ID for it.
	Running    Run    `json:"running,omitzero"`
	Invocation string `json:"invocation,omitempty"`
	// Failed is the last run that has not succeeded, if any. Failure is a verb phrase that describes its end.
	Failed     Run    `json:"failed,omitzero"`
	Failure    string `json:"failure,omitempty"`
	FailedAtMS int64  `json:"failed_at_ms,omitempty"`
	// HasRecovered is true if a run has succeeded after Failed.
	HasRecovered bool `json:"recovered,omitempty"`
}

// Run is one run of a timer's job.
type Run struct {
	Node      string `json:"node"`
	StartedMS int64  `json:"started_ms"`
}

// Read returns the record of a timer, which is empty if the CIB has none.
func Read(doc *cib.Document, timer string) Record {
	list := jobrecord.Find(doc, Tag)
	if list == nil {
		return Record{Timer: timer}
	}
	for e := range list.SelectElementsSeq(recordTag) {
		if cib.Value(e, "unit") != timer {
			continue
		}
		number := func(name string) int64 {
			n, _ := strconv.ParseInt(cib.Value(e, name), 10, 64) // a missing attribute means 0
			return n
		}
		return Record{Timer: timer, CoveredUS: number("covered"), TriggeredOn: cib.Value(e, "triggered-on"),
			Running: Run{cib.Value(e, "running-on"), number("running-since")}, Invocation: cib.Value(e, "invocation"),
			Failed: Run{cib.Value(e, "failed-on"), number("failed-since")}, Failure: cib.Value(e, "failure"), FailedAtMS: number("failed-at"),
			HasRecovered: cib.Value(e, "recovered") == "true"}
	}
	return Record{Timer: timer}
}

func (r Record) element() *cib.Element {
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	return cib.NewElement(recordTag, "unit", r.Timer, "covered", number(r.CoveredUS), "triggered-on", r.TriggeredOn,
		"running-on", r.Running.Node, "running-since", number(r.Running.StartedMS), "invocation", r.Invocation,
		"failed-on", r.Failed.Node, "failed-since", number(r.Failed.StartedMS), "failure", r.Failure, "failed-at", number(r.FailedAtMS),
		"recovered", strconv.FormatBool(r.HasRecovered))
}

// Guard stores r in next, as described at jobrecord.Guard, and drops the records of the timers that are no longer resources. r may be nil.
func Guard(next, old *cib.Document, r *Record) {
	if r == nil {
		jobrecord.Guard(next, old, Tag, nil)
		return
	}
	list := cib.NewElement(Tag)
	for _, timer := range configuredTimers(old) {
		if other := Read(old, timer); timer != r.Timer && other != (Record{Timer: timer}) {
			list.AddChild(other.element())
		}
	}
	list.AddChild(r.element())
	jobrecord.Guard(next, old, Tag, list)
}

// configuredTimers returns the sorted names of the timers that are resources.
func configuredTimers(doc *cib.Document) (timers []string) {
	for _, e := range doc.Root().FindElements("configuration/resources//*[@type]") { // primitives and templates
		if unitname.IsTimer(cib.AgentType(e)) {
			timers = append(timers, cib.AgentType(e))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(timers)))
}

const (
	// CatchUpWindow is how late a timer without Persistent=true may start a run that came due while the timer was moving.
	CatchUpWindow = 15 * time.Minute
	// maxClockDifference is the largest lead of another node's clock that is respected. A record that is further in the future must not
	// suppress the runs for years.
	maxClockDifference = 24 * time.Hour
	// triggerJitter is how much later than another node a node can trigger the same run, by their own clocks.
	triggerJitter = time.Second
	// minFailureDisplay is how long a failure is reported although a later run has succeeded, so that it reaches the alerts.
	minFailureDisplay = 10 * time.Minute
)

// Resume returns the record for the start of the timer. The cluster starts a timer only when its job runs nowhere.
func (r Record) Resume(now time.Time) Record {
	if r.CoveredUS == 0 {
		r.CoveredUS, r.TriggeredOn = now.UnixMicro(), ""
	}
	return r.withoutEnd(now)
}

// Settle returns the record after a node has found that its job is over, and adds what the job could not report. The timer has last
// elapsed there at triggered, which may be zero. invocation and hasFailed describe the job's last run.
func (r Record) Settle(node string, triggered time.Time, invocation string, hasFailed bool, now time.Time) Record {
	failure := ""
	if hasFailed {
		failure = "has failed"
	}
	r = r.End(invocation, failure, now)
	if triggered.IsZero() || triggered.UnixMicro() <= r.CoveredUS {
		return r
	}
	// The record has been discarded with its CIB, or the job has never got as far as its report.
	if r.CoveredUS, r.TriggeredOn = triggered.UnixMicro(), node; hasFailed {
		r.Failed, r.FailedAtMS, r.HasRecovered = Run{node, triggered.UnixMilli()}, now.UnixMilli(), false
		r.Failure = "has failed, or has timed out while it waited for the cluster"
	}
	return r
}

// WithoutCoverage returns the record for a timer that may have had runs which the record lacks. No run is then made up for.
func (r Record) WithoutCoverage() Record {
	r.CoveredUS, r.TriggeredOn = 0, ""
	return r
}

// CatchUpSince returns the time after which a due run must be made up for at the start of the timer. delay is the timer's
// RandomizedDelaySec.
func (r Record) CatchUpSince(now time.Time, isPersistent bool, delay time.Duration) time.Time {
	covered, earliest := time.UnixMicro(r.CoveredUS), now.Add(-CatchUpWindow-delay)
	switch {
	case covered.After(now):
		return now
	case !isPersistent && covered.Before(earliest):
		return earliest
	}
	return covered
}

// Begin returns the record for a run that is about to start on a node, and whether it may start. It may not if a node whose clock is
// ahead has already started it. triggered is the time at which the timer has last elapsed on this node, or zero. A run that someone
// starts by hand therefore covers nothing new.
func (r Record) Begin(node, invocation string, triggered, now time.Time) (next Record, mayStart bool) {
	if r.Invocation == invocation {
		return r, true
	}
	if covered := time.UnixMicro(r.CoveredUS); !triggered.IsZero() {
		isByPeer := r.TriggeredOn != "" && r.TriggeredOn != node
		if isByPeer && triggered.Before(covered.Add(triggerJitter)) && covered.Before(now.Add(maxClockDifference)) {
			return r, false
		}
		r.CoveredUS, r.TriggeredOn = triggered.UnixMicro(), node
	}
	r = r.withoutEnd(now)
	r.Running, r.Invocation = Run{node, now.UnixMilli()}, invocation
	return r, true
}

// End returns the record after the end of a run. failure is empty for a success. It ignores a run that is not the recorded one.
func (r Record) End(invocation, failure string, now time.Time) Record {
	if r.Invocation == "" || r.Invocation != invocation {
		return r
	}
	if r.HasRecovered = failure == ""; failure != "" {
		r.Failed, r.Failure, r.FailedAtMS = r.Running, failure, now.UnixMilli()
	}
	r.Running, r.Invocation = Run{}, ""
	return r
}

// withoutEnd ends a recorded run that can no longer be in progress.
func (r Record) withoutEnd(now time.Time) Record {
	return r.End(r.Invocation, "has not reported its end, and was probably interrupted", now)
}

// HasCurrentFailure reports whether Failed still needs an administrator's attention.
func (r Record) HasCurrentFailure(now time.Time) bool {
	return r.Failure != "" && (!r.HasRecovered || now.Sub(time.UnixMilli(r.FailedAtMS)) < minFailureDisplay)
}
