package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Overlap is a period in which a resource that must run once ran on two nodes, or in which two partitions each had a
// promoted instance. The history reports it only if a later action shows that the resource was still active on First.
type Overlap struct {
	Resource      string
	First, Second string // the node on which it was active before, and the node on which it became active too
	Promoted      bool
	// From is when it became active on Second, or 0 if a probe found it there. To is when it stopped on either node, or 0
	// if it has not. Both are in Unix ms.
	From, To int64
	// AtMost is true if First recorded nothing while it was not a member. It may have been down for a part of the period.
	AtMost bool
	Cause  string // ID of the action on Second
	End    string // ID of the record that ended the overlap

	since     int64 // when it became active on First
	confirmed bool
	// deadline is the time by which the overlap has to be confirmed. It is 0 while the two nodes are not in one view.
	deadline int64
}

// Text describes the overlap without naming the resource.
func (o Overlap) Text() string {
	text := o.summary()
	switch {
	case o.From == 0:
		return text + ", for an unknown time, if the agent's probe on " + o.Second + " is right"
	case o.To == 0:
		return text + ", and no stop is recorded"
	case o.AtMost:
		return text + ", for at most " + FormatDuration(o.To-o.From)
	}
	return text + ", for " + FormatDuration(o.To-o.From)
}

func (o Overlap) summary() string {
	verb := "ran twice"
	if o.Promoted {
		verb = "was promoted twice"
	}
	return fmt.Sprintf("%s, on %s and %s", verb, min(o.First, o.Second), max(o.First, o.Second))
}

// activity identifies a resource, or its promoted role.
type activity struct {
	resource string
	promoted bool
}

// overlapTracker replays a history and collects the overlaps.
type overlapTracker struct {
	views map[string]*Record
	// since holds the nodes on which each activity began and is not known to have ended, with the time in Unix ms. Unlike
	// an outage, an activity does not end when its node is lost.
	since map[activity]map[string]int64
	// single is true for the resources that the latest decision did not treat as an anonymous clone.
	single map[string]bool
	remote map[string]bool         // the remote and guest nodes
	open   map[activity][]*Overlap // the overlaps that still need a confirmation or an end
	all    []*Overlap
}

// Overlaps returns the periods in which a resource ran twice, oldest first.
func (h *History) Overlaps() []Overlap {
	t := &overlapTracker{views: map[string]*Record{}, since: map[activity]map[string]int64{}, single: map[string]bool{},
		remote: map[string]bool{}, open: map[activity][]*Overlap{}}
	for i := range h.Records {
		if r := &h.Records[i]; r.Kind == View && r.Members != nil {
			t.views[r.ID] = r
		}
	}
	for i := range h.Records {
		switch r := &h.Records[i]; {
		case r.Kind == View && r.Members != nil:
			t.applyView(r)
		case r.Kind == Transition && r.Decision != nil:
			t.applyTransition(r)
		case r.Kind == Action && r.Result != nil && !r.Fences:
			t.applyAction(r)
		case r.Kind == Fencing && r.Fence != nil && r.State == fence.Success && r.Act != fence.On && r.Act != fence.Leave:
			t.nodeFenced(r.Target, r)
		}
	}
	var list []Overlap
	for _, o := range t.all {
		if o.confirmed && (o.To == 0 || o.To > o.From) {
			o.AtMost = o.From != 0 && !t.hadOwnPartition(o)
			list = append(list, *o)
		}
	}
	return list
}

// applyView starts the deadline of the overlaps whose nodes are together again, because the probes follow promptly.
func (t *overlapTracker) applyView(r *Record) {
	for _, list := range t.open {
		for _, o := range list {
			if o.deadline == 0 && containsAll(r.Members.Members, []string{o.First, o.Second}) {
				o.deadline = r.At + reactionMS
			}
		}
	}
}

func (t *overlapTracker) applyTransition(r *Record) {
	for _, m := range r.Moves {
		if m.Change == "fence" {
			continue
		}
		t.single[baseID(m.Resource)] = false
		t.single[m.Resource] = true // the actions of an anonymous clone never have the instance number
		if a := (activity{resource: m.Resource}); m.From != "" && m.Change != "start" && len(t.since[a]) == 0 {
			t.since[a] = map[string]int64{m.From: r.At} // the history does not include its start
		}
	}
}

func (t *overlapTracker) nodeFenced(node string, r *Record) {
	for a := range t.since {
		t.end(a, node, r)
	}
}

