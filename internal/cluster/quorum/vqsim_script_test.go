package quorum

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// script generates a random configuration and random membership changes.
type script struct {
	rnd        *rand.Rand
	n          int // number of nodes
	cfg        Config
	deviceNode uint32 // id of the node that simulates the quorum device, or 0; see device
	conf       string
	opts       []string
	m          *model
}

const window = 80 // last_man_standing_window in ms

func newScript(seed uint64) *script {
	s := &script{rnd: rand.New(rand.NewPCG(seed, 3))}
	s.n = 2 + s.rnd.IntN(6)
	cfg := &s.cfg
	cfg.Votes = map[uint32]int{}
	uneven := s.rnd.IntN(4) == 0
	for id := uint32(1); id <= uint32(s.n); id++ {
		cfg.Votes[id] = 1
		if uneven {
			cfg.Votes[id] = s.rnd.IntN(4)
		}
		if id == 1 {
			cfg.Votes[id] = max(cfg.Votes[id], 1)
		}
	}
	device := s.rnd.IntN(5) == 0
	switch {
	case device:
		s.device()
	case s.n <= 3 && !uneven && s.rnd.IntN(2) == 0 && (s.n == 2 || s.rnd.IntN(5) == 0):
		cfg.TwoNode = true
		s.set("two_node: 1")
	}
	s.expected(device)
	if s.deviceNode == 0 && s.rnd.IntN(2) == 0 {
		on := s.rnd.IntN(4) > 0
		cfg.WaitForAll = &on
		s.set("wait_for_all: %d", map[bool]int{true: 1}[on])
	}
	if !device && !cfg.TwoNode {
		s.special()
	}
	s.render()
	s.reset()
	return s
}

func (s *script) set(format string, args ...any) {
	s.opts = append(s.opts, fmt.Sprintf(format, args...))
}

// device adds a quorum device. corosync-vqsim accepts a device's registration and polls, but never counts its votes.
// The script therefore uses either a device that never votes, or an extra node that has the device's votes and moves
// between the partitions.
func (s *script) device() {
	s.cfg.DeviceVotes = 1 + s.rnd.IntN(s.n)
	if s.rnd.IntN(3) > 0 {
		s.deviceNode = uint32(s.n + 1)
		return
	}
	s.set("device {\n  model: net\n  votes: %d\n }", s.cfg.DeviceVotes)
}

// expected picks random values for expected_votes and its related options.
func (s *script) expected(device bool) {
	sum := s.cfg.allVotes()
	switch s.rnd.IntN(6) {
	case 0:
		s.cfg.Expected = sum + s.rnd.IntN(3)
	case 1, 2:
		if device || s.cfg.TwoNode {
			return
		}
		// Setting expected_votes below the total is useful only with tracking or allow_downscale.
		s.cfg.Expected = 1 + s.rnd.IntN(sum)
		if s.cfg.Downscale = s.rnd.IntN(2) == 0; s.cfg.Downscale {
			s.set("allow_downscale: 1")
		} else {
			s.cfg.Tracking = true
			s.set("expected_votes_tracking: 1")
		}
	default:
		return
	}
	s.set("expected_votes: %d", s.cfg.Expected)
}

// special picks the options that are incompatible with two_node and with a quorum device.
func (s *script) special() {
	cfg := &s.cfg
	if s.rnd.IntN(2) == 0 {
		cfg.TieBreaker = &TieBreaker{}
		s.set("auto_tie_breaker: 1")
		switch s.rnd.IntN(3) {
		case 0:
			cfg.TieBreaker.Highest = true
			s.set("auto_tie_breaker_node: highest")
		case 1:
			a, b := uint32(1+s.rnd.IntN(s.n)), uint32(1+s.rnd.IntN(s.n))
			cfg.TieBreaker.Nodes = []uint32{a, b}
			s.set("auto_tie_breaker_node: %d %d", a, b)
		}
	}
	odd := cfg.TieBreaker != nil && (cfg.configuredExpected()%2 == 1 || cfg.allVotes()%2 == 1) // Corosync refuses to start with this and last_man_standing
	if s.rnd.IntN(3) == 0 && !odd && !slices.Contains(slices.Collect(maps.Values(cfg.Votes)), 0) {
		cfg.LastManStanding = true
		s.set("last_man_standing: 1\n last_man_standing_window: %d", window)
	}
}

// render generates the script's corosync.conf.
func (s *script) render() {
	var nodes strings.Builder
	add := func(id uint32, votes int) {
		fmt.Fprintf(&nodes, " node {\n  ring0_addr: 127.0.0.%d\n  nodeid: %d\n  name: n%d\n  quorum_votes: %d\n }\n", id, id, id, votes)
	}
	for id := uint32(1); id <= uint32(s.n); id++ {
		add(id, s.cfg.Votes[id])
	}
	if s.deviceNode > 0 {
		add(s.deviceNode, s.cfg.DeviceVotes)
	}
	s.conf = fmt.Sprintf("totem {\n version: 2\n cluster_name: t\n transport: knet\n}\nnodelist {\n%s}\nquorum {\n provider: corosync_votequorum\n %s\n}\n",
		nodes.String(), strings.Join(s.opts, "\n "))
}

// reset restarts the model with all nodes running and without any saved quorum state.
func (s *script) reset() {
	s.m = newModel(s.cfg, s.n)
	if s.deviceNode > 0 {
		s.m.voting = 0
	}
}

// step picks a random change, applies it to the model, and returns the command for corosync-vqsim. It returns "" if the
// change has no effect.
func (s *script) step() string {
	m := s.m
	if s.deviceNode > 0 && s.rnd.IntN(4) == 0 {
		to := s.rnd.IntN(3) // partition 2 has no nodes
		if to == m.voting {
			return ""
		}
		m.voting = to
		return fmt.Sprintf("move %d:%d", to, s.deviceNode)
	}
	id := uint32(1 + s.rnd.IntN(s.n))
	part, up := m.part[id]
	switch {
	case !up:
		p := s.rnd.IntN(2)
		m.boot(id, p)
		return fmt.Sprintf("up %d:%d", p, id)
	case s.rnd.IntN(3) == 0:
		m.down(id)
		return fmt.Sprintf("down %d", id)
	case s.rnd.IntN(2) == 0:
		from, to := s.rnd.IntN(2), s.rnd.IntN(2)
		if from == to || len(m.members(from)) == 0 || len(m.members(to)) == 0 {
			return ""
		}
		for _, id := range m.members(from) {
			m.part[id] = to
		}
		if m.voting == from {
			m.voting = to // also move the node that simulates the quorum device
		}
		return fmt.Sprintf("join %d %d", to, from)
	default:
		m.part[id] = (part + 1) % 2
		return fmt.Sprintf("move %d:%d", m.part[id], id)
	}
}
