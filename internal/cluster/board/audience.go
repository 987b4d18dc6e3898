package board

import "gpcs/internal/cluster"

// Audience tracks which members have received the state that this node broadcasts about itself. Sending the state to
// all members in every view would cost one message per pair of nodes, although members that have stayed together
// already have it.
type Audience map[uint32]audienceEntry

// audienceEntry identifies a period in which both a peer and this node were members without interruption. since and
// selfSince are the views in which the peer and this node joined.
type audienceEntry struct{ incarnation, since, selfSince uint64 }

// NewRecipients returns the members of a view that have not received this node's state, and marks them as informed. The
// caller must call Missed for each member that it fails to reach.
func (a Audience) NewRecipients(s cluster.State) (list []uint32) {
	var selfSince uint64
	for _, n := range s.Members {
		if n.ID == s.Self.ID {
			selfSince = n.Since
		}
	}
	for _, n := range s.Members {
		current := audienceEntry{n.Incarnation, n.Since, selfSince}
		switch {
		case n.ID == s.Self.ID:
		case !n.Online:
			delete(a, n.ID)
		case a[n.ID] != current:
			a[n.ID] = current
			list = append(list, n.ID)
		}
	}
	return list
}

// Missed records that sending to a member failed, so that NewRecipients returns the member again.
func (a Audience) Missed(id uint32) { delete(a, id) }
