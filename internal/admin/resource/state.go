package resource

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/value"
)

// selectable lists the element types that enable, disable, manage and unmanage accept. A tag selects the resources in
// it.
var selectable = []string{"primitive", "group", "clone", "master", "bundle", "tag"}

// SelectResources returns the resources with the given IDs, with tags expanded. It returns the resources that it found
// even if others are missing, because pcs still prints its warnings about them.
func SelectResources(doc *cib.Document, ids []string) ([]*cib.Element, report.List) {
	var found []*cib.Element
	var out report.List
	for _, id := range ids {
		e, missing := edit.LookUp(doc, id, selectable...)
		switch {
		case missing != nil:
			out = append(out, missing...)
		case e.Tag == "tag":
			for _, ref := range e.SelectElements("obj_ref") {
				if r := cib.FindResource(doc, cib.ID(ref)); r != nil {
					found = append(found, r)
				}
			}
		default:
			found = append(found, e)
		}
	}
	return found, out
}

// ExpandTags returns the given resource IDs with each tag replaced by the resources in it. Unknown IDs are dropped.
func ExpandTags(doc *cib.Document, ids []string) []string {
	found, _ := SelectResources(doc, ids)
	var all []string
	for _, e := range found {
		all = append(all, cib.ID(e))
	}
	return all
}

// WithMembers returns the IDs of the given resources and all their descendants, in CIB order.
func WithMembers(doc *cib.Document, ids []string) []string {
	var all []string
	for _, e := range cib.Resources(doc) {
		for p := e; p != nil; p = parentResource(p) {
			if slices.Contains(ids, cib.ID(p)) {
				all = append(all, cib.ID(e))
				break
			}
		}
	}
	return all
}

// parentResource returns the group, clone or bundle that directly contains e, or nil.
func parentResource(e *cib.Element) *cib.Element {
	if p := e.Parent(); cib.IsResource(p) {
		return p
	}
	return nil
}

// innerResource returns the resource inside a clone or bundle. It returns nil for an empty bundle and for other kinds
// of resources.
func innerResource(e *cib.Element) *cib.Element {
	if !cib.IsClone(e) && e.Tag != "bundle" {
		return nil
	}
	for _, c := range e.ChildElements() {
		if cib.IsResource(c) {
			return c
		}
	}
	return nil
}

// Disable sets the target-role of the resources to Stopped.
func Disable(doc *cib.Document, ids []string) report.List {
	defer stopmark.Hide(doc)() // the setting must outlast a deletion that fails
	found, out := SelectResources(doc, ids)
	idSet := edit.NewIDs(doc)
	for _, e := range found {
		out = append(out, unmanagedHint(doc, e, out)...)
		MarkStopped(idSet, e)
	}
	return out
}

// unmanagedHint warns if e contains an unmanaged primitive, on which target-role has no effect. It returns nil if
// existing already contains the warning.
func unmanagedHint(doc *cib.Document, e *cib.Element, existing report.List) report.List {
	hint := report.NewWarning("RESOURCE_IS_UNMANAGED", fmt.Sprintf("'%s' is unmanaged", cib.ID(e))).
		With(report.Payload{"resource_id": cib.ID(e)})
	if !slices.ContainsFunc(cib.Primitives(e), func(p *cib.Element) bool { return !managed(doc, p) }) || slices.Contains(existing, hint) {
		return nil
	}
	return report.List{hint}
}

// managed reports whether the cluster manages the primitive p.
func managed(doc *cib.Document, p *cib.Element) bool {
	return !option.Read(doc, 0).Flag("maintenance-mode") && option.NewReader(doc).Managed(p)
}

// Enable removes target-role from the resources. It also removes it from a clone or bundle that directly
// contains one of them, and from the resource inside a named clone or bundle.
func Enable(doc *cib.Document, ids []string) report.List {
	defer stopmark.Hide(doc)()
	found, out := SelectResources(doc, ids)
	idSet := edit.NewIDs(doc)
	for _, e := range found {
		all := []*cib.Element{e, innerResource(e)}
		if p := parentResource(e); p != nil && p.Tag != "group" {
			all = append(all, p)
		}
		for _, r := range all {
			if r != nil {
				out = append(out, unmanagedHint(doc, r, out)...)
			}
			dropMetaPair(idSet, r, "target-role")
		}
	}
	return out
}

// dropMetaPair removes a meta attribute from all sets of a resource.
func dropMetaPair(b *edit.IDs, e *cib.Element, name string) {
	if e == nil {
		return
	}
	for _, set := range e.SelectElements("meta_attributes") {
		b.SetNvpair(set, edit.Pair{Name: name})
	}
}

