package controller

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/health"
)

// Before a planned stop or demotion, the DC tells the node to fail its health endpoint, and then waits for the
// resource's health-drain-time. No action has been sent at that point, so the wait counts against no timeout, the
// monitors keep running, and any event can still cancel the stop. drain_plan.go decides which stops are planned.

// Drain tells the caller to send a node the complete list of its drains. The next view repeats a lost order.
type Drain struct {
	Node  uint32
	Order health.DrainOrder
}

func (Drain) effect() {}

// drainKey identifies a drain. It stays the same in all transitions of one move.
type drainKey struct {
	node uint32
	health.Drain
}

// drain is the state of one health endpoint that the current graph stops or demotes on one node.
type drain struct {
	duration time.Duration
	// remaining holds the actionIdentity of the stops or demotions that have not finished.
	remaining map[string]bool
	// until is the end of the wait. It is zero until the first action that waits for the drain is ready. The node
	// returns 503 from then on.
	until time.Time
	// urgent is true if the stop is part of a recovery, so that nothing waits. It is never cleared, because a later
	// graph may no longer show the failure.
	urgent bool
}

// continueFrom takes over the wait of the same drain in an earlier graph. A changed health-drain-time applies to that
// wait.
func (d *drain) continueFrom(old *drain) {
	if !old.until.IsZero() {
		d.until = old.until.Add(d.duration - old.duration)
	}
}

// drainTracker holds the drains of a DC. Its zero value has none.
type drainTracker struct {
	// active holds the drains of the latest graph. A drain is removed when its actions have finished.
	active map[drainKey]*drain
	sent   map[uint32]health.DrainOrder // the latest order to each node, unless it was empty
	now    time.Time                    // the time of the current event, for the conditions of deferred actions

	// requested is true if an administrator has changed something since the last scheduler run. attributesChanged holds
	// the IDs of the nodes on which another transient attribute has changed since then; see recordAttributeChanges.
	requested         bool
	attributesChanged map[string]bool
}

// deferForDrains makes the actions of the current transition wait for their drains. gates is the result of planDrains.
func (c *Controller) deferForDrains(gates map[int][]drainKey) {
	tr := c.tr
	for id, keys := range gates {
		tr.Defer(id, func() bool {
			if tr.Aborted() != "" { // only an action with the priority INFINITY gets here
				tr.Withhold(id)
				return true
			}
			isDue := true
			for _, key := range keys { // start all drains, so that they run at the same time
				if isOver := c.startDrain(key); !isOver {
					isDue = false
				}
			}
			return isDue
		})
	}
}

// startDrain starts a drain if necessary, and reports whether its wait is over. The wait gives a load balancer the time
// to stop sending requests to the node.
func (c *Controller) startDrain(key drainKey) bool {
	d := c.drains.active[key]
	if d == nil {
		return true
	}
	if d.until.IsZero() {
		d.until = c.drains.now.Add(d.duration)
		c.logf("draining %s on %s for %v", key.Resource, c.view.node(idText(key.node)).Name, d.duration)
	}
	return !c.drains.now.Before(d.until)
}

// actionDone ends the drains whose last action has finished. From then on, the node's own state decides.
func (t *drainTracker) actionDone(a *graph.Action) {
	if len(t.active) == 0 {
		return
	}
	identity := actionIdentity(a)
	maps.DeleteFunc(t.active, func(_ drainKey, d *drain) bool {
		delete(d.remaining, identity)
		return len(d.remaining) == 0
	})
}

// sendDrains emits an order for each member whose drains have changed. It also repeats the orders of an earlier view,
// because an order expires with its view.
func (c *Controller) sendDrains() {
	t := &c.drains
	if len(t.active) == 0 && len(t.sent) == 0 {
		return
	}
	byNode := map[uint32][]health.Drain{}
	for key, d := range t.active {
		if !d.until.IsZero() {
			byNode[key.node] = append(byNode[key.node], key.Drain)
		}
	}
	before := t.sent
	t.sent = map[uint32]health.DrainOrder{}
	for _, n := range c.view.Nodes {
		if !n.Online {
			continue
		}
		order := health.DrainOrder{View: c.view.Number, Drains: byNode[n.ID]}
		slices.SortFunc(order.Drains, compareDrains)
		hasChanged := !slices.Equal(before[n.ID].Drains, order.Drains)
		mayBeLost := len(order.Drains) > 0 && before[n.ID].View != order.View
		if hasChanged || mayBeLost {
			c.out = append(c.out, Drain{Node: n.ID, Order: order})
		}
		if len(order.Drains) > 0 {
			t.sent[n.ID] = order
		}
	}
}

// compareDrains orders drains by resource. The drain of the promoted role comes first.
func compareDrains(a, b health.Drain) int {
	if a.Resource != b.Resource || a.PromotedOnly == b.PromotedOnly {
		return cmp.Compare(a.Resource, b.Resource)
	}
	if a.PromotedOnly {
		return -1
	}
	return 1
}
