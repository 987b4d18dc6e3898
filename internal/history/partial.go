package history

import (
	"slices"

	"gpcs/internal/cib/ophistory"
)

// maxBlindOutageMS is the longest outage that is still stated, as an upper bound, if the resource may have run elsewhere meanwhile.
const maxBlindOutageMS = 10 * 60_000

// allowForGaps corrects the open outage of a resource before an action is applied. In a partial history, the start that has ended
// the outage may be missing.
func (f *outageTracker) allowForGaps(s *resourceState, r *Record) {
	if !f.isPartial || s.outage == nil {
		return
	}
	ends, begins := ophistory.Start, ophistory.Stop
	if s.promoted {
		ends, begins = ophistory.Promote, ophistory.Demote
	}
	switch {
	case !r.OK:
		s.outage.triedOn = append(s.outage.triedOn, r.Node)
	case r.Operation == begins:
		f.foundOn(s, r.Node)
	case r.Operation == ends && r.FollowsGap && r.At-s.outage.From > maxBlindOutageMS:
		f.forgetOutage(s)
	case r.Operation == ends && r.FollowsGap:
		s.outage.AtMost = true
	}
}

// foundOn notes that a resource was running on a node. In a partial history, that disproves an outage that began on another node.
func (f *outageTracker) foundOn(s *resourceState, node string) {
	if o := s.outage; f.isPartial && o != nil && o.Node != node && !slices.Contains(o.triedOn, node) {
		f.forgetOutage(s)
		s.on[node] = 0
		if l, gone := f.departed[node]; gone {
			f.markStopped(o.Resource, s, node, l.at, false, l.id)
		}
	}
}

func (f *outageTracker) forgetOutage(s *resourceState) {
	f.outages = slices.DeleteFunc(f.outages, func(o *Outage) bool { return o == s.outage })
	s.outage = nil
}
