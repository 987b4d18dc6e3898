package daemons

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"gpcs/test/safety/oracle"
)

// The rules that this package checks next to those of the oracle.
const (
	wrongStatus   oracle.Rule = "wrong-status"   // the status differs from the agents' state
	wrongCause    oracle.Rule = "wrong-cause"    // pcs history blames something that did not happen
	startsOutside oracle.Rule = "starts-outside" // a resource starts on a node that has left, or has lost its lease
	dropsAddress  oracle.Rule = "drops-address"  // a node removes a virtual IP, or kills a server, that it knows to be unmanaged
	unexpected    oracle.Rule = "unexpected"     // a daemon has failed, or an assertion of a scripted test
)

// verdict is the result of a run.
type verdict struct {
	violations []oracle.Violation
	counts     oracle.Counts
	events     []oracle.Event
	// failedSteps lists the commands that have failed without being marked with "?", and the faults that have missed their target.
	failedSteps []string
}

// observer passes events to the oracle, and keeps the trace. cluster.mu guards it, except for note.
type observer struct {
	began  time.Time
	trace  *trace
	oracle oracle.Oracle
	judged int // the number of the oracle's violations that are in verdict
	verdict
	ended bool // no more events count
}

func (o *observer) emitLocked(e oracle.Event) {
	if o.ended {
		return
	}
	e.At = time.Since(o.began)
	o.events = append(o.events, e)
	o.oracle.Add(e)
	all := o.oracle.Violations()
	for _, v := range all[o.judged:] {
		o.addViolationLocked(v)
	}
	o.judged, o.counts = len(all), o.oracle.Counts()
}

func (o *observer) addViolationLocked(v oracle.Violation) {
	o.note("VIOLATION: %v", v)
	o.violations = append(o.violations, v)
}

// breachLocked records a violation of one of this package's rules.
func (o *observer) breachLocked(rule oracle.Rule, format string, args ...any) {
	if !o.ended {
		o.addViolationLocked(oracle.Violation{Rule: rule, At: time.Since(o.began), Text: fmt.Sprintf(format, args...)})
	}
}

func (o *observer) note(format string, args ...any) {
	o.trace.add(fmt.Sprintf("%8.3f %s\n", time.Since(o.began).Seconds(), fmt.Sprintf(format, args...)))
}

// explainLocked tells the oracle about a command or a failure that explains the actions within a scope.
func (o *observer) explainLocked(name string, scope oracle.Scope) {
	o.note("  (%s explains %+v)", name, scope)
	o.emitLocked(oracle.Event{Kind: oracle.Cause, Name: name, Scope: scope})
}

func (c *cluster) emit(e oracle.Event) { c.locked(func() { c.emitLocked(e) }) }

// violate records a failed assertion. The caller must not hold c.mu.
func (c *cluster) violate(format string, args ...any) {
	c.locked(func() { c.breachLocked(unexpected, format, args...) })
}

// trace collects the events of a history and the logs of its daemons.
type trace struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (t *trace) add(line string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text.WriteString(line)
}
