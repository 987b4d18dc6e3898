package node

import (
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
	"time"
)

// BallotReserve is how many ballot counters are reserved on disk ahead of their use, so that a promise normally needs
// no write. A daemon must reserve Config.Floor plus this number before it creates its core, or set
// Config.IsUnreserved.
const BallotReserve = 100

// Remember asks the caller to store the state that the next daemon on this node needs. The caller must update its copy
// in /run before it executes later effects, but must not wait for the disk. It must call Core.Remembered when the
// disk write has ended, even if it failed. Of several requests, only the newest needs to be written.
type Remember struct {
	N int // increases with each request
	// Ballots is an upper bound of this node's ballot counters.
	Ballots uint64
	// Votes is the quorum memory of the view with the ballot View, or nil before the first view.
	Votes *quorum.Memory
	View  membership.Ballot
	// LongestGrant is an upper bound of the length of the leases that this node grants. The next daemon must assume that
	// such a lease was granted just before its start.
	LongestGrant time.Duration
}

// maxHeld limits the messages that wait for a disk write. Above the limit, further hellos are dropped.
const maxHeld = 1000

// journal delays outgoing messages until the state that they depend on is on disk, so that
// the loop never waits for the disk.
//
// The journal waits only briefly for a ballot reservation, so that a node with a hung disk stays a member. The node's
// promises then report that the ballot is not reserved; see replica/reservation.go.
type journal struct {
	last Remember // the newest request

	// durableBallots is the highest ballot counter that outgoing messages may contain. It rises when the write of a
	// reservation ends, or when the wait for it times out.
	durableBallots uint64
	// ballotsOnDisk is the highest reservation that was written successfully. It never exceeds durableBallots.
	ballotsOnDisk uint64
	// votes is the quorum memory that was last requested, or the stored memory before the first view.
	votes quorum.Memory
	// waitedTicks counts the ticks spent waiting for a ballot reservation. release resets it.
	waitedTicks int
	// held are the Send effects that wait for a write, in their original order.
	held []Effect
}

// request records the state after a step and returns the write request that is needed to persist it, if any. votes is
// the quorum memory of the view v if it has changed, and nil otherwise.
func (j *journal) request(counter uint64, v *membership.View, votes *quorum.Memory, longestGrant time.Duration) (Remember, bool) {
	if votes == nil && counter+BallotReserve/2 <= j.last.Ballots && longestGrant == j.last.LongestGrant {
		return Remember{}, false
	}
	j.last.N++
	j.last.LongestGrant = longestGrant
	if counter+BallotReserve/2 > j.last.Ballots {
		j.last.Ballots = counter + BallotReserve
	}
	if votes != nil {
		j.votes, j.last.Votes, j.last.View = *votes, votes, v.Ballot
	}
	return j.last, true
}

// settledVotes returns the quorum memory without its predecessor (Memory.Before) if that has to be written now, because
// all members are known to have the new memory. Otherwise it returns nil. Without that write, the next daemon would
// still need a quorum of the previous view.
func (j *journal) settledVotes(current quorum.Memory) *quorum.Memory {
	if j.votes.Before == nil || current.Before != nil {
		return nil
	}
	return new(j.votes.Settled())
}

func (j *journal) isReserved(b membership.Ballot) bool { return b.Counter <= j.ballotsOnDisk }

// markUnreserved sets Unreserved in the promises among effects whose ballots are not reserved on disk.
func (j *journal) markUnreserved(effects []Effect) {
	for i, e := range effects {
		if s, ok := e.(Send); ok && s.Message.View != nil && s.Message.View.Kind == membership.Promise && !j.isReserved(s.Message.View.Ballot) {
			promise := *s.Message.View
			promise.Unreserved, s.Message.View = true, &promise
			effects[i] = s
		}
	}
}

func (j *journal) blocks(counter uint64) bool { return counter > j.durableBallots }

// filter removes the messages that must wait from effects, and adds held messages that may now be sent.
func (j *journal) filter(effects []Effect, counter uint64) []Effect {
	if !j.blocks(counter) {
		return j.release(effects)
	}
	kept := effects[:0]
	for _, e := range effects {
		switch s, isSend := e.(Send); {
		case !isSend:
			kept = append(kept, e)
		case len(j.held) < maxHeld || s.Message.View == nil || s.Message.View.Kind != membership.Hello:
			j.held = append(j.held, e)
		}
	}
	return kept
}

func (j *journal) release(effects []Effect) []Effect {
	if len(j.held) > 0 {
		effects, j.held = append(j.held, effects...), nil
	}
	j.waitedTicks = 0
	return effects
}

// reservationTicks is how long messages wait for a ballot reservation.
const reservationTicks = 5

func (j *journal) tick(counter uint64) {
	if counter > j.durableBallots {
		if j.waitedTicks++; j.waitedTicks >= reservationTicks {
			j.durableBallots = j.last.Ballots
		}
	}
}

// diskFailureTime is how long CIB writes must hang or fail before the node gives up the DC role.
const diskFailureTime = 5 * time.Second

// diskHealth detects a disk on which CIB writes hang or fail.
type diskHealth struct {
	requested, stored int // N of the newest replica.Store, and of the newest that succeeded
	stuckTicks        int // ticks with an outstanding write since the last successful one
	failing           bool
}

func (d *diskHealth) noteStored(e replica.Stored) {
	if e.Err == "" {
		d.stored, d.stuckTicks = max(d.stored, e.N), 0
	}
}

// tick advances the timer and reports whether d.failing has changed.
func (d *diskHealth) tick() bool {
	if d.stored < d.requested {
		d.stuckTicks++
	}
	was := d.failing
	d.failing = d.stuckTicks >= membership.Ticks(diskFailureTime)
	return d.failing != was
}
