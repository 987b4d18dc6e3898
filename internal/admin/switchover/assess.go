package switchover

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Phase is the state of a switchover.
type Phase int

// The phases, in their usual order.
const (
	Leaving   Phase = iota + 1 // the old primary still has its role
	Vacant                     // there is no primary
	Rejoining                  // the target is the primary, and the old primary has yet to start again
	Holding                    // the new primary would lose its role without the temporary constraints
	Complete                   // the new primary keeps its role without the temporary constraints
	Abandoned                  // the temporary constraints no longer lead to a new primary
)

// Ended reports whether the temporary constraints must be removed.
func (p Phase) Ended() bool { return p == Complete || p == Abandoned }

// Advance returns the phase of a switchover, and removes the constraints from doc that are no longer needed.
func Advance(doc *cib.Document, id string, now time.Time) (Phase, error) {
	phase, err := Assess(doc, id, now)
	switch {
	case phase.Ended():
		End(doc, id)
	case phase == Rejoining:
		releaseSource(doc, id) // the target keeps its constraint until the agent has scored the restarted instance
	}
	return phase, err
}

// Assess returns the phase of the switchover whose constraints are in doc. It does not change doc.
func Assess(doc *cib.Document, id string, now time.Time) (Phase, error) {
	current, err := observe(doc, id, now)
	if err != nil {
		return 0, err
	}
	constrained, err := settle(doc.Copy(), id, now)
	if err != nil {
		return 0, err
	}
	free := doc.Copy()
	End(free, id)
	released, err := settle(free, id, now)
	if err != nil {
		return 0, err
	}
	source, target := namedNode(doc, id, sourcePrefix), namedNode(doc, id, targetPrefix)
	preferred := constrained // the forecast without the ban, which keeps the old primary's dependents down for a while
	if source != "" && target != "" {
		unbanned := doc.Copy()
		releaseSource(unbanned, id)
		if preferred, err = settle(unbanned, id, now); err != nil {
			return 0, err
		}
	}
	primary := current.primary()
	arrived := primary != nil && primary == current.on(target)
	if target == "" {
		arrived = primary != nil && primary.host.Name != source
	}
	switch {
	case target != "" && (!targetReachable(constrained, target) || keepsOthersDown(preferred, released)),
		target == "" && !arrived && !electionPossible(current, constrained, released, source):
		return Abandoned, nil
	case primary == nil, arrived && primary.busy():
		return Vacant, nil
	case !arrived:
		return Leaving, nil
	case target != "" && (source != "" || awaitsStart(current, constrained) && !current.isOverdue(doc, now)):
		return Rejoining, nil
	case released.primaryHost() != current.primaryHost():
		return Holding, nil
	}
	return Complete, nil
}

// awaitsStart reports whether an instance is starting, or will start according to the forecast.
func awaitsStart(current, forecast *service) bool {
	return len(forecast.instances) > len(current.instances) ||
		slices.ContainsFunc(current.instances, func(i instance) bool { return i.busy() })
}

// targetReachable reports whether the target becomes or stays the primary in the forecast with the constraints.
func targetReachable(constrained *service, target string) bool {
	i := constrained.on(target)
	return i != nil && i == constrained.primary() && !constrained.takeoverFailed(i.node)
}

// keepsOthersDown reports whether the constraints keep a resource stopped or unpromoted. That happens if a resource
// which must run with the primary fails on the target.
func keepsOthersDown(constrained, released *service) bool {
	return slices.ContainsFunc(released.cluster.Resources, func(r *model.Resource) bool {
		with, _ := readService(constrained.cluster, r.ID)
		without, _ := readService(released.cluster, r.ID)
		return with != nil && without != nil && without.primary() != nil && with.primary() == nil
	})
}

// electionPossible reports whether the agent can still elect a successor while the old primary is banned from source.
func electionPossible(current, constrained, released *service, source string) bool {
	inEffect := slices.ContainsFunc(current.cluster.Locations(), func(l *model.Location) bool {
		return l.Rule != nil && resourceOf(l.Rule.Parent()) == current.top.ID && len(l.Nodes) > 0
	})
	switch {
	case !inEffect, current.clone == nil, constrained.on(source) != nil:
		return false
	case slices.ContainsFunc(constrained.instances, func(i instance) bool { return constrained.takeoverFailed(i.node) }):
		return false
	case constrained.primary() != nil:
		return true
	case len(constrained.instances) < current.clone.CloneMax-1:
		return false
	}
	// Once the old primary has stopped, it has a score only if it was elected again.
	stopped := !slices.ContainsFunc(current.cluster.All, func(r *model.Resource) bool {
		return current.contains(r) && slices.ContainsFunc(r.RunningOn, func(n *model.Node) bool { return n.Name == source })
	})
	return !stopped || released.primary() == nil
}
