package transition

import (
	"math"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/invariant"
	"gpcs/internal/cib/graph"
)

// Limits restricts the number of actions that may be in flight at the same time.
type Limits struct {
	// Node returns the maximum number of agents that may run concurrently on a node. If it is nil, there is no limit.
	Node func(name string) int
	// HungConnections is the number of connection actions on each node that no longer count against connectionLimit.
	HungConnections map[string]int
	// Migrations is the maximum number of concurrent migrations from or to one node. Zero or less means no limit.
	Migrations int
	// Batch is the maximum number of concurrent actions in the whole cluster. Zero means no limit.
	Batch int
}

// connectionLimit is the maximum number of concurrent actions on remote node connections, per cluster node. These
// actions run no agent and mostly wait for the network, so Limits.Node does not apply to them. With a higher limit,
// moving the connections of a lost node would compete for CPU with the recovery of other resources.
const connectionLimit = 8

// Load counts the actions in flight across all transitions that share it.
type Load struct {
	Limits

	total       int
	agents      map[string]int // by node
	migrations  map[string]int // by node
	connections map[string]int // by node
	// runs counts how often each action has started since a transition last completed.
	runs map[actionKey]int
}

// actionKey identifies an action across transitions.
type actionKey struct{ key, node string }

// NewLoad returns a Load with no limits and no actions in flight.
func NewLoad() *Load {
	return &Load{agents: map[string]int{}, migrations: map[string]int{}, connections: map[string]int{}, runs: map[actionKey]int{}}
}

// inStartOrder returns synapses in the order in which they get free slots. That is the graph's order, except that repeated
// actions come last. A resource that fails after each start aborts every transition, and would otherwise take the slots of
// the resources after it again and again.
func (l *Load) inStartOrder(synapses []*graph.Synapse) []*graph.Synapse {
	runs := func(s *graph.Synapse) int { return l.runs[actionKey{s.Actions[0].Key, s.Actions[0].Node}] }
	var ordered, repeated []*graph.Synapse
	for _, s := range synapses {
		if len(s.Actions) > 0 && runs(s) > 0 {
			repeated = append(repeated, s)
		} else {
			ordered = append(ordered, s)
		}
	}
	slices.SortStableFunc(repeated, func(a, b *graph.Synapse) int { return runs(a) - runs(b) })
	return append(ordered, repeated...)
}

// limitKey identifies one limit: the agents, the migrations or the connection actions on a node, or the actions in the
// whole cluster.
type limitKey struct {
	node        string // empty for the cluster-wide limit
	migrations  bool
	connections bool
}

// reachedLimit returns a limit that prevents the action from starting now. full is false if the action can start.
func (l *Load) reachedLimit(a *graph.Action) (p limitKey, full bool) {
	if l.freeSlots(limitKey{}) <= 0 {
		return limitKey{}, true
	}
	for _, n := range chargedNodes(a) {
		if p = (limitKey{node: n, connections: ManagesConnection(a)}); l.freeSlots(p) <= 0 {
			return p, true
		}
		if p = (limitKey{node: n, migrations: true}); migrates(a) && l.freeSlots(p) <= 0 {
			return p, true
		}
	}
	return limitKey{}, false
}

// freeSlots returns how many more actions may start under the given limit.
func (l *Load) freeSlots(p limitKey) int {
	switch {
	case p.node == "" && l.Batch > 0:
		return l.Batch - l.total
	case p.connections:
		return connectionLimit + l.HungConnections[p.node] - l.connections[p.node]
	case p.node == "", p.migrations && l.Migrations <= 0, !p.migrations && l.Node == nil:
		return math.MaxInt
	case p.migrations:
		return l.Migrations - l.migrations[p.node]
	}
	return max(1, l.Node(p.node)) - l.agents[p.node]
}

// Count adds an action to the load if by is 1, and removes it if by is -1. A Transition calls Count for its own
// actions.
func (l *Load) Count(a *graph.Action, by int) {
	l.total += by
	invariant.Check(l.total >= 0, "an action ends only once")
	for _, n := range chargedNodes(a) {
		if ManagesConnection(a) {
			l.connections[n] += by
		} else {
			l.agents[n] += by
		}
		if migrates(a) {
			l.migrations[n] += by
		}
	}
}

// chargedNodes returns the nodes whose limits an action counts against. An action on a remote node is charged to the
// cluster node that holds the connection. A migration is charged to both ends. A virtual IP that the daemon manages
// itself runs no agent, so it is not charged to any node.
func chargedNodes(a *graph.Action) []string {
	switch {
	case a.Kind != graph.RscOp || a.Router == "" && withoutAgent(a):
		return nil
	case a.Router != "":
		return []string{a.Router}
	case migrates(a):
		if from, to := a.Attr("CRM_meta_migrate_source"), a.Attr("CRM_meta_migrate_target"); from != "" && to != "" && from != to {
			return []string{from, to}
		}
	}
	return []string{a.Node}
}

func migrates(a *graph.Action) bool { return strings.HasPrefix(a.Operation, "migrate_") }

// ManagesConnection reports whether an action belongs to the connection resource of a remote node.
func ManagesConnection(a *graph.Action) bool { return a.Rsc != nil && a.Rsc.RemoteConnection() }

func withoutAgent(a *graph.Action) bool {
	if a.Rsc == nil || !builtin.Has(a.Rsc.Class, a.Rsc.Provider, a.Rsc.Type) {
		return false
	}
	params := make(map[string]string, len(a.Attrs))
	for _, p := range a.Attrs {
		params[p.Name] = p.Value
	}
	address, _ := builtin.ParseAddress(params)
	return address.NeedsAgent == "" && len(builtin.UnknownAddressParameters(params)) == 0
}
