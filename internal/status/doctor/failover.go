package doctor

import (
	"iter"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/forecast"
	"gpcs/internal/status/remedy"
	"gpcs/internal/status/replication"
)

// CheckFailover simulates the loss of each node that runs resources, and yields a finding if resources would then stay
// stopped or unpromoted. It leaves quorum and fencing to CheckConfiguration, so that they hide nothing. For a stopped
// cluster, it first simulates a start of all nodes. Each node takes several scheduler runs, so the findings are yielded
// one by one and a caller with a deadline can stop early.
func CheckFailover(in Cluster) iter.Seq[finding.Finding] {
	return simulateLosses(in, in.Corosync.NodeNames())
}

func checkLosses(in Cluster, nodes []string) []finding.Finding {
	return slices.Collect(simulateLosses(in, nodes))
}

func simulateLosses(in Cluster, nodes []string) iter.Seq[finding.Finding] {
	return func(yield func(finding.Finding) bool) {
		members := in.Corosync.NodeNames()
		if len(members) < 2 || in.State != nil && !in.State.View.Quorate {
			return
		}
		before, err := settledState(in)
		if err != nil {
			yield(Incomplete("the scheduler failed: " + err.Error()))
			return
		}
		c := before.Cluster
		if c.Config.Maintenance {
			return
		}
		for _, name := range nodes {
			if n := c.Node(name); n == nil || !n.Online || len(n.Active) == 0 {
				continue
			}
			if f, bad := checkLoss(in, before, name); bad && !yield(f) {
				return
			}
		}
	}
}

// settledState returns the state of the cluster once it is idle. A stopped cluster is started first.
func settledState(in Cluster) (*forecast.State, error) {
	doc := in.CIB.Copy()
	if in.State == nil {
		for _, state := range cib.NodeStates(doc) {
			state.Parent().RemoveChild(state)
		}
		decisions.NodesStart(in.Corosync.NodeNames())(doc, in.Now)
		decisions.Quorum(true)(doc, in.Now)
	}
	c, err := model.Unpack(doc.Copy(), in.Now.Unix())
	if err != nil {
		return nil, err
	}
	return forecast.New(doc, c, forecast.Facts{Now: in.Now}).After()
}

// checkLoss simulates the loss of a node. It returns a finding and true if resources would stay stopped or unpromoted.
func checkLoss(in Cluster, before *forecast.State, node string) (finding.Finding, bool) {
	after, err := before.After(decisions.NodesOff([]string{node}))
	if err != nil {
		return Incomplete("the scheduler failed: " + err.Error()), true
	}
	var lost, names []string    // the IDs of the resources, and their names as services
	var first []decisions.Cause // the causes of lost[0]
	var others []string         // the evidence for the next resources
	var state *decisions.Assessment
	for _, service := range after.Unserved() {
		id, r := service.ID, service.Instance
		isReported := slices.Contains(lost, id) || service.IsPromotedRole && lacksStandby(before.Cluster, id)
		if isReported || !r.Managed || r.IsFenceDevice {
			continue
		}
		if state == nil {
			if state, err = decisions.Assess(after.Doc.Copy(), in.Now); err != nil {
				return Incomplete("the scheduler failed: " + err.Error()), true
			}
		}
		causes := decisions.WithoutNode(state.Causes(id), node)
		if len(causes) > 0 && isReportedElsewhere(decisions.RootCause(causes).Kind) {
			continue
		}
		lost, names = append(lost, id), append(names, forecast.DescribeServices([]string{service.Name()}))
		if len(lost) == 1 {
			first = causes
		} else if len(causes) > 0 && len(others) < maxCauses {
			others = append(others, id+": "+causes[0].Sentence())
		}
	}
	if len(lost) == 0 {
		return finding.Finding{}, false
	}
	f := finding.NoFailoverTarget.Warningf("If %s is lost, no node can run %s", node, joinNames(names)).OnNodes(node).ForResource(lost[0])
	f.Resources = lost
	advice := remedy.Advise("if %s should fail over, allow it on another node; if not, run: pcs doctor --accept %s --reason TEXT",
		lost[0], acceptancesOf(f))
	if in.Pacemaker { // an acceptance is stored in the CIB
		advice = remedy.Advise("if %s should fail over, allow it on another node; if not, use: pcs doctor --ignore %s", lost[0], acceptancesOf(f))
	}
	if len(first) == 0 {
		return f.WithEvidence("the scheduler finds no other node for %s", lost[0]).WithRemedy(advice), true
	}
	// A constraint that the administrator wrote may well be meant to prevent the failover.
	if root := decisions.RootCause(first); root.Kind.IsFault() || root.Kind == decisions.Capacity || strings.HasPrefix(root.Subject, "cli-") {
		advice = root.Undo.Or(advice)
	}
	f = withCauses(f, lost[0]+": ", first)
	f.Evidence = append(f.Evidence, others...)
	return f.WithRemedy(advice), true
}

// isReportedElsewhere reports whether a cause that prevents a failover is a chosen state or a node that is down. Those
// have their own findings, and the configuration is not at fault.
func isReportedElsewhere(kind decisions.CauseKind) bool {
	return kind.IsChosen() || kind == decisions.NodeFailed
}

// lacksStandby reports whether a resource is a PostgreSQL database that cannot fail over. checkReplication says why.
func lacksStandby(c *model.Cluster, id string) bool {
	db := replication.Find(replication.Read(c), id)
	return db != nil && !db.CanFailOver
}
