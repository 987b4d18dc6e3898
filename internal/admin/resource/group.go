package resource

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AddToGroup moves primitives into a group at the given position. It creates the group if necessary. It can also
// reorder existing members.
func AddToGroup(doc *cib.Document, ids []string, m GroupPosition) report.List {
	group := cib.ByID(doc, m.Group)
	var out report.List
	if m.Adjacent != "" && cib.ByID(doc, m.Adjacent) == nil {
		return report.List{edit.NotFound(m.Adjacent)}
	}
	if group == nil {
		out = edit.CheckID(m.Group, "group name")
	}
	found, more := newMembers(doc, ids, m.Group)
	out = append(out, more...)
	if group != nil && group.Tag != "group" {
		return append(out, edit.WrongKind(m.Group, "group"))
	}
	out = append(out, checkMembers(doc, ids, found, group, m)...)
	out = append(out, checkEmptiedGroups(doc, found, group)...)
	if out.Failed() {
		return out
	}
	moveToGroup(doc, found, group, m)
	return out
}

// repeated returns the values that occur more than once.
func repeated(values []string) []string {
	count := map[string]int{}
	var twice []string
	for _, w := range values {
		if count[w]++; count[w] == 2 {
			twice = append(twice, w)
		}
	}
	return twice
}

// newMembers returns the resources to add to a group, without duplicates, and errors for those that cannot be added.
func newMembers(doc *cib.Document, ids []string, group string) ([]*cib.Element, report.List) {
	var found []*cib.Element
	var out report.List
	for i, id := range ids {
		e := cib.ByID(doc, id)
		switch {
		case slices.Contains(ids[:i], id):
		case e == nil && id == group:
			out = append(out, report.NewError("CANNOT_GROUP_RESOURCE_WRONG_TYPE", kindNotGroupable(id, "group")))
		case e == nil:
			out = append(out, edit.NotFound(id))
		case notGroupable(e) != "":
			out = append(out, report.NewError("CANNOT_GROUP_RESOURCE_WRONG_TYPE", notGroupable(e)))
		default:
			found = append(found, e)
		}
	}
	return found, out
}

// checkMembers validates the list of new members as a whole, and their position in the group.
func checkMembers(doc *cib.Document, ids []string, found []*cib.Element, group *cib.Element, m GroupPosition) report.List {
	var out report.List
	if !slices.ContainsFunc(ids, func(id string) bool { return id == m.Group || cib.ByID(doc, id) != nil }) {
		out = append(out, report.NewError("ADD_REMOVE_ITEMS_NOT_SPECIFIED", fmt.Sprintf(
			"Cannot modify group '%s', no resources to add or remove specified", m.Group)))
	}
	if twice := repeated(ids); twice != nil {
		out = append(out, report.NewError("ADD_REMOVE_ITEMS_DUPLICATION", fmt.Sprintf(
			"Resources to add or remove must be unique, duplicate resources: %s", edit.QuoteSorted(twice))))
	}
	var already []string
	for _, e := range found {
		if group != nil && e.Parent() == group && m.Adjacent == "" {
			already = append(already, cib.ID(e))
		}
	}
	if len(already) > 0 {
		are := "it is"
		if len(already) > 1 {
			are = "they are"
		}
		out = append(out, report.NewError("ADD_REMOVE_CANNOT_ADD_ITEMS_ALREADY_IN_THE_CONTAINER", fmt.Sprintf(
			"Cannot add %s %s, %s already present in group '%s'", report.Plural(len(already), "resource"), edit.QuoteSorted(already), are, m.Group)))
	}
	if m.Adjacent == "" {
		return out
	}
	if adjacent := cib.ByID(doc, m.Adjacent); group == nil || adjacent == nil || adjacent.Parent() != group {
		out = append(out, notInGroup(m.Adjacent, m.Group))
	}
	if slices.Contains(ids, m.Adjacent) {
		out = append(out, adjacentToItself(m.Adjacent))
	}
	return out
}

// notGroupable returns the reason why e cannot be a member of a group, or "" if it can.
func notGroupable(e *cib.Element) string {
	id := cib.ID(e)
	parent := parentResource(e)
	switch {
	case !cib.IsResource(e):
		return fmt.Sprintf("'%s' is not a resource", id)
	case cib.IsFenceDevice(e):
		return kindNotGroupable(id, "stonith")
	case e.Tag != "primitive":
		return kindNotGroupable(id, edit.TagName(e.Tag))
	case parent != nil && parent.Tag != "group":
		return fmt.Sprintf("'%s' cannot be put into a group because its parent '%s' is a %s resource", id, cib.ID(parent), edit.TagName(parent.Tag))
	}
	return ""
}

func kindNotGroupable(id, kind string) string {
	return fmt.Sprintf("'%s' is a %s resource, %s resources cannot be put into a group", id, kind, kind)
}

