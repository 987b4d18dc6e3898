package reboot

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/node"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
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
	isNew := !rebootjob.Read(c.Doc).Unfinished()
	remaining := slices.DeleteFunc(slices.Clone(job.Nodes), func(n rebootjob.Node) bool { return n.Phase == rebootjob.PhaseDone })
	if job.State == rebootjob.Aborted {
		if n := rebootjob.Read(c.Doc).Updating(); n != nil && node.InStandby(c.Doc, n.Name) {
			return []NodePlan{{Node: n.Name, LastUpdate: n.Update, KeepsStandby: true}}, nil
		}
		remaining = slices.DeleteFunc(rebootjob.Read(c.Doc).Nodes, func(n rebootjob.Node) bool { return !n.OwnStandby })
	}
	state, err := settled(c, remaining)
	if err != nil {
		return nil, fmt.Errorf("simulate the rolling reboot: %w", err)
	}
	var plans []NodePlan
	for len(remaining) > 0 {
		next := remaining[0]
		if isNew {
			next = slices.MinFunc(remaining, func(a, b rebootjob.Node) int {
				return cmp.Compare(cost(state.Cluster, a.Name, c.State.Node), cost(state.Cluster, b.Name, c.State.Node))
			})
		}
		remaining = slices.DeleteFunc(remaining, func(n rebootjob.Node) bool { return n == next })
		plan := NodePlan{Node: next.Name}
		if state, err = plan.visit(state, next, job.State == rebootjob.Running && next.Phase == rebootjob.PhasePending); err != nil {
			return nil, fmt.Errorf("simulate the rolling reboot: %w", err)
		}
		plan.Updates, plan.LastUpdate = plan.Drain != nil && job.NeedsUpdate(next), next.Update
		plans = append(plans, plan)
	}
	return plans, nil
}

// settled returns the state from which the remaining nodes are visited. In the forecast, nodes stay online, so each keeps the
// attributes that it is expected to regain after a reboot.
func settled(c Cluster, remaining []rebootjob.Node) (*forecast.State, error) {
	present, err := c.Unpack()
	if err != nil {
		return nil, err
	}
	state := forecast.New(c.Doc, present.Model, forecast.Facts{Now: c.Now})
	var events []decisions.Event
	for _, n := range remaining {
		if n.OwnStandby {
			events = append(events, state.RegainScores(n.Name))
		}
	}
	return state.After(events...)
}

// cost ranks a node by how many resources must move to drain it. Unpromoted clone instances stop and do not count.
func cost(c *model.Cluster, node, local string) (cost int) {
	if n := c.Node(node); n != nil {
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

// visit predicts the remaining steps for one node: the drain if reboots is true, and the return from standby if the job set
// that standby. It returns the state after them.
func (p *NodePlan) visit(state *forecast.State, n rebootjob.Node, reboots bool) (_ *forecast.State, err error) {
	if reboots {
		drain := func(doc *cib.Document, _ time.Time) { n.OwnStandby = SetStandby(doc, n.Name) || n.OwnStandby }
		if state, p.Drain, err = advance(state, drain); err != nil {
			return nil, err
		}
		p.Outages = forecast.Names(state.Unserved())
	}
	if n.OwnStandby {
		state, p.Return, err = advance(state, func(doc *cib.Document, now time.Time) {
			if reboots {
				decisions.Cleanup("", n.Name, false)(doc, now) // a node rejoins without fail counts
			}
			UnsetStandby(doc, n.Name)
		})
	}
	return state, err
}

// advance returns the state after an event, and the description of the way there.
func advance(state *forecast.State, event decisions.Event) (*forecast.State, *decisions.Outlook, error) {
	next, err := state.After(event)
	if err != nil {
		return nil, nil, err
	}
	outlook, err := next.Outlook()
	return next, outlook, err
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
