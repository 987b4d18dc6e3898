package idempotent

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// CreateIfMissing runs edit, which creates something in the CIB, unless everything that edit would create already
// exists. In that case it leaves doc unchanged and changed is false. args are the arguments of the command. If a
// conflicting element exists, out holds the errors from edit, and missing describes the requested settings that the
// existing element lacks.
//
// To decide whether an existing element is equivalent, CreateIfMissing removes it from a copy of the CIB, runs edit on
// the copy and compares the results. The comparison ignores settings that were added later, generated IDs, and whether
// a resource is currently stopped or unmanaged.
func CreateIfMissing(doc *cib.Document, args []string, edit func(*cib.Document) report.List) (changed bool, missing []string, out report.List) {
	w := tokenSet{}
	for _, arg := range args {
		w.addTokens(arg, "=")
	}
	trial := doc.Copy()
	if out = edit(trial); !out.Failed() {
		if w.covers(doc.Configuration(), trial.Configuration()) && sameMemberOrder(doc, trial) {
			return false, nil, nil
		}
		return true, nil, edit(doc)
	}
	for _, path := range w.conflictCandidates(doc, out) {
		recreated := doc.Copy()
		old := path.in(recreated)
		old.Parent().RemoveChild(old)
		if edit(recreated).Failed() {
			continue
		}
		if w.covers(doc.Configuration(), recreated.Configuration()) {
			return false, nil, nil
		}
		if missing == nil {
			missing = w.describeMissing(doc.Configuration(), recreated.Configuration())
		}
	}
	return false, missing, out
}

// tokenSet holds the names and values that occur in a command's arguments. It distinguishes IDs that the user chose
// from generated ones.
type tokenSet map[string]bool

func (w tokenSet) addTokens(text, separators string) {
	for _, token := range strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(separators, c) }) {
		w[token] = true
	}
}

// elementPath locates an element by its child indexes, starting at the configuration element.
type elementPath []int

func (p elementPath) in(doc *cib.Document) *cib.Element {
	e := doc.Configuration()
	for _, i := range p {
		e = e.ChildElements()[i]
	}
	return e
}

// conflictCandidates returns the paths of the elements that the arguments or the error messages mention. Each element
// is followed by its ancestors, excluding the sections.
func (w tokenSet) conflictCandidates(doc *cib.Document, reports report.List) []elementPath {
	named := maps.Clone(w)
	for _, r := range reports {
		named.addTokens(r.Text, " \n'(),:")
	}
	byName := map[string]string{"recipient": "value", "fencing-level": "devices"} // other elements are identified by ID
	var found []elementPath
	var walk func(*cib.Element, elementPath) bool
	walk = func(e *cib.Element, at elementPath) (has bool) {
		for i, c := range e.ChildElements() {
			has = walk(c, append(slices.Clip(at), i)) || has
		}
		has = has || named[cib.ID(e)] || named[e.SelectAttrValue(byName[e.Tag], "")]
		if len(at) < 2 { // never remove a whole section
			return false
		}
		if has {
			found = append(found, at)
		}
		return has
	}
	walk(doc.Configuration(), nil)
	return found
}

// stateAttributes lists the meta attributes that describe a resource's current state rather than its configuration.
var stateAttributes = []string{"target-role", "is-managed", "maintenance"}

// containerElements lists the elements that have no meaning if they are empty.
var containerElements = []string{"meta_attributes", "instance_attributes", "utilization", "operations"}

// covers reports whether e has the same attributes as wanted and contains all of its children.
func (w tokenSet) covers(e, wanted *cib.Element) bool {
	return w.sameAttributes(e, wanted) && len(w.missing(e, wanted)) == 0
}

// sameAttributes reports whether two elements have the same tag and attributes. It compares IDs only for resources, for
// references, and if the user chose the ID.
func (w tokenSet) sameAttributes(e, wanted *cib.Element) bool {
	id, other := e.SelectAttr("id"), wanted.SelectAttr("id")
	if e.Tag != wanted.Tag || len(e.Attr) != len(wanted.Attr) || (id == nil) != (other == nil) {
		return false
	}
	for _, a := range wanted.Attr {
		generatedID := a.Key == "id" && !w[a.Value] && cib.DefinesID(wanted) && !cib.IsResource(wanted)
		if v := e.SelectAttr(a.Key); !generatedID && (v == nil || cib.CurrentRoleName(v.Value) != cib.CurrentRoleName(a.Value)) {
			return false
		}
	}
	return true
}

// missing returns the children of wanted that have no matching child in e, as determined by covers.
func (w tokenSet) missing(e, wanted *cib.Element) (parts []*cib.Element) {
	children, next := e.ChildElements(), 0
	for _, c := range wanted.ChildElements() {
		if c.Tag == "nvpair" && slices.Contains(stateAttributes, c.SelectAttrValue("name", "")) ||
			slices.Contains(containerElements, c.Tag) && len(c.ChildElements()) == 0 {
			continue
		}
		i := 0
		for i < len(children) && !w.covers(children[(next+i)%len(children)], c) { // children are usually in the same order
			i++
		}
		if i == len(children) {
			parts = append(parts, c)
		}
		next += i + 1
	}
	return parts
}

// describeMissing describes the parts of wanted that e lacks. It descends into matching children to name the smallest
// missing parts.
func (w tokenSet) describeMissing(e, wanted *cib.Element) (texts []string) {
	for _, c := range w.missing(e, wanted) {
		i := slices.IndexFunc(e.ChildElements(), func(o *cib.Element) bool { return w.sameAttributes(o, c) })
		if i >= 0 {
			texts = append(texts, w.describeMissing(e.ChildElements()[i], c)...)
			continue
		}
		text := c.Tag
		if c.Tag == "nvpair" {
			name := c.SelectAttrValue("name", "")
			texts = append(texts, name+"="+redact.Value(name, c.SelectAttrValue("value", "")))
			continue
		}
		for _, a := range c.Attr {
			if a.Key != "id" || w[a.Value] || cib.IsResource(c) {
				text += " " + a.Key + "=" + a.Value
			}
		}
		if cib.IsResource(c) && c.Parent().Tag != "resources" {
			text += " in " + cib.ID(c.Parent())
		} else if cib.IsResource(c) {
			text += " as a top-level resource"
		}
		texts = append(texts, text)
	}
	return texts
}
