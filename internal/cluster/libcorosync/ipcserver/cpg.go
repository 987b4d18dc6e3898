package ipcserver

import (
	"context"
	"encoding/json"
	"time"

	"gpcs/internal/cluster"
	"gpcs/internal/cluster/cpg"
	"gpcs/internal/cluster/libcorosync/service"
)

// This file passes views, messages from other nodes and client requests to the core of package cpg, which orders the
// messages of closed process groups (CPG).

// KindCPG is the kind of the messages between the CPG cores of two nodes.
const KindCPG = "group"

// retransmitInterval returns the time between retransmissions of CPG messages that may have been lost. It grows with the
// cluster, because the DC needs longer for a round of messages, and early retransmissions would delay it further.
func retransmitInterval(nodes int) time.Duration {
	return time.Duration(max(nodes/8, 1)) * 100 * time.Millisecond
}

// peerMessage is an encoded message from another node's core.
type peerMessage struct {
	from    uint32
	payload []byte
}

// HandleCPG queues a message of kind KindCPG. It does not block.
func (s *Server) HandleCPG(from uint32, payload []byte) { s.inbox.Put(peerMessage{from, payload}) }

// enterViewLocked passes an open view to the CPG core. Process groups are paused unless all members support them.
func (s *Server) enterViewLocked(state cluster.State) {
	if s.core == nil && s.savedCore == nil {
		s.core = cpg.New(state.Self)
	} else if s.core == nil {
		s.core = cpg.Resume(state.Self, *s.savedCore)
		s.removeDisconnectedLocked()
	}
	s.applyEffectsLocked(s.core.Enter(state.View))
	s.updateFlowControlLocked()
}

// processInbox passes the queued messages from other nodes to the CPG core.
func (s *Server) processInbox() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, received := range s.inbox.Take() {
		var m cpg.Message
		if err := json.Unmarshal(received.payload, &m); err != nil {
			s.opts.Log.Error("invalid CPG message", "node", received.from, "err", err)
		} else if s.core != nil {
			s.applyEffectsLocked(s.core.Receive(received.from, m))
		}
	}
}

// retransmitIf resends possibly lost messages, but only if due is true. It reports whether messages are still in flight.
func (s *Server) retransmitIf(due bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.core == nil {
		return false
	}
	if due {
		s.applyEffectsLocked(s.core.Tick())
	}
	return s.core.Busy()
}

// applyEffectsLocked sends the CPG core's messages to other nodes and delivers its events to clients.
func (s *Server) applyEffectsLocked(effects []cpg.Effect) {
	for _, e := range effects {
		if send, ok := e.(cpg.Send); ok {
			_ = s.opts.Cluster.SendJSON(s.ctx, send.To, KindCPG, send.Message) // lost messages are retransmitted
			continue
		}
		for c := range s.sessions {
			if c.cpg != nil {
				c.conn.SendEvents(c.cpg.Events(e, s.factsLocked())...)
			}
		}
	}
	s.updateFlowControlLocked()
	if s.core.Busy() {
		select {
		case s.cpgBusy <- struct{}{}:
		default:
		}
	}
	if s.drained != nil && !s.core.HasUnordered() {
		close(s.drained)
		s.drained = nil
	}
}

// updateFlowControlLocked pauses or resumes the CPG clients. Messages cannot be ordered while a view is starting.
func (s *Server) updateFlowControlLocked() {
	paused := s.core == nil || !s.core.Open()
	for c := range s.sessions {
		if c.cpg != nil && c.paused != paused {
			c.paused = paused
			c.conn.SetPaused(paused)
		}
	}
}

// submitCPGLocked passes a client's group operation to the core. The operation may be nil.
func (s *Server) submitCPGLocked(a *service.Operation) {
	if a != nil && s.core != nil {
		s.applyEffectsLocked(s.core.Submit(a.Why, a.PID, a.Group, a.Data))
	}
}

// removeDisconnectedLocked removes local processes from their groups if their connections were lost in a daemon restart.
func (s *Server) removeDisconnectedLocked() {
	for _, name := range s.core.Groups() {
		for _, m := range s.core.Members(name) {
			if m.Node == s.opts.NodeID && !s.isConnectedLocked(name, m.PID) {
				s.core.Submit(cpg.Ended, m.PID, name, nil)
			}
		}
	}
}

func (s *Server) isConnectedLocked(groupName string, pid uint32) bool {
	for c := range s.sessions {
		if c.cpg != nil && c.cpg.Group == groupName && c.cpg.PID == pid {
			return true
		}
	}
	return false
}

// Leave disconnects all clients, and waits until their departures are ordered or ctx ends. Call it while this node is
// still a member. The other nodes then see processes that exited, and not a lost node that might need fencing.
func (s *Server) Leave(ctx context.Context) {
	s.mu.Lock()
	listener, drained := s.listener, make(chan struct{})
	s.mu.Unlock()
	if listener == nil {
		return
	}
	listener.Close()
	s.mu.Lock()
	if s.core == nil || !s.core.HasUnordered() {
		s.mu.Unlock()
		return
	}
	s.drained = drained
	s.mu.Unlock()
	select {
	case <-drained:
	case <-ctx.Done():
	}
}
