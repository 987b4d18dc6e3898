package simulator

import (
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qnetd/wire"
)

// Mutants that disable quorum device rules. Most of them alter the messages to or from the client.
const (
	// keepVote keeps the vote indefinitely while qnetd does not respond.
	keepVote Mutant = "keep the vote while qnetd is silent"
	// answerAtOnce acknowledges the loss of the vote before the virtual IPs are removed.
	answerAtOnce Mutant = "acknowledge a lost vote before removing virtual IPs"
	// dropOldVote discards the vote as soon as the view changes.
	dropOldVote Mutant = "discard the vote when the view changes"
	// refusedAtFirst treats a pending vote as refused.
	refusedAtFirst Mutant = "treat a pending vote as refused"
	// useAtOnce uses a new vote while another partition may still hold it.
	useAtOnce Mutant = "use a vote that another partition may still hold"
	// slowAlways makes qnetd use its longest timeouts to detect a dead node.
	slowAlways Mutant = "use the longest qnetd timeout for a dead node"
	// forgetVoteHolders makes gpcs's qnetd forget the vote holders when it restarts.
	forgetVoteHolders Mutant = "forget the vote holders when qnetd restarts"
)

var qdeviceMutants = []Mutant{keepVote, answerAtOnce, dropOldVote, refusedAtFirst, useAtOnce, slowAlways, forgetVoteHolders}

// mutateDevice returns the device state to pass to the membership core, altered by the active mutant.
func (p *qdeviceClient) mutateDevice(d membership.Device) membership.Device {
	switch v := p.d.core.View(); p.d.h.w.opt.Mutant {
	case keepVote:
		if !d.Votes && p.deviceState.Votes && !p.refused {
			d.Votes, d.Ring, d.For = true, p.deviceState.Ring, 1000*tick
		}
	case dropOldVote:
		if d.Votes && v != nil && d.Ring != v.Ring {
			d.Votes, d.Ring, d.For = false, membership.Ballot{}, 0
		}
	case refusedAtFirst:
		d.Decides = false
	}
	return d
}

// mutateIncoming applies the active mutant to a message from qnetd.
func (l *qnetdConn) mutateIncoming(m *wire.Message) {
	p, v := l.p, l.p.d.core.View()
	vote := wire.Vote(m.Number(wire.VoteKey))
	ring, _ := m.GetRing()
	if vote == wire.ACK || vote == wire.NACK {
		p.refused = vote == wire.NACK
	}
	switch p.d.h.w.opt.Mutant {
	case answerAtOnce:
		if m.Type == wire.VoteInfo {
			l.conn.send(l, frame{kind: frameVote, vote: wire.New(wire.VoteInfoReply, uint32(m.Number(wire.Seq)))})
		}
	case useAtOnce:
		if vote == wire.ACK && v != nil && ring == (wire.Ring{Node: v.Ring.Node, Seq: v.Ring.Counter}) {
			p.d.applyEffects(p.d.core.StepView(membership.Device{Votes: true, Ring: v.Ring, Decides: true, For: token}, p.d.h.wall()))
		}
	}
}

// mutateOutgoing returns the message to send to qnetd, altered by the active mutant.
func (l *qnetdConn) mutateOutgoing(m *wire.Message) *wire.Message {
	p := l.p
	if m.Type != wire.Init && m.Type != wire.SetOption {
		return m
	}
	switch p.d.h.w.opt.Mutant {
	case slowAlways:
		slow := &wire.Message{Type: m.Type}
		for _, o := range m.Options {
			switch o.Key {
			case wire.Heartbeat:
				slow.U32(o.Key, uint32((20 * time.Second).Milliseconds()))
			case wire.Silence:
				slow.U32(o.Key, uint32((30 * time.Second).Milliseconds()))
			default:
				slow.Add(o.Key, o.Value)
			}
		}
		return slow
	}
	return m
}
