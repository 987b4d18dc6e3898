package edit

import (
	"slices"
	"sort"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Removal computes the consequences of deleting elements. It also deletes their members, the parents that would become
// empty, and the elements that cannot exist without them.
type Removal struct {
	doc       *cib.Document
	requested map[*cib.Element]bool // elements that the caller asked to delete
	removed   map[*cib.Element]bool // all elements to delete, including the dependent ones
	// refs are the references to deleted elements that must be removed from the remaining elements.
	refs []reference
}

type reference struct {
	from, to *cib.Element // the remaining element that has the reference, and its deleted target
	cut      *cib.Element // child of from that holds the reference, or nil if there is none
}

// NewRemoval computes the removal of elements from doc. It does not modify doc.
func NewRemoval(doc *cib.Document, elements []*cib.Element) *Removal {
	r := &Removal{doc: doc, requested: map[*cib.Element]bool{}, removed: map[*cib.Element]bool{}}
	for _, e := range elements {
		r.requested[e] = true
	}
	for _, e := range elements {
		r.add(e)
	}
	r.collectReferences()
	return r
}

// add marks e for deletion, together with its members and the elements that depend on it.
func (r *Removal) add(e *cib.Element) {
	if e == nil || r.removed[e] {
		return
	}
	r.removed[e] = true
	for _, c := range e.ChildElements() {
		if cib.IsResource(c) {
			r.add(c)
		}
	}
	switch p := e.Parent(); {
	case cib.IsClone(p):
		r.add(p)
	case cib.IsTag(p, "group") && r.allRemoved(p, "primitive"):
		r.add(p)
	case cib.IsTag(e, "resource_set") && r.allRemoved(p, "resource_set"):
		r.add(p)
	case cib.IsTag(e, "rule") && cib.IsTag(p, "rsc_location") && r.allRemoved(p, "rule"):
		r.add(p)
	}
	if id := cib.ID(e); id != "" {
		r.addReferring(id)
	}
	if node := NodeOf(e); node != "" {
		r.addForNode(node)
	}
	if cib.IsTag(e, "primitive") && cib.AgentName(e) == option.CheckAgent {
		r.addForCheck(cib.ID(e))
	}
}

// addForCheck marks the meta attributes that name a deleted check, and the sets that become empty.
func (r *Removal) addForCheck(id string) {
	for _, e := range cib.Resources(r.doc) {
		for _, pair := range cib.OwnPairs(e, cib.MetaAttributes) {
			switch {
			case cib.Name(pair) != option.FollowCheck && cib.Name(pair) != option.HealthCheck || cib.PairValue(pair) != id:
			case len(pair.Parent().ChildElements()) == 1:
				r.add(pair.Parent())
			default:
				r.add(pair)
			}
		}
	}
}

// addForNode marks the location constraints for a deleted remote or guest node.
func (r *Removal) addForNode(node string) {
	if section := r.doc.Find("constraints"); section != nil {
		for _, c := range section.SelectElements("rsc_location") {
			if c.SelectAttrValue("node", "") == node {
				r.add(c)
			}
		}
	}
}

func (r *Removal) allRemoved(parent *cib.Element, tag string) bool {
	for _, c := range parent.SelectElements(tag) {
		if !r.removed[c] {
			return false
		}
	}
	return true
}

// ConstraintEnds are the constraint attributes that refer to resources.
var ConstraintEnds = []string{"rsc", "with-rsc", "first", "then"}

// addReferring marks the elements that refer to id and cannot exist without it.
func (r *Removal) addReferring(id string) {
	if section := r.doc.Find("constraints"); section != nil {
		for _, c := range section.ChildElements() {
			for _, end := range ConstraintEnds {
				if c.SelectAttrValue(end, "") == id {
					r.add(c)
				}
			}
			for _, set := range c.SelectElements("resource_set") {
				if refersOnlyToRemoved(r, set, "resource_ref") && Refers(set, "resource_ref", id) {
					r.add(set)
				}
			}
		}
	}
	if section := r.doc.Find("tags"); section != nil {
		for _, tag := range section.SelectElements("tag") {
			if refersOnlyToRemoved(r, tag, "obj_ref") && Refers(tag, "obj_ref", id) {
				r.add(tag)
			}
		}
	}
	if section := r.doc.Find("fencing-topology"); section != nil {
		for _, level := range section.SelectElements("fencing-level") {
			if levelHas(level, id) && len(r.remainingDevices(level)) == 0 {
				r.add(level)
			}
		}
	}
	if section := r.doc.Find("acls"); section != nil {
		for _, role := range section.SelectElements("acl_role") {
			for _, p := range role.SelectElements("acl_permission") {
				if p.SelectAttrValue("reference", "") == id {
					r.add(p)
				}
			}
		}
	}
}

// Refers reports whether e has a child with the given tag that refers to id.
func Refers(e *cib.Element, tag, id string) bool {
	return slices.ContainsFunc(e.SelectElements(tag), func(ref *cib.Element) bool { return cib.ID(ref) == id })
}

// isRemoved reports whether the element with the given ID is marked for deletion.
func (r *Removal) isRemoved(id string) bool { return r.RemovedElement(id) != nil }

func refersOnlyToRemoved(r *Removal, e *cib.Element, tag string) bool {
	for _, ref := range e.SelectElements(tag) {
		if !r.isRemoved(cib.ID(ref)) {
			return false
		}
	}
	return true
}

func levelHas(level *cib.Element, id string) bool {
	for _, d := range strings.Split(level.SelectAttrValue("devices", ""), ",") {
		if d == id {
			return true
		}
	}
	return false
}

// remainingDevices returns the devices of a fencing level that are not marked for deletion.
func (r *Removal) remainingDevices(level *cib.Element) []string {
	var rest []string
	for _, d := range strings.Split(level.SelectAttrValue("devices", ""), ",") {
		if !r.isRemoved(d) {
			rest = append(rest, d)
		}
	}
	return rest
}

// collectReferences records the references from remaining elements to deleted ones.
func (r *Removal) collectReferences() {
	for _, e := range r.Sorted(func(*cib.Element) bool { return true }) {
		if p := e.Parent(); cib.IsTag(p, "group", "bundle", "acl_role") && !r.removed[p] || cib.IsTag(e, "resource_set", "rule") && !r.removed[p] {
			r.refs = append(r.refs, reference{from: p, to: e})
		}
	}
	cut := func(holder *cib.Element, tag string) {
		if r.removed[holder] || r.removed[holder.Parent()] {
			return
		}
		for _, ref := range holder.SelectElements(tag) {
			if to := r.RemovedElement(cib.ID(ref)); to != nil {
				r.refs = append(r.refs, reference{from: holder, to: to, cut: ref})
			}
		}
	}
	if section := r.doc.Find("constraints"); section != nil {
		for _, c := range section.ChildElements() {
			for _, set := range c.SelectElements("resource_set") {
				cut(set, "resource_ref")
			}
		}
	}
	if section := r.doc.Find("tags"); section != nil {
		for _, tag := range section.SelectElements("tag") {
			cut(tag, "obj_ref")
		}
	}
	if section := r.doc.Find("fencing-topology"); section != nil {
		for _, level := range section.SelectElements("fencing-level") {
			for _, d := range strings.Split(level.SelectAttrValue("devices", ""), ",") {
				if to := r.RemovedElement(d); to != nil && !r.removed[level] {
					r.refs = append(r.refs, reference{from: level, to: to})
				}
			}
		}
	}
}

// RemovedElement returns the element with the given ID if it is marked for deletion, and nil otherwise.
func (r *Removal) RemovedElement(id string) *cib.Element {
	for e := range r.removed {
		if cib.ID(e) == id {
			return e
		}
	}
	return nil
}

// Sorted returns the elements that are marked for deletion and satisfy want, sorted by ID.
func (r *Removal) Sorted(want func(*cib.Element) bool) []*cib.Element {
	var list []*cib.Element
	for e := range r.removed {
		if want(e) {
			list = append(list, e)
		}
	}
	sort.Slice(list, func(i, j int) bool { return cib.ID(list[i]) < cib.ID(list[j]) })
	return list
}

// Apply deletes the marked elements and the references to them.
func (r *Removal) Apply() {
	for _, ref := range r.refs {
		if ref.cut != nil {
			ref.from.RemoveChild(ref.cut)
		}
		if ref.from.Tag == "fencing-level" {
			ref.from.CreateAttr("devices", strings.Join(r.remainingDevices(ref.from), ","))
		}
	}
	for e := range r.removed {
		if p := e.Parent(); p != nil {
			p.RemoveChild(e)
		}
	}
}

// reportDependents returns the report that lists the dependent elements that are also deleted.
func reportDependents(extra []*cib.Element) report.List {
	if len(extra) == 0 {
		return nil
	}
	return report.List{report.NewInfo("CIB_REMOVE_DEPENDANT_ELEMENTS",
		"Removing dependant "+report.Plural(len(extra), "element")+":\n"+strings.Join(kindLines(extra, "  "), "\n"))}
}

// Dependents returns reports that list the elements deleted in addition to the requested ones, and the references
// removed from the remaining elements.
func (r *Removal) Dependents() report.List {
	var out report.List
	extra := r.Sorted(func(e *cib.Element) bool { return !r.requested[e] })
	out = append(out, reportDependents(extra)...)
	byRemoved := map[*cib.Element][]*cib.Element{}
	for _, ref := range r.refs {
		byRemoved[ref.to] = append(byRemoved[ref.to], ref.from)
	}
	var heads []*cib.Element
	for to := range byRemoved {
		heads = append(heads, to)
	}
	sort.Slice(heads, func(i, j int) bool {
		a, b := kindTitle(heads[i].Tag), kindTitle(heads[j].Tag)
		return a < b || a == b && cib.ID(heads[i]) < cib.ID(heads[j])
	})
	var lines []string
	for _, to := range heads {
		lines = append(lines, "  "+kindTitle(to.Tag)+" '"+cib.ID(to)+"' from:")
		lines = append(lines, kindLines(byRemoved[to], "    ")...)
	}
	if lines != nil {
		out = append(out, report.NewInfo("CIB_REMOVE_REFERENCES", "Removing references:\n"+strings.Join(lines, "\n")))
	}
	return out
}

func kindTitle(tag string) string { return Capitalized(TagName(tag)) }

// RemoveAll deletes elements and everything that depends on them. It returns the reports from Dependents.
func RemoveAll(doc *cib.Document, elements []*cib.Element) report.List {
	r := NewRemoval(doc, elements)
	out := r.Dependents()
	r.Apply()
	return out
}

// kindLines returns one line per kind of element, such as "Groups: 'a', 'b'".
func kindLines(elements []*cib.Element, indent string) []string {
	byKind := map[string][]string{}
	for _, e := range elements {
		byKind[kindTitle(e.Tag)] = append(byKind[kindTitle(e.Tag)], cib.ID(e))
	}
	var lines []string
	for k, ids := range byKind {
		if !strings.HasSuffix(k, "s") { // "Options" is a plural already
			k = report.Plural(len(ids), k)
		}
		lines = append(lines, indent+k+": "+QuoteSorted(ids))
	}
	slices.Sort(lines)
	return lines
}
