package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/stopmark"
)

// Reverse undoes a change in doc, which it modifies in place. before and after are the CIBs before and after the
// change.
//
// If the configuration has not changed since, Reverse restores it byte for byte. Otherwise, it reverts the change only
// if no later change conflicts with it. In case of a conflict, doc is not modified, and the error names the conflicting
// change and a remedy for the user. Effects outside the CIB are not considered.
func (h *History) Reverse(doc, before, after *cib.Document, change *Record) error {
	if before == nil || after == nil {
		return fmt.Errorf("%s cannot be undone on this node, which has no saved configuration from that time. Try another node", h.changeName(change))
	}
	// The marks of a deletion belong to the command that is waiting for the stop. An undo neither restores nor removes them.
	changesMarks := !slices.Equal(stopmark.IDs(before), stopmark.IDs(after))
	before, after = stopmark.Without(before), stopmark.Without(after)
	if changesMarks && same(before.Configuration(), after.Configuration()) {
		return nil
	}
	if _, undoneBy := h.laterChanges(change, true); undoneBy != nil {
		return AlreadyUndoneError(h.changeName(change) + " was already undone by " + h.changeName(undoneBy))
	}
	if change.changesOnlyDatabaseRecords() {
		return fmt.Errorf("%s cannot be undone: an old record of a PostgreSQL database could promote a node that lacks commits", h.changeName(change))
	}
	before, after = withoutRecordSet(before), withoutRecordSet(after)
	if stashed := redact.StashedIn(after); len(stashed) > 0 {
		before = withoutValues(before, stashed)
		if same(before.Configuration(), after.Configuration()) && same(configRoot(before), configRoot(after)) {
			return fmt.Errorf("%s cannot be undone: cibsecret removes its values from the history. "+
				"Use 'cibsecret set' or 'cibsecret unstash'", h.changeName(change))
		}
	}
	next := doc.Copy()
	restoreMarks := stopmark.Hide(next)
	r := reversal{next: next}
	r.attributes(root, next.Root(), configRoot(after), configRoot(before))
	r.element(root+"/configuration", next.Configuration(), after.Configuration(), before.Configuration())
	if len(r.conflicts) == 0 {
		r.checkReferences(next, doc, before)
	}
	if len(r.conflicts) > 0 {
		return h.conflictError(change, r)
	}
	restoreMarks()
	replaceConfiguration(doc, next)
	return nil
}

// withoutValues returns a copy of an earlier CIB in which the given parameters are stashed. The saved CIBs are scrubbed
// in the same way, but only some time after the stash.
func withoutValues(doc *cib.Document, stashed []redact.Stashed) *cib.Document {
	doc = doc.Copy()
	for _, p := range stashed {
		if pair := cib.ByID(doc, p.PairID); pair != nil && cib.Name(pair) == p.Name && cib.PairValue(pair) != "" {
			pair.CreateAttr("value", redact.StashedValue)
		}
	}
	return doc
}

// AlreadyUndoneError is the error for a change that has already been undone.
type AlreadyUndoneError string

func (u AlreadyUndoneError) Error() string { return string(u) }

// replaceConfiguration replaces the configuration and root attributes of doc with those of next.
func replaceConfiguration(doc, next *cib.Document) {
	doc.Root().Attr = next.Root().Attr
	old := doc.Configuration()
	at := old.Index()
	doc.Root().RemoveChildAt(at)
	doc.Root().InsertChildAt(at, next.Configuration())
}

// conflict is an element or attribute that was modified after the change that is being undone.
type conflict struct {
	path     string // the element's path
	name     string // the attribute's name; empty if the conflict concerns the whole element
	gone     bool   // the element no longer exists
	restored bool   // it already has the value from before the change
	// uses is the ID that the element would refer to after the undo, although that ID no longer exists. If duplicate is
	// true, uses is instead an ID that the undo would duplicate.
	uses      string
	duplicate bool
}

// reversal holds the state of one call to Reverse.
type reversal struct {
	next        *cib.Document // the resulting CIB
	conflicts   []conflict
	revertedAny bool // whether anything was reverted
}

func (r *reversal) addConflict(c conflict) { r.conflicts = append(r.conflicts, c) }

// element reverts the changes to one element. from is the element after the change, and to is the element before it.
// The difference between the two is applied to current, the element in the present CIB.
func (r *reversal) element(path string, current, from, to *cib.Element) {
	switch {
	case same(from, to):
		return
	case same(current, from):
		overwriteElement(current, to)
		r.revertedAny = true
		return
	}
	r.attributes(path, current, from, to)
	r.children(path, current, from, to)
}

