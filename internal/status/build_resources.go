package status

import (
	"cmp"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

func (b *builder) resource(r *model.Resource, parent *Resource) *Resource {
	v := &Resource{
		ID: displayID(r), Instance: r.ID, Defined: definedID(r), Class: r.Class, Provider: r.Provider, Type: r.Type, Parent: parent,
		Kind:       map[model.Kind]Kind{model.Group: Group, model.Clone: Clone, model.Bundle: Bundle}[r.Kind],
		Role:       r.Role.String(),
		TargetRole: r.Meta.Get("target-role"),
		Pending:    pendingText(r),
		Implicit:   strings.EqualFold(r.Meta.Get("internal_rsc"), "true"),
		Orphan:     r.Removed, Managed: r.Managed, Maintenance: r.Maintenance, Blocked: r.Blocked,
		Failed: r.Failed, FailureIgnored: r.FailureIgnored,
		Unique: r.Unique && (r.Kind == model.Clone || r.Kind == model.Bundle), Promotable: r.Promotable && r.Kind == model.Clone, Max: r.CloneMax,
	}
	if v.Kind == "" {
		v.Kind = Primitive
	}
	if r.XML != nil {
		v.Description = cib.Description(r.XML)
	}
	if v.Kind == Bundle {
		v.Container, v.Image = cib.BundleContainer(r.XML)
	}
	b.resources[r] = v
	for _, c := range r.Children {
		v.Children = append(v.Children, b.resource(c, v))
	}
	for _, rep := range r.Replicas {
		v.Replicas = append(v.Replicas, Replica{Number: rep.Number, Address: rep.Address,
			IP: b.built(rep.IP), Container: b.built(rep.Container), Remote: b.built(rep.Connection), Inner: b.built(rep.Inner)})
	}
	return v
}

// built returns the already built Resource for r. It returns nil if r is nil.
func (b *builder) built(r *model.Resource) *Resource {
	if r == nil {
		return nil
	}
	return b.resources[r]
}

// displayID returns the ID to display. It includes the instance number only for globally unique clones.
func displayID(r *model.Resource) string {
	if r.Unique {
		return r.ID
	}
	return definedID(r)
}

// definedID returns the resource's ID in the configuration, without an instance number.
func definedID(r *model.Resource) string {
	if r.Number >= 0 {
		return strings.TrimSuffix(r.ID, ":"+strconv.Itoa(r.Number))
	}
	return r.ID
}

// pendingText returns the display text for the resource's pending operation, or "" if there is none.
func pendingText(r *model.Resource) string {
	switch r.PendingTask {
	case "start":
		return "Starting"
	case "stop":
		return "Stopping"
	case "migrate_to", "migrate_from":
		return "Migrating"
	case "promote":
		return "Promoting"
	case "demote":
		return "Demoting"
	}
	if r.Monitoring {
		return "Monitoring"
	}
	return ""
}

// Resource returns the resource with the given ID or instance ID, or nil if there is none.
func (v *View) Resource(id string) *Resource {
	var found *Resource
	for _, top := range v.Top {
		if top.anyInside(func(r *Resource) bool {
			if r.ID == id || r.Instance == id {
				found = r
			}
			return found != nil
		}) {
			return found
		}
	}
	return nil
}

// expectedPingValue returns the value that a ping resource's node attribute has if all hosts are reachable. It returns
// "" for other attributes.
func (b *builder) expectedPingValue(n *model.Node, name string) string {
	for _, r := range n.Active {
		if !r.Has(trait.PingsHosts) || r.XML == nil {
			continue
		}
		values := b.cluster.Params(r, n)
		if r.Agent().NodeAttribute(r.ConfiguredID(), values.Get) != name {
			continue
		}
		factor, _ := strconv.Atoi(cmp.Or(values.Get("multiplier"), "1"))
		return strconv.Itoa(factor * len(strings.Fields(values.Get("host_list"))))
	}
	return ""
}
