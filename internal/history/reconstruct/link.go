package reconstruct

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/sched"
	"gpcs/internal/history"
)

// unknownCause is the title of the actions that nothing in the archive explains.
const unknownCause = "cluster action with an unknown cause"

// continuationMS is the maximum time between the last action of a transition and an input that only continues its work.
const continuationMS = 3000

// link gives the actions their causes.
func (b *builder) link() {
	byInput := b.assignInputs()
	l := linker{builder: b, origins: map[*step]map[string]string{}, primary: map[*step]string{}, ended: map[*step]int64{}}
	for _, s := range b.steps {
		l.linkStep(s, byInput[s])
	}
	l.linkOrphans()
	for _, d := range b.departures {
		if d.manner == left && len(d.view.Gone) == 1 {
			if id := l.shutdownOf(d.node, d.at); id != "" {
				d.view.Cause = []string{id}
			}
		}
	}
}

// assignInputs finds the input of each action, and returns the actions by input. Pacemaker runs one transition at a time, so the
// actions of an input are new in the next snapshot. If inputs are missing, that snapshot has the actions of further transitions.
func (b *builder) assignInputs() map[*step][]*result {
	const maxTransitionMS = 2 * 60 * 60_000
	for _, s := range b.steps {
		input := s.previous.lastInput()
		if input == nil {
			continue
		}
		byTransition := map[string][]*result{}
		for _, r := range s.results {
			if len(r.Cause) > 0 && r.At >= input.at-detectionMS && r.At-input.at <= maxTransitionMS {
				byTransition[r.Cause[0]] = append(byTransition[r.Cause[0]], r)
			}
		}
		for _, r := range input.ownResults(byTransition) {
			r.input = input
		}
	}
	byInput := map[*step][]*result{}
	for _, r := range b.results {
		if r.input == nil && r.isLogged && r.changesState() {
			s := b.inputBefore(r.At, cmp.Or(r.Via, r.Node))
			if s != nil && (r.seenIn == nil || r.seenIn.followsOtherDC(s)) && r.At-s.at <= maxTransitionMS && s.decisionOn(r) != nil && b.isLatestInput(s, r.At) {
				r.input = s
			}
		}
		if r.input != nil {
			byInput[r.input] = append(byInput[r.input], r)
		}
	}
	return byInput
}

// followsOtherDC reports whether the last input before s is from another DC than the given one. In a split brain, the inputs of two
// DCs alternate, so an input's results need not be in the next snapshot.
func (s *step) followsOtherDC(input *step) bool {
	last := s.previous.lastInput()
	return last != nil && last.dc != input.dc
}

// isLatestInput reports whether the DC's log shows no later transition than that of s up to a Unix time in ms.
func (b *builder) isLatestInput(s *step, until int64) bool {
	return !slices.ContainsFunc(b.logged(logInput, s.dc, s.at+1, until), func(e LogEntry) bool { return e.groups[1] != s.inputName() })
}

// ownResults returns the results of the transitions that were computed from the input. The log states their numbers. Without it,
// only the first transition counts, provided that it has done something that the input calls for.
func (s *step) ownResults(byTransition map[string][]*result) (own []*result) {
	number := func(id string) int {
		n, _ := strconv.Atoi(id[strings.LastIndexByte(id, '.')+1:])
		return n
	}
	ids := slices.SortedFunc(maps.Keys(byTransition), func(x, y string) int { return cmp.Or(number(x)-number(y), strings.Compare(x, y)) })
	for _, id := range ids {
		switch list := byTransition[id]; {
		case slices.Contains(s.numbers, number(id)):
			own = append(own, list...)
		case s.numbers != nil, !slices.ContainsFunc(list, func(r *result) bool { return r.changesState() || r.Interval == 0 }):
			// A recurring monitor keeps the number of an old transition.
		case slices.ContainsFunc(list, func(r *result) bool { return s.decisionOn(r) != nil }), !slices.ContainsFunc(list, (*result).changesState):
			return list
		default:
			return nil
		}
	}
	return own
}

