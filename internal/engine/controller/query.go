package controller

// Query asks a node which of the actions with these transition keys are not in progress there. The caller passes the
// response to Finished.
type Query struct {
	Node uint32
	Keys []string
}

func (Query) effect() {}

// queryInFlight asks the other members about the actions that this DC sent them before the current view.
//
// A node that enters a view without a peer discards its queued messages to that peer. A command, a refusal or a
// completion notice can therefore be lost, even if the node is a member of every view that this DC has seen.
// Actions inherited from another DC are left out, because the node's current daemon may not have received them.
func (c *Controller) queryInFlight() {
	for _, n := range c.view.Nodes {
		wasSentThere := func(f *sentAction) bool { return !f.inherited && c.view.executingNode(f.act).ID == n.ID }
		if keys := c.sentActions(wasSentThere); len(keys) > 0 && n.ID != c.view.Self {
			c.out = append(c.out, Query{Node: n.ID, Keys: keys})
		}
	}
}
