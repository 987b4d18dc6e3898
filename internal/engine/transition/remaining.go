package transition

import "gpcs/internal/cib/graph"

// Unconfirmed returns the actions that have not succeeded yet, including withheld and failed ones.
func (t *Transition) Unconfirmed() (actions []*graph.Action) {
	for _, s := range t.synapses {
		for _, a := range s.Actions {
			if t.states[a.ID] != confirmed {
				actions = append(actions, a)
			}
		}
	}
	return actions
}

// RemainingActions returns the real actions that the transition has not started but will still run. They are
// waiting for inputs or are throttled.
func (t *Transition) RemainingActions() []*graph.Action {
	var remaining []*graph.Action
	memo := map[*graph.Synapse]bool{}
	for _, s := range t.synapses {
		if !t.willRun(s, memo) {
			continue
		}
		for _, a := range s.Actions {
			if a.Kind != graph.Pseudo && t.states[a.ID] == waiting {
				remaining = append(remaining, a)
			}
		}
	}
	return remaining
}

// willRun reports whether a synapse will still run. memo caches the results. A synapse that
// depends on itself never runs.
func (t *Transition) willRun(s *graph.Synapse, memo map[*graph.Synapse]bool) bool {
	if result, cached := memo[s]; cached {
		return result
	}
	memo[s] = false
	if t.isCancelled(s) {
		return false
	}
	for _, in := range s.Inputs {
		if _, found := t.actions[in]; !found {
			continue
		}
		switch t.states[in] {
		case withheld:
			return false
		case failed:
			if s.Priority < Infinity { // see finish
				return false
			}
		case waiting:
			if !t.willRun(t.synapseOf[in], memo) {
				return false
			}
		}
	}
	memo[s] = true
	return true
}
