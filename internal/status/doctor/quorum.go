package doctor

import (
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

func checkQuorum(in Cluster, c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	ignored := c.Config.NoQuorumPolicy == model.QuorumIgnore
	if nodes := len(in.Corosync.Nodes()); ignored && (nodes > 2 || in.Corosync.Device() != nil) {
		found = append(found, finding.QuorumIgnored.Warningf("A partition without quorum keeps running resources").
			WithEvidence("no-quorum-policy is ignore").
			WithRemedy(remedy.Run(remedy.SetProperty{Name: "no-quorum-policy", Value: "stop"}).
				Or(remedy.Advise("restore quorum, then set no-quorum-policy to stop"))))
	}
	if in.State == nil {
		return found
	}
	if j, tolerance := in.State.Jitter, in.State.Timing.ToleranceMS; j != nil && tolerance > 0 && 2*j.LateMS > tolerance {
		found = append(found, finding.TimeoutUnsafe.Warningf("Heartbeats are delayed so much that a healthy node may be considered lost").
			WithEvidence("the worst delay was %d ms, and the tolerance is %d ms", j.LateMS, tolerance).
			WithFix("pcs cluster config update totem token=%d", max(j.TokenMS, 3*j.LateMS)))
	}
	q, members := in.State.Quorum, in.State.View.Members
	if ignored || q.Needed == 0 || !in.State.View.Quorate || len(members) < 2 || slices.ContainsFunc(members, func(m api.Member) bool { return in.IsRebooting(m.Name) }) {
		return found
	}
	votes := in.votes()
	for _, m := range members {
		var others []string
		for _, other := range members {
			if other.Online && other.ID != m.ID {
				others = append(others, other.Name)
			}
		}
		if m.Online && others != nil && !votes.IsQuorate(nil, others, true) { // without other nodes, quorum is irrelevant
			found = append(found, finding.QuorumAtRisk.Warningf("The cluster would lose quorum if one node failed").OnNodes(m.Name).
				WithEvidence("the partition has %d of %d votes, and needs %d", q.Total, q.Expected, q.Needed).
				WithFix("%s", moreVotes(in)))
		}
	}
	return found
}

// votes returns the votes of a running cluster, or nil.
func (in Cluster) votes() *decisions.Tally {
	if in.State == nil {
		return nil
	}
	state := *in.State
	state.Running = true
	// The state of a Pacemaker cluster lacks the following two fields. Its total includes the device's votes, if there are any.
	state.Quorum.Device = state.Quorum.Device || in.Corosync.Device() != nil
	if state.Quorum.TieWinner == 0 {
		state.Quorum.TieWinner = tieWinner(in.Corosync.Quorum(), state.View.Members)
	}
	return decisions.TallyOf(state)
}

// tieWinner returns the ID of the node whose partition wins an even split, or 0 without auto_tie_breaker.
func tieWinner(q conf.Quorum, members []api.Member) uint32 {
	if !q.AutoTieBreaker || len(members) == 0 {
		return 0
	}
	switch q.AutoTieBreakerNode {
	case "", "lowest":
		return members[0].ID
	case "highest":
		return members[len(members)-1].ID
	}
	first, _ := value.Int(strings.Fields(q.AutoTieBreakerNode + " 0")[0])
	return uint32(first)
}

// moreVotes returns the advice for a cluster whose quorum depends on one node.
func moreVotes(in Cluster) string {
	var missing []string
	for _, m := range in.State.View.Members {
		if !m.Online {
			missing = append(missing, m.Name)
		}
	}
	switch {
	case missing != nil:
		return "bring " + joinNames(missing) + " back into the cluster"
	case in.Corosync.Device() != nil:
		return "find out why the quorum device does not vote: pcs quorum device status"
	case len(in.State.View.Members) == 2 && !in.Corosync.Quorum().AutoTieBreaker:
		return "corosync.conf lacks two_node in its quorum section; restore that, or add a quorum device with 'pcs quorum device add'"
	}
	return "add a node, or add a quorum device with 'pcs quorum device add'"
}

// checkQuorumSettings finds a quorum device that fails together with a node, and a policy that does not suit GFS2.
func checkQuorumSettings(in Cluster, l layout) []finding.Finding {
	var found []finding.Finding
	if device := in.Corosync.Device(); device != nil && device.ModelOpts["host"] != "" {
		host := device.ModelOpts["host"]
		f := finding.QuorumDeviceDependent.Warningf("The quorum device fails together with a cluster node").
			WithFix("run the qnetd server on a host that does not depend on the cluster")
		for _, node := range in.Corosync.NodeNames() {
			if strings.EqualFold(node, host) || hasLinkAddress(in.Corosync, node, host) {
				found = append(found, f.OnNodes(node).WithEvidence("its host %s is the node %s", host, node))
			}
		}
		if address, err := netip.ParseAddr(host); err == nil && l.resourceWith(address) != nil {
			id := l.resourceWith(address).ConfiguredID()
			found = append(found, f.ForResource(id).WithEvidence("its host %s is the virtual IP of %s", host, id))
		}
	}
	if l.c.Config.Get("no-quorum-policy") != "stop" || in.Corosync.Quorum().TwoNode || len(in.Corosync.Nodes()) < 2 {
		return found
	}
	for _, r := range l.filter(func(r *model.Resource) bool { return isFilesystem(r) && usesDLM(l.c, r) }) {
		found = append(found, finding.RecoveryLimited.Notef("A loss of quorum makes the stop of %s fail", r.ConfiguredID()).ForResource(r.ConfiguredID()).
			About("no-quorum-policy").WithEvidence("no-quorum-policy is stop, but GFS2 cannot be unmounted without quorum").
			WithFix("set no-quorum-policy to freeze"))
	}
	return found
}
