package controller

import (
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/dbstatus"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/health"
)

// recordAttributeChanges records which kinds of transient attributes have changed on a node. Attributes such as pingd
// and #health-disk are the evidence of a failure that leaves no failed operation.
func (t *drainTracker) recordAttributeChanges(nodeID, before, after string) {
	was, is := attributesOf(before), attributesOf(after)
	all := maps.Clone(was)
	maps.Copy(all, is)
	for name := range all {
		switch {
		case was[name] == is[name]:
		case strings.HasPrefix(name, "master-"), strings.HasPrefix(name, dbstatus.AttributePrefix),
			strings.HasPrefix(name, dbstatus.NonceAttributePrefix),
			strings.HasPrefix(name, dbstatus.PauseAttributePrefix):
			// These also change during a planned move.
		case name == "shutdown", name == "standby":
			t.requested = true
		case t.attributesChanged == nil:
			t.attributesChanged = map[string]bool{nodeID: true}
		default:
			t.attributesChanged[nodeID] = true
		}
	}
}

// planDrains replaces the drains with those of a new graph, which is nil if the scheduler has failed. A drain that the
// graph still needs keeps its progress. planDrains returns the drains for which each action must wait, by action ID.
func (c *Controller) planDrains(now time.Time, g *graph.Graph) (gates map[int][]drainKey) {
	before := c.drains
	c.drains = drainTracker{sent: before.sent, now: now}
	if g == nil || !hasAction(g, deactivates) || !health.Mentions(c.doc, option.HealthDrainTime) {
		return nil
	}
	cluster, err := model.UnpackForExecution(c.doc, now.Unix())
	if err != nil {
		return nil // the scheduler has read the same CIB
	}
	p := newDrainPlan(g, cluster, relationsOf(c.doc))
	isClusterRecovering := hasAction(g, isFencing) || c.stopsForQuorum(now)
	c.drains.active = map[drainKey]*drain{}
	gates = map[int][]drainKey{}
	for _, set := range c.findDrains(p) {
		gated := p.gatedActions(set)
		delayed := p.withSuccessors(gated)
		isUrgent := isClusterRecovering || p.recovers(set.root, delayed) || before.showsUrgency(set, delayed)
		for _, key := range set.keys {
			d := set.drains[key]
			if old := before.active[key]; old != nil {
				d.continueFrom(old)
			}
			d.urgent = isUrgent
			c.drains.active[key] = d
		}
		if isUrgent {
			continue
		}
		for _, a := range gated {
			gates[a.ID] = append(gates[a.ID], set.keys...)
		}
	}
	return gates
}

// showsUrgency reports whether the events before a scheduler run show that a set of drains belongs to a recovery,
// although the graph may not. delayed holds the actions that the drains would delay.
func (t *drainTracker) showsUrgency(set *drainSet, delayed []*graph.Action) bool {
	isNew := true
	for _, key := range set.keys {
		if old := t.active[key]; old != nil {
			if old.urgent {
				return true
			}
			isNew = false
		}
	}
	// A new stop that no administrator has caused, on a node whose attributes have changed, is taken for the result of
	// a failed check.
	stopsOnChangedNode := func(a *graph.Action) bool { return deactivates(a) && t.attributesChanged[a.NodeID] }
	return isNew && !t.requested && slices.ContainsFunc(delayed, stopsOnChangedNode)
}

// stopsForQuorum reports whether no-quorum-policy makes this partition give up its resources. Such a stop gets no
// drain, because another partition may be starting the resources.
func (c *Controller) stopsForQuorum(now time.Time) bool {
	policy := c.options(now).policy
	return !c.view.Quorate && policy != "ignore" && policy != "freeze"
}

// disrupts reports whether an action deactivates a resource or prepares that. An agent may already refuse clients when
// it is notified of a demotion.
func disrupts(a *graph.Action) bool {
	announcesDeactivation := isNotificationOf(a, "pre-stop") || isNotificationOf(a, "pre-demote")
	return deactivates(a) || a.Operation == ophistory.Cancel || announcesDeactivation
}

// drainSet holds the drains of one set of related resources. They run at the same time, so a move waits only once.
type drainSet struct {
	root    string
	keys    []drainKey // in a deterministic order
	drains  map[drainKey]*drain
	actions []*graph.Action // the stops and demotions of the endpoints
}

// findDrains returns the drains that a graph needs.
func (c *Controller) findDrains(p drainPlan) (sets []*drainSet) {
	byRoot := map[string]*drainSet{}
	for _, e := range health.Endpoints(p.cluster) {
		if e.DrainTime <= 0 {
			continue
		}
		for _, part := range e.Parts() {
			for _, a := range p.deactivations[part] {
				root := p.related.root(e.Resource)
				if byRoot[root] == nil {
					byRoot[root] = &drainSet{root: root, drains: map[drainKey]*drain{}}
					sets = append(sets, byRoot[root])
				}
				announced := health.Drain{Resource: e.Resource, PromotedOnly: a.Operation == ophistory.Demote}
				byRoot[root].add(drainKey{c.view.executingNode(a).ID, announced}, a, e.DrainTime)
			}
		}
	}
	return sets
}

// add adds an action to the drain with the given key, which it creates if necessary.
func (s *drainSet) add(key drainKey, a *graph.Action, duration time.Duration) {
	if s.drains[key] == nil {
		s.drains[key] = &drain{duration: duration, remaining: map[string]bool{}}
		s.keys = append(s.keys, key)
	}
	s.drains[key].remaining[actionIdentity(a)] = true
	s.actions = append(s.actions, a)
}

