package rollout

import (
	"context"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
)

// quorumLoss is the predicted effect on quorum when nodes leave.
type quorumLoss int

// Values of quorumLoss.
const (
	quorumKept quorumLoss = iota
	quorumLost
	quorumUnknown
)

// nodeError is an error from one node.
type nodeError struct {
	node string
	err  error
}

// askQuorumLoss predicts whether the cluster loses quorum if the nodes in leaving stop. It queries the targets in order
// and uses the first quorate one, because the others may have stale information. If no target is quorate, there is no
// quorum to lose. It also returns the errors of the targets that it could not query. loses is LosesQuorum or
// StopLosesQuorum.
func askQuorumLoss(ctx context.Context, targets []*client.Target, leaving []string,
	loses func(api.State, []string) bool) (loss quorumLoss, failures []nodeError) {
	for _, t := range targets {
		state, err := t.State(ctx)
		switch {
		case err != nil:
			failures = append(failures, nodeError{t.Name, err})
		case !state.Running || !state.View.Quorate:
		case loses(state, leaving):
			return quorumLost, failures
		default:
			return quorumKept, failures
		}
	}
	if len(failures) > 0 {
		return quorumUnknown, failures
	}
	return quorumKept, nil
}

// StopLosesQuorum is like LosesQuorum for a clean stop, in which one node of a pair can cede its vote to the other.
func StopLosesQuorum(state api.State, leaving []string) bool {
	isCeded := state.Quorum.CanCede && len(leaving) == 1
	return !isCeded && LosesQuorum(state, leaving)
}

// LosesQuorum reports whether the remaining members and the quorum device have too few votes once the nodes in leaving
// stop. The device's votes count only if a remaining member receives them.
func LosesQuorum(state api.State, leaving []string) bool {
	votes, deviceVotes, hasDevice := 0, state.Quorum.Total, false
	for _, m := range state.View.Members {
		if !m.Online {
			continue
		}
		deviceVotes -= m.Votes
		if !slices.Contains(leaving, m.Name) {
			votes, hasDevice = votes+m.Votes, hasDevice || !m.LacksDeviceVote
		}
	}
	if hasDevice {
		votes += deviceVotes
	}
	return votes < state.Quorum.Needed
}
