package quorum

import (
	"encoding/json"
	"hash/fnv"
	"slices"
)

// Change records that a node's quorum settings differ from those of its last quorate view. Other nodes may still use
// the old settings, and a quorum under the old settings need not overlap a quorum under the new ones.
type Change struct {
	// Old holds the settings of that view.
	Old Config `json:"old"`
	// Memory is the quorum state of that view.
	Memory Memory `json:"memory"`
	// Members lists the members of that view, except those that had left cleanly.
	Members []uint32 `json:"members"`
}

// MaySplit reports whether nodes other than members may have quorum under the old settings. If so, members must not
// have quorum under the new ones. device is true if members have the quorum device's vote.
//
// The result is false if members include the whole last quorate view, because that view had already excluded the
// other nodes. It is also false under two_node, where fencing decides between two quorate partitions.
func (ch Change) MaySplit(members []uint32, device bool) bool {
	isAbsent := func(id uint32) bool { return !slices.Contains(members, id) }
	if !slices.ContainsFunc(ch.Members, isAbsent) || ch.Old.twoNode(ch.Old.configuredExpected()) {
		return false
	}
	var absent []uint32
	for id := range ch.Old.Votes {
		if isAbsent(id) {
			absent = append(absent, id)
		}
	}
	slices.Sort(absent)
	for m := &ch.Memory; m != nil; m = m.Before { // the absent nodes may act on any of these states
		if ch.Old.IsQuorum(absent, m.Settled(), !device) {
			return true
		}
	}
	return false
}

// ID returns a hash of the settings. It is never 0.
func (c Config) ID() uint64 {
	h := fnv.New64a()
	_ = json.NewEncoder(h).Encode(c) // cannot fail for this type; map keys are sorted
	return h.Sum64() | 1
}
