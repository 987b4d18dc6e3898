package configfile

import (
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/unconfirmed"
)

// Merged describes the result of File.Merge.
type Merged struct {
	// Lines maps each element of the CIB that the file describes to its line in the file.
	Lines map[*cib.Element]int
	// UnsetVariables lists the environment variables that are not set. The corresponding CIB values are unchanged.
	UnsetVariables []string
	// ClusterOwned lists the cluster nodes that Merge added and the cluster-maintained properties that it changed. Such
	// changes are acceptable in a CIB file, but not in a running cluster.
	ClusterOwned []*cib.Element
	// Omissions lists the attributes that did not get their default.
	Omissions []Omission
}

// Merge changes the configuration of doc to include everything in the file. If prune is true, Merge also deletes the
// elements that the file does not list, except for cluster nodes and the properties that the cluster maintains. It
// raises the schema version if the result needs that. After an error, which is an *Error, doc must be discarded.
func (f *File) Merge(doc *cib.Document, prune bool) (Merged, error) {
	wasValid := doc.Violations() == nil
	m := f.mergeUnchecked(doc, prune)
	if m.err == nil && wasValid {
		m.validate(doc)
	}
	if m.err != nil {
		return Merged{}, m.err
	}
	return Merged{Lines: m.lines, UnsetVariables: slices.Sorted(maps.Keys(m.unset)), ClusterOwned: m.owned, Omissions: m.omitted}, nil
}

// Unlisted returns the settings of doc that the file does not list, and that Merge would delete with prune. The file must
// already be merged into doc. private may be nil.
func (f *File) Unlisted(doc *cib.Document, private redact.PrivateParameters) ([]Difference, error) {
	pruned := doc.Copy()
	if m := f.mergeUnchecked(pruned, true); m.err != nil { // a partial file does not give a valid CIB
		return nil, m.err
	}
	return f.Diff(doc, pruned, private)
}

func (f *File) mergeUnchecked(doc *cib.Document, prune bool) *merger {
	m := &merger{file: f, prune: prune, ids: edit.NewIDs(doc), resources: map[string]*cib.Element{},
		lines: map[*cib.Element]int{}, unset: map[string]bool{}}
	m.detachMoved(doc.Configuration())
	m.mergeChildren(doc.Configuration(), f.config, false)
	endOrphanedSwitchovers(doc)
	m.updateSynonyms(doc)
	return m
}

// updateSynonyms gives the value of each property in the file to that property's other name, if only the CIB has it.
func (m *merger) updateSynonyms(doc *cib.Document) {
	isListed := func(e *cib.Element) bool { _, listed := m.lines[e]; return listed }
	for _, set := range cib.PropertySets(doc) {
		for _, pair := range cib.Pairs(set) {
			others := option.SynonymPairs(doc, cib.Name(pair))
			if !isListed(pair) || set.SelectElement("rule") != nil || slices.ContainsFunc(others, isListed) {
				continue
			}
			for _, other := range others {
				other.CreateAttr("value", cib.PairValue(pair))
			}
		}
	}
}

type merger struct {
	file  *File
	prune bool
	ids   *edit.IDs
	// resources holds, by ID, the existing resources that the file lists under another parent.
	resources map[string]*cib.Element
	lines     map[*cib.Element]int
	unset     map[string]bool
	owned     []*cib.Element
	omitted   []Omission
	err       *Error
}

func (m *merger) fail(wanted *cib.Element, format string, args ...any) {
	if m.err == nil {
		m.err = &Error{m.file.lines[wanted], fmt.Sprintf(format, args...)}
	}
}

