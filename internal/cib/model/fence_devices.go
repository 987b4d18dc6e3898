package model

import (
	"strings"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// FenceDevice describes a configured fence device. Nodes may use a device whether or not its resource is started.
type FenceDevice struct {
	ID            string
	Agent         string // "fence_ipmilan"
	Priority      int
	Unfences      bool     // provides=unfencing
	Banned        []string // names of the nodes that must not use the device
	HasRuleParams bool     // the parameters depend on rules
	// HasSoleMonitor is true if the device is managed, is not cloned, and has exactly one recurring monitor.
	HasSoleMonitor   bool
	Managed          bool   // the cluster starts, stops and monitors the device
	TrustPowerStatus string // the meta attribute trust-power-status, or ""

	c   *Cluster
	rsc *Resource
}

// Params returns the device's parameters on the named node. If node is empty, it returns the parameters that do not
// depend on a node.
func (d FenceDevice) Params(node string) option.Values { return d.c.Params(d.rsc, d.c.Node(node)) }

// FenceDevices returns the enabled fence devices in configuration order.
//
// As in Pacemaker's fencer, location constraints and symmetric-cluster=false determine which nodes may use a device.
// Past failures of the device, standby, node health, maintenance mode and utilization are ignored, because the last
// node that can reach a device must still try to use it.
func (c *Cluster) FenceDevices() []FenceDevice {
	var list []FenceDevice
	for _, r := range c.All {
		if !r.IsFenceDevice || r.Removed || r.Number > 0 || r.TargetRole == RoleStopped {
			continue
		}
		d := FenceDevice{ID: r.ConfiguredID(), Agent: r.Type, Priority: r.Priority, Unfences: r.Unfences(), HasRuleParams: c.ParamsVary(r), c: c, rsc: r}
		d.Managed, d.TrustPowerStatus = r.Meta.Flag("is-managed") && !r.Maintenance, r.Meta.Get(option.TrustPowerStatus)
		d.HasSoleMonitor = d.Managed && r.Top().Kind != Clone && c.countMonitors(r) == 1
		table := c.AllowedNodes(r)
		for _, n := range c.Nodes {
			if cell := &table[n.Index]; !cell.In || cell.Score < 0 {
				d.Banned = append(d.Banned, n.Name)
			}
		}
		list = append(list, d)
	}
	return list
}

func (c *Cluster) countMonitors(r *Resource) (n int) {
	for _, op := range c.Ops(r) {
		if op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0 {
			n++
		}
	}
	return n
}

// AllowedNodes returns the node table of a primitive after applying the location constraints on the primitive and its
// ancestors. If a required ticket is missing, all nodes are banned.
func (c *Cluster) AllowedNodes(r *Resource) NodeTable {
	table, exclusive := r.Allowed.Clone(), r.ExclusiveDiscovery
	for _, l := range c.Locations() {
		exclusive = exclusive || l.Discovery == DiscoverExclusive && (l.Resource == r || l.Resource == r.Top())
		l.Spread(l.Resource, func(k *Resource, zero bool) {
			if k == r {
				exclusive = table.AddLocation(l, zero) || exclusive
			}
		})
	}
	for _, tc := range c.TicketConstraints() {
		if loss := tc.Loss(r); r.Within(tc.Resource) && (loss == LossBans || loss == LossFences) {
			c.AddNodeScore(table, nil, -Infinity)
		}
	}
	if exclusive {
		table.BanUndiscovered()
	}
	return table
}

// Unfences reports whether r is a fence device with provides=unfencing.
func (r *Resource) Unfences() bool {
	return r.Kind == Primitive && r.IsFenceDevice && strings.EqualFold(r.Meta.Get("provides"), "unfencing")
}

// Within reports whether r is the same resource as other, or a descendant of other.
func (r *Resource) Within(other *Resource) bool {
	for ; r != nil; r = r.Parent {
		if r == other {
			return true
		}
	}
	return false
}
