package model

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

func (u *unpacker) unpackClone(r *Resource) {
	meta := func(def int, names ...string) int {
		for _, name := range names {
			if s, ok := r.Meta.Lookup(name); ok {
				if n, ok := value.Int(s); ok && n >= 0 {
					return int(min(n, Infinity))
				}
			}
		}
		return def
	}
	r.Promotable = value.True(r.Meta.Get("promotable")) || r.XML.Tag == "master"
	if r.Promotable {
		r.PromotedMax = meta(1, "promoted-max", "master-max")
		r.PromotedNodeMax = meta(1, "promoted-node-max", "master-node-max")
	}
	r.CloneNodeMax = meta(1, "clone-node-max")
	r.Unique = value.BoolOr(r.Meta.Get("globally-unique"), r.CloneNodeMax > 1)
	if !r.Unique {
		r.CloneNodeMax = min(r.CloneNodeMax, 1)
	}
	r.CloneMax = meta(max(1, u.KnownNodes()), "clone-max")
	if r.Unique && u.onlyAnonymous(r.XML) {
		r.Unique, r.CloneNodeMax = false, 1
		r.CloneMax = min(r.CloneMax, u.KnownNodes())
	}
	r.CloneMin = meta(0, "clone-min")
	r.Interleave = value.True(r.Meta.Get("interleave"))
	r.Ordered = value.True(r.Meta.Get("ordered"))
	if _, ok := r.Meta.Lookup("resource-stickiness"); !ok {
		r.Meta.Set("resource-stickiness", "1")
	}
	r.Stickiness = ParseScore(r.Meta.Get("resource-stickiness"))
	for i := range u.instancesOf(r) {
		if instance := u.addInstance(r, i); instance != nil && r.CloneMax == 0 {
			markRemoved(instance) // it exists only to receive the history of instances that must stop
		}
	}
}

// Limits on the number of instances created for a clone. A huge clone-max that is meant as "unlimited" must not create
// billions of instances, and the cost of ordering grows with the cube of the number of running instances.
const (
	maxInstances = 1000
	maxRunning   = 300
)

// instancesOf returns the number of instances to create for a clone. That is clone-max, capped by the limits above. The
// cap is never lower than the number of nodes.
func (u *unpacker) instancesOf(r *Resource) int {
	limit := maxInstances
	if r.CloneNodeMax*u.KnownNodes() > maxRunning {
		limit = maxRunning
	}
	if g := r.XML.SelectElement("group"); g != nil {
		limit = maxRunning / max(1, len(g.SelectElements("primitive")))
	}
	return max(1, min(r.CloneMax, max(limit, u.KnownNodes())))
}

// onlyAnonymous reports whether a clone contains a primitive whose class does not support globally unique instances.
// Only OCF and fence agents receive their instance number.
func (u *unpacker) onlyAnonymous(clone *cib.Element) bool {
	for _, e := range clone.ChildElements() {
		switch e.Tag {
		case "group":
			if u.onlyAnonymous(e) {
				return true
			}
		case "primitive":
			class := cib.Value(e, "class")
			if t := u.read.Find(cib.Value(e, "template")); class == "" && t != nil {
				class = cib.Value(t, "class")
			}
			if class != "ocf" && class != "stonith" {
				return true
			}
		}
	}
	return false
}

func (u *unpacker) addInstance(clone *Resource, number int) *Resource {
	for _, e := range clone.XML.ChildElements() {
		if e.Tag == "primitive" || e.Tag == "group" {
			r := u.newResource(e, clone, number)
			clone.Children = append(clone.Children, r)
			return r
		}
	}
	return nil
}