// decisionOn returns the decision of an input that an action executes, or nil.
func (s *step) decisionOn(r *result) *sched.Decision {
	for i, d := range s.decisions {
		if !d.IsAboutNode() && baseID(d.Resource) == baseID(r.Resource) && (d.From == r.Node || d.To == r.Node) {
			return &s.decisions[i]
		}
	}
	return nil
}

// baseID returns the ID of a resource without the number of a clone instance.
func baseID(instance string) string { return strings.Split(instance, ":")[0] }

func (b *builder) countUnlinked() (n int) {
	for _, r := range b.results {
		if r.input == nil && r.OK && r.changesState() && len(b.steps) > 0 && r.At > b.steps[0].at {
			n++
		}
	}
	return n
}

// linker attributes the decisions of each input to the records that have caused them. Those records are called origins.
type linker struct {
	*builder
	origins   map[*step]map[string]string // by the resource of a decision
	primary   map[*step]string            // the origin of the transition as a whole
	shutdowns []*history.Record
	ended     map[*step]int64 // the time of the transition's last action
}

// linkStep adds the record of an input's transition, if it has done anything.
func (l *linker) linkStep(s *step, actions []*result) {
	l.origins[s], l.ended[s] = map[string]string{}, s.at
	t := &history.Record{ID: fmt.Sprint("t", s.index), At: s.at, Kind: history.Transition, Node: s.dc, Decision: &history.Decision{Complete: true},
		Text: "the scheduler ran on " + s.name}
	for i, d := range s.decisions {
		origin := l.origin(s, &s.decisions[i], 0)
		l.origins[s][d.Resource], l.primary[s] = origin, cmp.Or(l.primary[s], origin)
		if m := history.MoveOf(d); !m.Because.Is(cause.MultipleActive) {
			t.Moves = append(t.Moves, m)
		} else {
			t.Moves = append(t.Moves, history.Move{Resource: m.Resource, Change: m.Change, From: m.From, To: m.To})
		}
	}
	if len(s.decisions) == 0 && (s.isInput || len(s.twice) > 0) {
		l.primary[s] = l.generalOrigin(s, nil)
	}
	for _, id := range s.twice {
		if s.previous == nil || !slices.Contains(s.previous.twice, id) { // this is the state in the CIB, and not a decision
			t.Moves = append(t.Moves, history.Move{Resource: id, Change: "stop", Because: &cause.Cause{Kind: cause.MultipleActive, Resource: id}})
		}
	}
	if len(t.Moves)+len(actions) == 0 {
		return
	}
	t.Cause = []string{l.primary[s]}
	l.register(t)
	actions = append(actions, l.impliedStops(s, actions)...)
	l.orderWithinSeconds(actions)
	for _, r := range actions {
		r.Cause, l.ended[s] = []string{t.ID}, max(l.ended[s], r.At)
		if d := s.decisionOn(r); d != nil && l.origins[s][d.Resource] != l.primary[s] {
			r.Cause = []string{l.origins[s][d.Resource]}
		}
		r.View = l.viewOf(s)
	}
}

// viewOf returns the ID of the last view in which the DC of a step has lost a node, or "". It lets package history notice that a
// resource has started while another partition was still running it.
func (l *linker) viewOf(s *step) string {
	for _, d := range slices.Backward(l.departures) {
		if d.at <= s.at && slices.Contains(d.observers, s.dc) && !s.nodes[d.node].isOnline {
			return d.view.ID
		}
	}
	return ""
}

// impliedStops adds the stops that a start on the same node has overwritten in the CIB.
func (l *linker) impliedStops(s *step, actions []*result) (stops []*result) {
	for _, r := range actions {
		d := s.decisionOn(r)
		isStop := func(other *result) bool {
			return other.Operation == ophistory.Stop && other.Resource == r.Resource && other.Node == r.Node
		}
		if r.Operation != ophistory.Start || d == nil || d.From != r.Node || d.To != r.Node || slices.ContainsFunc(actions, isStop) {
			continue
		}
		stop := &history.Record{ID: r.ID + ".stop", At: s.at + 1, Kind: history.Action, Node: r.Node,
			Result: &history.Result{Resource: r.Resource, Operation: ophistory.Stop, OK: true, Fences: r.Fences, Via: r.Via},
			Text:   "stop of " + r.Resource + " on " + r.Node + ", as implied by its next start"}
		stops = append(stops, &result{Record: l.register(stop), input: s})
	}
	return stops
}

