package quorum

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
)

// Config holds the quorum section of corosync.conf and the votes from its nodelist. Its JSON encoding is sent
// to other nodes and determines ID, so a new field must be omitted if it is empty.
type Config struct {
	// Votes holds quorum_votes of each configured node, by node id.
	Votes map[uint32]int `json:"votes,omitempty"`
	// Expected is expected_votes. If it is 0, the sum of Votes and DeviceVotes applies.
	Expected int `json:"expected,omitempty"`
	// TwoNode is two_node, which makes one of two votes a quorum.
	TwoNode bool `json:"two_node,omitempty"`
	// WaitForAll is wait_for_all. If it is nil, it defaults to the value of TwoNode.
	WaitForAll *bool `json:"wait_for_all,omitempty"`
	// TieBreaker holds auto_tie_breaker_node. It is nil if auto_tie_breaker is off.
	TieBreaker *TieBreaker `json:"tie_breaker,omitempty"`
	// LastManStanding is last_man_standing. When a quorate view has lasted for last_man_standing_window, the votes of
	// absent nodes are no longer expected. See Outcome.ShrinkTo.
	LastManStanding bool `json:"last_man_standing,omitempty"`
	// Tracking is expected_votes_tracking. The highest number of votes that was ever expected also applies after a
	// boot. See Memory.Tracked.
	Tracking bool `json:"tracking,omitempty"`
	// Downscale is allow_downscale. The votes of nodes that leave cleanly are no longer expected, down to a minimum of
	// Expected. It implies Tracking.
	Downscale bool `json:"downscale,omitempty"`
	// DeviceVotes is quorum.device.votes. It is 0 if there is no quorum device.
	DeviceVotes int `json:"device_votes,omitempty"`
}

// TieBreaker selects the partition that stays quorate after an even split. By default, that is the partition with the
// lowest node id of the last quorate view. Highest selects the highest id instead. If Nodes is not empty, the first
// listed node that was in that view decides.
type TieBreaker struct {
	Highest bool     `json:"highest,omitempty"`
	Nodes   []uint32 `json:"nodes,omitempty"`
}

// Equal reports whether two configurations are identical.
func (c Config) Equal(o Config) bool {
	return c.Expected == o.Expected && c.TwoNode == o.TwoNode && c.LastManStanding == o.LastManStanding && c.Tracking == o.Tracking &&
		c.Downscale == o.Downscale && c.DeviceVotes == o.DeviceVotes && maps.Equal(c.Votes, o.Votes) &&
		(c.WaitForAll == o.WaitForAll || reflect.DeepEqual(c.WaitForAll, o.WaitForAll)) &&
		(c.TieBreaker == o.TieBreaker || reflect.DeepEqual(c.TieBreaker, o.TieBreaker))
}

// waitForAll reports whether wait_for_all is in effect. two_node implies it, unless it is set explicitly.
func (c Config) waitForAll() bool {
	if c.WaitForAll != nil {
		return *c.WaitForAll
	}
	return c.TwoNode
}

// lastManStanding reports whether last_man_standing is in effect. According to votequorum(5), it requires one vote per
// node and no quorum device.
func (c Config) lastManStanding() bool {
	if !c.LastManStanding || c.DeviceVotes > 0 {
		return false
	}
	for _, v := range c.Votes {
		if v != 1 {
			return false
		}
	}
	return true
}

// autoTieBreaker reports whether auto_tie_breaker is in effect. According to votequorum(5), a quorum device disables
// it. An odd total of votes also disables it, unless wait_for_all is in effect.
func (c Config) autoTieBreaker() bool {
	return c.TieBreaker != nil && c.DeviceVotes == 0 && (c.allVotes()%2 == 0 || c.waitForAll())
}

func (c Config) allVotes() int {
	sum := c.DeviceVotes
	for _, v := range c.Votes {
		sum += v
	}
	return sum
}

func (c Config) configuredExpected() int {
	if c.Expected > 0 {
		return c.Expected
	}
	return c.allVotes()
}

// expectedVotes returns the effective expected_votes, given the state m that was saved from earlier views. As in
// votequorum, the result is at least total, the number of votes that are currently present.
func (c Config) expectedVotes(m Memory, total int) int {
	if m.Expected == 0 && c.tracksExpected() {
		total = max(total, m.Tracked)
	}
	return max(cmp.Or(m.Expected, c.configuredExpected()), total)
}

func (c Config) tracksExpected() bool { return c.Tracking || c.Downscale }

// ResetExpected returns the value of Memory.Expected after the configured votes have changed at run time. The new
// configuration then applies, regardless of the tracked maximum.
func (c Config) ResetExpected() int {
	if c.tracksExpected() {
		return c.configuredExpected()
	}
	return 0
}

// Downscaled returns the expected votes for the members that remain after other nodes have left cleanly. It returns 0
// if allow_downscale is off. According to votequorum(5), the result is never below the configured expected votes.
func (c Config) Downscaled(members []uint32) int {
	if !c.Downscale {
		return 0
	}
	return max(c.Total(members), c.configuredExpected())
}

// twoNode reports whether two_node is in effect. The option is ignored unless exactly two votes are expected.
func (c Config) twoNode(expected int) bool { return c.TwoNode && expected == 2 }

func (c Config) votesNeeded(expected int) int {
	if c.twoNode(expected) {
		return 1
	}
	return expected/2 + 1
}

// Total returns the sum of the members' votes. A node that is not configured has no votes.
func (c Config) Total(members []uint32) int {
	total := 0
	for _, id := range members {
		total += c.Votes[id]
	}
	return total
}

// wins reports whether the partition that consists of members wins the tie after an even split. last lists the members
// of the last quorate view.
func (b *TieBreaker) wins(members, last []uint32) bool {
	if b == nil || len(last) == 0 {
		return false
	}
	if len(b.Nodes) == 0 {
		if b.Highest {
			return slices.Contains(members, slices.Max(last))
		}
		return slices.Contains(members, slices.Min(last))
	}
	for _, id := range b.Nodes {
		if slices.Contains(members, id) {
			return true
		}
		if slices.Contains(last, id) {
			return false // the node may be running in the other partition
		}
	}
	return false
}

// TieWinner returns the member whose partition stays quorate if the given members split evenly. It returns 0 if
// auto_tie_breaker is not in effect or selects none of them.
func (c Config) TieWinner(members []uint32) uint32 {
	for _, id := range members {
		if c.autoTieBreaker() && c.TieBreaker.wins([]uint32{id}, members) {
			return id
		}
	}
	return 0
}
