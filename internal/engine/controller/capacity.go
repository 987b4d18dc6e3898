package controller

import (
	"cmp"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
)

// Capacity is the load report that a node sends to the DC. The DC uses it to limit the node's concurrent actions.
type Capacity struct {
	Processors int `json:"processors"`
	Waiting    int `json:"waiting,omitempty"` // running agents that use no CPU
	Load       int `json:"load"`              // runnable processes per processor, in percent
	// ActionLimit is the node's PCMK_node_action_limit, or 0. It takes precedence over node-action-limit.
	ActionLimit int `json:"action_limit,omitempty"`
}

// agentsPerProcessor is Pacemaker's default of node-action-limit.
const agentsPerProcessor = 2

// busyLoadFactor is the multiple of load-threshold above which a node's action limit is halved. It is greater than 1
// because the normal number of agents can cause that much load by itself.
const busyLoadFactor = 2

// longRunningAfter is the time after which an agent is assumed to be waiting rather than using a processor. A node may
// report an agent as waiting sooner. A waiting agent does not count against the action limit, so a few hung agents
// cannot block a node.
const longRunningAfter = 10 * time.Second

// Capacity handles a load report from a node.
func (c *Controller) Capacity(now time.Time, node uint32, report Capacity) []Effect {
	c.capacities[node] = report
	return c.advance(now)
}

// setLimits sets the concurrency limits for the transition that executes g.
func (c *Controller) setLimits(now time.Time, g *graph.Graph) {
	o := c.options(now)
	nodeLimit := func(name string) int {
		report := c.capacityOf(name)
		if configured := o.configuredLimit(report); configured > 0 {
			return configured // it may protect something other than the processors, so waiting agents count too
		}
		waiting := max(report.Waiting, c.longRunning[name])
		return o.actionLimit(report) + waiting
	}
	c.load.Limits = transition.Limits{
		Batch:           g.BatchLimit,
		Migrations:      g.MigrationLimit,
		Node:            nodeLimit,
		HungConnections: c.hungConnections,
	}
}

// countLongRunning recomputes c.longRunning and c.hungConnections from the actions in flight.
func (c *Controller) countLongRunning(now time.Time) {
	clear(c.longRunning)
	clear(c.hungConnections)
	for _, f := range c.inFlight {
		switch node := cmp.Or(f.act.Router, f.act.Node); {
		case now.Before(f.began.Add(longRunningAfter)):
		case transition.ManagesConnection(f.act):
			c.hungConnections[node]++
		default:
			c.longRunning[node]++
		}
	}
}

// capacityOf returns the latest load report of a node. A node that has sent none yet is assumed to have as
// many processors as this node.
func (c *Controller) capacityOf(name string) Capacity {
	for _, n := range c.view.Nodes {
		if report, ok := c.capacities[n.ID]; ok && n.Name == name {
			return report
		}
	}
	return Capacity{Processors: c.cfg.Processors}
}

// configuredLimit returns the action limit that an administrator has set for a node, or 0.
func (o clusterOptions) configuredLimit(n Capacity) int {
	return cmp.Or(max(0, n.ActionLimit), o.nodeActions)
}

// actionLimit returns the number of agents that may run concurrently on a node. A configured limit applies regardless
// of the load.
func (o clusterOptions) actionLimit(n Capacity) int {
	processors := max(1, n.Processors)
	switch {
	case o.configuredLimit(n) > 0:
		return o.configuredLimit(n)
	case o.loadThreshold > 0 && n.Load > busyLoadFactor*o.loadThreshold:
		return processors
	}
	return agentsPerProcessor * processors
}
