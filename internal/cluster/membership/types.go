package membership

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/quorum"
)

// Ballot identifies a proposal. Ballots are totally ordered by counter, and then by node.
type Ballot struct {
	Counter uint64 `json:"counter"`
	Node    uint32 `json:"node"` // the proposer's node id
}

// Compare returns -1, 0 or 1 if b is lower than, equal to or higher than o.
func (b Ballot) Compare(o Ballot) int {
	if c := cmp.Compare(b.Counter, o.Counter); c != 0 {
		return c
	}
	return cmp.Compare(b.Node, o.Node)
}

// IsZero reports whether b is the zero value, which no proposal uses.
func (b Ballot) IsZero() bool { return b == Ballot{} }

// String returns the ballot as "counter.node".
func (b Ballot) String() string { return fmt.Sprintf("%d.%d", b.Counter, b.Node) }

// Peer identifies one run of a node's daemon. A restarted daemon has a new incarnation, and must not receive messages
// that were meant for the previous one.
type Peer struct {
	ID          uint32 `json:"id"`
	Incarnation uint64 `json:"incarnation"`
}

// String returns the peer as "id/incarnation".
func (p Peer) String() string { return fmt.Sprintf("%d/%d", p.ID, p.Incarnation) }

// View is an agreed list of members. The node that proposed it is its DC.
type View struct {
	Ballot   Ballot          `json:"ballot"`
	DC       uint32          `json:"dc"`
	Members  []Peer          `json:"members"` // sorted by id
	Quorum   quorum.Outcome  `json:"quorum"`
	Override quorum.Override `json:"order,omitzero"` // the override that was applied in this view; see Adjust
	// VotesID is the quorum.Config.ID of the settings from which Quorum was computed.
	VotesID uint64 `json:"votes_id,omitempty"`
	// Votes holds those settings if a member has reported different ones in its promise. It is nil otherwise.
	Votes *quorum.Config `json:"votes,omitempty"`
	// Ring identifies the set of members. It is the ballot of the view in which these members came together. A view
	// that is formed only to recount the votes keeps the ring of its predecessor.
	Ring Ballot `json:"ring,omitzero"`
	// AwaitsDevice is true if the view would be quorate with the quorum device's vote, and the device has not decided
	// yet. Such a view never opens. The DC replaces it when the device has decided.
	AwaitsDevice bool `json:"awaits,omitempty"`
	// Since maps each member's id to the ballot counter since which it has been a member without interruption. The
	// values come from the earlier views of the nodes that supplied this view's initial CIB. That CIB's status section
	// is out of date for any member that was absent from those views.
	Since map[uint32]uint64 `json:"since,omitempty"`
	// Unrecorded holds the last membership of the nodes that disappeared together with a DC. That DC may have admitted
	// them and started resources there, although this view's initial CIB does not show it. An entry stays, but has no
	// effect once the CIB records that membership or a later one.
	Unrecorded map[uint32]Membership `json:"unrecorded,omitempty"`
	// Level is the feature level at which all members work. Sets holds the crm_feature_set of each member's engine. See
	// Features.
	Level int               `json:"level,omitempty"`
	Sets  map[uint32]string `json:"sets,omitempty"`
	// Names holds the Features.Name of the members that have one.
	Names map[uint32]string `json:"names,omitempty"`
	// Unreserved lists the members that promised to the view's ballot before they had reserved it on disk. After a
	// power failure, such a member can promise to a lower ballot.
	Unreserved []uint32 `json:"unreserved,omitempty"`
	// Restarted lists the members whose daemon has replaced another one without a reboot.
	Restarted []uint32 `json:"restarted,omitempty"`
}

// Has reports whether the node is a member, in any incarnation. v may be nil.
func (v *View) Has(id uint32) bool {
	return v != nil && slices.ContainsFunc(v.Members, func(p Peer) bool { return p.ID == id })
}

// CommandView returns the ballot counter of the view in which a node accepts commands from the node dc, or 0 if it
// accepts none. v is the view that the node installed last. The counter alone is not enough, because two DCs may have
// formed views with the same counter.
//
// A node that is isolated and has no open view accepts no commands. It may have received them before a stall, and other
// nodes may have run the same actions since.
func (v *View) CommandView(dc uint32, open, isolated bool) uint64 {
	mayBeOutdated := isolated && !open
	if v == nil || v.DC != dc || mayBeOutdated {
		return 0
	}
	return v.Ballot.Counter
}

// IDs returns the members' node ids in ascending order.
func (v *View) IDs() []uint32 { return ids(v.Members) }

// String returns a one-line description of the view. v may be nil.
func (v *View) String() string {
	if v == nil {
		return "no view"
	}
	q := ""
	if v.Quorum.Quorate {
		q = " quorate"
	}
	if v.AwaitsDevice {
		q += " awaits the device"
	}
	if v.Override.Expected > 0 {
		q += fmt.Sprintf(" expecting=%d", v.Override.Expected)
	}
	if id := v.Quorum.Memory.CededBy; id != 0 {
		q += fmt.Sprintf(" ceded-by=%d", id)
	}
	if v.Level > 0 {
		q += fmt.Sprintf(" level=%d", v.Level)
	}
	return fmt.Sprintf("view %s dc=%d members=%s%s", v.Ballot, v.DC, formatPeers(v.Members), q)
}

// Lineage identifies the agreed state from which a CIB descends: the ballot of a quorate view that held the CIB, and
// the CIB's version in that view. Later changes without quorum matter only in a comparison between CIBs of the same
// lineage.
// Package replica decides when the lineage advances.
type Lineage struct {
	Ballot Ballot      `json:"ballot"`
	Agreed cib.Version `json:"agreed"`
}

// Compare orders lineages by ballot, and then by agreed version.
func (l Lineage) Compare(o Lineage) int {
	if c := l.Ballot.Compare(o.Ballot); c != 0 {
		return c
	}
	return l.Agreed.Compare(o.Agreed)
}

// String returns the lineage as "agreed@ballot".
func (l Lineage) String() string { return fmt.Sprintf("%s@%s", l.Agreed, l.Ballot) }

// Stamp identifies a member's CIB. Stamps are ordered by lineage, and then by version.
type Stamp struct {
	Lineage Lineage     `json:"lineage"`
	Version cib.Version `json:"version"`
	Digest  string      `json:"digest"` // distinguishes CIBs that have the same version
}

// Compare orders stamps by lineage, and then by version. It ignores the digest.
func (s Stamp) Compare(o Stamp) int {
	if c := s.Lineage.Compare(o.Lineage); c != 0 {
		return c
	}
	return s.Version.Compare(o.Version)
}

// sortKey returns the position of the CIB's configuration in the order of stamps, in the form of quorum.Memory.BaseCIB.
// It omits num_updates, because status changes are not stored on disk.
func (s Stamp) sortKey() []int64 {
	return []int64{
		int64(s.Lineage.Ballot.Counter), int64(s.Lineage.Ballot.Node),
		s.Lineage.Agreed.AdminEpoch, s.Lineage.Agreed.Epoch,
		s.Version.AdminEpoch, s.Version.Epoch,
	}
}

func formatPeers(list []Peer) string {
	s := make([]string, len(list))
	for i, p := range list {
		s[i] = p.String()
	}
	return "[" + strings.Join(s, " ") + "]"
}

func ids(list []Peer) []uint32 {
	out := make([]uint32, len(list))
	for i, p := range list {
		out[i] = p.ID
	}
	return out
}
