package history

import (
	"cmp"
	"maps"
	"slices"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Outage is a period in which a resource was not running on any node. For a resource that has been promoted, it is a
// period in which no instance was promoted.
type Outage struct {
	Resource string `json:"resource"`
	From     int64  `json:"from"` // Unix ms: the last evidence that the resource was running
	To       int64  `json:"to"`   // Unix ms: when it was running again; 0 if it is still down
	// AtMost is true if the length is an upper bound. The resource failed at an unknown time between From and the
	// record in Cause.
	AtMost bool   `json:"at-most,omitempty"`
	Node   string `json:"node"`          // the node on which it was running
	On     string `json:"on,omitempty"`  // the node on which it was recovered
	Cause  string `json:"cause"`         // ID of the record that shows that it stopped running
	End    string `json:"end,omitempty"` // ID of the start or promote action that ended the outage
	fences bool
	// triedOn holds the nodes on which an action has failed during the outage. They stop the resource without having run it.
	triedOn []string
	cloned  bool // the resource is an anonymous clone, and the history may not know all of its instances
}

// Length returns the length of the outage in milliseconds. If the outage has not ended, it is measured until now.
func (o Outage) Length(now int64) int64 { return cmp.Or(o.To, now) - o.From }

// Outages returns the outages of a resource, oldest first, or those of all resources if resource is empty. They are
// derived from action results and membership changes.
func (h *History) Outages(resource string) []Outage { return h.outages(resource, h.Overlaps()) }

// outages implements Outages. It omits the outages of resources that kept running on a lost node.
func (h *History) outages(resource string, overlaps []Overlap) []Outage {
	type failover struct{ lostNode, start string }
	keptRunning := map[failover]bool{}
	for _, o := range overlaps {
		keptRunning[failover{o.First, o.Cause}] = !o.AtMost
	}
	var list []Outage
	for _, o := range h.trackOutages().outages {
		if (resource == "" || isInstanceOf(o.Resource, resource)) && !keptRunning[failover{o.Node, o.End}] {
			list = append(list, *o)
		}
	}
	return list
}

// resourceState is the state of one resource while the history is replayed.
type resourceState struct {
	on       map[string]int64 // nodes on which it is running or promoted, with the last evidence in Unix ms
	promoted bool             // it has been promoted, so only the promoted role is tracked
	fences   bool             // the resource is a fence device
	outage   *Outage
	// leftOn holds the nodes that have left cleanly without stopping it, and on which no monitor has found it since. It counts as
	// running there unless it has to be started again.
	leftOn map[string]loss
	// unobserved holds the nodes on which it was running before all members restarted, and on which it has had no action since.
	// See blackout.go.
	unobserved map[string]loss
}

// outageTracker replays a history and collects the outages.
type outageTracker struct {
	successors map[string][]*Record // views by the ID of their previous view; several indicate a partition
	resources  map[string]*resourceState
	departed   map[string]loss // nodes that are not in the membership
	// lostAt holds, for the records that confirm the end of resources on a departed node, when that node was last heard.
	lostAt    map[*Record]int64
	outages   []*Outage
	acted     map[string]bool // the resource IDs that occur in actions
	anonymous map[string]bool // the primitives of anonymous clones
	remote    map[string]bool // the remote and guest nodes

	views       map[string]*Record // the views so far, by ID
	lastQuorate string             // ID of the last quorate view
	lastSeen    int64              // Unix ms: the time of the last event that a member of a view has recorded
	isPartial   bool               // see History.IsPartial and partial.go
}

// loss holds the last time at which a departed node was heard, and the ID of the view that removed it.
type loss struct {
	at int64
	id string
}

func (h *History) trackOutages() *outageTracker {
	f := &outageTracker{successors: map[string][]*Record{}, resources: map[string]*resourceState{}, departed: map[string]loss{},
		lostAt: map[*Record]int64{},
		acted:  map[string]bool{}, anonymous: map[string]bool{}, remote: map[string]bool{}, views: map[string]*Record{}, isPartial: h.IsPartial}
	for i := range h.Records {
		if r := &h.Records[i]; r.Kind == View && r.Members != nil && r.Previous != "" {
			f.successors[r.Previous] = append(f.successors[r.Previous], r)
		} else if r.Kind == Action && r.Result != nil {
			f.acted[r.Resource] = true
			if r.Via != "" {
				f.remote[r.Node] = true
			}
		}
	}
	for i := range h.Records {
		switch r := &h.Records[i]; {
		case r.Kind == View && r.Members != nil:
			f.applyView(r)
		case r.Kind == Transition && r.Decision != nil:
			f.applyTransition(r)
		case r.Kind == Action && r.Result != nil:
			f.applyAction(r)
		case r.Kind == Fencing && r.Fence != nil && r.State == fence.Success && r.Act != fence.On:
			f.nodeFenced(r.Target, r)
		case r.Kind == Change && r.Edit != nil:
			f.applyChange(r)
		}
		if r := &h.Records[i]; r.View != "" {
			f.lastSeen = r.At
		}
	}
	for _, o := range f.outages {
		o.cloned = f.anonymous[o.Resource] && !f.resources[o.Resource].promoted
	}
	return f
}

func (f *outageTracker) resource(id string) *resourceState {
	s := f.resources[id]
	if s == nil {
		s = &resourceState{on: map[string]int64{}, leftOn: map[string]loss{}, unobserved: map[string]loss{}}
		f.resources[id] = s
	}
	return s
}

func (f *outageTracker) applyView(r *Record) {
	if f.followsBlackout(r) {
		f.markUnobserved(r)
	}
	if f.views[r.ID] = r; r.Quorate {
		f.lastQuorate = r.ID
	}
	for _, n := range r.Members.Members {
		delete(f.departed, n)
	}
	for _, n := range r.Gone {
		if slices.ContainsFunc(f.successors[r.Previous], func(o *Record) bool { return o.Quorate && !r.Quorate && slices.Contains(o.Members.Members, n) }) {
			continue // this view is the minority partition, and n stayed in the quorate partition
		}
		at := r.At
		if !slices.Contains(r.Left, n) {
			at -= r.Silent
		}
		f.departed[n] = loss{at, r.ID}
		if !r.Quorate {
			continue // without quorum, assume that n still runs its resources until they start elsewhere
		}
		for id, s := range f.resources {
			if _, runs := s.on[n]; runs && !s.fences && slices.Contains(r.Left, n) {
				s.leftOn[n] = loss{at, r.ID}
			} else {
				f.markStopped(id, s, n, at, false, r.ID)
			}
		}
	}
}

// primitiveID matches the start tag of a primitive in a Part, up to its ID.
var primitiveID = lazyregexp.Of(`<primitive(?: [^>]*?)? id="([^"]*)"`)

// applyChange keeps the outage of a deleted resource from being ended by a new resource of the same name.
func (f *outageTracker) applyChange(r *Record) {
	balance := map[string]int{} // 0 for a primitive that only moved, for example into a group
	for _, p := range r.Parts {
		for _, m := range primitiveID().FindAllStringSubmatch(p.Old, -1) {
			balance[m[1]]--
		}
		for _, m := range primitiveID().FindAllStringSubmatch(p.New, -1) {
			balance[m[1]]++
		}
	}
	if len(balance) == 0 {
		return
	}
	for id, s := range f.resources {
		if balance[baseID(id)] != 0 {
			s.outage, s.promoted = nil, s.promoted && len(s.on) > 0
		}
	}
}

// applyTransition infers where a resource was running if the history does not include its start.
func (f *outageTracker) applyTransition(r *Record) {
	for _, m := range r.Moves {
		if m.Change == "fence" {
			if f.remote[m.Resource] { // a guest node is fenced by a stop of its container, which has no fencing record
				f.nodeFenced(m.Resource, r)
			}
			continue
		}
		if id := baseID(m.Resource); id != m.Resource && !f.acted[m.Resource] {
			f.anonymous[id] = true // the instance numbers of an anonymous clone occur only in decisions
			continue
		}
		s := f.resource(m.Resource)
		if m.From != "" && m.Change != "start" && m.Change != "promote" && !s.promoted {
			f.foundOn(s, m.From)
		}
		if m.From == "" || m.Change == "start" || m.Change == "promote" || len(s.on) > 0 || s.outage != nil || s.promoted {
			continue
		}
		s.on[m.From] = 0
		if l, gone := f.departed[m.From]; gone {
			f.markStopped(m.Resource, s, m.From, l.at, false, l.id)
		}
	}
}

// nodeFenced marks all resources on a node as stopped. r is the record that shows that the node was fenced. The outages
// begin earlier if the node had left the membership, or if the connection to a remote node had failed.
func (f *outageTracker) nodeFenced(node string, r *Record) {
	lost := Outage{From: r.At, Cause: r.ID}
	if l, gone := f.departed[node]; gone {
		lost, f.lostAt[r] = Outage{From: l.at, Cause: l.id}, l.at
	} else if connection := f.resources[node]; f.remote[node] && connection != nil && connection.outage != nil {
		lost = *connection.outage
	}
	for _, id := range slices.Sorted(maps.Keys(f.resources)) {
		if f.neverReturned(node, r) {
			f.markLostInBlackout(id, node)
		}
		f.markStopped(id, f.resources[id], node, lost.From, lost.AtMost, lost.Cause)
	}
}

func (f *outageTracker) applyAction(r *Record) {
	s := f.resource(r.Resource)
	s.fences = r.Fences
	f.resolveUnobserved(s, r)
	f.allowForGaps(s, r)
	switch r.Operation {
	case ophistory.Start, ophistory.MigrateFrom:
		if r.OK && !s.promoted {
			// A live migration has no outage; the resource just left its old node.
			if r.Operation == ophistory.MigrateFrom {
				s.on = map[string]int64{}
			}
			f.markRunning(s, r)
		}
	case ophistory.Promote:
		if r.OK {
			if !s.promoted { // from now on, unpromoted instances do not count as running
				s.promoted, s.on = true, map[string]int64{}
			}
			f.markRunning(s, r)
		}
	case ophistory.Demote, ophistory.Stop:
		if l, isLost := f.departed[r.Node]; isLost && r.Released { // as for a fencing, the outage has begun with the loss
			f.lostAt[r] = l.at
			f.markStopped(r.Resource, s, r.Node, l.at, false, l.id)
		} else if r.Operation == ophistory.Stop || s.promoted {
			f.markStopped(r.Resource, s, r.Node, r.At-r.ExecMS, false, r.ID)
		}
	case ophistory.Monitor:
		switch {
		case r.OK, r.foundActive():
			f.monitorSucceeded(s, r)
		case r.Vanished:
			f.markStopped(r.Resource, s, r.Node, r.At-r.ExecMS, false, r.ID)
		case r.Interval > 0:
			f.monitorFailed(s, r)
		}
	}
}

// monitorSucceeded records that a monitor found the resource active. The result of a recurring monitor is used only if
// the resource was known to be on that node, or was not known to be on any node.
func (f *outageTracker) monitorSucceeded(s *resourceState, r *Record) {
	if _, known := s.on[r.Node]; known {
		s.on[r.Node] = r.At
		if r.foundActive() || r.Interval > 0 {
			delete(s.leftOn, r.Node)
		}
		return
	}
	s.promoted = s.promoted || r.RC == ophistory.RCPromoted
	if (len(s.on) == 0 || r.foundActive()) && s.promoted == (r.RC == ophistory.RCPromoted) {
		f.markRunning(s, r)
	}
}

// monitorFailed records that a recurring monitor failed. The previous run of the monitor is assumed to have succeeded.
func (f *outageTracker) monitorFailed(s *resourceState, r *Record) {
	if len(s.on) == 0 && s.outage == nil {
		s.on[r.Node] = 0 // the resource must have been running there, because it was monitored
	}
	f.markStopped(r.Resource, s, r.Node, max(s.on[r.Node], r.At-r.ExecMS-r.Interval), true, r.ID)
}

func (f *outageTracker) markRunning(s *resourceState, r *Record) {
	for node := range s.on {
		if l, gone := f.departed[node]; gone && node != r.Node {
			f.markStopped(r.Resource, s, node, l.at, false, l.id)
		} else if l, left := s.leftOn[node]; left {
			f.markStopped(r.Resource, s, node, l.at, true, l.id)
		}
	}
	s.on[r.Node] = r.At
	if s.outage != nil {
		s.outage.To, s.outage.On, s.outage.End = r.At, r.Node, r.ID
		s.outage = nil
	}
}

// markStopped records that a resource is no longer running, or no longer promoted, on a node. An outage begins if that
// was its last node.
func (f *outageTracker) markStopped(id string, s *resourceState, node string, at int64, atMost bool, cause string) {
	if _, runs := s.on[node]; !runs {
		return
	}
	delete(s.on, node)
	delete(s.leftOn, node)
	delete(s.unobserved, node)
	if len(s.on) == 0 && s.outage == nil {
		s.outage = &Outage{Resource: id, From: at, AtMost: atMost, Node: node, Cause: cause, fences: s.fences}
		f.outages = append(f.outages, s.outage)
	}
}
