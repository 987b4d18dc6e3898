package node

import (
	"time"

	"gpcs/internal/cluster/membership"
)

// deviceVote tracks when the quorum device's vote expires.
//
// Package qdevice withdraws an expired vote itself. After a stall, however, other events can arrive before that
// withdrawal, and the membership core would form a quorate view with a vote that may have passed to another partition.
type deviceVote struct {
	state  membership.Device
	expiry time.Time
}

// isExclusiveFor reports whether this node holds an exclusive vote for the members of view, which may be nil.
func (v *deviceVote) isExclusiveFor(view *membership.View) bool {
	return view != nil && v.state.Votes && v.state.Exclusive && v.state.Ring == view.Ring
}

// withdrawal returns the event that must be processed before ev if the vote has expired. The boolean is false otherwise.
func (v *deviceVote) withdrawal(ev membership.Event, now time.Time) (membership.Device, bool) {
	switch ev := ev.(type) {
	case membership.Device:
		v.state, v.expiry = ev, now.Add(ev.For)
	case membership.Stalled, membership.EffectsDone: // Stalled starts no view, and EffectsDone continues a step
	default:
		if v.state.Votes && !now.Before(v.expiry) {
			return membership.Device{Decides: v.state.Decides}, true
		}
	}
	return membership.Device{}, false
}
