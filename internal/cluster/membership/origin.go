package membership

import (
	"maps"
	"slices"
)

// The status section of a view's initial CIB describes an earlier view. This file derives what it does not record.

// Membership identifies one uninterrupted membership of one daemon; see View.Since.
type Membership struct {
	Incarnation uint64 `json:"incarnation"`
	Since       uint64 `json:"since"`
}

// lastView returns the view that a member of a proposal installed last, or nil.
func (c *Core) lastView(pr *proposal, m Peer) *View {
	if m == c.cfg.Self {
		return c.view
	}
	return pr.promises[m.ID].View
}

// holdsBest reports whether a member of a proposal holds the winning CIB.
func (c *Core) holdsBest(pr *proposal, m Peer) bool {
	if m == c.cfg.Self {
		return c.cfg.Stamp() == pr.best
	}
	return pr.promises[m.ID].Stamp == pr.best
}

// originOfCIB returns the newest view among the nodes that hold the winning CIB, or nil if they have had no view.
func (c *Core) originOfCIB(pr *proposal) (origin *View) {
	for _, m := range pr.members {
		v := c.lastView(pr, m)
		if v == nil || !c.holdsBest(pr, m) {
			continue
		}
		if origin == nil || v.Ballot.Compare(origin.Ballot) > 0 {
			origin = v
		}
	}
	return origin
}

// memberSince returns View.Since for a proposal. It carries over the values of origin. A member that was in a later
// view counts as new, because the winning CIB does not record what the member did in that view.
func (c *Core) memberSince(pr *proposal, origin *View) map[uint32]uint64 {
	since := map[uint32]uint64{}
	for _, m := range pr.members {
		since[m.ID] = pr.ballot.Counter
		if origin == nil || !slices.Contains(origin.Members, m) || origin.Since[m.ID] == 0 {
			continue
		}
		last := c.lastView(pr, m)
		wasInLaterView := last != nil && last.Ballot.Compare(origin.Ballot) > 0
		if !wasInLaterView {
			since[m.ID] = origin.Since[m.ID]
		}
	}
	return since
}

// unrecorded returns View.Unrecorded for a proposal. Only the DC of origin is certain to have all of that view's
// changes. If the winning CIB is not that DC's, each member of origin that has disappeared gets an entry. A daemon that
// stays a member needs none, because it gets no resources before its own CIB shows its join. The next DC then treats
// the other nodes as unclean, because the lost DC may have started resources there.
func (c *Core) unrecorded(pr *proposal, origin *View) map[uint32]Membership {
	if origin == nil {
		return nil
	}
	hasCIBOfDC := slices.ContainsFunc(origin.Members, func(m Peer) bool {
		return m.ID == origin.DC && slices.Contains(pr.members, m) && c.holdsBest(pr, m)
	})
	list := map[uint32]Membership{}
	maps.Copy(list, origin.Unrecorded)
	for _, m := range origin.Members {
		hasDisappeared := !slices.Contains(pr.members, m) && !c.hasLeftCleanly(m)
		if hasDisappeared && !hasCIBOfDC {
			list[m.ID] = Membership{Incarnation: m.Incarnation, Since: origin.Since[m.ID]}
		}
	}
	maps.DeleteFunc(list, func(id uint32, _ Membership) bool { return !slices.Contains(c.cfg.Nodes, id) })
	if len(list) == 0 {
		return nil
	}
	return list
}
