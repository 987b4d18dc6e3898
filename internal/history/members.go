package history

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Placement is a primitive on a node. Node is empty if the primitive is stopped.
type Placement struct{ Resource, Node string }

// WithMembers returns ids together with the IDs of everything that they contain. The history records actions by
// primitive, so a filter for a group, clone, bundle or tag needs these IDs. doc may be nil.
func WithMembers(doc *cib.Document, ids []string) []string {
	all := slices.Clone(ids)
	for _, r := range resourcesWithin(doc, ids) {
		all = append(all, r.ConfiguredID())
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Placements returns the (primitive, node) pairs whose history shows when a resource entered its current state. For a
// group, it uses the last member, which starts last. It returns the active placements or, if there are none, the
// stopped ones.
func Placements(doc *cib.Document, id string) []Placement {
	var active, stopped []Placement
	members := slices.DeleteFunc(resourcesWithin(doc, []string{id}), func(r *model.Resource) bool { return r.Kind != model.Primitive })
	for i, r := range members {
		name := r.ConfiguredID()
		if r.Unique {
			name = r.ID
		}
		if next := members[min(i+1, len(members)-1)]; next != r && r.Parent != nil && r.Parent.Kind == model.Group &&
			next.Parent == r.Parent && len(next.RunningOn) >= len(r.RunningOn) {
			continue
		}
		for _, n := range r.RunningOn {
			active = append(active, Placement{name, n.Name})
		}
		if p := (Placement{Resource: name}); !slices.Contains(stopped, p) {
			stopped = append(stopped, p)
		}
	}
	if active != nil {
		return active
	}
	return stopped
}

// resourcesWithin returns the resources that have one of the IDs, belong to such a resource, or have such a tag.
func resourcesWithin(doc *cib.Document, ids []string) []*model.Resource {
	if doc == nil || len(ids) == 0 {
		return nil
	}
	c, err := model.Unpack(doc.Copy(), 0) // the time affects only rules, and not what a resource contains
	if err != nil {
		return nil
	}
	wanted := slices.Clone(ids)
	for _, id := range ids {
		if tag := cib.ByID(doc, id); cib.IsTag(tag, "tag") {
			wanted = append(wanted, cib.TagMembers(tag)...)
		}
	}
	return slices.DeleteFunc(slices.Clone(c.All), func(r *model.Resource) bool {
		for ; r != nil; r = r.Parent {
			if slices.Contains(wanted, r.ID) || slices.Contains(wanted, r.ConfiguredID()) {
				return false
			}
		}
		return true
	})
}
