package postgresql

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// Cluster is the state of one database in the CIB.
type Cluster struct {
	Primitive string // the ID of the resource
	Record    Record
	Nodes     []Node // all cluster nodes
	Instances int    // clone-max
	Quorate   bool
	Fencing   bool // enabled, with a device or a watchdog
}

// Node is a cluster node and its instance. Only an online node has a status, a request and a score.
type Node struct {
	Name   string
	Online bool
	// Unclean is true if the node is lost, and has not been fenced yet. Its server may be running, and the node may
	// regain quorum with the record that it has.
	Unclean bool
	// HasReleased is true if the node is Unclean, its lease has ended, and it has promised to kill a primary then. A
	// paused node cannot keep that promise, so no commit may depend on it; see CheckReleases.
	HasReleased bool
	// KeepsInstance is true if the node has stopped cluster services and left its instance running.
	KeepsInstance bool
	// Started is true if the node is online, and the cluster considers its instance active.
	Started bool
	// IsUnmanaged is true if the cluster has been told to leave the instance alone.
	IsUnmanaged bool
	// IsInMaintenance is true if maintenance mode applies to the instance, which is then unmanaged too.
	IsInMaintenance bool
	// IsReporting is true if the parameter reporting_nodes names the node.
	IsReporting bool
	// IsStopping is true if a notification has announced the stop of the instance. The CIB does not show that, so only
	// the primary sets it.
	IsStopping bool
	Status     Status
	Request    Request
	Score      int
	// NonceMark is the value of the node's NonceAttribute.
	NonceMark string
}

// Resources returns each configured resource that uses this agent. The model has one for each instance of a clone, of
// which only the first is returned.
func Resources(c *model.Cluster) (found []*model.Resource) {
	for _, r := range c.All {
		usesAgent := r.Kind == model.Primitive && !r.Removed && r.Agent() == trait.PostgreSQL
		isSameResource := func(other *model.Resource) bool { return other.ConfiguredID() == r.ConfiguredID() }
		if usesAgent && !slices.ContainsFunc(found, isSameResource) {
			found = append(found, r)
		}
	}
	return found
}

// ReadCluster returns the state of the database whose primitive has the given ID. If the record is damaged, it returns
// the rest of the state with the error.
func ReadCluster(c *model.Cluster, primitive string) (Cluster, error) {
	out := Cluster{Primitive: primitive, Quorate: c.Quorate, Fencing: c.Config.Fencing && c.HasDevice}
	for _, n := range c.Nodes {
		if n.Kind == model.Member {
			out.Nodes = append(out.Nodes, readNode(n, primitive))
		}
	}
	for _, r := range Resources(c) {
		if r.ConfiguredID() == primitive {
			out.Instances = min(r.Top().CloneMax, len(out.Nodes))
			reporting := ReportingNodes(c.Params(r, nil).Get("reporting_nodes"))
			for at, n := range out.Nodes {
				out.Nodes[at].IsReporting = slices.Contains(reporting, n.Name)
			}
		}
	}
	var err error
	out.Record, err = ParseRecord(RecordText(c.Document(), primitive))
	if err != nil {
		return out, fmt.Errorf("the cluster property %s is damaged: %w", RecordName(primitive), err)
	}
	return out, nil
}

// readNode returns the state of a node's instance, without IsReporting. It ignores the attributes of a node that is not
// online, because its instance can no longer update them.
func readNode(n *model.Node, primitive string) Node {
	isInstance := func(r *model.Resource) bool { return model.BaseName(r.ID) == primitive }
	node := Node{
		Name:          n.Name,
		Online:        n.Online && !n.Unclean,
		Unclean:       n.Unclean,
		HasReleased:   n.Unclean && n.HasReleased(primitive),
		KeepsInstance: n.LeftRunning && slices.ContainsFunc(n.Active, isInstance),
	}
	if !node.Online {
		return node
	}
	node.Status = ParseStatus(n.Attributes.Get(StatusAttribute(primitive)))
	node.Request = Request(n.Attributes.Get(RequestAttribute(primitive)))
	node.NonceMark = n.Attributes.Get(NonceAttribute(primitive))
	node.Score = model.ParseScore(n.Attributes.Get("master-" + primitive))
	for _, r := range n.Active {
		if isInstance(r) {
			node.Started = true
			node.IsUnmanaged = !r.Managed
			node.IsInMaintenance = r.Maintenance
		}
	}
	return node
}

// RecordText returns the record of a primitive with its latest confirmed position, or "" if there is none.
func RecordText(doc *cib.Document, primitive string) string {
	return dbrecord.Text(doc, RecordName(primitive))
}

// Node returns the named node. A node that is not in the cluster is offline.
func (c Cluster) Node(name string) Node {
	if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return c.Nodes[i]
	}
	return Node{Name: name}
}

// HasNode reports whether the cluster has a node with the given name.
func (c Cluster) HasNode(name string) bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Name == name })
}

// HasRunningPrimary reports whether the recorded primary is online and in that role. A demotion records the shutdown
// before it publishes its status, so the status alone can be out of date.
func (c Cluster) HasRunningPrimary() bool {
	return c.Record.Final == 0 && c.Node(c.Record.Primary).Status.State == Primary
}

// hasUncleanNode reports whether any node is lost and has not been fenced yet.
func (c Cluster) hasUncleanNode() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Unclean })
}

// awaitsFencing reports whether the database must wait until a lost node has been fenced.
func (n Node) awaitsFencing() bool { return n.Unclean && !n.HasReleased }

// CheckReleases clears Node.HasReleased unless the record protects all commits from a node that is still running. Such a
// node cannot commit without its sealed standby. It cannot remove that standby from the record either, because it would
// need a swap at the witness, or a majority that knows the later record.
func (c *Cluster) CheckReleases(rule QuorumRule) {
	hasOneSuccessor := c.Record.Nonce != "" && len(c.Nodes) == 2 || rule == Majority
	if hasOneSuccessor && !c.Record.Asynchronous {
		return
	}
	for at := range c.Nodes {
		c.Nodes[at].HasReleased = false
	}
}

// AwaitsFencingOfPrimary reports whether no node can be promoted until the recorded primary has been fenced.
func (c Cluster) AwaitsFencingOfPrimary() bool { return c.Node(c.Record.Primary).awaitsFencing() }

// IsPrimaryUnaccounted reports whether the recorded primary is lost but not yet fenced, and may thus still be running.
func (c Cluster) IsPrimaryUnaccounted() bool { return c.Node(c.Record.Primary).Unclean }

// IsPrimaryLeftRunning reports whether the node of the recorded primary has stopped cluster services without stopping
// it.
func (c Cluster) IsPrimaryLeftRunning() bool { return c.Node(c.Record.Primary).KeepsInstance }
