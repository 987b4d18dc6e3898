package service

import (
	"slices"

	"gpcs/internal/api"
)

// Node states in votequorum.
const (
	nodeMember = 1
	nodeDead   = 2
)

// flagNumbers maps the flag names in api.State to the votequorum flag bits.
var flagNumbers = map[string]uint32{
	"2Node": 1, "Quorate": 2, "WaitForAll": 4, "LastManStanding": 8, "AutoTieBreaker": 16, "AllowDownscale": 32, "Qdevice": 64,
}

// Quorum device flags: the device is alive, and it casts its votes.
const (
	deviceAlive = 128
	deviceVotes = 256
)

// votequorumSession implements the votequorum service, which reports votes and quorum.
type votequorumSession struct {
	TrackingStarted bool   `json:"Asked"` // the client has started tracking, possibly of the current state only
	TrackFlags      uint32 `json:"Tracks"`
	Context         uint64 // opaque value from the client, returned in each event
	Ring            Ring
	Nodes           []uint32 // pairs of node ID and node state, as of the last notification
	Members         []uint32
	Quorate         bool
	Expected        int
}

func (s *votequorumSession) Respond(request []byte, now *Facts) Reply {
	switch r := message(request); r.u32(0) {
	case 0:
		return replyWith(nodeInfo(r.u32(16), now))
	case 1:
		return Reply{Response: newResponse(0, responseHeader), Command: &api.ClusterCommand{Do: "expected-votes", Votes: int(int32(r.u32(16)))},
			ErrorResponse: errorResponse(0, codeInvalid, responseHeader)}
	case 3:
		if s.TrackFlags != 0 {
			return replyWith(errorResponse(0, codeExist, responseHeader))
		}
		s.Context = r.u64(16)
		s.recordState(now)
		reply := replyWith(newResponse(0, responseHeader))
		if r.u32(24)&(trackNow|trackChanges) != 0 {
			reply.Events = s.events()
		}
		s.TrackingStarted, s.TrackFlags = true, r.u32(24)&^trackNow
		return reply
	case 4:
		if !s.TrackingStarted {
			return replyWith(errorResponse(0, codeNotExist, responseHeader))
		}
		s.TrackingStarted, s.TrackFlags = false, 0
		return replyWith(newResponse(0, responseHeader))
	// Setting votes and registering a quorum device are not supported. Votes are set in corosync.conf, and the daemon
	// has a built-in qnetd client.
	case 2, 5, 6, 7, 8, 9, 10, 11:
		return replyWith(errorResponse(0, codeNotSupported, responseHeader))
	}
	return unknownRequest()
}

// nodeInfo returns a response with the votes and the state of a node. ID 0 means the local node.
func nodeInfo(id uint32, now *Facts) message {
	const size = 320
	if id == 0 {
		id = now.State.NodeID
	}
	i := slices.IndexFunc(now.State.View.Members, func(m api.Member) bool { return m.ID == id })
	if i < 0 {
		return errorResponse(1, codeNotExist, size)
	}
	member, q := now.State.View.Members[i], now.State.Quorum
	flags, device := uint32(0), uint32(0)
	for _, f := range q.Flags {
		flags |= flagNumbers[f]
	}
	m := newResponse(1, size)
	if d := now.State.Device; d != nil {
		flags |= flagNumbers["Qdevice"] | deviceAlive
		if q.Device {
			flags |= deviceVotes
		}
		device = uint32(d.Config.Votes)
		copy(m[60:], "Qdevice")
	}
	m.put32s(24, id, stateOf(member), uint32(member.Votes), uint32(q.Expected), uint32(q.HighestExpected), uint32(q.Total), uint32(q.Needed), flags, device)
	return m
}

func stateOf(m api.Member) uint32 {
	if m.Online {
		return nodeMember
	}
	return nodeDead
}

// recordState stores the state that the next events will report.
func (s *votequorumSession) recordState(now *Facts) {
	s.Ring, s.Members, s.Quorate, s.Expected, s.Nodes = now.Ring, now.Members, now.State.View.Quorate, now.State.Quorum.Expected, nil
	for _, m := range now.State.View.Members {
		s.Nodes = append(s.Nodes, m.ID, stateOf(m))
	}
}

// Notifications returns events for a new view, a change of quorum, and a change of the expected votes.
func (s *votequorumSession) Notifications(now *Facts) (events [][]byte) {
	if s.TrackFlags == 0 {
		return nil
	}
	was := *s
	s.recordState(now)
	if was.Ring != s.Ring || was.Quorate != s.Quorate || !slices.Equal(was.Nodes, s.Nodes) {
		events = s.events()
	}
	if was.Expected != s.Expected {
		m := newResponse(4, 40)
		m.put64(24, s.Context)
		m.put32(32, uint32(s.Expected))
		events = append(events, m)
	}
	return events
}

func (s *votequorumSession) events() [][]byte {
	members := newResponse(5, 56+4*len(s.Members))
	members.put64(24, s.Context)
	members.putRing(32, s.Ring)
	members.put32(48, uint32(len(s.Members)))
	members.put32s(56, s.Members...)
	quorum := newResponse(3, 48+4*len(s.Nodes))
	quorum.put32(24, boolToUint32(s.Quorate))
	quorum.put64(32, s.Context)
	quorum.put32(40, uint32(len(s.Nodes)/2))
	quorum.put32s(48, s.Nodes...)
	return [][]byte{members, quorum}
}