// origin returns the ID of the record that has caused a decision. depth limits the search along dependencies.
func (l *linker) origin(s *step, d *sched.Decision, depth int) string {
	const maxDepth = 50
	why := d.Cause
	switch {
	case why == nil:
	case why.Event != "" && l.byID[why.Event] != nil:
		return why.Event
	case why.Is(cause.ConnectionLost):
		if id := l.connectionFailure(why.Node, s.at); id != "" {
			return id
		}
	case isLoss(why), why.Is(cause.QuorumLost), why.Is(cause.NoQuorum):
		node := why.Node
		if !isLoss(why) {
			node = ""
		}
		if departure := l.lastDeparture(node, s.at); departure != nil {
			return departure.view.ID
		}
	case why.Is(cause.Leaving):
		if id := l.shutdownOf(why.Node, s.at); id != "" {
			return id
		}
		return l.addTrigger(s, trigger{kind: history.TriggerShutdown, node: why.Node, text: why.String()})
	case why.Is(cause.Dependency) && depth < maxDepth:
		for i, other := range s.decisions {
			if baseID(other.Resource) == why.Resource && other.Resource != d.Resource {
				return l.origin(s, &s.decisions[i], depth+1)
			}
		}
	}
	if previous := s.previous.lastInput(); previous != nil { // its transition was aborted, or the start had to wait
		for _, old := range previous.decisions {
			if old.Resource == d.Resource && old.To == d.To && s.at-l.ended[previous] <= continuationMS &&
				(old.Change == d.Change && old.From == d.From || d.Change == "Start" || d.Change == "Promote") && !s.hasOwnReason(d) {
				return l.origins[previous][old.Resource]
			}
		}
	}
	return l.generalOrigin(s, d)
}

// hasOwnReason reports whether the change before a step concerns the resource of a decision.
func (s *step) hasOwnReason(d *sched.Decision) bool {
	return s.change != nil && s.change.Touches(cmp.Or(d.Cause.ConfiguredID(), baseID(d.Resource)))
}

// generalOrigin returns the ID of the event that has led to a step. If several events have, it selects one only if that concerns the
// decision d, which may be nil.
func (l *linker) generalOrigin(s *step, d *sched.Decision) string {
	events, previous := l.eventsBefore(s), s.previous.lastInput()
	isContinued := previous != nil && l.primary[previous] != "" && s.at-l.ended[previous] <= history.ReactionMS
	if len(s.triggers) == 0 {
		isContinued = isContinued && s.at-l.ended[previous] <= continuationMS
	}
	triggers := slices.DeleteFunc(slices.Clone(s.triggers), func(t trigger) bool { // agents set the scores in reaction to other events
		return t.kind == history.TriggerPromotionScore && (isContinued && l.ended[previous] > previous.at || len(events) > 0 || s.change != nil)
	})
	switch {
	case s.change != nil && (len(events) == 0 || d != nil && (s.hasOwnReason(d) || d.Cause.Is(cause.Standby))):
		return s.change.ID
	case s.change != nil && (d == nil || !slices.ContainsFunc(events, func(e *history.Record) bool { return e.Touches(baseID(d.Resource)) })):
		return l.addTrigger(s, trigger{text: unknownCause + ": a failure and a change of the configuration coincided"})
	case len(events) > 0:
		at := slices.IndexFunc(events, func(e *history.Record) bool { return d != nil && e.Touches(baseID(d.Resource)) })
		return events[max(at, 0)].ID
	case len(triggers) > 0:
		var texts []string
		for _, t := range triggers {
			texts = append(texts, t.text)
		}
		return l.addTrigger(s, trigger{text: abbreviate(texts, 3)})
	case isContinued:
		return l.primary[previous]
	case s.previous == nil:
		return l.addTrigger(s, trigger{text: unknownCause + ": this is the oldest scheduler input"})
	}
	return l.addTrigger(s, trigger{text: unknownCause})
}

