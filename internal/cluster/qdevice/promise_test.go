package qdevice

import (
	"io"
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// connectedPair returns a client that has just connected to a gpcs server, in a view with both nodes.
func connectedPair(t *testing.T, change func(*Config)) *fixture {
	st := newFixture(t, change)
	st.gpcsServer = true
	st.enter(5, st.cfg.Nodes...)
	st.join()
	if st.hasSent("promise") {
		t.Errorf("effects of the handshake = %v, want no promise", st.effects)
	}
	st.replyToAll(wire.NoChange)
	st.effects = nil
	return st
}

// run lets time pass, while the server replies to each request and confirms each silence timeout.
func (st *fixture) run(d time.Duration) {
	for end := st.now + d; st.now < end; {
		st.tick(st.cfg.Tick)
		if st.core.requestedSilence > 0 {
			st.receive(st.reply(wire.SetOptionReply, wire.SetOption).U32(wire.Heartbeat, 1000))
		}
		st.replyToAll(wire.NoChange)
	}
}

func TestCore_PromisesOnlyInPairUnderFFSplit(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Config)
		want   bool
	}{
		"pair":       {nil, true},
		"four nodes": {func(c *Config) { c.Nodes = []uint32{1, 2, 3, 4} }, false},
		"lms":        {func(c *Config) { c.Algorithm = wire.LMS }, false},
	} {
		st := connectedPair(t, tc.change)
		if st.run(100 * ms1); st.hasSent("promise") != tc.want {
			t.Errorf("%s: effects = %v, want a promise: %t", name, st.effects, tc.want)
		}
		st.effects = nil
		if st.run(3 * s); st.hasSent("silence") {
			t.Errorf("%s: later effects = %v, want no further SetOption", name, st.effects)
		}
	}
}

// The previous daemon had a longer tolerance. The server may have restarted since, and not know its silence timeout.
func TestCore_PromisesOnlyWhenStoredLeaseFitsSilence(t *testing.T) {
	st := connectedPair(t, nil)
	st.storedLeaseEnd = st.now + 3*s
	if st.run(2*s - st.cfg.Tick); st.hasSent("promise") {
		t.Errorf("effects while the lease outlasts the silence timeout = %v, want no promise", st.effects)
	}
	if st.run(st.cfg.Tick); !st.hasSent("silence=1000 promise") {
		t.Errorf("effects once the lease fits the silence timeout = %v, want a promise", st.effects)
	}
}

func TestCore_RetractsPromiseWithSilenceBelowTolerance(t *testing.T) {
	st := connectedPair(t, func(c *Config) { c.Tolerance, c.Timeout = 6*s, 2*s })
	st.run(s)
	st.effects = nil
	st.enter(6, 1)
	if st.run(s); !st.hasSent("silence=2400") || st.hasSent("promise") {
		t.Errorf("effects = %v, want a silence timeout of 2400 ms without a promise", st.effects)
	}
}

func TestCore_RetractsPromiseIfLeaseOutlastsDisconnect(t *testing.T) {
	for leaseLeft, wantPromise := range map[time.Duration]bool{0: true, s: false} {
		st := connectedPair(t, nil)
		st.run(s)
		st.effects = nil
		st.storedLeaseEnd = st.now + leaseLeft
		st.do(st.core.Leave(st.now))
		if !st.hasSent("silence=100") || st.hasSent("promise") != wantPromise {
			t.Errorf("lease of %v: effects = %v, want a short timeout with a promise: %t", leaseLeft, st.effects, wantPromise)
		}
	}
}

// A restarted daemon has never held the vote, but has inherited a lease from it.
func TestCore_RepliesToNACKAfterStoredLeaseHasEnded(t *testing.T) {
	st := connectedPair(t, nil)
	st.storedLeaseEnd = st.now + 800*ms1
	st.enter(6, 1)
	st.sendVoteInfo(9, wire.NACK, 6, 1)
	if st.run(800*ms1 - st.cfg.Tick); st.hasSent("15:9") {
		t.Errorf("effects during the lease = %v, want no reply to the NACK", st.effects)
	}
	if st.run(st.cfg.Tick); !st.hasSent("15:9") {
		t.Errorf("effects at the end of the lease = %v, want a reply to the NACK", st.effects)
	}
}

func TestCore_VoteIsExclusiveOnlyByLastACKForItsRing(t *testing.T) {
	st := connectedPair(t, nil)
	st.enter(6, 1)
	for _, tc := range []struct {
		name           string
		ring           uint64
		isMarked, want bool
	}{
		{"unmarked", 6, false, false},
		{"marked, for an earlier ring", 5, true, false},
		{"marked", 6, true, true},
		{"unmarked again", 6, false, false},
	} {
		ack := wire.New(wire.VoteInfo, 1).U8(wire.VoteKey, uint8(wire.ACK)).Ring(wire.Ring{Node: 1, Seq: tc.ring})
		st.receive(ack.Flag(wire.Exclusive, tc.isMarked))
		if !st.vote.Votes || st.vote.Exclusive != tc.want {
			t.Errorf("%s: vote = %+v, want a vote with Exclusive = %t", tc.name, st.vote, tc.want)
		}
	}
}

// The server may have given the vote to the peer during the stall, before this node's Init arrived.
func TestCore_InitReplyAfterStallDoesNotReviveVote(t *testing.T) {
	st := reconnectingHolder(t)
	st.now += 3 * s
	if st.receive(st.initReply()); st.vote.Votes {
		t.Errorf("vote after the stall = %+v, want none", st.vote)
	}
}

// The node's clock has stopped during a pause.
func TestCore_InitReplyEndsVoteThatOthersHave(t *testing.T) {
	for _, isLost := range []bool{false, true} {
		st := reconnectingHolder(t)
		if st.receive(st.initReply().Flag(wire.VoteLost, isLost)); st.vote.Votes == isLost {
			t.Errorf("vote after an InitReply with VoteLost = %t: %+v", isLost, st.vote)
		}
	}
}

// reconnectingHolder returns a client that still holds the vote, and has sent the Init of a new connection.
func reconnectingHolder(t *testing.T) *fixture {
	st := connectedPair(t, nil)
	st.sendVoteInfo(1, wire.ACK, 5, 1)
	st.do(st.core.Lost(st.now, st.conn, io.ErrUnexpectedEOF))
	st.enter(6, 1) // the next Init announces 12 s
	st.tick(200 * ms1)
	st.do(st.core.Dialed(st.now, st.conn, nil))
	st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 0))
	if !st.vote.Votes {
		t.Fatal("the client did not keep the vote while it reconnected")
	}
	return st
}
