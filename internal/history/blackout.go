package history

import (
	"maps"
	"slices"

	"gpcs/internal/cib/ophistory"
)

// If all nodes lose their power, no node records the loss. The history continues with a view that has no predecessor. A restart
// of all daemons looks the same, but the resources keep running. Only the actions that follow reveal the difference. The time
// of the power loss is unknown, so such an outage is measured from the last recorded event, and is an upper bound.

// followsBlackout reports whether all members of a view have just started, and no other partition has carried on.
func (f *outageTracker) followsBlackout(view *Record) bool {
	return view.Previous == "" && containsAll(view.Joined, view.Members.Members) &&
		!slices.ContainsFunc(f.successors[f.lastQuorate], func(next *Record) bool { return next.Quorate && next.At > view.At })
}

// markUnobserved notes that the resources may have stopped at any time between the last event and the view.
func (f *outageTracker) markUnobserved(view *Record) {
	for _, s := range f.resources {
		for node := range s.on {
			if _, marked := s.unobserved[node]; marked {
				continue // nothing has shown it running since an earlier blackout
			}
			at := f.lastSeen
			if l, gone := f.departed[node]; gone {
				at = l.at
			}
			s.unobserved[node] = loss{at, view.ID}
		}
		if o := s.outage; o != nil && f.departed[o.Node].id == o.Cause {
			o.AtMost = true // the records of a failover may have been lost
		}
	}
}

// resolveUnobserved begins an outage if action r shows that its resource has not survived a blackout.
func (f *outageTracker) resolveUnobserved(s *resourceState, r *Record) {
	isStart := r.Operation == ophistory.Start
	isFailedProbe := r.Operation == ophistory.Monitor && r.Interval == 0 && !r.OK && !r.foundActive() && !r.Vanished
	for _, node := range slices.Sorted(maps.Keys(s.unobserved)) {
		switch _, gone := f.departed[node]; {
		case gone: // a view has recorded the time of its loss
		case node == r.Node && (isStart || isFailedProbe),
			isStart && !f.anonymous[r.Resource] && !s.promoted,
			(isStart || r.Operation == ophistory.Promote) && f.neverReturned(node, r):
			f.markLostInBlackout(r.Resource, node)
		case node == r.Node:
			delete(s.unobserved, node)
		}
	}
}

// neverReturned reports whether a cluster node is missing from the view of record r, although no view has recorded its departure.
func (f *outageTracker) neverReturned(node string, r *Record) bool {
	view := f.views[r.View]
	_, gone := f.departed[node]
	return view != nil && !gone && !f.remote[node] && !slices.Contains(view.Members.Members, node)
}

// markLostInBlackout records that a resource has stopped on a node while no member was observing it, if that is possible.
func (f *outageTracker) markLostInBlackout(id, node string) {
	s := f.resources[id]
	if l, marked := s.unobserved[node]; marked {
		delete(s.unobserved, node)
		f.markStopped(id, s, node, l.at, true, l.id)
	}
}
