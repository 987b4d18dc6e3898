package history

import (
	"cmp"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// SpanState is the state of a resource on a node during a Span.
type SpanState string

// The states of a span. A resource that is stopped has no span.
const (
	SpanStarted  SpanState = "Started"
	SpanPromoted SpanState = "Promoted"
	SpanFailed   SpanState = "Failed"
)

// Span is a period in which a primitive had one state on one node. From and To are in Unix ms.
type Span struct {
	Resource, Node string
	State          SpanState
	From, To       int64
}

// ActiveIn returns the state of each active primitive in a CIB, as the initial state for History.Spans.
func ActiveIn(doc *cib.Document, nowUnix int64) (map[Placement]SpanState, error) {
	c, err := model.Unpack(doc.Copy(), nowUnix)
	if err != nil {
		return nil, err
	}
	active := map[Placement]SpanState{}
	for _, r := range c.All {
		if r.Kind != model.Primitive {
			continue
		}
		id, state := r.ConfiguredID(), SpanStarted
		if r.Unique {
			id = r.ID
		}
		if r.Failed && !r.FailureIgnored {
			state = SpanFailed
		} else if r.Role == model.RolePromoted {
			state = SpanPromoted
		}
		for _, n := range r.RunningOn {
			if n.Online {
				active[Placement{id, n.Name}] = state
			}
		}
	}
	return active, nil
}

// Spans replays the history and returns where each primitive ran between from and to, ordered by resource, start time
// and node. initial is the state before the first record, which may be older than from.
func (h *History) Spans(initial map[Placement]SpanState, from, to int64) []Span {
	t := spanTracker{open: map[Placement]Span{}, from: from, overlaps: h.Overlaps(), lostAt: h.trackOutages().lostAt}
	for p, state := range initial {
		t.set(p, state, from)
	}
	for i := range h.Records {
		if r := &h.Records[i]; r.At <= to {
			t.apply(r)
		}
	}
	t.endAll(to, func(Placement) bool { return true })
	slices.SortFunc(t.done, func(a, b Span) int {
		return cmp.Or(cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.From, b.From), cmp.Compare(a.Node, b.Node))
	})
	return t.done
}

// spanTracker collects the spans that end after from.
type spanTracker struct {
	from     int64
	open     map[Placement]Span
	done     []Span
	overlaps []Overlap
	lostAt   map[*Record]int64 // see outageTracker
}

func (t *spanTracker) apply(r *Record) {
	if at, isLost := t.lostAt[r]; isLost { // the view may have had no quorum yet, as in a pair that waits for its witness
		t.endAll(at, func(p Placement) bool {
			isAffected := r.Kind == Fencing && p.Node == r.Target || r.Kind == Action && p == Placement{r.Resource, r.Node}
			return isAffected && !t.keptRunning(p, r)
		})
	}
	switch {
	case r.Kind == Action:
		t.applyAction(r)
	case r.Kind == View && r.Quorate: // a partition without quorum cannot know whether the other nodes are down
		t.endAll(r.At-r.Silent, func(p Placement) bool { return slices.Contains(r.Gone, p.Node) && !t.keptRunning(p, r) })
	case r.Kind == Fencing && r.State == fence.Success && r.Act != fence.On:
		t.endAll(r.At, func(p Placement) bool { return p.Node == r.Target })
	case r.Kind == Transition:
		// The scheduler starts only stopped resources, so a start decision implies an earlier stop. Use it to end spans
		// whose stop was never recorded, for example after a power failure of all nodes.
		for _, m := range r.Moves {
			if m.Change == "start" {
				t.endAll(r.At, func(p Placement) bool {
					return p.Resource == m.Resource && !t.keptRunning(p, r) || p.Resource == baseID(m.Resource) && p.Node == m.To
				})
			}
		}
	}
}

// keptRunning reports whether a placement is known to have outlasted record r in a partition of its own.
func (t *spanTracker) keptRunning(p Placement, r *Record) bool {
	return slices.ContainsFunc(t.overlaps, func(o Overlap) bool {
		return o.Resource == p.Resource && o.First == p.Node && !o.AtMost && o.since <= r.At && r.At <= cmp.Or(o.To, o.From)
	})
}

func (t *spanTracker) applyAction(r *Record) {
	p := Placement{r.Resource, r.Node}
	isMonitor := r.Operation == ophistory.Monitor
	switch {
	case !r.OK && !r.foundActive():
		if !isMonitor || r.Interval > 0 { // a failed probe does not show that the resource was active
			t.set(p, SpanFailed, r.At)
		}
	case r.Operation == ophistory.Stop, isMonitor && r.RC == ophistory.RCNotRunning:
		t.set(p, "", r.At)
	case r.Operation == ophistory.Promote, isMonitor && r.RC == ophistory.RCPromoted:
		t.set(p, SpanPromoted, r.At)
	case r.Operation == ophistory.Start, r.Operation == ophistory.MigrateFrom, r.Operation == ophistory.Demote, isMonitor:
		t.set(p, SpanStarted, r.At)
	}
}

// set records the state of a placement from the given time on. An empty state means stopped.
func (t *spanTracker) set(p Placement, state SpanState, at int64) {
	span, isOpen := t.open[p]
	if span.State == state {
		return
	}
	at = max(at, t.from, span.From)
	delete(t.open, p)
	if span.To = at; isOpen && (span.To > span.From || span.State == SpanFailed && at > t.from) {
		t.done = append(t.done, span)
	}
	if state != "" {
		t.open[p] = Span{Resource: p.Resource, Node: p.Node, State: state, From: at}
	}
}

// endAll ends the open spans that match.
func (t *spanTracker) endAll(at int64, match func(Placement) bool) {
	for p := range t.open {
		if match(p) {
			t.set(p, "", at)
		}
	}
}
