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
