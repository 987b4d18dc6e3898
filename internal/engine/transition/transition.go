// Package transition tracks the execution of a transition graph. It determines which actions may start, how a result
// affects the remaining actions, and when the transition is finished. It corresponds to the graph library and the
// transition engine of pacemaker-controld.
//
// The package performs no I/O. The caller executes the actions and reports their results.
package transition

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// state is the progress of an action.
type state int

const (
	waiting state = iota
	inFlight
	confirmed
	failed
	withheld
)

// Outcome is the overall state of a transition.
type Outcome int

// Transition outcomes.
const (
	Running  Outcome = iota // actions are in flight or throttled
	Complete                // all actions confirmed
	Stopped                 // aborted or failed, and no actions are in flight
	Held                    // finished except for withheld actions and their dependents
	Stuck                   // no actions are in flight, but some wait for inputs that can never complete
)

// Abort priorities. After an abort, only synapses with at least the abort's priority still run.
const (
	// Infinity is the abort priority that allows only the synapses that complete work in progress, such as the
	// post-notifications of a clone whose pre-notifications have been sent.
	Infinity = 1000000
	// Always is the abort priority that prevents all further actions from starting.
	Always = math.MaxInt
)

// Transition is the execution state of one transition graph. It is not safe for concurrent use.
type Transition struct {
	number      int
	uuid        string
	load        *Load
	actions     map[int]*graph.Action
	states      map[int]state
	synapses    []*graph.Synapse
	missing     []int                  // number of incomplete inputs, by synapse index
	dependents  map[int][]int          // indices of the synapses that have an action as input, by action ID
	synapseOf   map[int]*graph.Synapse // by action ID
	ready       []int                  // indices of the synapses whose inputs are complete and that Next will fire
	throttled   map[limitKey][]int     // sorted indices of the ready synapses that wait for each limit
	conditions  map[int]func() bool    // by action ID; see Defer
	deferred    []int                  // indices of the ready synapses whose condition did not hold
	numInFlight int                    // number of actions in flight
	open        int                    // number of actions that are neither confirmed nor failed
	aborted     string                 // abort reason; empty if not aborted
	priority    int                    // highest abort priority so far
}

// New returns a transition for g. number is the DC's sequence number for the transition, and uuid identifies the DC's
// term. Both are part of each action's transition key. load is shared with earlier transitions that still have actions
// in flight.
func New(g *graph.Graph, number int, uuid string, load *Load) *Transition {
	t := &Transition{number: number, uuid: uuid, load: load, actions: map[int]*graph.Action{}, states: map[int]state{},
		synapses: load.inStartOrder(g.Synapses), missing: make([]int, len(g.Synapses)), dependents: map[int][]int{}, synapseOf: map[int]*graph.Synapse{},
		throttled: map[limitKey][]int{}}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			t.actions[a.ID], t.synapseOf[a.ID] = a, s
		}
	}
	t.open = len(t.actions)
	for i, s := range t.synapses {
		for _, in := range s.Inputs {
			if _, known := t.actions[in]; known {
				t.missing[i]++
				t.dependents[in] = append(t.dependents[in], i)
			}
		}
		if t.missing[i] == 0 {
			t.ready = append(t.ready, i)
		}
	}
	return t
}

// Key returns the transition key that identifies an action of this transition in the operation history.
func (t *Transition) Key(a *graph.Action) string {
	rc, _ := strconv.Atoi(a.Attr("CRM_meta_op_target_rc")) // defaults to 0 (success)
	return cib.TransitionKey{Action: a.ID, Transition: t.number, TargetRC: rc, UUID: t.uuid}.String()
}

// OwnsKey reports whether a transition key belongs to this transition.
func (t *Transition) OwnsKey(k cib.TransitionKey) bool {
	return k.Transition == t.number && k.UUID == t.uuid
}

// Has reports whether any action of the transition, finished or not, satisfies match.
func (t *Transition) Has(match func(*graph.Action) bool) bool {
	for _, a := range t.actions {
		if match(a) {
			return true
		}
	}
	return false
}