// detachMoved reserves the file's IDs, and removes from config the resources that the file lists under another parent.
// mergeChildren inserts them again, so that they keep the settings that the file does not list.
func (m *merger) detachMoved(config *cib.Element) {
	wanted := map[string]*cib.Element{}
	walk(m.file.config, func(e *cib.Element) {
		if id := cib.ID(e); id != "" && cib.DefinesID(e) {
			m.ids.Reserve(id)
			if first := wanted[id]; first != nil && cib.IsResource(e) {
				m.fail(e, "%q is already defined on line %d", id, m.file.lines[first])
			} else if cib.IsResource(e) {
				wanted[id] = e
			}
		}
	})
	walk(config, func(e *cib.Element) {
		w := wanted[cib.ID(e)]
		if w == nil || !cib.IsResource(e) || w.Tag == e.Tag && cib.ID(w.Parent()) == cib.ID(e.Parent()) {
			return
		}
		if w.Tag != e.Tag && !m.prune {
			m.fail(w, "%q exists as a %s, but the file lists it as a %s. Use --prune to replace it", cib.ID(e), e.Tag, w.Tag)
		}
		parent := e.Parent()
		parent.RemoveChild(e)
		if w.Tag == e.Tag {
			m.resources[cib.ID(e)] = e
		}
		emptied := cib.IsTag(parent, "group", "clone", "master") && !slices.ContainsFunc(parent.ChildElements(), cib.IsResource)
		if emptied && !m.prune && wanted[cib.ID(parent)] == nil {
			m.fail(w, "moving %q would leave the %s %q empty. Use --prune to delete it", cib.ID(e), parent.Tag, cib.ID(parent))
		}
	})
}

// replacedAsWhole reports whether an element from the file replaces the existing element entirely, even without prune.
// Merging two constraints or rules would produce one that is in neither the file nor the CIB.
func replacedAsWhole(e *cib.Element) bool {
	return cib.IsTag(e, "rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket", "rule")
}

// merge updates e to match wanted, the element from the file. whole is true inside an element that is replaced
// entirely.
func (m *merger) merge(e, wanted *cib.Element, whole bool) {
	m.lines[e] = m.file.lines[wanted]
	if e.Tag == "node" && cib.ID(e) == "" && attr(wanted, "type") != "remote" ||
		isMaintainedPair(wanted) && attr(e, "value") != attr(wanted, "value") {
		m.owned = append(m.owned, e)
	}
	whole = whole || replacedAsWhole(wanted)
	completed := m.withDefaults(e, wanted)
	for _, a := range slices.Clone(e.Attr) {
		isAgent := hasAgent(e.Tag) && slices.Contains([]string{"class", "provider", "type", "template"}, a.Key)
		isExtra := a.Key != "id" && completed.SelectAttr(a.Key) == nil
		if isExtra && (m.prune || whole || isAgent || a.Key == "id-ref") {
			e.RemoveAttr(a.Key)
		}
	}
	for _, a := range completed.Attr {
		variable := m.file.unset[attribute{wanted, a.Key}]
		switch {
		case e.Tag == "node" && a.Key == "id" && cib.ID(e) != "":
			// Corosync assigns node IDs, and they can differ between clusters.
		case variable == "":
			e.CreateAttr(a.Key, a.Value)
		case e.SelectAttr(a.Key) != nil:
			m.unset[variable] = true
		default:
			m.fail(wanted, "the environment variable %s is not set", variable)
		}
	}
	if cib.ID(e) == "" && e.SelectAttr("id-ref") == nil && needsID(e) {
		e.CreateAttr("id", m.newID(e))
	}
	m.mergeChildren(e, wanted, whole)
}

func needsID(e *cib.Element) bool {
	return slices.Contains(cib.AttributeNames(e.Tag), "id") && !cib.IsTag(e, "operations", "network")
}

// newID returns an unused ID for e, similar to the one that pcs would choose.
func (m *merger) newID(e *cib.Element) string {
	if e.Tag == "node" {
		if attr(e, "type") != "remote" {
			m.err = &Error{m.lines[e], fmt.Sprintf("node %q is not in the cluster. Check its name, or add it with 'pcs cluster node add'", attr(e, "uname"))}
		}
		return attr(e, "uname")
	}
	owner := e.Parent()
	for cib.ID(owner) == "" && owner.Parent().Tag != "configuration" {
		owner = owner.Parent()
	}
	switch e.Tag {
	case "nvpair":
		return m.ids.ChildID(owner, attr(e, "name"))
	case "op":
		return m.ids.ChildID(owner, attr(e, "name")+"-interval-"+attr(e, "interval"))
	}
	if owner.Tag == "node" {
		return m.ids.Unique(edit.SanitizeID("nodes-" + cib.ID(owner) + "-" + e.Tag))
	}
	return m.ids.ChildID(owner, e.Tag)
}