// Unmanage sets is-managed=false on the resources. The attribute is set on the primitives, so that one of them
// can later be managed again without the rest of its group. It is also set on bundles. If monitors is true, the monitor
// operations are disabled too.
func Unmanage(doc *cib.Document, ids []string, monitors bool) report.List {
	found, out := SelectResources(doc, ids)
	idSet := edit.NewIDs(doc)
	for _, e := range found {
		for _, r := range Unmanageable(e) {
			idSet.MarkNvset(r, "meta_attributes", edit.Pairs{{Name: "is-managed", Value: "false"}})
		}
		if monitors {
			for _, p := range cib.Primitives(e) {
				for _, op := range monitorsOf(p) {
					op.CreateAttr("enabled", "false")
				}
			}
		}
	}
	return out
}

// Unmanageable returns the resources on which is-managed=false must be set to unmanage e.
func Unmanageable(e *cib.Element) []*cib.Element {
	if e.Tag == "bundle" {
		return append(cib.Primitives(e), e)
	}
	return cib.Primitives(e)
}

// Manage removes is-managed from the resources, their ancestors and their descendants. If monitors is true, it
// also enables their monitor operations.
func Manage(doc *cib.Document, ids []string, monitors bool) report.List {
	found, out := SelectResources(doc, ids)
	idSet := edit.NewIDs(doc)
	for _, e := range found {
		for _, r := range withRelatives(e) {
			dropMetaPair(idSet, r, "is-managed")
		}
		for _, p := range cib.Primitives(e) {
			if monitors {
				for _, op := range monitorsOf(p) {
					op.RemoveAttr("enabled")
				}
			}
		}
	}
	slices.SortStableFunc(found, func(a, b *cib.Element) int { return strings.Compare(cib.ID(a), cib.ID(b)) })
	for _, e := range found {
		for _, p := range cib.Primitives(e) {
			if ops := monitorsOf(p); len(ops) > 0 && !anyEnabled(ops) {
				out = append(out, report.NewWarning("RESOURCE_MANAGED_NO_MONITOR_ENABLED", fmt.Sprintf(
					"Resource '%s' has no enabled monitor operations. Re-run with '--monitor' to enable them.", cib.ID(p))))
			}
		}
	}
	return out
}

// withRelatives returns e, its ancestors and its descendants.
func withRelatives(e *cib.Element) []*cib.Element {
	all := []*cib.Element{e}
	for p := parentResource(e); p != nil; p = parentResource(p) {
		all = append(all, p)
	}
	var down func(*cib.Element)
	down = func(e *cib.Element) {
		for _, c := range e.ChildElements() {
			if cib.IsResource(c) {
				all = append(all, c)
				down(c)
			}
		}
	}
	down(e)
	return all
}

func monitorsOf(p *cib.Element) []*cib.Element {
	var ops []*cib.Element
	for _, set := range p.SelectElements("operations") {
		for _, op := range set.SelectElements("op") {
			if op.SelectAttrValue("name", "") == "monitor" {
				ops = append(ops, op)
			}
		}
	}
	return ops
}

func anyEnabled(ops []*cib.Element) bool {
	for _, op := range ops {
		if value.True(op.SelectAttrValue("enabled", "true")) {
			return true
		}
	}
	return false
}

// UpdateMeta changes meta attributes of resources; an empty value removes one.
func UpdateMeta(doc *cib.Document, id string, meta edit.Pairs, agents Agents, force bool) report.List {
	e, out := edit.LookUp(doc, id, cib.ResourceTags...)
	if out = append(out, CheckMetaValues(doc, meta)...); out.Failed() {
		return out
	}
	if e.Tag == "clone" { // globally-unique is not checked, because the clone runs whether or not its agent supports it
		if out = append(out, CheckMembersCloneable(meta.Without("globally-unique"), e, agents, force).MarkFatal()...); out.Failed() {
			return out
		}
	}
	switch {
	case cib.IsTag(e, "primitive", "group"):
		out = append(out, checkMeta(meta, cib.IsFenceDevice(e), cib.IsTag(e.Parent(), "bundle"))...)
	case edit.AnyValue(meta):
		out = append(out, MetaNotChecked("bundle", "clone"))
	}
	if e.Tag == "primitive" && changesGuest(e, meta) {
		out = append(out, GuestChange(doc, id, meta, force)...)
	}
	if !out.Failed() {
		edit.NewIDs(doc).ExtendNvset(e, "meta_attributes", meta)
	}
	return out
}

// changesGuest reports whether meta adds, changes or removes the remote-node attribute of e.
func changesGuest(e *cib.Element, meta edit.Pairs) bool {
	node, given := meta.Get("remote-node")
	had, _ := edit.NvsetValue(e, "meta_attributes", "remote-node")
	return given && node != had
}
