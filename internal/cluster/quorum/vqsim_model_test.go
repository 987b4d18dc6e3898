package quorum

import "slices"

// The known reasons why votequorum and this package may disagree on a step. See "Quorum" in ../DESIGN.md.
const (
	whyTwoNode  = "two_node with more than two votes: votequorum(5) disables it, but corosync-vqsim leaves it on"
	whyLowered  = "fewer votes expected than configured: votequorum counts nodes that were not in that view"
	whyFresh    = "auto_tie_breaker_node list: votequorum lets a half that has just booted win"
	whyOdd      = "auto_tie_breaker, odd number of votes expected: votequorum rounds down"
	whyTie      = "auto_tie_breaker: votequorum uses its last membership, gpcs the last quorate one"
	whyFloor    = "allow_downscale with last_man_standing, which votequorum(5) calls incomplete: votequorum stops lowering at some point"
	whyWaits    = "wait_for_all after a lost quorum: votequorum's answer depends on the order of its messages"
	whyExpected = "nodes with different expected votes merge: votequorum's answer depends on the order of its messages"
	whyItself   = "votequorum's nodes in one partition contradict each other permanently"
)

// model computes the state of a script's nodes with this package.
type model struct {
	cfg    Config
	part   map[uint32]int // partition of each running node
	memory map[uint32]Memory
	// voting is the partition that has the quorum device's votes, or -1.
	voting  int
	last    map[uint32][]uint32 // members of each node's last partition
	tracked int                 // shared by all nodes, because they share one file in corosync-vqsim
	// quorate is true for the nodes whose last partition was quorate.
	quorate map[uint32]bool
	// late maps each newly booted node to the state of the partition that it joined. Under wait_for_all, votequorum
	// keeps such a node waiting until the next membership change.
	late map[uint32]string
	why  string // why votequorum may disagree on the current step, or ""
}

func newModel(cfg Config, nodes int) *model {
	m := &model{cfg: cfg, part: map[uint32]int{}, memory: map[uint32]Memory{}, voting: -1, quorate: map[uint32]bool{},
		last: map[uint32][]uint32{}, late: map[uint32]string{}}
	for id := uint32(1); id <= uint32(nodes); id++ {
		m.part[id] = 0
	}
	return m
}

// boot starts a node in a partition, without any saved quorum state.
func (m *model) boot(id uint32, part int) {
	m.part[id], m.memory[id], m.late[id] = part, Memory{Tracked: m.tracked}, ""
	delete(m.quorate, id)
	delete(m.last, id)
}

func (m *model) down(id uint32) {
	delete(m.part, id)
	delete(m.memory, id)
}

// members returns the nodes of one partition in order.
func (m *model) members(part int) []uint32 {
	var out []uint32
	for id, p := range m.part {
		if p == part {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}

// evaluateAll evaluates all partitions and returns the state that corosync-vqsim should report for each node. An empty
// string means that any state is acceptable.
func (m *model) evaluateAll() map[uint32]string {
	m.why = ""
	out := map[uint32]string{}
	for part := range 4 {
		ids := m.members(part)
		if len(ids) == 0 {
			continue
		}
		o := m.evaluate(ids, m.voting == part, Override{})
		if o.ShrinkTo > 0 {
			o = m.evaluate(ids, m.voting == part, Override{Expected: o.ShrinkTo})
		}
		for _, id := range ids {
			out[id], m.last[id] = describe(o.Quorate, ids), ids
			switch at, late := m.late[id]; {
			case late && o.Quorate && m.cfg.waitForAll() && (at == "" || at == out[id]):
				m.late[id], out[id] = out[id], ""
			case o.Quorate:
				delete(m.late, id)
			}
		}
	}
	return out
}

func (m *model) evaluate(ids []uint32, device bool, order Override) Outcome {
	var list []Memory
	for _, id := range ids {
		list = append(list, m.memory[id])
	}
	merged := Merge(list)
	o := m.cfg.Evaluate(ids, merged, device, order)
	if why := m.exception(ids, o, merged); why != "" {
		m.why = why
	}
	m.tracked = max(m.tracked, o.Memory.Tracked)
	for _, id := range ids {
		m.memory[id], m.quorate[id] = o.Memory.Settled(), o.Quorate
	}
	return o
}

// exception returns the known reason why votequorum may disagree with o, or "" if there is none.
func (m *model) exception(ids []uint32, o Outcome, merged Memory) string {
	short := o.Total < o.Expected
	b := m.cfg.TieBreaker
	switch {
	case m.cfg.TwoNode && o.Expected != 2 && !o.Quorate:
		return whyTwoNode
	case merged.Expected > 0 && merged.Expected < max(m.cfg.configuredExpected(), m.cfg.allVotes(), merged.Tracked) && !o.Quorate && o.Total >= o.Needed:
		return whyLowered
	case b != nil && len(b.Nodes) > 0 && merged.Round == 0 && !o.Quorate:
		return whyFresh
	case b != nil && o.Expected%2 == 1 && !o.Quorate && o.Total == o.Expected/2:
		return whyOdd
	case b != nil && o.Expected%2 == 0 && !o.Quorate && o.Total == o.Expected/2 &&
		slices.ContainsFunc(ids, func(id uint32) bool { return !slices.Equal(m.last[id], merged.Last) }):
		return whyTie
	case m.cfg.Downscale && m.cfg.lastManStanding() && o.Quorate && merged.Expected < m.cfg.allVotes():
		return whyFloor
	case m.cfg.waitForAll() && o.Quorate && short && !slices.ContainsFunc(ids, func(id uint32) bool { return m.quorate[id] }):
		return whyWaits
	}
	for _, id := range ids {
		switch was := m.memory[id]; {
		case !o.Quorate || !short || was.Round == 0:
		case was.Expected != merged.Expected:
			return whyExpected
		case m.cfg.waitForAll() && !m.quorate[id]:
			return whyWaits
		}
	}
	return ""
}
