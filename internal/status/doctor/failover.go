package doctor

import (
	"iter"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/explain"
)

// CheckFailover simulates the loss of each node that runs resources, and yields a finding if resources would then stay
// stopped. It assumes that quorum is kept and that fencing succeeds, which CheckConfiguration covers. For a stopped
// cluster, it first simulates a start of all nodes. Each node takes several scheduler runs, so the findings are yielded
// one by one and a caller with a deadline can stop early.
func CheckFailover(in Cluster) iter.Seq[Finding] {
	return func(yield func(Finding) bool) {
		members := in.Corosync.NodeNames()
		if len(members) < 2 || in.State != nil && !in.State.View.Quorate {
			return
		}
		doc := in.CIB.Copy()
		if in.State == nil {
			for _, state := range cib.NodeStates(doc) {
				state.Parent().RemoveChild(state)
			}
			explain.NodesStart(members)(doc, in.Now)
			explain.Quorum(true)(doc, in.Now)
		}
		before, err := explain.Settle(doc, in.Now.Unix())
		if err != nil {
			yield(Incomplete("the scheduler failed: " + err.Error()))
			return
		}
		if before.End.Config.Maintenance {
			return
		}
		for _, name := range members {
			if n := before.End.Node(name); n == nil || !n.Online || len(n.Active) == 0 {
				continue
			}
			if f, bad := checkLoss(in, doc.Copy(), before.End, name); bad && !yield(f) {
				return
			}
		}
	}
}

// checkLoss simulates the loss of a node. It returns a finding and true if resources would stay stopped. It modifies doc.
func checkLoss(in Cluster, doc *cib.Document, before *model.Cluster, node string) (Finding, bool) {
	explain.NodesOff([]string{node})(doc, in.Now)
	after, err := explain.Settle(doc, in.Now.Unix())
	if err != nil {
		return Incomplete("the scheduler failed: " + err.Error()), true
	}
	was, is := activeResources(before), activeResources(after.End)
	var lost []string
	for _, r := range primitives(before) {
		if id := r.ConfiguredID(); was[id] && !is[id] && r.Managed && !r.IsFenceDevice {
			lost = append(lost, id)
		}
	}
	if len(lost) == 0 {
		return Finding{}, false
	}
	f := newFinding(Warning, NoFailoverTarget, "If %s is lost, no node can run %s", node, joinNames(lost)).onNodes(node).forResource(lost[0])
	if chain, err := explain.Why(doc, lost[0], in.Now); err == nil {
		for _, cause := range slices.DeleteFunc(chain.Causes, func(c explain.Cause) bool { return c.Where == node }) {
			if cause.Where != "" {
				cause.Text = "on " + cause.Where + ", " + cause.Text
			}
			if f = f.withEvidence("%s: %s", lost[0], cause.Text); f.Fix == "" {
				f.Fix = cause.Undo
			}
		}
	}
	if f.Evidence == nil {
		f = f.withEvidence("the scheduler finds no other node for %s", lost[0])
	}
	if f.Fix == "" {
		f.Fix = "allow " + lost[0] + " on another node; see: pcs constraint ref " + lost[0]
	}
	return f, true
}

func activeResources(c *model.Cluster) map[string]bool {
	active := map[string]bool{}
	for _, r := range c.All {
		if r.Kind == model.Primitive && len(r.RunningOn) > 0 {
			active[r.ConfiguredID()] = true
		}
	}
	return active
}
