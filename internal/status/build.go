package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/fence"
	"gpcs/internal/status/replication"
)

// New builds the view of a CIB at the time now. All times are displayed in the time zone of now.
func New(doc *cib.Document, now time.Time) (*View, error) {
	cluster, err := model.Unpack(doc, now.Unix())
	if err != nil {
		return nil, err
	}
	return FromModel(cluster, doc, now), nil
}

// FromModel is like New, but uses a model that has already been unpacked from doc.
func FromModel(cluster *model.Cluster, doc *cib.Document, now time.Time) *View {
	b := &builder{
		cluster: cluster, doc: doc, view: &View{Now: now},
		nodes: map[*model.Node]*Node{}, resources: map[*model.Resource]*Resource{},
	}
	for _, n := range cluster.Nodes {
		b.node(n)
	}
	for _, r := range cluster.Resources {
		b.view.Top = append(b.view.Top, b.resource(r, nil))
	}
	b.link()
	b.failures()
	b.histories()
	b.tickets()
	b.bans()
	b.summary()
	b.view.Fencing, b.view.PendingFencing = fence.History(doc), fence.Pending(doc)
	b.view.Overrides = currentOverrides(doc, b.view.Now)
	b.view.Unconfirmed = unconfirmed.Read(doc)
	b.view.Weaknesses, b.view.Unprobed = Weaknesses(cluster), unprobed(cluster)
	b.view.Databases = replication.Read(cluster)
	return b.view
}

// builder turns the scheduler's model into a view.
type builder struct {
	cluster     *model.Cluster
	doc         *cib.Document
	view        *View
	nodes       map[*model.Node]*Node
	resources   map[*model.Resource]*Resource
	byHistoryID map[string]*Resource // built on first use by findByHistoryID
}

func (b *builder) node(n *model.Node) {
	v := &Node{
		Name: n.Name, ID: n.ID, Kind: Member,
		Online: n.Online, Standby: n.Standby, StandbyOnFail: n.StandbyOnFail, Maintenance: n.Maintenance,
		Pending: n.Pending, Unclean: n.Unclean, Shutdown: n.ShuttingDown, ExpectedUp: n.ExpectedUp, DC: n.DC,
		Health: "green", brake: brakeWarning(n),
	}
	switch strategy := b.cluster.Config.HealthStrategy; {
	case strategy == "" || strategy == "none": // node health is not evaluated
	case n.RedHealth:
		v.Health = "red"
	case n.YellowHealth:
		v.Health = "yellow"
	}
	switch n.Kind {
	case model.RemoteNode:
		v.Kind = Remote
	case model.GuestNode:
		v.Kind = Guest
	}
	if v.Kind == Member && n.Online && n.ExpectedUp {
		// Nodes with a feature set older than 3.15.1 do not report their feature set.
		if v.FeatureSet = n.Attributes.Get("#feature-set"); v.FeatureSet == "" {
			v.FeatureSet = "<3.15.1"
		}
	}
	b.nodes[n] = v
	b.view.Nodes = append(b.view.Nodes, v)
}

// link sets the references between nodes and resources. All nodes and resources must have been built first.
func (b *builder) link() {
	for n, v := range b.nodes {
		for _, r := range n.Active {
			v.Running = append(v.Running, b.resources[r])
		}
		v.Attributes = b.attributes(n)
		if n.Kind == model.GuestNode && n.Connection != nil && n.Connection.ContainedBy != nil {
			container := n.Connection.ContainedBy
			v.Container = container.ID
			if len(container.RunningOn) > 0 {
				v.Host = b.nodes[container.RunningOn[0]]
			}
		}
	}
	for r, v := range b.resources {
		for _, n := range r.RunningOn {
			v.Active = append(v.Active, b.nodes[n])
		}
		if len(r.RunningOn) == 0 && r.PendingNode != nil {
			v.PendingOn = b.nodes[r.PendingNode]
		}
		if r.LockNode != nil {
			v.LockedTo = b.nodes[r.LockNode]
		}
		if v.Kind == Clone {
			v.Allowed = b.allowedNodes(r)
		}
	}
}

// allowedNodes returns the nodes on which a clone could be active, according to the scheduler's table of allowed nodes.
// In an asymmetric cluster, that table is empty until constraints are applied. In that case, allowedNodes returns the
// nodes on which the clone was probed.
func (b *builder) allowedNodes(r *model.Resource) []*Node {
	var list, known []*Node
	for _, n := range b.cluster.Nodes {
		if r.Considered(n) {
			list = append(list, b.nodes[n])
		}
		if r.Known[n.Index] {
			known = append(known, b.nodes[n])
		}
	}
	if len(list) == 0 {
		return known
	}
	return list
}

// attributes returns a node's attributes sorted by name, without the cluster's internal attributes.
func (b *builder) attributes(n *model.Node) []Attribute {
	var list []Attribute
	for _, a := range n.Attributes {
		if isInternalAttribute(a.Name) {
			continue
		}
		list = append(list, Attribute{Name: a.Name, Value: a.Value, Expected: b.expectedPingValue(n, a.Name)})
	}
	slices.SortStableFunc(list, func(a, b Attribute) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

func isInternalAttribute(name string) bool {
	for _, prefix := range []string{"fail-count", "last-failure", "shutdown", "terminate", "standby", "#"} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// summary fills in View.Summary.
func (b *builder) summary() {
	c, s := &b.cluster.Config, &b.view.Summary
	s.Stack = cmp.Or(c.Get("cluster-infrastructure"), "unknown")
	if dc := b.cluster.DC(); dc != nil {
		s.DC = b.nodes[dc]
		s.DCVersion = cmp.Or(c.Get("dc-version"), "unknown")
	}
	s.Quorate = b.cluster.Quorate
	s.Mixed = b.hasMixedVersions()
	s.LastChange = Change(cib.LastUpdate(b.doc))
	s.Nodes = len(b.view.Nodes)
	for _, top := range b.view.Top {
		for _, r := range top.primitives() {
			if r.Orphan && r.Role == "Stopped" {
				continue
			}
			s.Instances++
			if r.Disabled() {
				s.Disabled++
			}
			if r.Blocked {
				s.Blocked++
			}
		}
	}
	s.Options = Options{
		Stonith: c.Fencing, Symmetric: c.Symmetric, NoQuorumPolicy: policyText(c.NoQuorumPolicy),
		Maintenance: c.Maintenance, StopAll: c.StopAll, StonithTimeoutMS: c.Milliseconds("fencing-timeout"),
		PriorityDelayMS: c.PriorityFencingDelay,
	}
}

func policyText(p model.QuorumPolicy) string {
	return map[model.QuorumPolicy]string{
		model.QuorumStop: "stop", model.QuorumFreeze: "freeze", model.QuorumIgnore: "ignore",
		model.QuorumDemote: "demote", model.QuorumFence: "suicide",
	}[p]
}

// hasMixedVersions reports whether the members have different feature sets.
func (b *builder) hasMixedVersions() bool {
	first := ""
	for _, n := range b.view.Nodes {
		switch {
		case n.FeatureSet == "":
		case first == "":
			first = n.FeatureSet
		case n.FeatureSet != first:
			return true
		}
	}
	return false
}