// checkEmptiedGroups returns an error for each group that the move would leave empty while a constraint or tag refers
// to the group or its clone.
func checkEmptiedGroups(doc *cib.Document, moved []*cib.Element, target *cib.Element) report.List {
	var out report.List
	for _, g := range leftEmpty(moved, target) {
		top := g
		if cib.IsClone(g.Parent()) {
			top = g.Parent()
		}
		// The moved resources continue to exist, so only references to the group or its clone matter.
		if !inConstraintOrTag(doc, cib.ID(g)) && (top == g || !inConstraintOrTag(doc, cib.ID(top))) {
			continue
		}
		var ids []string
		for _, e := range g.SelectElements("primitive") {
			ids = append(ids, cib.ID(e))
		}
		out = append(out, report.NewError("CANNOT_LEAVE_GROUP_EMPTY_AFTER_MOVE", fmt.Sprintf(
			"Unable to move %s %s as it would leave group '%s' empty. Please, use the 'pcs resource ungroup %s' command first.",
			report.Plural(len(ids), "resource"), edit.QuoteSorted(ids), cib.ID(g), cib.ID(g))))
	}
	return out
}

// leftEmpty returns the groups, other than target, that lose all their members in the move.
func leftEmpty(moved []*cib.Element, target *cib.Element) []*cib.Element {
	going := map[*cib.Element]int{}
	var groups []*cib.Element
	for _, e := range moved {
		p := e.Parent()
		if !cib.IsTag(p, "group") || p == target {
			continue
		}
		if going[p]++; going[p] == len(p.SelectElements("primitive")) {
			groups = append(groups, p)
		}
	}
	return groups
}

// inConstraintOrTag reports whether a constraint or tag refers to id.
func inConstraintOrTag(doc *cib.Document, id string) bool {
	if section := doc.Find("constraints"); section != nil {
		for _, c := range section.ChildElements() {
			for _, end := range edit.ConstraintEnds {
				if c.SelectAttrValue(end, "") == id {
					return true
				}
			}
			for _, set := range c.SelectElements("resource_set") {
				if edit.Refers(set, "resource_ref", id) {
					return true
				}
			}
		}
	}
	if section := doc.Find("tags"); section != nil {
		for _, tag := range section.SelectElements("tag") {
			if edit.Refers(tag, "obj_ref", id) {
				return true
			}
		}
	}
	return false
}

func moveToGroup(doc *cib.Document, moved []*cib.Element, group *cib.Element, m GroupPosition) {
	empty := leftEmpty(moved, group)
	if group == nil {
		group = cib.NewElement("group", "id", m.Group)
		doc.Section("resources").AddChild(group)
	}
	for _, e := range moved {
		e.Parent().RemoveChild(e)
	}
	adjacent := cib.ByID(doc, m.Adjacent)
	for _, e := range moved {
		switch {
		case adjacent == nil:
			group.AddChild(e)
		case m.After:
			group.InsertChildAt(adjacent.Index()+1, e)
			adjacent = e
		default:
			group.InsertChildAt(adjacent.Index(), e)
		}
	}
	for _, g := range empty {
		if cib.IsClone(g.Parent()) {
			g = g.Parent()
		}
		g.Parent().RemoveChild(g)
	}
}

// Ungroup moves the named members out of a group, or all members if ids is empty. A group that becomes empty is
// removed, together with the references to it. A clone cannot be empty, so a cloned group can be dissolved only if it
// has a single member, which then replaces the group in the clone.
func Ungroup(doc *cib.Document, groupID string, ids []string) report.List {
	group := cib.FindResource(doc, groupID, "group")
	if group == nil {
		return report.Fatalf("Group '%s' does not exist", groupID)
	}
	members := group.SelectElements("primitive")
	leaving := members
	if len(ids) > 0 {
		leaving = nil
		seen := map[string]bool{}
		for _, id := range ids {
			e := cib.FindResource(doc, id, "primitive")
			if e == nil || e.Parent() != group {
				return report.Fatalf("Resource '%s' does not exist in group '%s'", id, groupID)
			}
			if !seen[id] {
				seen[id] = true
				leaving = append(leaving, e)
			}
		}
	}
	all := len(leaving) == len(members)
	into := group.Parent()
	if cib.IsClone(into) {
		if all && len(members) > 1 {
			return report.Fatalf("Cannot remove all resources from a cloned group")
		}
		if !all {
			into = into.Parent()
		}
	}
	for _, e := range leaving {
		group.RemoveChild(e)
		into.AddChild(e)
	}
	if !all {
		return nil
	}
	return removeWithReferences(doc, group)
}

// removeWithReferences removes an element and everything that refers to it. It returns an info report for each removed
// constraint, starting with the constraints on tags.
func removeWithReferences(doc *cib.Document, e *cib.Element) report.List {
	parent := e.Parent()
	parent.RemoveChild(e) // detach first, so that the removal does not cascade to the parent
	r := edit.NewRemoval(doc, []*cib.Element{e})
	var own, ofTags report.List
	for _, c := range r.Sorted(func(e *cib.Element) bool { return strings.HasPrefix(e.Tag, "rsc_") }) {
		info := report.NewInfo("REMOVING_CONSTRAINT", "Removing Constraint - "+cib.ID(c))
		if namesTag(r, c) {
			ofTags = append(ofTags, info)
		} else {
			own = append(own, info)
		}
	}
	r.Apply()
	return append(ofTags, own...)
}

// namesTag reports whether the constraint c refers to a tag that r removes.
func namesTag(r *edit.Removal, c *cib.Element) bool {
	for _, end := range edit.ConstraintEnds {
		if e := r.RemovedElement(c.SelectAttrValue(end, "")); cib.IsTag(e, "tag") {
			return true
		}
	}
	return false
}
