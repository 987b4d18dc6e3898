// Package health decides what a node's health endpoint tells a load balancer. It does no I/O.
//
// The configuration defines an Endpoint for each resource that has the meta attribute health-port. A node's State
// follows the operations that the node runs, so a role never comes from a CIB that may be out of date. The CIB can
// only exclude a database's standby; see Databases. The DC's controller announces each planned stop as a Drain, and
// delays the stop by the endpoint's drain time.
//
// Package healthd serves the endpoints.
package health

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// Part is a primitive that a cluster node runs, either itself or through its connection to a bundle node.
type Part struct {
	Guest     string // name of the bundle node, or "" for the cluster node itself
	Primitive string // ID without an instance number
}

// Instance is one copy of a resource. It is started on a node if all its parts are.
type Instance struct {
	// Service holds the parts that determine the role: a primitive, or the members of a group.
	Service []Part
	// Support holds the container, the IP address and the connection of a bundle's replica.
	Support []Part
}

// Endpoint is a resource whose state the nodes publish.
type Endpoint struct {
	Resource string
	Port     int
	// DrainTime is at most half of shutdown-escalation, so that a node that shuts down has time left for the stops.
	DrainTime  time.Duration
	Promotable bool
	// Managed is false if the cluster manages none of the resource's primitives, so that no other node takes over.
	Managed bool
	// Instances has an element for each replica of a bundle, and one element for any other resource.
	Instances []Instance
}

// Parts returns the parts of all instances.
func (e Endpoint) Parts() (parts []Part) {
	for _, instance := range e.Instances {
		parts = append(append(parts, instance.Service...), instance.Support...)
	}
	return parts
}

// Mentions reports whether the resources or their defaults contain a meta attribute. It is much faster than building
// the model for Endpoints.
func Mentions(doc *cib.Document, attribute string) bool {
	return cib.ContainsPair(doc.Find("resources"), attribute) || cib.ContainsPair(doc.Find("rsc_defaults"), attribute)
}

// Endpoints returns an endpoint for each configured resource that has or inherits a valid health-port.
func Endpoints(c *model.Cluster) (endpoints []Endpoint) {
	var add func(r *model.Resource, bundle *model.Resource)
	add = func(r, bundle *model.Resource) {
		if port, ok := option.ParseHealthPort(r.Meta.Get(option.HealthPort)); ok && !r.Removed && !r.IsFenceDevice {
			e := newEndpoint(r, bundle, port)
			e.DrainTime = min(e.DrainTime, c.Config.MaxDrainTime())
			endpoints = append(endpoints, e)
		}
		switch {
		case r.Kind == model.Group:
			for _, member := range r.Children {
				add(member, nil)
			}
		case r.Kind == model.Clone && len(r.Children) > 0:
			add(r.Children[0], nil)
		case r.Kind == model.Bundle && r.InnerClone != nil && len(r.InnerClone.Children) > 0:
			add(r.InnerClone.Children[0], r)
		}
	}
	for _, r := range c.Resources {
		add(r, nil)
	}
	return endpoints
}

// LongestDrain returns the longest time for which a drain can delay a planned stop or demotion. No action is in flight
// during a drain, so a timeout for progress must allow for it.
func LongestDrain(c *model.Cluster) (longest time.Duration) {
	for _, e := range Endpoints(c) {
		longest = max(longest, e.DrainTime)
	}
	return longest
}

// newEndpoint returns the endpoint of r. bundle is the bundle that contains r, or nil.
func newEndpoint(r, bundle *model.Resource, port int) Endpoint {
	e := Endpoint{Resource: r.ConfiguredID(), Port: port, DrainTime: r.Meta.Duration(option.HealthDrainTime),
		Promotable: r.Promotable}
	members := primitives(r)
	e.Managed = slices.ContainsFunc(members, func(p *model.Resource) bool {
		return p.Meta.Flag("is-managed") && !p.Meta.Flag("maintenance")
	})
	if r.Kind == model.Bundle {
		bundle = r
	}
	if bundle == nil {
		e.Instances = []Instance{{Service: localParts(members...)}}
		return e
	}
	e.Promotable = bundle.InnerClone != nil && bundle.InnerClone.Promotable
	for _, replica := range bundle.Replicas {
		e.Instances = append(e.Instances, replicaInstance(replica))
	}
	return e
}

func replicaInstance(r *model.Replica) Instance {
	if r.Inner == nil {
		return Instance{Service: localParts(r.Container), Support: localParts(r.IP)}
	}
	return Instance{Service: []Part{{Guest: r.Node.ID, Primitive: r.Inner.ConfiguredID()}},
		Support: localParts(r.Container, r.IP, r.Connection)}
}

// primitives returns the primitives that make up r. Of a clone, it considers one instance.
func primitives(r *model.Resource) (found []*model.Resource) {
	children := r.Children
	switch r.Kind {
	case model.Primitive:
		return []*model.Resource{r}
	case model.Clone:
		children = children[:min(1, len(children))]
	}
	for _, child := range children {
		found = append(found, primitives(child)...)
	}
	return found
}

// localParts returns the parts for the resources that are not nil.
func localParts(resources ...*model.Resource) (parts []Part) {
	for _, r := range resources {
		if r != nil {
			parts = append(parts, Part{Primitive: r.ConfiguredID()})
		}
	}
	return parts
}
