package node

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
)

func TestJournal_HoldsMessagesOnlyBriefly(t *testing.T) {
	for _, tc := range []struct {
		name        string
		counter     uint64
		entered     *quorum.Memory
		write, held bool
	}{
		{name: "reserved ballot", counter: 10},
		{name: "reservation runs low", counter: 60, write: true},
		{name: "unreserved ballot", counter: 101, write: true, held: true},
		{name: "new view", counter: 10, entered: &quorum.Memory{Round: 1, Last: []uint32{1}}, write: true},
	} {
		j := journal{last: Remember{Ballots: BallotReserve}, durableBallots: BallotReserve}
		_, write := j.request(tc.counter, &membership.View{}, tc.entered, 0)
		held := len(j.filter([]Effect{Send{}}, tc.counter)) == 0
		if write != tc.write || held != tc.held {
			t.Errorf("%s: write, held = %v, %v, want %v, %v", tc.name, write, held, tc.write, tc.held)
		}
		for range reservationTicks {
			j.tick(tc.counter)
		}
		if held && len(j.filter(nil, tc.counter)) != 1 {
			t.Errorf("%s: the message is still held after the timeout", tc.name)
		}
	}
}

func TestJournal_WritesSettledVotesOnceWithoutHoldingMessages(t *testing.T) {
	entered := quorum.Memory{Expected: 1, Round: 2, Last: []uint32{1}, Before: &quorum.Memory{Round: 1, Last: []uint32{1, 2}}}
	j := journal{last: Remember{Ballots: BallotReserve}, durableBallots: BallotReserve}
	j.request(10, &membership.View{}, &entered, 0)
	if got := j.settledVotes(entered); got != nil {
		t.Errorf("before the view is open: settledVotes() = %+v, want nil", got)
	}
	r, write := j.request(10, &membership.View{}, j.settledVotes(entered.Settled()), 0)
	if !write || r.Votes.Expected != 1 || r.Votes.Before != nil || j.blocks(10) {
		t.Errorf("got write %v of %+v, blocking %v, want a settled memory without blocking", write, r.Votes, j.blocks(10))
	}
	if got := j.settledVotes(entered.Settled()); got != nil {
		t.Errorf("after the write: settledVotes() = %+v, want nil", got)
	}
}

func TestJournal_MarksPromiseOfUnreservedBallot(t *testing.T) {
	j := journal{ballotsOnDisk: 100, durableBallots: 200}
	for counter, want := range map[uint64]bool{100: false, 101: true} {
		effects := []Effect{Send{Message: Message{View: &membership.Message{Kind: membership.Promise, Ballot: membership.Ballot{Counter: counter}}}}}
		j.markUnreserved(effects)
		if got := effects[0].(Send).Message.View.Unreserved; got != want {
			t.Errorf("promise of ballot %d: Unreserved = %v, want %v", counter, got, want)
		}
	}
}

func TestCore_FirstReservationAppliesOnlyOnceItIsOnDisk(t *testing.T) {
	c := New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2}, Heartbeats: &fakeHeartbeats{},
		Floor: 200, IsUnreserved: true}, cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
	ballot := membership.Ballot{Counter: 201}
	if c.journal.isReserved(ballot) || c.journal.blocks(ballot.Counter) {
		t.Errorf("at the start: reserved, blocked = %t, %t, want neither", c.journal.isReserved(ballot), c.journal.blocks(ballot.Counter))
	}
	for _, succeeded := range []bool{false, true} {
		c.Remembered(Remember{Ballots: 200 + BallotReserve}, succeeded, time.Unix(1000, 0))
		if got := c.journal.isReserved(ballot); got != succeeded {
			t.Errorf("after a write with success %t: isReserved(%v) = %t", succeeded, ballot, got)
		}
	}
}

func TestDiskHealth(t *testing.T) {
	d := diskHealth{requested: 1, stuckTicks: membership.Ticks(diskFailureTime) - 2}
	if d.tick() {
		t.Error("the disk counts as failing before the timeout")
	}
	d.noteStored(replica.Stored{N: 1, Err: "read-only file system"})
	if !d.tick() || !d.failing {
		t.Error("the disk does not count as failing after the timeout")
	}
	d.noteStored(replica.Stored{N: 1})
	if !d.tick() || d.failing {
		t.Error("the disk still counts as failing after a successful write")
	}
}
