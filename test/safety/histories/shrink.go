package histories

import "slices"

// Shrinker reduces a failing history.
type Shrinker struct {
	// Fails runs a history, and reports whether it shows the violation.
	Fails func(History) bool
	// Replays is the number of runs in a row that must fail before a smaller history is accepted. Use more than one if goroutines
	// race, so that the result fails reliably.
	Replays int
	// Simplify returns simpler forms of a step, such as the step without one of its options. It may be nil.
	Simplify func(Line) []Line
}

// Shrink returns a history that still fails, and from which no single step, pair of neighbouring steps or layout option can be
// removed.
func (s Shrinker) Shrink(h History) History {
	for size := max(len(h.Steps)/2, 1); ; {
		before := h.String()
		h = s.removeSteps(h, size)
		if size > 1 {
			size = (size + 1) / 2
			continue
		}
		if h = s.simplifySteps(s.removeOptions(s.removeSteps(h, 2))); h.String() == before {
			return h
		}
	}
}

func (s Shrinker) failsReliably(h History) bool {
	for range max(s.Replays, 1) {
		if !s.Fails(h) {
			return false
		}
	}
	return true
}

// removeSteps tries to remove each run of size steps. It begins at the end, where the steps after the violation are.
func (s Shrinker) removeSteps(h History, size int) History {
	for end := len(h.Steps); end >= size; {
		smaller := h
		smaller.Steps = slices.Delete(slices.Clone(h.Steps), end-size, end)
		switch {
		case s.failsReliably(smaller):
			h, end = smaller, end-size
		case size == 2:
			end--
		default:
			end -= size
		}
	}
	return h
}

func (s Shrinker) removeOptions(h History) History {
	for i := len(h.Layout) - 1; i > 0; i-- {
		smaller := h
		if smaller.Layout = slices.Delete(slices.Clone(h.Layout), i, i+1); s.failsReliably(smaller) {
			h = smaller
		}
	}
	return h
}

func (s Shrinker) simplifySteps(h History) History {
	for i := 0; i < len(h.Steps) && s.Simplify != nil; i++ {
		for _, step := range s.Simplify(h.Steps[i]) {
			simpler := h
			simpler.Steps = slices.Clone(h.Steps)
			if simpler.Steps[i] = step; s.failsReliably(simpler) {
				h = simpler
				break
			}
		}
	}
	return h
}
