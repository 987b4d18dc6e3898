package model

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// addBundleNodes adds the guest nodes for a bundle's containers. Each stays hidden until its connection resource is
// created, so it is not in the node tables of resources that are unpacked earlier.
func (u *unpacker) addBundleNodes(e *cib.Element) {
	d, ok := readBundle(e)
	if !ok || d.primitive == nil {
		return
	}
	for i := range d.replicas {
		id := d.connection(i, "", "").SelectAttrValue("id", "")
		known := u.nodeByID[id] != nil
		n := u.addNode(id, id, GuestNode, nil)
		n.Kind, n.Unclean, n.InBundle, n.hidden = GuestNode, false, true, !known
	}
}

// KnownNodes returns the number of nodes, excluding bundle nodes whose bundle has not been unpacked yet.
func (c *Cluster) KnownNodes() int {
	count := 0
	for _, n := range c.Nodes {
		if !n.hidden {
			count++
		}
	}
	return count
}

// allowEverywhere adds all nodes except bundle nodes to the node table of r. In an opt-in cluster it does so only for
// guest connections, whose placement follows the guest.
func (u *unpacker) allowEverywhere(r *Resource) {
	if !u.Config.Symmetric && !isGuestConnection(r.XML) {
		return
	}
	for _, n := range u.Nodes {
		if !n.hidden && !n.BundleOnly && !r.Allowed[n.Index].In {
			r.Allowed.Put(n.Index, n.BaseScore)
		}
	}
}

func (u *unpacker) unpackBundle(r *Resource) {
	d, ok := readBundle(r.XML)
	r.Interleave = value.True(r.Meta.Get("interleave"))
	if !ok {
		return
	}
	r.CloneMax, r.CloneNodeMax, r.Unique = d.replicas, d.perHost, d.perHost > 1
	if d.primitive != nil {
		r.InnerClone = u.newResource(d.innerClone(), r, -1)
		r.InnerClone.Ordered = true
		r.Children = append(r.Children, r.InnerClone)
		r.adoptPrimitiveOptions()
	}
	addresses := d.addresses()
	for i, address := range addresses {
		rep := &Replica{Number: i, Address: address}
		if r.InnerClone != nil && i < len(r.InnerClone.Children) {
			rep.Inner = r.InnerClone.Children[i]
			rep.Inner.ExclusiveDiscovery = true
		}
		r.Replicas = append(r.Replicas, rep)
	}
	for _, rep := range r.Replicas {
		u.makeReplica(r, &d, rep)
	}
}

// adoptPrimitiveOptions copies the options of a bundle's primitive that apply to all instances to the implicit clone
// and the bundle. The clone has no definition in which a user could set them.
func (r *Resource) adoptPrimitiveOptions() {
	primitive := r.InnerClone.Children[0]
	r.InnerClone.Notify = r.InnerClone.Notify || primitive.Notify
	if target, ok := primitive.Meta.Lookup(attributeTarget); ok {
		r.Meta.Set(attributeTarget, target)
		r.InnerClone.Meta.Set(attributeTarget, target)
	}
}

const attributeTarget = "container-attribute-target"

// UsesHostAttributes reports whether r, when it runs on a guest node, uses the node attributes of the guest's host.
func (r *Resource) UsesHostAttributes() bool {
	return strings.EqualFold(r.Meta.Get(attributeTarget), "host")
}

func (u *unpacker) makeReplica(r *Resource, d *bundleDef, rep *Replica) {
	add := func(e *cib.Element) *Resource {
		k := u.newResource(e, r, -1)
		k.Unique = true
		r.Children = append(r.Children, k)
		return k
	}
	rep.Container = add(d.container(rep.Number, rep.Address))
	if rep.Address != "" {
		rep.IP = add(d.ip(rep.Address))
	}
	if rep.Inner == nil {
		return
	}
	if rep.Address != "" {
		rep.Inner.Meta.Set("external-ip", rep.Address)
	}
	// The utilization of the bundled primitive is charged to the container's host.
	for _, amount := range rep.Inner.Utilization {
		rep.Container.Utilization.SetDefault(amount.Name, amount.Value)
	}
	rep.Inner.Utilization = nil // only the container consumes capacity
	def := d.connection(rep.Number, rep.Address, rep.Container.ID)
	n := u.nodeByID[cib.Value(def, "id")]
	u.reserveBundleNode(n, r)
	rep.Node = n
	rep.Connection = add(def)
	for _, m := range u.Nodes { // only cluster nodes can host a remote connection
		if cell := &rep.Connection.Allowed[m.Index]; cell.In && m.Kind != Member {
			cell.Score = -Infinity
		}
	}
	n.Connection = rep.Connection
	rep.Inner.Allowed = make(NodeTable, len(u.Nodes))
	rep.Inner.Allowed.Put(n.Index, bundleNodeScore)
	rep.Inner.Allowed[n.Index].Discovery = DiscoverExclusive
	r.InnerClone.Allowed.Put(n.Index, -Infinity)
	r.InnerClone.Allowed[n.Index].Discovery = DiscoverNever
}

// bundleNodeScore is the initial score of a bundled primitive's instance on its own bundle node.
const bundleNodeScore = 500

// reserveBundleNode bans all existing resources, including the children of r, from the bundle node n.
func (u *unpacker) reserveBundleNode(n *Node, r *Resource) {
	n.hidden, n.BundleOnly, n.BaseScore = false, true, -Infinity
	var ban func(r *Resource)
	ban = func(r *Resource) {
		if cell := &r.Allowed[n.Index]; cell.In {
			cell.Score, cell.Discovery = -Infinity, DiscoverNever
		}
		for _, k := range r.Children {
			ban(k)
		}
	}
	for _, top := range u.Resources {
		ban(top)
	}
	for _, k := range r.Children {
		ban(k)
	}
}

// Replica is one container of a bundle together with its associated resources.
type Replica struct {
	Number     int
	Address    string    // "" without ip-range-start
	Container  *Resource // the docker or podman resource
	IP         *Resource // nil without an address
	Connection *Resource // nil if the bundle has no primitive
	Inner      *Resource // instance of the bundle's primitive, or nil
	Node       *Node     // guest node inside the container, or nil
}

// enclosingBundle returns r if it is a bundle, otherwise the bundle that contains r, or nil.
func (r *Resource) enclosingBundle() *Resource {
	for ; r != nil; r = r.Parent {
		if r.Kind == Bundle {
			return r
		}
	}
	return nil
}

// InBundle reports whether r is a bundle or part of one.
func (r *Resource) InBundle() bool { return r.enclosingBundle() != nil }

// host returns the node on which the container r is active, or nil. If there are several, it prefers the first one that
// is online and clean.
func (r *Resource) host() *Node {
	if r == nil || len(r.RunningOn) == 0 {
		return nil
	}
	up := slices.IndexFunc(r.RunningOn, func(n *Node) bool { return n.Online && !n.Unclean })
	return r.RunningOn[max(0, up)]
}

// UsesHostAddress reports whether r is the connection to a bundle container that has no address of its own. Its
// parameters are unknown until the container has a node.
func (c *Cluster) UsesHostAddress(r *Resource) bool {
	return r.IsRemoteConnection && r.InBundle() && c.Params(r, nil).Get("addr") == "#uname"
}

// SetHostAddress replaces the placeholder addr="#uname" in v with the name of host. The placeholder is used by the
// connections of bundles that have no IP range.
func SetHostAddress(v option.Values, host *Node) {
	if host != nil && v.Get("addr") == "#uname" {
		v.Set("addr", host.Name)
	}
}