// Next returns the actions to start now, within the load limits, and marks them as in flight. Load.inStartOrder defines their
// order. Each action is returned only once. Pseudo-actions are confirmed immediately and not returned, except those that must
// be recorded in the CIB. After an abort, only synapses with sufficient priority start.
//
// A throttled synapse is reconsidered only when its limit has a free slot. The cost of a call therefore depends on the
// actions that it unblocks, not on the size of the graph.
func (t *Transition) Next() []*graph.Action {
	var start []*graph.Action
	t.ready, t.deferred = append(t.ready, t.deferred...), nil
	for {
		if t.unthrottle(); len(t.ready) == 0 {
			if t.open == 0 && t.aborted == "" {
				clear(t.load.runs)
			}
			return start
		}
		now := t.ready
		t.ready = nil
		slices.Sort(now)
		for _, i := range now {
			start = append(start, t.fire(i)...)
		}
	}
}

// unthrottle moves throttled synapses to the ready list, as far as their limits have free slots.
func (t *Transition) unthrottle() {
	for p, list := range t.throttled {
		n := min(t.load.freeSlots(p), len(list))
		if n <= 0 {
			continue
		}
		t.ready = append(t.ready, list[:n]...)
		if t.throttled[p] = list[n:]; n == len(list) {
			delete(t.throttled, p)
		}
	}
}

// fire starts the actions of a ready synapse and returns them. If an action would exceed a limit, the synapse is
// throttled.
func (t *Transition) fire(synapse int) (start []*graph.Action) {
	s := t.synapses[synapse]
	if t.isCancelled(s) {
		return nil
	}
	if isDue := t.conditions[s.Actions[0].ID]; isDue != nil && t.states[s.Actions[0].ID] == waiting && !isDue() {
		t.deferred = append(t.deferred, synapse)
		return nil
	}
	for _, a := range s.Actions {
		if t.states[a.ID] != waiting {
			continue
		}
		if a.Kind == graph.Pseudo && !a.NeedsCIBUpdate() {
			t.finish(a.ID, confirmed)
			continue
		}
		if p, full := t.load.reachedLimit(a); full {
			at, found := slices.BinarySearch(t.throttled[p], synapse)
			if !found {
				t.throttled[p] = slices.Insert(t.throttled[p], at, synapse)
			}
			continue
		}
		t.begin(a)
		t.load.runs[actionKey{a.Key, a.Node}]++
		start = append(start, a)
	}
	return start
}

// isCancelled reports whether an abort keeps a synapse from firing. As in Pacemaker, pseudo-actions without effect and
// the fencing of a guest node still fire, because a post-notification may wait for them, as it does for the implied stop
// of an instance on a fenced node.
func (t *Transition) isCancelled(s *graph.Synapse) bool {
	if t.aborted == "" || s.Priority >= t.priority {
		return false
	}
	return t.priority == Always || slices.ContainsFunc(s.Actions, func(a *graph.Action) bool {
		return a.Kind != graph.Pseudo || a.Operation == graph.Maintenance || a.Operation == graph.Release
	})
}

func (t *Transition) begin(a *graph.Action) {
	t.states[a.ID] = inFlight
	t.numInFlight++
	t.load.Count(a, 1)
}

// Confirm records the result of an action in flight. A failure aborts the transition with priority Infinity.
func (t *Transition) Confirm(id int, ok bool) {
	if t.states[id] != inFlight {
		return
	}
	t.numInFlight--
	t.load.Count(t.actions[id], -1)
	if ok {
		t.finish(id, confirmed)
		return
	}
	t.finish(id, failed)
	t.Abort(t.actions[id].Key+" failed", Infinity)
}

// finish records the final state of an action and unblocks the synapses that wait for it. A failed action unblocks only
// synapses with priority Infinity, such as post-notifications.
func (t *Transition) finish(id int, end state) {
	t.states[id] = end
	t.open--
	for _, i := range t.dependents[id] {
		if end == failed && t.synapses[i].Priority < Infinity {
			continue
		}
		if t.missing[i]--; t.missing[i] == 0 {
			t.ready = append(t.ready, i)
		}
	}
}

