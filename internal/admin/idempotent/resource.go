package idempotent

import (
	"slices"

	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/value"
)

// MissingFromGroup returns the resources in ids that still have to be added to a group. It
// returns all of ids if the group has members in another order, so that adding them reports the conflict.
func MissingFromGroup(doc *cib.Document, ids []string, at resource.GroupPosition) []string {
	members := memberIDs(cib.FindResource(doc, at.Group, "group"))
	if at.Adjacent == "" {
		present := slices.DeleteFunc(members, func(id string) bool { return !slices.Contains(ids, id) })
		if slices.Equal(present, ids[:min(len(present), len(ids))]) {
			return ids[len(present):]
		}
		return ids
	}
	adjacent := slices.Index(members, at.Adjacent)
	first := adjacent - len(ids)
	if at.After {
		first = adjacent + 1
	}
	if adjacent >= 0 && first >= 0 && first+len(ids) <= len(members) && slices.Equal(members[first:first+len(ids)], ids) {
		return nil
	}
	return ids
}

// memberIDs returns the IDs of the primitives in an element, in order. e may be nil.
func memberIDs(e *cib.Element) (ids []string) {
	if e == nil {
		return nil
	}
	for _, member := range cib.Primitives(e) {
		ids = append(ids, cib.ID(member))
	}
	return ids
}

// sameMemberOrder reports whether each group in wanted has the same members in the same order in doc.
func sameMemberOrder(doc, wanted *cib.Document) bool {
	return !slices.ContainsFunc(wanted.Configuration().FindElements("./resources//group"), func(group *cib.Element) bool {
		return !slices.Equal(memberIDs(group), memberIDs(cib.FindResource(doc, cib.ID(group), "group")))
	})
}

// IsClonedAs reports whether a resource is already in a clone with the given settings. Meta attributes that were added
// later are ignored, except for promotable.
func IsClonedAs(doc *cib.Document, id string, wanted resource.Clone) bool {
	r := cib.FindResource(doc, id)
	if r == nil || !cib.IsClone(r.Parent()) || wanted.ID != "" && wanted.ID != cib.ID(r.Parent()) {
		return false
	}
	meta := map[string]string{}
	for _, set := range r.Parent().SelectElements("meta_attributes") {
		for _, pair := range cib.Pairs(set) {
			meta[cib.Name(pair)] = cib.PairValue(pair)
		}
	}
	promotable, _ := wanted.Meta.Get("promotable")
	if (wanted.Promotable || value.True(promotable)) != (r.Parent().Tag == "master" || value.True(meta["promotable"])) {
		return false
	}
	return !slices.ContainsFunc(wanted.Meta, func(p edit.Pair) bool { return p.Name != "promotable" && meta[p.Name] != p.Value })
}