func overwriteElement(e, like *cib.Element) {
	e.Attr = slices.Clone(like.Attr)
	for len(e.Child) > 0 {
		e.RemoveChildAt(len(e.Child) - 1)
	}
	for _, t := range slices.Clone(like.Copy().Child) {
		e.AddChild(t)
	}
}

func (r *reversal) attributes(path string, current, from, to *cib.Element) {
	value := func(e *cib.Element, name string) string {
		if a := e.SelectAttr(name); a != nil {
			return "=" + a.Value
		}
		return ""
	}
	names := slices.Clone(to.Attr)
	for _, a := range from.Attr {
		if to.SelectAttr(a.FullKey()) == nil {
			names = append(names, a)
		}
	}
	for _, a := range names {
		name := a.FullKey()
		newValue, oldValue, currentValue := value(from, name), value(to, name), value(current, name)
		switch {
		case newValue == oldValue:
		case currentValue != newValue:
			r.addConflict(conflict{path: path, name: name, restored: currentValue == oldValue})
			continue
		case oldValue == "":
			current.RemoveAttr(name)
		case currentValue == "":
			insertAttr(current, to, a)
		default:
			current.CreateAttr(name, oldValue[1:])
		}
		r.revertedAny = r.revertedAny || newValue != oldValue
	}
}

// insertAttr adds attribute a to e, at the same relative position that a has in the reference element, like.
func insertAttr(e, like *cib.Element, a cib.Attr) {
	at := 0
	for _, b := range like.Attr {
		if b.FullKey() == a.FullKey() {
			break
		}
		if i := slices.IndexFunc(e.Attr, func(x cib.Attr) bool { return x.FullKey() == b.FullKey() }); i >= 0 {
			at = i + 1
		}
	}
	e.CreateAttr(a.FullKey(), a.Value) // appends the attribute at the end
	last := e.Attr[len(e.Attr)-1]
	e.Attr = slices.Insert(e.Attr[:len(e.Attr)-1], at, last)
}

// containerTags lists the elements that only contain other elements. If the change created a container, undoing the
// change keeps anything that was added to the container later.
var containerTags = []string{"configuration", "crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults", "tags", "acls", "alerts",
	"fencing-topology", "operations", cib.InstanceAttributes, cib.MetaAttributes, cib.Utilization, cib.PropertySet}

// requiredContainers lists the containers that every configuration has.
var requiredContainers = []string{"configuration", "crm_config", "nodes", "resources", "constraints"}

// emptyCopy returns a copy of an element without its children.
func emptyCopy(e *cib.Element) *cib.Element {
	empty := cib.NewElement(e.FullTag())
	empty.Attr = slices.Clone(e.Attr)
	return empty
}

func (r *reversal) children(path string, current, from, to *cib.Element) {
	currentChildren, fromChildren, toChildren := keyed(current), keyed(from), keyed(to)
	if currentChildren == nil || fromChildren == nil || toChildren == nil {
		if !slices.EqualFunc(from.ChildElements(), to.ChildElements(), same) {
			r.addConflict(conflict{path: path})
		}
		return
	}
	for _, k := range fromChildren.order {
		if created, existing := fromChildren.by[k], currentChildren.by[k]; toChildren.by[k] == nil {
			r.removeCreated(path+k.step(), existing, created)
		}
	}
	for _, k := range toChildren.order {
		old, created, existing := toChildren.by[k], fromChildren.by[k], currentChildren.by[k]
		switch {
		case created != nil && existing != nil:
			r.element(path+k.step(), existing, created, old)
			if !same(created, old) && len(existing.Child) == 0 && len(old.Child) > 0 && slices.Contains(containerTags, k.tag) &&
				!slices.Contains(requiredContainers, k.tag) {
				current.RemoveChild(existing) // pcs commands do not leave empty containers either
			}
		case created != nil && !same(created, old) && slices.Contains(containerTags, k.tag):
			// A later change removed the container when it became empty.
			existing = r.insert(current, toChildren.order, k, emptyCopy(created))
			r.element(path+k.step(), existing, created, old)
			if len(existing.Child) == 0 && len(old.Child) > 0 {
				current.RemoveChild(existing)
			}
		case created != nil && !same(created, old):
			r.addConflict(conflict{path: path + k.step(), gone: true})
		case created != nil:
		case existing == nil:
			r.insert(current, toChildren.order, k, old)
			r.revertedAny = true
		case slices.Contains(containerTags, k.tag):
			r.element(path+k.step(), existing, emptyCopy(old), old)
		default:
			r.addConflict(conflict{path: path + k.step(), restored: same(existing, old)})
		}
	}
	if len(displaced(fromChildren.order, toChildren.order)) > 0 {
		r.restoreOrder(path, current, fromChildren.order, toChildren.order)
	}
}