// drainPlan indexes a graph, together with the state for which the scheduler has created it.
type drainPlan struct {
	cluster       *model.Cluster
	related       relations
	before, after precedence                 // the edges of after are reversed
	byRoot        map[string][]*graph.Action // the resource operations of each set of related resources
	deactivations map[health.Part][]*graph.Action
	instances     map[string][]*model.Resource // by primitive
	isProbed      map[string]bool              // by primitive
	lacksTicket   map[string]bool              // by the root of a set
}

// newDrainPlan indexes g. cluster is the state from which the scheduler has derived it.
func newDrainPlan(g *graph.Graph, cluster *model.Cluster, related relations) drainPlan {
	p := drainPlan{
		cluster:       cluster,
		related:       related,
		before:        precedenceOf(g),
		byRoot:        map[string][]*graph.Action{},
		deactivations: map[health.Part][]*graph.Action{},
		instances:     map[string][]*model.Resource{},
		isProbed:      map[string]bool{},
		lacksTicket:   map[string]bool{},
	}
	p.after = precedence{inputs: map[int][]int{}, actions: p.before.actions}
	for _, s := range g.Synapses {
		a := s.Actions[0]
		for _, input := range s.Inputs {
			p.after.inputs[input] = append(p.after.inputs[input], a.ID)
		}
		if a.Kind == graph.RscOp {
			p.byRoot[related.root(a.Rsc.ID)] = append(p.byRoot[related.root(a.Rsc.ID)], a)
		}
		if a.Kind == graph.RscOp && isProbe(a) {
			p.isProbed[primitiveOf(a.Rsc.ID)] = true
		}
		if deactivates(a) {
			part := health.PartOf(ophistory.FromAction(a, ""))
			p.deactivations[part] = append(p.deactivations[part], a)
		}
	}
	for _, r := range cluster.All {
		p.instances[primitiveOf(r.ID)] = append(p.instances[primitiveOf(r.ID)], r)
	}
	for _, tc := range cluster.TicketConstraints() {
		if tc.Lacking() {
			p.lacksTicket[related.root(tc.Resource.ID)] = true
		}
	}
	return p
}

// gatedActions returns the actions that wait for the drains of a set: the disruptive actions of the related resources,
// and those that precede a stop of an endpoint.
func (p drainPlan) gatedActions(set *drainSet) []*graph.Action {
	actions := p.before.closure(set.actions, p.byRoot[set.root])
	return slices.DeleteFunc(actions, func(a *graph.Action) bool { return !disrupts(a) })
}

// withSuccessors returns the given actions and all actions that wait for them.
func (p drainPlan) withSuccessors(actions []*graph.Action) []*graph.Action {
	return p.after.closure(actions, nil)
}

// recovers reports whether a set of related resources has lost a ticket, or whether one of its actions, or one that its
// drain would delay, repairs a failure or ends an outage. Such a set gets no drain, because the wait would prolong an
// outage or keep a surplus instance running.
func (p drainPlan) recovers(root string, delayed []*graph.Action) bool {
	actions := slices.Concat(p.byRoot[root], delayed)
	return p.lacksTicket[root] || slices.ContainsFunc(actions, func(a *graph.Action) bool {
		return a.Kind == graph.RscOp && (p.handlesFailure(a) || p.endsOutage(a))
	})
}

// handlesFailure reports whether an action stops or demotes a resource because of a failure on its node, or because the
// resource is active or promoted on too many nodes.
func (p drainPlan) handlesFailure(a *graph.Action) bool {
	if !deactivates(a) {
		return false
	}
	n := p.cluster.NodeByID(a.NodeID)
	if n == nil || n.StandbyOnFail {
		return true
	}
	instances := p.instances[primitiveOf(a.Rsc.ID)]
	return slices.ContainsFunc(instances, func(r *model.Resource) bool {
		hasFailedThere := r.Failed && (len(r.RunningOn) == 0 || slices.Contains(r.RunningOn, n))
		isMultiplyActive := len(r.RunningOn) > 1
		isSurplusPrimary := r.Role == model.RolePromoted && countPromoted(instances) > r.Top().PromotedMax
		return hasFailedThere || isMultiplyActive || isSurplusPrimary
	})
}

// endsOutage reports whether an action starts a resource that is active nowhere, or promotes one that is promoted
// nowhere. That is how the recovery from the loss of a node looks once the node has been fenced. A resource
// that is still to be probed may be running, for example on a node whose daemon has restarted.
func (p drainPlan) endsOutage(a *graph.Action) bool {
	if p.isProbed[primitiveOf(a.Rsc.ID)] {
		return false
	}
	instances := p.instances[primitiveOf(a.Rsc.ID)]
	switch a.Operation {
	case ophistory.Start:
		return !slices.ContainsFunc(instances, func(r *model.Resource) bool { return len(r.RunningOn) > 0 })
	case ophistory.Promote:
		return countPromoted(instances) == 0
	}
	return false
}

// countPromoted returns the number of instances that have the promoted role.
func countPromoted(instances []*model.Resource) (count int) {
	for _, r := range instances {
		if r.Role == model.RolePromoted {
			count++
		}
	}
	return count
}
