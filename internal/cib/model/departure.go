package model

import "slices"

// ManagedOn returns the resources among ids that the cluster must stop before a node can leave cleanly. ids are IDs
// from the node's operation history. The result includes resources that are blocked after a failure, but not those that
// are unmanaged or in maintenance.
func (c *Cluster) ManagedOn(node string, ids []string) []string {
	n := c.Node(node)
	if c.Config.Maintenance || n != nil && n.Maintenance {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		r := c.findOn(n, id)
		if r == nil {
			return !c.Config.StopRemoved
		}
		return r.Maintenance || !r.Managed && !r.Blocked
	})
}

// findOn returns the resource that has an ID in the operation history of n, or nil. n may be nil.
func (c *Cluster) findOn(n *Node, id string) *Resource {
	if n != nil {
		if i := slices.IndexFunc(n.Active, func(r *Resource) bool { return r.ID == id || r.HistoryName == id }); i >= 0 {
			return n.Active[i]
		}
	}
	return c.Find(id)
}