// removeCreated removes an element that the change created.
func (r *reversal) removeCreated(path string, existing, created *cib.Element) {
	switch {
	case existing == nil:
		// If the ID still exists, the element was only moved.
		r.addConflict(conflict{path: path, gone: true, restored: cib.ByID(r.next, cib.ID(created)) == nil})
	case equivalent(existing, created):
		existing.Parent().RemoveChild(existing)
		r.revertedAny = true
	case slices.Contains(containerTags, existing.Tag):
		r.element(path, existing, created, emptyCopy(created))
		if len(existing.Child) == 0 {
			existing.Parent().RemoveChild(existing)
		}
	default:
		r.addConflict(conflict{path: path})
	}
}

// equivalent reports whether two elements are equal, ignoring the order of attributes and of the children of
// containers.
func equivalent(a, b *cib.Element) bool {
	if len(a.Attr) != len(b.Attr) || len(a.ChildElements()) != len(b.ChildElements()) || keyOf(a) != keyOf(b) {
		return false
	}
	for _, x := range a.Attr {
		if y := b.SelectAttr(x.FullKey()); y == nil || y.Value != x.Value {
			return false
		}
	}
	x, y := keyed(a), keyed(b)
	if x == nil || y == nil {
		return same(a, b)
	}
	if !slices.Contains(containerTags, a.Tag) && !slices.Equal(x.order, y.order) {
		return false
	}
	return !slices.ContainsFunc(x.order, func(k key) bool { return y.by[k] == nil || !equivalent(x.by[k], y.by[k]) })
}

// insert adds a copy of e to parent at its former position, and returns the copy. That position is after the nearest
// former predecessor that still exists, or else before the nearest former successor.
func (r *reversal) insert(parent *cib.Element, order []key, k key, e *cib.Element) *cib.Element {
	e = e.Copy()
	place := func(k key) int {
		for i, t := range parent.Child {
			if c, ok := t.(*cib.Element); ok && keyOf(c) == k {
				return i
			}
		}
		return -1
	}
	own := slices.Index(order, k)
	for _, before := range slices.Backward(order[:own]) {
		if at := place(before); at >= 0 {
			parent.InsertChildAt(at+1, e)
			return e
		}
	}
	for _, next := range order[own+1:] {
		if at := place(next); at >= 0 {
			parent.InsertChildAt(at, e)
			return e
		}
	}
	parent.AddChild(e)
	return e
}

// restoreOrder restores the order of children that the change reordered.
func (r *reversal) restoreOrder(path string, current *cib.Element, from, to []key) {
	now := keyed(current)
	known := slices.DeleteFunc(slices.Clone(now.order), func(k key) bool { return !slices.Contains(from, k) || !slices.Contains(to, k) })
	if moved := displaced(from, known); len(moved) > 0 {
		r.addConflict(conflict{path: path + moved[0].step()})
		return
	}
	// An element that was added later stays after its current predecessor.
	next := slices.DeleteFunc(slices.Clone(to), func(k key) bool { return now.by[k] == nil })
	for i, k := range now.order {
		if slices.Contains(next, k) {
			continue
		}
		at := 0
		if i > 0 {
			at = slices.Index(next, now.order[i-1]) + 1
		}
		next = slices.Insert(next, at, k)
	}
	for _, k := range next {
		current.RemoveChild(now.by[k])
		current.AddChild(now.by[k])
	}
}

// checkReferences adds a conflict for each dangling reference and duplicate ID in next. It ignores those that also
// exist in the current CIB or existed before the change.
func (r *reversal) checkReferences(next, doc, before *cib.Document) {
	had := append(referenceErrors(doc), referenceErrors(before)...)
	for _, f := range referenceErrors(next) {
		if !slices.Contains(had, f) {
			r.addConflict(f)
		}
	}
}

func referenceErrors(doc *cib.Document) []conflict {
	var list []conflict
	for _, f := range doc.Violations() {
		path := fmt.Sprintf("/%s[@id='%s']", f.Element, f.ID)
		list = append(list, conflict{path: path, uses: cmp.Or(f.DuplicateID, f.MissingID, f.Text), duplicate: f.DuplicateID != ""})
	}
	// Check these references separately, because the schema does not declare them.
	for _, path := range []string{"fencing-topology/fencing-level", "tags/tag"} {
		for _, e := range doc.Configuration().FindElements(path) {
			names := strings.Split(e.SelectAttrValue("devices", ""), ",")
			names = append(names, cib.TagMembers(e)...)
			for _, id := range names {
				if id != "" && cib.ByID(doc, id) == nil {
					list = append(list, conflict{path: keyOf(e).step(), uses: id})
				}
			}
		}
	}
	return list
}