func (t *overlapTracker) applyAction(r *Record) {
	running, promoted := activity{r.Resource, false}, activity{r.Resource, true}
	t.remote[r.Node] = r.Via != "" || t.remote[r.Node]
	switch r.Operation {
	case ophistory.Start, ophistory.MigrateFrom:
		t.end(promoted, r.Node, r)
		t.begin(running, r, r.Operation == ophistory.Start && t.single[r.Resource])
	case ophistory.Promote:
		t.begin(promoted, r, true)
	case ophistory.Stop, ophistory.Demote:
		a := activity{r.Resource, r.Operation == ophistory.Demote}
		t.confirm(a, r)
		if r.OK {
			t.end(a, r.Node, r)
			t.end(promoted, r.Node, r)
		}
	case ophistory.Monitor:
		switch {
		case r.RC == ophistory.RCNotRunning:
			t.end(running, r.Node, r)
			t.end(promoted, r.Node, r)
		case r.RC == ophistory.RCPromoted:
			t.confirm(promoted, r)
		case r.foundActive():
			t.found(running, r)
		}
	}
}

// begin records a start or promotion. If exclusive is true, it opens an overlap with each node outside the view on
// which the activity may continue. A remote node is in no view, but the cluster starts nothing that may still run there. The stop
// has no record if the connection was interrupted meanwhile.
func (t *overlapTracker) begin(a activity, r *Record, exclusive bool) {
	t.end(a, r.Node, r)
	if !r.OK {
		return
	}
	for _, node := range slices.Sorted(maps.Keys(t.since[a])) {
		view := t.views[r.View]
		if exclusive && t.remote[node] {
			t.end(a, node, r)
		} else if exclusive && view != nil && !slices.Contains(view.Members.Members, node) {
			t.add(a, &Overlap{First: node, Second: r.Node, From: r.At, Cause: r.ID})
		}
	}
	t.markActive(a, r)
}

// found records that a probe found a resource active. Unless that confirms an overlap, it opens one that the cluster
// confirms by stopping the resource.
func (t *overlapTracker) found(a activity, r *Record) {
	t.confirm(a, r)
	involved := slices.ContainsFunc(t.open[a], func(o *Overlap) bool { return o.First == r.Node || o.Second == r.Node })
	for _, node := range slices.Sorted(maps.Keys(t.since[a])) {
		if !involved && node != r.Node {
			t.add(a, &Overlap{First: node, Second: r.Node, Cause: r.ID, deadline: r.At + reactionMS})
		}
	}
	if _, known := t.since[a][r.Node]; !known {
		t.markActive(a, r)
	}
}

func (t *overlapTracker) markActive(a activity, r *Record) {
	if t.since[a] == nil {
		t.since[a] = map[string]int64{}
	}
	t.since[a][r.Node] = r.At
}

func (t *overlapTracker) add(a activity, o *Overlap) {
	o.Resource, o.Promoted, o.since = a.resource, a.promoted, t.since[a][o.First]
	t.open[a], t.all = append(t.open[a], o), append(t.all, o)
}

// confirm records that action r shows the activity on its node. It first discards the overlaps that are overdue.
func (t *overlapTracker) confirm(a activity, r *Record) {
	t.filter(a, func(o *Overlap) bool {
		if !o.confirmed && o.deadline != 0 && r.At > o.deadline {
			if o.From != 0 && t.since[a][o.First] == o.since {
				delete(t.since[a], o.First) // the node rejoined without the resource
			}
			return false
		}
		if o.First == r.Node && (o.From != 0 || r.Operation == ophistory.Stop && t.single[a.resource]) {
			o.confirmed = true
		}
		return !o.confirmed || o.To == 0
	})
}

// end records that an activity has ended on a node.
func (t *overlapTracker) end(a activity, node string, r *Record) {
	delete(t.since[a], node)
	t.filter(a, func(o *Overlap) bool {
		if o.First == node || o.Second == node {
			o.To, o.End = cmp.Or(o.To, r.At), cmp.Or(o.End, r.ID)
		}
		return o.First != node && (!o.confirmed || o.To == 0)
	})
}

// filter keeps the open overlaps of an activity for which keep returns true.
func (t *overlapTracker) filter(a activity, keep func(*Overlap) bool) {
	if t.open[a] = slices.DeleteFunc(t.open[a], func(o *Overlap) bool { return !keep(o) }); len(t.open[a]) == 0 {
		delete(t.open, a)
	}
}

// hadOwnPartition reports whether o.First installed a view without o.Second around the beginning of the overlap.
func (t *overlapTracker) hadOwnPartition(o *Overlap) bool {
	for _, v := range t.views {
		if v.At > o.From-commandGapMS && (o.To == 0 || v.At < o.To) && slices.Contains(v.Gone, o.Second) && slices.Contains(v.Members.Members, o.First) {
			return true
		}
	}
	return false
}
