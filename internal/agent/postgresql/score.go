package postgresql

import (
	"slices"

	"gpcs/internal/cib/model"
)

// The promotion scores. They only guide the scheduler, because each promotion holds its own Election.
const (
	PrimaryScore  = 1000
	CurrentScore  = 900 // a standby that can take over at once
	BehindScore   = 800 // it must first fetch WAL from another node
	LaggingScore  = 100 // it must first replay at least max_lag of WAL
	SlotlessScore = 80  // it lacks a slot of a consumer
	// SlotlessLaggingScore is for a standby that has both drawbacks.
	SlotlessLaggingScore = 70
	UnsoundScore         = 50 // its disk is almost full, or it is not sound
	FailedScore          = 10 // its last promotion has failed
	IneligibleScore      = -model.Infinity
)

// fetchPenalty lowers the score of a poor candidate that is also behind. Among poor candidates, the one that needs no
// connection is best.
const fetchPenalty = 5

// StandbyScore returns the score of a standby that follows a running primary. The scheduler chooses the target of a
// switchover or failover by it, so only a standby that is expected to win the election is eligible.
func StandbyScore(r Record, n Node, maxLag Size) int {
	s := n.Status
	canSucceed := r.Asynchronous || slices.Contains(r.Standbys, n.Name) // without the primary's report
	isFollowing := s.State == Streaming || s.State == Connecting
	switch {
	case n.IsReporting, !canSucceed, !isFollowing:
		return IneligibleScore
	case !s.IsSound(): // this prevents a switchover; the election gives it a score once the primary is gone
		return IneligibleScore
	case s.IsLowOnSpace:
		return UnsoundScore
	case s.Slots.IsIncomplete && s.IsCurrent(maxLag):
		return SlotlessScore
	case s.Slots.IsIncomplete:
		return SlotlessLaggingScore
	case s.IsCurrent(maxLag):
		return CurrentScore
	}
	return LaggingScore
}

// Score returns the candidate's score while there is no primary. verdict is that of a forecast. A refused candidate is
// ineligible, because the scheduler would otherwise choose a promotion that fails.
func (e Election) Score(verdict Verdict, maxLag Size) int {
	node := e.Node(e.Candidate)
	unchanged := node.Score
	if unchanged <= 0 { // an instance without the attribute has the score 0
		unchanged = IneligibleScore
	}
	penalty := 0
	switch verdict.Outcome {
	case Refused:
		return IneligibleScore
	case Undecided: // nothing new is known, and the scheduler can plan the promotion with the standby's score
		return unchanged
	case Forced: // the scheduler must choose the node that the administrator has named
		return PrimaryScore
	case Behind:
		penalty = fetchPenalty
	}
	// The candidate can be promoted without a loss. The first case that applies ranks it among the other candidates.
	switch {
	case e.HasFailed:
		return FailedScore - penalty
	case node.Status.IsLowOnSpace, !node.Status.IsSound():
		return UnsoundScore - penalty
	case e.Candidate == e.Record.Primary: // the role stays where it was, and only this node can resume
		return PrimaryScore
	case e.yieldsToLastPrimary():
		return unchanged
	case node.Status.Slots.IsIncomplete:
		return SlotlessScore - penalty
	case node.Status.Lag >= maxLag:
		return LaggingScore
	case verdict.Outcome == Behind:
		return BehindScore
	}
	return CurrentScore
}

// yieldsToLastPrimary reports whether the last primary is about to set its score. After a start of all nodes, the role
// would otherwise go to the node that happens to be first.
func (e Election) yieldsToLastPrimary() bool {
	primary := e.Node(e.Record.Primary)
	if primary.Score > 0 || !primary.Status.HasCurrentRecord {
		return false
	}
	itsElection := e
	itsElection.Candidate = e.Record.Primary
	return itsElection.Decide().Outcome == Allowed
}