func (m *merger) mergeChildren(e, wanted *cib.Element, whole bool) {
	existing, listed := e.ChildElements(), wanted.ChildElements()
	matches := m.file.match(listed, existing)
	if w := m.file.ambiguousRecipient(listed, existing, matches, m.prune); w != nil {
		m.fail(w, "cannot tell which recipient of alert %q this is, because %s is not set. Set the variable, or add the "+
			"recipient's id from 'pcs alert config'", cib.ID(e), m.file.unset[attribute{w, "value"}])
	}
	kept := map[*cib.Element]bool{}
	for _, child := range matches {
		kept[child] = true
	}
	for _, child := range existing {
		if !kept[child] && (m.prune || whole) {
			removeUnlisted(child)
		}
	}
	for i, w := range listed {
		if matches[i] == nil {
			if matches[i] = m.resources[cib.ID(w)]; matches[i] == nil || !cib.IsResource(w) {
				matches[i] = cib.NewElement(w.Tag)
			}
			insert(e, matches[i], matches[i+1:])
		}
	}
	if whole || cib.IsTag(e, "group", "tag") {
		reorder(e, matches)
	} else {
		reorder(e, slices.DeleteFunc(slices.Clone(matches), func(child *cib.Element) bool { return !isSet(child) && child.Tag != "rule" }))
	}
	for i, w := range listed {
		m.merge(matches[i], w, whole)
	}
	if rule := e.SelectElement("rule"); rule != nil && isSet(e) {
		e.InsertChildAt(0, rule) // the schema requires a set's rule before its values
	}
}

// insert adds child to parent. In a group, child is inserted before the first element of following that is already a
// member. Members that the file does not list therefore keep their relative order.
func insert(parent, child *cib.Element, following []*cib.Element) {
	if parent.Tag == "group" && cib.IsResource(child) {
		if i := slices.IndexFunc(following, func(e *cib.Element) bool { return e != nil && cib.IsResource(e) }); i >= 0 {
			parent.InsertChildAt(following[i].Index(), child)
			return
		}
	}
	parent.AddChild(child)
}

// removeUnlisted deletes an element that the file does not list. If the element itself must be kept, it deletes the
// element's removable children instead.
func removeUnlisted(e *cib.Element) {
	hasMaintained := e.Tag == cib.PropertySet && slices.ContainsFunc(e.ChildElements(), isMaintainedPair) ||
		!cib.IsResource(e) && slices.ContainsFunc(e.ChildElements(), isTemporary)
	switch {
	case e.Tag == unconfirmed.Tag || isMaintainedPair(e) || isTemporary(e):
	case hasMaintained || cib.IsTag(e, "crm_config", "nodes", "resources", "constraints", "node"):
		for _, child := range e.ChildElements() {
			removeUnlisted(child)
		}
	default:
		e.Parent().RemoveChild(e)
	}
}

// reorder puts some children of parent in the given order. The other children keep their positions.
func reorder(parent *cib.Element, order []*cib.Element) {
	before := parent.ChildElements()
	after, next := slices.Clone(before), 0
	ordered := map[*cib.Element]bool{}
	for _, child := range order {
		ordered[child] = true
	}
	for i, child := range before {
		if ordered[child] {
			after[i], next = order[next], next+1
		}
	}
	if !slices.Equal(before, after) {
		for _, child := range after {
			parent.AddChild(child)
		}
	}
}

// validate checks doc against its schema. If only a later schema allows the configuration, it switches to that one.
func (m *merger) validate(doc *cib.Document) {
	violations := doc.Violations()
	if violations == nil {
		return
	}
	current := attr(doc.Root(), "validate-with")
	for _, schema := range cib.SchemasFrom(current) {
		later := doc.ViolationsAs(schema)
		if later == nil {
			doc.Root().CreateAttr("validate-with", schema)
			return
		}
		if len(later) < len(violations) {
			violations = later
		}
	}
	v := violations[0]
	m.err = &Error{Text: fmt.Sprintf("%s in %q: %s", v.Element, v.ID, v.Text)}
	for e := v.At(); e != nil && m.err.Line == 0; e = e.Parent() {
		m.err.Line = m.lines[e]
	}
}
