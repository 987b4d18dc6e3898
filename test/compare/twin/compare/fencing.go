package compare

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/test/compare/twin/sequence"
)

// RecoveryMargin is how much longer than the real stack gpcs may take to recover a resource.
const RecoveryMargin = time.Second

// Check names a check of a fencing step.
type Check string

// The checks.
const (
	ActiveTwice    Check = "active twice"
	NeedlessFence  Check = "needless fencing"
	NeedlessStop   Check = "needless stop"
	SlowRecovery   Check = "slow recovery"
	DifferentAlert Check = "alerts"
	DifferentEnd   Check = "placement"
	RequestResult  Check = "exit status"
	Ineffective    Check = "ineffective step" // the step did not happen as planned, so it proves nothing
)

// Violation is a failed check.
type Violation struct {
	Check  Check
	Detail string
}

// FencingStep is the comparison of one step of a fencing sequence, including its recovery.
type FencingStep struct {
	Violations []Violation
	// Lags has, for each resource that both stacks recovered from the target, how much longer gpcs took.
	Lags []time.Duration
	// Alerts is the number of alerts of the real stack that were compared. RepeatedAlerts of them are repetitions that
	// gpcs does not have.
	Alerts, RepeatedAlerts int
}

func (s *FencingStep) fail(check Check, format string, args ...any) {
	s.Violations = append(s.Violations, Violation{check, fmt.Sprintf(format, args...)})
}

// Fencing compares one step of a fencing sequence. It uses only the records of the agents and of the power switch. The
// step and its recovery count together, because a fenced node that is running rejoins gpcs by itself, whereas the test
// has to restart it on the real stack.
func Fencing(step sequence.Step, real, gpcs Observation) (s FencingStep, err error) {
	realFailover, realEvents, err := real.timelines()
	if err != nil {
		return s, fmt.Errorf("real stack: %w", err)
	}
	gpcsFailover, gpcsEvents, err := gpcs.timelines()
	if err != nil {
		return s, fmt.Errorf("gpcs: %w", err)
	}
	// What a node does before it loses power depends on when exactly that happens. A paused node must be spared.
	victim := step.Node
	if step.Kind == sequence.Pause {
		victim = ""
	}
	for _, overlap := range gpcsEvents.activeTwice(gpcs.Initial) {
		s.fail(ActiveTwice, "%s", overlap)
	}
	for _, overlap := range realEvents.activeTwice(real.Initial) {
		s.fail(Ineffective, "the real stack is not safe either: %s", overlap)
	}
	for _, node := range surplus(gpcsEvents.fencings(), realEvents.fencings()) {
		s.fail(NeedlessFence, "%s; real: %v, gpcs: %v", node, realEvents.fencings(), gpcsEvents.fencings())
	}
	for _, action := range surplus(gpcsEvents.interruptions(victim), realEvents.interruptions(victim)) {
		s.fail(NeedlessStop, "%s", action)
	}
	s.compareRecoveries(victim, servicesOf(gpcs.Initial), realFailover.recoveryTimes(real.Began), gpcsFailover.recoveryTimes(gpcs.Began))
	s.compareAlerts(realEvents.alerts(victim), gpcsEvents.alerts(victim))
	for _, d := range placementDifferences(real, gpcs) {
		s.fail(DifferentEnd, "%s is %q on the real stack and %q on gpcs", d.Subject, d.Real, d.Gpcs)
	}
	if real.ExitStatus != gpcs.ExitStatus {
		s.fail(RequestResult, "real: %d %q, gpcs: %d %q", real.ExitStatus, real.Output, gpcs.ExitStatus, gpcs.Output)
	}
	if r, g := realEvents.rejoinsDuringFencing(victim), gpcsEvents.rejoinsDuringFencing(victim); step.Rejoin && !(r && g) {
		s.fail(Ineffective, "%s must rejoin while its fence agent runs; real: %t, gpcs: %t", victim, r, g)
	}
	return s, nil
}

// timelines returns the events until the test restarted the fenced nodes, and all events.
func (o Observation) timelines() (failover, all timeline, err error) {
	failover, err = parseTimeline(o.Timeline)
	restart, restartErr := parseTimeline(o.recovery().Timeline)
	return failover, slices.Concat(failover, restart), errors.Join(err, restartErr)
}

// compareRecoveries compares the recovery times of the resources that were active on the victim.
func (s *FencingStep) compareRecoveries(victim string, initial services, real, gpcs map[string]time.Duration) {
	for _, resource := range slices.Sorted(maps.Keys(initial)) {
		realTime, realRecovered := real[resource]
		gpcsTime, gpcsRecovered := gpcs[resource]
		switch {
		case !slices.Contains(initial[resource], victim):
		case !realRecovered:
			s.fail(Ineffective, "the real stack did not recover %s", resource)
		case !gpcsRecovered:
			s.fail(SlowRecovery, "gpcs did not recover %s", resource)
		default:
			if s.Lags = append(s.Lags, gpcsTime-realTime); gpcsTime-realTime > RecoveryMargin {
				s.fail(SlowRecovery, "%s; real: %.2f s, gpcs: %.2f s", resource, realTime.Seconds(), gpcsTime.Seconds())
			}
		}
	}
}

// expiredRequest is the result with which Pacemaker ends a merged request of an earlier fencing, when its requester has restarted.
const expiredRequest = "rc=-113"

// compareAlerts requires the same alerts in the same order, except that the real stack may repeat itself. It reports a
// fencing once for each request that it has merged, and loses a rejoined node again that gpcs can keep.
func (s *FencingStep) compareAlerts(real, gpcs map[string][]string) {
	all := maps.Clone(real)
	maps.Copy(all, gpcs)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		r, g := slices.DeleteFunc(real[key], func(result string) bool { return result == expiredRequest }), gpcs[key]
		if len(r)+len(g) == 0 {
			continue
		}
		s.Alerts += len(r)
		if len(g) == 0 || len(r) == 0 || !slices.Equal(r, slices.Repeat(g, len(r)/len(g))) {
			s.fail(DifferentAlert, "%s; real: %v, gpcs: %v", key, r, g)
		} else {
			s.RepeatedAlerts += len(r) - len(g)
		}
	}
}
