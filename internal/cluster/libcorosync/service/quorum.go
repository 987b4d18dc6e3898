package service

import "slices"

// quorumSession implements the quorum service, which reports the members and whether they are quorate.
type quorumSession struct {
	Model           uint32 // event format; model 1 also lists the nodes that joined and left
	TrackingStarted bool   `json:"Asked"`  // the client has started tracking, possibly of the current state only
	TrackFlags      uint32 `json:"Tracks"` // tracking flags; 0 if the client does not want notifications

	// Quorate, Ring and Members are the state that the client was last notified of.
	Quorate bool
	Ring    Ring
	Members []uint32
}

func (s *quorumSession) Respond(request []byte, now *Facts) Reply {
	switch r := message(request); r.u32(0) {
	case 0:
		return replyWith(withNumber(0, boolToUint32(now.State.View.Quorate)))
	case 1:
		if s.TrackFlags != 0 {
			return replyWith(errorResponse(1, codeExist, responseHeader))
		}
		flags, reply := r.u32(16), replyWith(newResponse(1, responseHeader))
		s.Quorate, s.Ring, s.Members = now.State.View.Quorate, now.Ring, now.Members
		if flags&(trackNow|trackChanges) != 0 {
			reply.Events = s.events(nil, nil)
		}
		s.TrackingStarted, s.TrackFlags = true, flags&^trackNow
		return reply
	case 2:
		if !s.TrackingStarted {
			return replyWith(errorResponse(2, codeNotExist, responseHeader))
		}
		s.TrackingStarted, s.TrackFlags = false, 0
		return replyWith(newResponse(2, responseHeader))
	case 3:
		return replyWith(withNumber(4, 1)) // quorum type: a quorum provider is configured
	case 4:
		if r.u32(16) > 1 {
			return replyWith(errorResponse(5, codeInvalid, 32))
		}
		s.Model = r.u32(16)
		return replyWith(withNumber(5, 1))
	}
	return unknownRequest()
}

func boolToUint32(v bool) uint32 {
	if v {
		return 1
	}
	return 0
}

func withNumber(id, n uint32) message {
	m := newResponse(id, 32)
	m.put32(24, n)
	return m
}

// Notifications returns events for a new view, and for a change of quorum within a view.
func (s *quorumSession) Notifications(now *Facts) [][]byte {
	if s.TrackFlags == 0 || s.Quorate == now.State.View.Quorate && s.Ring == now.Ring && slices.Equal(s.Members, now.Members) {
		return nil
	}
	joined, left := without(now.Members, s.Members), without(s.Members, now.Members)
	s.Quorate, s.Ring, s.Members = now.State.View.Quorate, now.Ring, now.Members
	return s.events(joined, left)
}

// without returns the nodes that are not in others.
func without(nodes, others []uint32) (list []uint32) {
	for _, id := range nodes {
		if !slices.Contains(others, id) {
			list = append(list, id)
		}
	}
	return list
}

func (s *quorumSession) events(joined, left []uint32) [][]byte {
	n := uint32(len(s.Members))
	if s.Model == 0 {
		m := newResponse(3, 48+4*len(s.Members))
		m.put32(24, boolToUint32(s.Quorate))
		m.put64(32, s.Ring.Number)
		m.put32s(40, append([]uint32{n}, s.Members...)...)
		return [][]byte{m}
	}
	nodes := newResponse(7, 64+4*(len(s.Members)+len(joined)+len(left)))
	nodes.putRing(24, s.Ring)
	nodes.put32(40, n)
	nodes.put32(48, uint32(len(joined)))
	nodes.put32(56, uint32(len(left)))
	nodes.put32s(60, slices.Concat(s.Members, joined, left)...)
	quorum := newResponse(6, 56+4*len(s.Members))
	quorum.put32(24, boolToUint32(s.Quorate))
	quorum.putRing(32, s.Ring)
	quorum.put32s(48, append([]uint32{n}, s.Members...)...)
	return [][]byte{nodes, quorum}
}
