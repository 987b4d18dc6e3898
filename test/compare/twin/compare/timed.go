package compare

import (
	"fmt"
	"maps"
	"slices"
)

// TimedStep is the comparison of one step of a timed sequence, including its recovery.
type TimedStep struct {
	// Real and Gpcs are the disruptions of each stack, such as "stop web@node1", "demote db@node2" and "fence node3".
	Real, Gpcs []string
	// Needless are the disruptions of gpcs that the real stack does not have, or has less often.
	Needless []string
	// Placement lists the resources whose final state differs. If there are any, later steps are not comparable.
	Placement []Difference
}

// Passed reports whether gpcs disrupted no more than the real stack, and reached the same state.
func (s TimedStep) Passed() bool { return len(s.Needless) == 0 && len(s.Placement) == 0 }

// Timed compares one step of a timed sequence. It uses only the records of the resource agent and the fence agent. The
// recovery is compared separately, so that the moves after the restart of a fenced node excuse nothing in the step.
func Timed(real, gpcs Observation) (TimedStep, error) {
	var s TimedStep
	if err := s.addDisruptions(real, gpcs); err != nil {
		return s, err
	}
	if err := s.addDisruptions(real.recovery(), gpcs.recovery()); err != nil {
		return s, fmt.Errorf("recovery: %w", err)
	}
	s.Placement = placementDifferences(real, gpcs)
	return s, nil
}

// placementDifferences returns the resources whose state differs after the recovery.
func placementDifferences(real, gpcs Observation) (found []Difference) {
	realState, gpcsState := real.finalState(), gpcs.finalState()
	all := map[string]string{}
	maps.Copy(all, realState)
	maps.Copy(all, gpcsState)
	for _, instance := range slices.Sorted(maps.Keys(all)) {
		if realState[instance] != gpcsState[instance] {
			found = append(found, Difference{Key{Placement, instance}, realState[instance], gpcsState[instance]})
		}
	}
	return found
}

func (s *TimedStep) addDisruptions(real, gpcs Observation) error {
	allowed, err := real.disruptions()
	if err != nil {
		return fmt.Errorf("real stack: %w", err)
	}
	caused, err := gpcs.disruptions()
	if err != nil {
		return fmt.Errorf("gpcs: %w", err)
	}
	s.Real, s.Gpcs = append(s.Real, allowed...), append(s.Gpcs, caused...)
	s.Needless = append(s.Needless, surplus(caused, allowed)...)
	return nil
}

// surplus returns the elements of caused that allowed does not have, or has less often. It overwrites allowed.
func surplus(caused, allowed []string) (found []string) {
	for _, disruption := range caused {
		if i := slices.Index(allowed, disruption); i >= 0 {
			allowed = slices.Delete(allowed, i, i+1)
		} else {
			found = append(found, disruption)
		}
	}
	return found
}

// disruptions returns the fencings, stops and demotions, whether or not they succeeded.
func (o Observation) disruptions() ([]string, error) {
	var found []string
	for _, node := range o.Fenced {
		found = append(found, "fence "+node)
	}
	calls, err := parseCalls(o.Calls)
	for _, c := range calls {
		if c.interrupts() {
			found = append(found, c.action+" "+c.instance())
		}
	}
	return found, err
}

func (o Observation) recovery() Observation {
	if o.Recovery == nil {
		return Observation{}
	}
	return *o.Recovery
}

func (o Observation) finalState() map[string]string {
	if o.Recovery == nil {
		return o.Active
	}
	return o.Recovery.Active
}