// eventsBefore returns the membership changes, unexpected results and fencings between a step and the previous one, in that order.
func (l *linker) eventsBefore(s *step) (events []*history.Record) {
	from := s.at - history.ReactionMS
	if s.previous != nil {
		from = s.previous.at
	}
	first, _ := slices.BinarySearchFunc(l.views, from+1, func(v *history.Record, ms int64) int { return cmp.Compare(v.At, ms) })
	for _, view := range l.views[first:] {
		if view.At > s.at {
			break
		}
		events = append(events, view)
	}
	for _, r := range s.results {
		if !r.OK && r.At > from-sameEventMS-r.Interval {
			events = append(events, r.Record)
		}
	}
	for _, f := range l.fencings {
		if f.At > from && f.At <= s.at {
			events = append(events, f.Record)
		}
	}
	return events
}

// addTrigger returns the ID of a record for a cause that is not an event of the history.
func (l *linker) addTrigger(s *step, t trigger) string {
	for n := 0; ; n++ {
		id := fmt.Sprintf("t%d%c", s.index, 'a'+n)
		if known := l.byID[id]; known == nil {
			r := &history.Record{ID: id, At: s.at, Kind: history.Transition, Node: s.dc, Text: t.text,
				Decision: &history.Decision{Trigger: t.text, TriggerKind: cmp.Or(t.kind, history.TriggerOther), TriggerNode: t.node, Complete: true}}
			if t.kind == history.TriggerShutdown {
				l.shutdowns = append(l.shutdowns, r)
			}
			return l.register(r).ID
		} else if known.Trigger == t.text {
			return id
		}
	}
}

// shutdownOf returns the ID of the record for the shutdown that a node has begun before a Unix time in ms, or "".
func (l *linker) shutdownOf(node string, at int64) string {
	since := int64(0)
	if d := l.lastDeparture(node, at-1); d != nil {
		since = d.at
	}
	for _, r := range l.shutdowns {
		if r.TriggerNode == node && r.At > since && r.At <= at {
			return r.ID
		}
	}
	return ""
}

// linkOrphans handles the actions whose input is missing. An action that closely follows a failure of its own resource, or the loss
// of a node, counts as the response to it. The other actions have an unknown cause.
func (l *linker) linkOrphans() {
	var all []*history.Record
	for _, r := range l.results {
		if r.input == nil || r.IsFault() {
			all = append(all, r.Record)
		}
		if r.input == nil {
			r.Cause = nil
		}
	}
	for _, f := range l.fencings {
		all = append(all, f.Record)
	}
	all = append(all, l.views...)
	slices.SortStableFunc(all, func(x, y *history.Record) int { return cmp.Compare(x.At, y.At) })
	failures := map[string]*history.Record{} // by top-level resource; the last fault of a node is under ""
	var unknown *history.Record
	var unknownUntil int64
	for _, r := range all {
		isRecent := func(fault *history.Record) bool { return fault != nil && r.At-r.ExecMS-fault.At <= history.ReactionMS }
		if r.Kind != history.Action {
			if r.IsFault() || r.Kind == history.Fencing || len(r.Fenced) > 0 {
				failures[""] = r
			}
			continue
		}
		top := l.topResource(r.Resource)
		switch {
		case len(r.Cause) > 0, r.Operation == ophistory.Monitor:
		case isRecent(failures[top]):
			r.Cause = []string{failures[top].ID}
		case isRecent(failures[""]):
			r.Cause = []string{failures[""].ID}
		case r.OK:
			if unknown == nil || r.At-r.ExecMS > unknownUntil {
				unknown = l.register(&history.Record{ID: "u" + r.ID, At: r.At - r.ExecMS, Kind: history.Transition, Text: unknownCause,
					Decision: &history.Decision{Trigger: unknownCause, TriggerKind: history.TriggerOther, Complete: true}})
			}
			r.Cause, unknownUntil = []string{unknown.ID}, r.At+sameEventMS
		}
		if r.IsFault() {
			failures[top] = r
		}
	}
}

// topResource returns the ID of the group or clone that has a resource, or else that of the resource.
func (b *builder) topResource(id string) string {
	if b.newest != nil {
		if r := b.newest.Find(id); r != nil {
			return r.Top().ID
		}
	}
	return id
}
