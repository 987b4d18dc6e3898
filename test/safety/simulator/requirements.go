package simulator

import (
	"fmt"
	"slices"

	"gpcs/test/safety/oracle"
)

// This file has the steps with which a history shows a needless action that the oracle would only count, because faults overlap.
// Their requirements last until the end of the period.

func (w *world) keepStep(s *step) {
	if w.countActive(s.argument()) == 0 {
		s.reject("the resource is not active")
	}
	w.period.kept = append(w.period.kept, s.argument())
}

func (w *world) checkKept(call oracle.Event) {
	if call.Name != oracle.Start && call.Name != oracle.Promote && slices.Contains(w.period.kept, call.Resource) &&
		w.hostNamed(call.Node).machine.active[call.Resource] {
		w.violate(oracle.NeedlessStop, fmt.Sprintf("%s of %s on %s", call.Name, call.Resource, call.Node))
	}
}

func (w *world) limitFencingStep(s *step) {
	if w.period.fencingsLeft == nil {
		w.period.fencingsLeft = map[*host]int{}
	}
	w.period.fencingsLeft[s.h] = s.number("to", 0, 0, 0, 100)
}

func (w *world) checkFencingLimit(h *host, action string) {
	if left, isLimited := w.period.fencingsLeft[h]; isLimited {
		if w.period.fencingsLeft[h]--; left == 0 {
			w.violate(oracle.NeedlessFencing, fmt.Sprintf("%s of %s, beyond the limit", action, h.name))
		}
	}
}
