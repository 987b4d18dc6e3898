package cluster

import (
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/replica"
)

// sender encodes the core's messages and sends them in order. An acknowledgement covers all earlier ones, so a member
// that applies several patches at once sends only the last. That saves the DC work when it is busiest.
type sender struct {
	network interface {
		Send(to membership.Peer, payload []byte)
	}
	encoder encoder
	ack     node.Send // the acknowledgement that is held back, or the zero value
}

// send sends a message. An acknowledgement may be held back until the next call of send or flush.
func (s *sender) send(e node.Send) {
	if m, held := e.Message.Replica, s.ack.Message.Replica; m != nil && m.Kind == replica.Ack {
		if held != nil && (s.ack.To != e.To || held.Ballot != m.Ballot || held.Reserved && !m.Reserved) {
			s.flush()
		}
		s.ack = e
		return
	}
	s.flush()
	s.network.Send(e.To, s.encoder.encode(e.Message))
}

// flush sends the acknowledgement that is held back, if any.
func (s *sender) flush() {
	if s.ack.Message.Replica != nil {
		s.network.Send(s.ack.To, s.encoder.encode(s.ack.Message))
		s.ack = node.Send{}
	}
}
