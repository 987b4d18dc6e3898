package service

import (
	"cmp"
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/engine/sched"
)

const (
	// address contains the traits of the resources through which clients reach a service.
	address = trait.Network | trait.OutlastsLease
	// auxiliary contains the traits of the resources that a service needs, but that do not give it its name.
	auxiliary = address | trait.Storage | trait.ReplicatedDevice
)

// definition is a set of resources that clients use together.
type definition struct {
	name  string
	parts []part // in the order of the configuration
}

// part is a primitive with all its instances, or the containers of a bundle that has no primitive. It is never empty.
type part struct {
	id        string
	instances []*model.Resource
}

func (p part) has(traits trait.Set) bool { return p.instances[0].Has(traits) }

func (p part) isEnabled() bool {
	return slices.ContainsFunc(p.instances, func(r *model.Resource) bool { return r.TargetRole != model.RoleStopped })
}

// outermost returns the top-level resource that contains r. Unlike Resource.Top, it can return a bundle.
func outermost(r *model.Resource) *model.Resource {
	for r.Parent != nil {
		r = r.Parent
	}
	return r
}

// partID returns the ID of the part that r is an instance of. It returns "" if r has no clients.
func partID(r *model.Resource) string {
	switch top := outermost(r); {
	case r.Kind != model.Primitive, r.Removed, r.IsFenceDevice, r.IsRemoteConnection, r.IsCheck(), r.Has(trait.Support) && !r.Has(address):
		return ""
	case top.Replicas == nil, r.Top() == top.InnerClone:
		return r.ConfiguredID()
	case top.InnerClone == nil && slices.ContainsFunc(top.Replicas, func(k *model.Replica) bool { return k.Container == r }):
		return top.ID
	}
	return ""
}

// partsOf returns the parts of a cluster in the order of the configuration, and their positions by ID.
func partsOf(c *model.Cluster) (parts []part, positions map[string]int) {
	positions = map[string]int{}
	for _, r := range c.All {
		id := partID(r)
		if id == "" {
			continue
		}
		if _, seen := positions[id]; !seen {
			positions[id], parts = len(parts), append(parts, part{id: id})
		}
		parts[positions[id]].instances = append(parts[positions[id]].instances, r)
	}
	return parts, positions
}

// define returns the services of a cluster, in the order of the configuration.
func define(c *model.Cluster) (services []definition) {
	parts, _ := partsOf(c)
	sets, positions := joinColocated(c, parts), map[*model.Resource]int{}
	for _, p := range parts {
		root := sets.root(outermost(p.instances[0]))
		if _, seen := positions[root]; !seen {
			positions[root], services = len(services), append(services, definition{})
		}
		services[positions[root]].parts = append(services[positions[root]].parts, p)
	}
	for i := range services {
		services[i].name = nameOf(services[i].mainPart())
	}
	return services
}

// mainPart returns the part that clients care about most.
func (d definition) mainPart() part {
	isMain := func(p part) bool { return !p.has(auxiliary) }
	return d.parts[max(0, slices.IndexFunc(d.parts, isMain))]
}

// nameOf returns the ID of the bundle or the group that contains p, or else the ID of p.
func nameOf(p part) string {
	r := p.instances[0]
	if top := outermost(r); top.Replicas != nil {
		return top.ID
	}
	if r.Parent != nil && r.Parent.Kind == model.Group {
		return r.Parent.ConfiguredID()
	}
	return p.id
}

// partition is a union-find structure of top-level resources.
type partition map[*model.Resource]*model.Resource

func (p partition) root(r *model.Resource) *model.Resource {
	for p[r] != nil {
		p[r] = cmp.Or(p[p[r]], p[r]) // halves the path
		r = p[r]
	}
	return r
}

func (p partition) join(a, b *model.Resource) {
	if a, b = p.root(a), p.root(b); a != b {
		p[a] = b
	}
}

// joinColocated returns the sets of top-level resources that must run together.
//
// A resource that runs on one node is not joined with a clone, such as a cluster file system, because unrelated services can share
// that clone. The exceptions are the promoted role, and addresses that lead to nothing but the clone.
func joinColocated(c *model.Cluster, parts []part) partition {
	hasParts, isMoreThanAddress := map[*model.Resource]bool{}, map[*model.Resource]bool{}
	isHealthCheck := map[string]bool{} // by the ID of the check
	for _, p := range parts {
		hasParts[outermost(p.instances[0])], isHealthCheck[p.instances[0].HealthCheck()] = true, true
	}
	sets, colocations := partition{}, sched.ReadColocations(c)
	var withClones [][2]*model.Resource // the single resource, and the clone
	for _, r := range c.All {
		for _, k := range colocations.With(r) {
			a, b := outermost(k.Dependent), outermost(k.Primary)
			isSingleA, isSingleB := isSingle(a, k.DependentRole), isSingle(b, k.PrimaryRole)
			switch {
			case k.Score < model.Infinity, k.Attribute != "#uname", !hasParts[a], !hasParts[b]:
			case k.DependentRole == model.RoleUnpromoted, k.PrimaryRole == model.RoleUnpromoted: // an address for reading can fail alone
			case isSingleA == isSingleB:
				sets.join(a, b)
			case isSingleA:
				withClones = append(withClones, [2]*model.Resource{a, b})
			}
		}
	}
	for _, p := range parts {
		if !p.has(address) {
			isMoreThanAddress[sets.root(outermost(p.instances[0]))] = true
		}
	}
	withClones = slices.DeleteFunc(withClones, func(pair [2]*model.Resource) bool { return isMoreThanAddress[sets.root(pair[0])] })
	for _, pair := range withClones {
		// Addresses that follow different checks lead to different applications, which only share this clone.
		check := pair[0].Meta.Get(option.FollowCheck)
		isRival := func(other [2]*model.Resource) bool {
			otherCheck := other[0].Meta.Get(option.FollowCheck)
			return other[1] == pair[1] && otherCheck != "" && otherCheck != check
		}
		if check == "" || !isHealthCheck[check] || !slices.ContainsFunc(withClones, isRival) {
			sets.join(pair[0], pair[1])
		}
	}
	return sets
}

// isSingle reports whether a top-level resource has the given role on only one node.
func isSingle(top *model.Resource, role model.Role) bool {
	return top.Kind == model.Primitive || top.Kind == model.Group || role == model.RolePromoted
}

// requiredParts returns the parts without which clients cannot use the service. It returns nil if the administrator has disabled all
// of its main parts, or all of its addresses.
func (d definition) requiredParts() []part {
	enabled := slices.DeleteFunc(slices.Clone(d.parts), func(p part) bool { return !p.isEnabled() })
	for _, matches := range []func(part) bool{
		func(p part) bool { return !p.has(auxiliary) }, func(p part) bool { return p.has(address) }, func(part) bool { return true },
	} {
		if slices.ContainsFunc(d.parts, matches) && !slices.ContainsFunc(enabled, matches) {
			return nil
		}
	}
	return enabled
}

// addresses returns the virtual IPs among parts.
func addresses(c *model.Cluster, parts []part) (list []string) {
	for _, p := range parts {
		if r := p.instances[0]; p.has(trait.VirtualIP) {
			if ip := c.Params(r, nil).Get(r.Agent().Details().AddressParameter); ip != "" && !slices.Contains(list, ip) {
				list = append(list, ip)
			}
		}
	}
	return list
}