// Withhold prevents an action from starting. Its dependents are left for the next transition. It has no effect on an
// action that has already started.
func (t *Transition) Withhold(id int) {
	if t.states[id] == waiting {
		t.states[id] = withheld
	}
}

// WithholdFunc calls Withhold for each action that satisfies match.
func (t *Transition) WithholdFunc(match func(*graph.Action) bool) {
	for id, a := range t.actions {
		if match(a) {
			t.Withhold(id)
		}
	}
}

// Defer keeps an action from starting until isDue reports true. Once the action's inputs are complete, each call of Next
// asks again, and the transition counts as running. Several conditions are asked in the order of the calls.
func (t *Transition) Defer(id int, isDue func() bool) {
	if t.conditions == nil {
		t.conditions = map[int]func() bool{}
	}
	if earlier := t.conditions[id]; earlier != nil {
		t.conditions[id] = func() bool { return earlier() && isDue() }
		return
	}
	t.conditions[id] = isDue
}

// Release stops waiting for an action in flight, and marks it as withheld. Use it if the action could not be started,
// or if another transition has adopted it.
func (t *Transition) Release(id int) {
	if t.states[id] == inFlight {
		t.numInFlight--
		t.load.Count(t.actions[id], -1)
		t.states[id] = withheld
	}
}

// Adopt marks an action as in flight because it is already running. The transition waits for its result instead of
// starting it.
func (t *Transition) Adopt(id int) {
	if t.states[id] == waiting {
		t.begin(t.actions[id])
	}
}

// HasRemainingDependents reports whether an aborted transition will still run a real action that depends on the action
// with the given ID.
func (t *Transition) HasRemainingDependents(id int) bool {
	return t.hasRemainingDependents(id, map[int]bool{}, map[*graph.Synapse]bool{})
}

func (t *Transition) hasRemainingDependents(id int, seen map[int]bool, memo map[*graph.Synapse]bool) bool {
	for _, i := range t.dependents[id] {
		s := t.synapses[i]
		if seen[i] || !t.willRun(s, memo) {
			continue
		}
		seen[i] = true
		for _, a := range s.Actions {
			if a.Kind != graph.Pseudo && t.states[a.ID] == waiting || t.hasRemainingDependents(a.ID, seen, memo) {
				return true
			}
		}
	}
	return false
}

// Abort prevents synapses with a lower priority from starting. If it is called repeatedly, the first reason and the
// highest priority are kept.
func (t *Transition) Abort(reason string, priority int) {
	if t.aborted != "" && priority <= t.priority {
		return
	}
	t.aborted, t.priority = cmp.Or(t.aborted, reason), max(t.priority, priority)
	maps.DeleteFunc(t.throttled, func(p limitKey, list []int) bool {
		t.throttled[p] = slices.DeleteFunc(list, func(i int) bool { return t.synapses[i].Priority < t.priority })
		return len(t.throttled[p]) == 0
	})
}

// HasEnded reports whether an action has succeeded or failed.
func (t *Transition) HasEnded(id int) bool {
	return t.states[id] == confirmed || t.states[id] == failed
}

// Aborted returns why the transition was aborted, or "".
func (t *Transition) Aborted() string { return t.aborted }

// Throttled reports whether any action is ready but held back by a load limit.
func (t *Transition) Throttled() bool { return len(t.throttled) > 0 }

// Outcome returns the overall state of the transition. Call Next first.
func (t *Transition) Outcome() Outcome {
	switch {
	case t.numInFlight > 0 || t.Throttled() || len(t.deferred) > 0:
		return Running
	case t.aborted != "":
		return Stopped
	case t.open == 0:
		return Complete
	}
	for _, s := range t.states {
		if s == withheld {
			return Held
		}
	}
	return Stuck
}
