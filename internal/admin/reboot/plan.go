package reboot

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/admin/node"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/decisions"
)

// NodePlan is the predicted effect of a rolling reboot on one node.
type NodePlan struct {
	Node string
	// Drain is the effect of putting the node in standby. It is nil if the node will not be rebooted.
	Drain *decisions.Outlook
	// Return is the effect of taking the node out of standby. It is nil if the job did not put the node in standby.
	Return *decisions.Outlook
	// Outages lists the services that no other node can run while the node is drained.
	Outages []string
	// Updates is true if the node runs the update before it reboots.
	Updates bool
	// LastUpdate is the state of the update on the node before the request.
	LastUpdate rebootjob.UpdateState
	// KeepsStandby is true if an abort leaves the node in standby, because its update may be running.
	KeepsStandby bool
}

// Plan simulates a rolling reboot. job is the job that Control produced. The result is in the order of execution.
//
// For a new job, Plan chooses that order. It always takes the node with the fewest resources to move, so that resources
// move to nodes that are already done. In a tie, the local node goes last.
func Plan(c Cluster, job *rebootjob.Job) ([]NodePlan, error) {
	sim := &simulation{doc: c.Doc.Copy(), now: c.Now}
	if _, err := sim.apply(func(*cib.Document) {}); err != nil {
		return nil, err
	}
	isNew := !rebootjob.Read(c.Doc).Unfinished()
	remaining := slices.DeleteFunc(slices.Clone(job.Nodes), func(n rebootjob.Node) bool { return n.Phase == rebootjob.PhaseDone })
	if job.State == rebootjob.Aborted {
		if n := rebootjob.Read(c.Doc).Updating(); n != nil && node.InStandby(c.Doc, n.Name) {
			return []NodePlan{{Node: n.Name, LastUpdate: n.Update, KeepsStandby: true}}, nil
		}
		remaining = slices.DeleteFunc(rebootjob.Read(c.Doc).Nodes, func(n rebootjob.Node) bool { return !n.OwnStandby })
	}
	for _, n := range remaining {
		if n.OwnStandby {
			sim.assumePromotable(n.Name)
		}
	}
	var plans []NodePlan
	for len(remaining) > 0 {
		next := remaining[0]
		if isNew {
			next = slices.MinFunc(remaining, func(a, b rebootjob.Node) int {
				return cmp.Compare(sim.cost(a.Name, c.State.Node), sim.cost(b.Name, c.State.Node))
			})
		}
		remaining = slices.DeleteFunc(remaining, func(n rebootjob.Node) bool { return n == next })
		plan, err := sim.visit(next, job.State == rebootjob.Running && next.Phase == rebootjob.PhasePending)
		if err != nil {
			return nil, err
		}
		plan.Updates, plan.LastUpdate = plan.Drain != nil && job.NeedsUpdate(next), next.Update
		plans = append(plans, plan)
	}
	return plans, nil
}

// simulation holds a CIB on which all actions are assumed to succeed. Nodes stay online, so each keeps the promotion
// scores and other attributes that it is expected to regain after a reboot.
type simulation struct {
	doc   *cib.Document
	now   time.Time
	model *model.Cluster // unpacked from doc
}

// apply edits the simulated CIB and returns the predicted effect on the cluster.
func (s *simulation) apply(edit func(*cib.Document)) (*decisions.Outlook, error) {
	after := s.doc.Copy()
	edit(after)
	outlook, err := decisions.Change(s.doc, after, s.now)
	if err != nil {
		return nil, fmt.Errorf("simulate the rolling reboot: %w", err)
	}
	forecast, err := decisions.Settle(after, s.now.Unix())
	if err != nil {
		return nil, fmt.Errorf("simulate the rolling reboot: %w", err)
	}
	s.doc, s.model = after, forecast.End
	return outlook, nil
}

// assumePromotable gives a node that is already drained the lowest promotion score for each clone that is promoted
// elsewhere. The agent sets the real score only after its instance has started again.
func (s *simulation) assumePromotable(node string) {
	n := s.model.Node(node)
	if n == nil {
		return
	}
	for _, r := range s.model.All {
		isInstance := func(k *model.Resource) bool { return k.ConfiguredID() == r.ConfiguredID() }
		if r.Kind != model.Primitive || r.Role != model.RolePromoted || slices.ContainsFunc(n.Active, isInstance) {
			continue
		}
		name := "master-" + r.ConfiguredID()
		if score, _ := strconv.Atoi(n.Attributes.Get(name)); score <= 0 {
			decisions.NodeAttribute(node, name, "1")(s.doc, s.now)
		}
	}
}

// cost ranks a node by how many resources must move to drain it. Unpromoted clone instances stop and do not count.
func (s *simulation) cost(node, local string) (cost int) {
	if n := s.model.Node(node); n != nil {
		for _, r := range n.Active {
			if r.Number < 0 && r.Top().Kind != model.Clone && !r.IsFenceDevice || r.Role == model.RolePromoted {
				cost += 2
			}
		}
	}
	if node == local {
		cost++
	}
	return cost
}

// visit simulates the remaining steps for one node: the drain if reboots is true, and the return from standby if the
// job set that standby.
func (s *simulation) visit(n rebootjob.Node, reboots bool) (plan NodePlan, err error) {
	plan.Node = n.Name
	if reboots {
		before := s.model
		if plan.Drain, err = s.apply(func(doc *cib.Document) { n.OwnStandby = SetStandby(doc, n.Name) || n.OwnStandby }); err != nil {
			return plan, err
		}
		plan.Outages = runningServices(before, "").lostIn(runningServices(s.model, ""))
		decisions.ScoresOfSwitchover(before, s.model)(s.doc)
	}
	if n.OwnStandby {
		plan.Return, err = s.apply(func(doc *cib.Document) {
			if reboots {
				decisions.Cleanup("", n.Name, false)(doc, s.now) // a node rejoins without fail counts
			}
			UnsetStandby(doc, n.Name)
		})
	}
	return plan, err
}

// Action returns a description of the node's steps.
func (p NodePlan) Action() string {
	work := "reboot"
	if p.Updates {
		work = "update, reboot"
	}
	switch {
	case p.KeepsStandby:
		return "keep in standby"
	case p.Drain != nil && p.Return != nil:
		return "put in standby, " + work + ", take out of standby"
	case p.Drain != nil:
		return work + ", keep in standby"
	case p.Return != nil:
		return "take out of standby"
	}
	return "wait until it is online"
}

// Outlooks returns the predicted effects of the drain and of the return from standby, in that order.
func (p NodePlan) Outlooks() []*decisions.Outlook {
	return slices.DeleteFunc([]*decisions.Outlook{p.Drain, p.Return}, func(o *decisions.Outlook) bool { return o == nil })
}
