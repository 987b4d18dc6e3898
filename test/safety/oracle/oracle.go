package oracle

import (
	"fmt"
	"slices"
	"time"
)

// Rule names what a Violation breaks. History files use these names for expected failures.
type Rule string

// The rules of the oracle. A test may report violations of its own rules next to them.
const (
	ActiveTwice     Rule = "active-twice"
	LostChange      Rule = "lost-change"
	NoRecovery      Rule = "no-recovery"
	NeedlessStop    Rule = "needless-stop"
	NeedlessStart   Rule = "needless-start"
	NeedlessFencing Rule = "needless-fencing"
	StopOrder       Rule = "stop-order"
	ChangedCalls    Rule = "changed-calls"
	ChangedReports  Rule = "changed-reports"
)

// Violation is a broken rule.
type Violation struct {
	Rule Rule
	At   time.Duration
	Text string
}

func (v Violation) String() string {
	return fmt.Sprintf("%s at %.3f s: %s", v.Rule, v.At.Seconds(), v.Text)
}

// Counts says how many periods were judged, and what the cluster did in those that were not.
type Counts struct {
	Calm, Single, Overlapping int // periods
	Stops, Fencings           int // in the overlapping periods
}

// Add adds other to c.
func (c *Counts) Add(other Counts) {
	*c = Counts{c.Calm + other.Calm, c.Single + other.Single, c.Overlapping + other.Overlapping, c.Stops + other.Stops,
		c.Fencings + other.Fencings}
}

func (c Counts) String() string {
	return fmt.Sprintf("%d calm periods, %d with a single fault, and %d with overlapping faults, which had %d stops and %d fencings",
		c.Calm, c.Single, c.Overlapping, c.Stops, c.Fencings)
}

// Oracle judges events as they arrive. The first one must be a Setup. The zero value is ready for use.
type Oracle struct {
	state      state
	overlaps   overlaps
	changes    changes
	period     period
	violations []Violation
	counts     Counts
	// lastInput is when a fault last ended, or a cause was last given.
	lastInput time.Duration
	isOverdue bool // NoRecovery has been reported since the last Rest
}

// Judge returns the verdict on a whole history.
func Judge(events []Event) ([]Violation, Counts) {
	var o Oracle
	for _, e := range events {
		o.Add(e)
	}
	return o.Finish(), o.Counts()
}

// Add judges the next event.
func (o *Oracle) Add(e Event) {
	o.period.add(&o.state, e)
	o.state.add(e)
	o.report(o.overlaps.add(&o.state, &o.period, e)...)
	o.report(o.changes.add(e)...)
	switch e.Kind {
	case FaultEnd, Cause, Leave, Join:
		o.lastInput = e.At
	case Unrest:
		if waited := e.At - o.lastInput; !o.isOverdue && !o.period.hasLastingFault() && waited > o.state.cluster.Recovery {
			o.isOverdue = true
			o.report(Violation{NoRecovery, e.At, fmt.Sprintf("%s, %v after the last fault or command", e.Name, waited.Round(time.Second))})
		}
	case Rest:
		o.report(o.period.judge(&o.state, e.At, &o.counts)...)
		o.period, o.lastInput, o.isOverdue = o.period.next(&o.state), e.At, false
	}
}

func (o *Oracle) report(found ...Violation) { o.violations = append(o.violations, found...) }

// Violations returns the violations so far. Needless actions appear at the end of their period.
func (o *Oracle) Violations() []Violation { return slices.Clip(o.violations) }

// Finish checks that the reads and writes are linearizable, and returns all violations. Call it once.
func (o *Oracle) Finish() []Violation {
	o.report(o.changes.checkRegisters()...)
	return o.Violations()
}

// Counts returns the counts of the periods that have ended.
func (o *Oracle) Counts() Counts { return o.counts }
