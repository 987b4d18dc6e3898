package nodestate

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// Votes converts a node's state to the quorum information that corosync-quorumtool(8) shows.
func Votes(state api.State, now time.Time) status.Votes {
	q := state.Quorum
	v := status.Votes{
		Now: now, NodeID: state.NodeID, Quorate: state.View.Quorate, Expected: q.Expected,
		HighestExpected: q.HighestExpected, Total: q.Total, Needed: q.Needed, Flags: q.Flags,
	}
	if state.Device != nil {
		v.Device = &status.DeviceVotes{Votes: state.Device.Config.Votes, Cast: q.Device}
		if !q.Device { // show the Qdevice flag even while the device does not vote
			v.Flags = append(slices.Clone(q.Flags), "Qdevice")
		}
	}
	lowest := state.NodeID
	for _, m := range state.View.Members {
		if !m.Online {
			continue
		}
		lowest = min(lowest, m.ID)
		v.Members = append(v.Members, status.Voter{ID: m.ID, Name: m.Name, Votes: m.Votes,
			LacksDeviceVote: m.LacksDeviceVote})
	}
	v.RingID = fmt.Sprintf("%d.%x", lowest, state.View.Counter)
	return v
}

// ExplainVotes returns the quorum details that package decisions needs from a node's state.
func ExplainVotes(state api.State) decisions.Votes {
	return decisions.Votes{WaitForAll: state.Quorum.WaitsForAll, DeviceRefused: slices.Contains(state.Quorum.Flags, "Qdevice") && !state.Quorum.Device,
		AwaitsPeer: state.Quorum.AwaitsPeer}
}

// Tally returns the vote counts needed to predict whether a change would lose quorum. It returns nil if cluster
// services are not running.
func Tally(state api.State) *decisions.Tally {
	q := state.Quorum
	if !state.Running || q.Needed == 0 {
		return nil
	}
	t := &decisions.Tally{Votes: map[string]int{}, Total: q.Total, Expected: q.Expected, Needed: q.Needed, WaitsForAll: q.WaitsForAll,
		CanCede: q.CanCede}
	memberVotes := 0
	for _, m := range state.View.Members {
		t.Votes[m.Name] = m.Votes
		if m.Online {
			memberVotes += m.Votes
		}
		if m.LacksDeviceVote {
			t.WithoutDeviceVote = append(t.WithoutDeviceVote, m.Name)
		}
		if q.TieWinner != 0 && m.ID == q.TieWinner {
			t.TieWinner = m.Name
		}
	}
	if q.Device {
		t.DeviceVotes = q.Total - memberVotes
	}
	return t
}
