package decisions

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Tally holds the vote counts of a running cluster. Its methods return membership events that also update the quorum.
//
// A nil Tally stands for a cluster whose corosync.conf is unknown. It assumes the defaults of "pcs cluster setup": one
// vote for each node in the CIB, and two_node if there are two.
type Tally struct {
	Votes       map[string]int // by node name
	DeviceVotes int            // 0 unless the quorum device currently votes for this partition
	Total       int            // the current votes of this partition, including DeviceVotes
	Expected    int
	Needed      int
	TieWinner   string // the node whose partition wins an even split; empty without auto_tie_breaker
	WaitsForAll bool   // wait_for_all is not satisfied yet
	CanCede     bool   // one node of this pair can stop cleanly without the quorum device
	// WithoutDeviceVote lists the members that do not receive the quorum device's vote themselves.
	WithoutDeviceVote []string
}

// TallyOf returns the vote counts needed to predict whether a change would lose quorum. It returns nil if cluster
// services are not running.
func TallyOf(state api.State) *Tally {
	q := state.Quorum
	if !state.Running || q.Needed == 0 {
		return nil
	}
	t := &Tally{Votes: map[string]int{}, Total: q.Total, Expected: q.Expected, Needed: q.Needed, WaitsForAll: q.WaitsForAll,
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

// DeviceVotesFor returns the votes that the quorum device would give to a partition of the given nodes.
func (t *Tally) DeviceVotesFor(nodes []string) int {
	if slices.ContainsFunc(nodes, func(name string) bool { return !slices.Contains(t.WithoutDeviceVote, name) }) {
		return t.DeviceVotes
	}
	return 0
}

func defaultTally(members []string, quorate bool) *Tally {
	t := &Tally{Votes: map[string]int{}, Expected: len(members), Needed: len(members)/2 + 1}
	for _, name := range members {
		t.Votes[name] = 1
	}
	if len(members) == 2 {
		t.Needed, t.WaitsForAll = 1, !quorate
	}
	return t
}

// quorateWithout reports whether the members that are online in doc have quorum without the given nodes.
func (t *Tally) quorateWithout(doc *cib.Document, leaving []string, now time.Time) bool {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return cib.HasQuorum(doc) // the simulation reports the same error later
	}
	var members, online []string
	for _, n := range c.Nodes {
		if n.Kind != model.Member {
			continue
		}
		members = append(members, n.Name)
		if inMembership(doc, n.Name) && !slices.Contains(leaving, n.Name) {
			online = append(online, n.Name)
		}
	}
	return t.IsQuorate(members, online, cib.HasQuorum(doc))
}

// IsQuorate reports whether a partition of the online nodes would have quorum. members and hasQuorum describe the cluster if t is nil.
func (t *Tally) IsQuorate(members, online []string, hasQuorum bool) bool {
	if t == nil {
		t = defaultTally(members, hasQuorum)
	}
	total := t.DeviceVotesFor(online)
	for _, name := range online {
		total += t.Votes[name]
	}
	if len(online) == 0 || t.WaitsForAll && total < t.Expected {
		return false
	}
	return total >= t.Needed || 2*total == t.Expected && slices.Contains(online, t.TieWinner)
}

// inMembership reports whether a node is a member, even if it cannot run resources.
func inMembership(doc *cib.Document, node string) bool {
	state := cib.NodeStateByName(doc, node)
	return state != nil && cib.InMembership(state) // state is nil if the node has not joined since the cluster started
}

// LosesQuorum reports whether the cluster has quorum in doc, and would lose it without the given nodes.
func (t *Tally) LosesQuorum(doc *cib.Document, leaving []string, now time.Time) bool {
	return cib.HasQuorum(doc) && t.quorateWithout(doc, nil, now) && !t.quorateWithout(doc, leaving, now)
}

// StopLosesQuorum is like LosesQuorum for a clean stop, in which one node of a pair can cede its vote to the other.
func (t *Tally) StopLosesQuorum(doc *cib.Document, leaving []string, now time.Time) bool {
	isCeded := t != nil && t.CanCede && len(leaving) == 1
	return !isCeded && t.LosesQuorum(doc, leaving, now)
}

// Lose returns an event in which a node fails.
func (t *Tally) Lose(node string) Event { return t.remove(node, NodeLost(node)) }

// Fence returns an event in which a user fences a node. The fencing succeeds even if the cluster loses quorum as a
// result, because the cluster still has quorum when it begins.
func (t *Tally) Fence(node string) Event { return t.remove(node, NodesOff([]string{node})) }

// remove returns an event in which a node fails. If the cluster would lose quorum as a result, the event withoutQuorum
// is applied instead.
func (t *Tally) remove(node string, withoutQuorum Event) Event {
	return func(doc *cib.Document, now time.Time) {
		if !t.LosesQuorum(doc, []string{node}, now) {
			NodeLost(node)(doc, now)
			return
		}
		withoutQuorum(doc, now)
		Quorum(false)(doc, now)
	}
}

// Start returns an event in which the nodes join the cluster. A node that was lost is assumed to have rebooted. Its
// operation history, which the CIB keeps if the node was not fenced, is therefore stale.
func (t *Tally) Start(nodes []string) Event {
	return func(doc *cib.Document, now time.Time) {
		for _, node := range nodes {
			if state := cib.NodeStateByName(doc, node); state != nil && cib.ExpectedUp(state) && !inMembership(doc, node) {
				NodesOff([]string{node})(doc, now)
			}
		}
		injected("node-up", nodes)(doc, now)
		if t.quorateWithout(doc, nil, now) {
			Quorum(true)(doc, now)
		}
	}
}

// Expect returns an event in which the expected votes are set at run time. Like the cluster, it refuses a number with
// which this partition would lack a majority. The event has no effect if t is nil.
func (t *Tally) Expect(votes int) (Event, error) {
	if needed := votes/2 + 1; t != nil && needed > t.Total {
		return nil, fmt.Errorf("with %d expected votes, quorum requires %d votes, but the current members have %d", votes, needed, t.Total)
	}
	return func(doc *cib.Document, now time.Time) {
		if t != nil && (!t.WaitsForAll || t.Total >= votes) {
			Quorum(true)(doc, now)
		}
	}, nil
}

// quorumLossEffects describes what a partition does under each value of no-quorum-policy.
var quorumLossEffects = map[model.QuorumPolicy]string{
	model.QuorumStop:   "The remaining nodes would stop the resources that need quorum (no-quorum-policy=stop).",
	model.QuorumFreeze: "Resources would keep running on the remaining nodes, but no others would start (no-quorum-policy=freeze).",
	model.QuorumIgnore: "The remaining nodes would continue without quorum (no-quorum-policy=ignore).",
	model.QuorumDemote: "The remaining nodes would demote promotable resources and stop the others (no-quorum-policy=demote).",
	model.QuorumFence:  "The remaining nodes would be fenced (no-quorum-policy=fence).",
}

// describeQuorumLoss returns sentences about the loss of quorum between two states, or nil if quorum is not lost.
func describeQuorumLoss(before, after *model.Cluster) []string {
	if !before.Quorate || after.Quorate {
		return nil
	}
	return []string{"The cluster would lose quorum. " + quorumLossEffects[after.Config.NoQuorumPolicy]}
}
