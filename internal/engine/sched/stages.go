package sched

import (
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
)

// A scheduler run has five stages. Each stage has its own type, which holds the state that only that stage needs, and
// each takes the result of the previous stage. A stage can call only the methods of its own type, of actionSet and of
// workspace.

// constraintBuilder turns the configuration and the history into node scores, colocations and orderings.
type constraintBuilder struct {
	constrained
	locations []*model.Location
	byBase    map[string][]*resource // cache for primitivesByBaseName
}

// constrained is a cluster whose constraints are known. No resource is assigned yet.
type constrained struct {
	*actionSet
	tickets       []*model.TicketConstraint
	addressChecks []func() // see checkHostAddresses
}

func newConstraintBuilder(ws *workspace) *constraintBuilder {
	return &constraintBuilder{constrained: constrained{actionSet: newActionSet(ws)}}
}

func buildConstraints(ws *workspace) constrained {
	cb := newConstraintBuilder(ws)
	cb.skipNeverConnected()
	cb.makeEarlyActions()
	cb.applyHealth()
	cb.unpackConstraints()
	cb.applyNodeCriteria()
	for _, r := range cb.Resources {
		cb.implicitConstraints(r)
	}
	cb.handleConfigChanges()
	return cb.constrained
}

// placer chooses the node and the role of each resource.
type placer struct {
	*actionSet
	tickets         []*model.TicketConstraint
	tableOrder      []*node           // cache for nodesInHashOrder
	mergeID         int               // number of the current score merge; see maxRepeatedMergeSteps
	mergeSteps      int               // colocations followed by the current merge
	spare           []model.NodeTable // free list for borrowCopy
	uniqueNodeNames bool              // see distinctNodes
	checks          []string          // see configuredChecks
}

// placed is a cluster in which each resource has its assignedTo and NextRole.
type placed struct {
	*actionSet
	addressChecks []func()
}

func placeResources(in constrained) placed {
	p := &placer{actionSet: in.actionSet, tickets: in.tickets, uniqueNodeNames: distinctNodes(in.Cluster)}
	p.checks = configuredChecks(p.workspace)
	p.showCapacity("Original")
	p.assignAll()
	return placed{in.actionSet, in.addressChecks}
}

// actionBuilder creates the actions that lead from the current state to the chosen one, including probes and fencing.
type actionBuilder struct {
	placed
	beforeConnections []bool // by resource index: cache for mayPrecedeConnection; nil until first use
}

// unordered holds all actions and orderings. The orderings have not affected the actions yet.
type unordered struct{ *actionSet }

func buildActions(in placed) unordered {
	ab := &actionBuilder{placed: in}
	ab.checkHostAddresses()
	ab.probeAll()
	ab.orderAfterLauncherProbes()
	ab.clearRemovedFailures()
	for _, r := range ab.Resources {
		ab.createActions(r)
	}
	ab.orderRemote()
	ab.scheduleFencing()
	ab.blockStrandedStops()
	return unordered{in.actionSet}
}

// orderApplier propagates the consequences of the orderings, which make actions required or unrunnable.
type orderApplier struct {
	*actionSet
	visitedActions  []*action // actions with the visited flag
	blockedChildren []*action // actions of child resources that an ordering made unrunnable
}

// decided holds the actions with their final flags and inputs.
type decided struct{ *actionSet }

func orderActions(in unordered) decided {
	oa := &orderApplier{actionSet: in.actionSet}
	oa.applyOrderings()
	oa.showCapacity("Remaining")
	return decided(in)
}

// graphBuilder turns the required and runnable actions into the transition graph and its summary.
type graphBuilder struct{ *actionSet }

func exportGraph(in decided) (*graph.Graph, []Decision) {
	gb := &graphBuilder{in.actionSet}
	g := gb.buildGraph()
	if gb.nativeRules() {
		orderProbesBeforeShutdown(g)
		orderProbesBeforeGuestFencing(gb.Cluster, g)
		orderProbesBeforeRestarts(gb.Cluster, g)
		orderProbesBeforeNotifications(g)
	}
	return g, gb.summarize()
}
