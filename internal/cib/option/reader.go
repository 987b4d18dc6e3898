package option

import (
	"slices"
	"sort"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
)

// Reader reads the attribute sets of a CIB. The CIB must not change while the Reader is in use.
type Reader struct {
	doc *cib.Document
	ids map[string]*cib.Element // first configuration element with each ID; built on first use
	// root replaces doc in the short-lived Reader of Unconditional, for which an index would not pay off.
	root *cib.Element
}

// NewReader returns a Reader for doc.
func NewReader(doc *cib.Document) *Reader { return &Reader{doc: doc} }

// Find returns the configuration element with the given ID, or nil.
func (r *Reader) Find(id string) *cib.Element {
	if r.root != nil {
		return search(r.root, id)
	}
	if r.ids == nil {
		r.ids = map[string]*cib.Element{}
		if configuration := r.doc.FindConfiguration(); configuration != nil {
			r.index(configuration)
		}
	}
	return r.ids[id]
}

func (r *Reader) index(e *cib.Element) {
	for _, t := range e.Child {
		k, ok := t.(*cib.Element)
		if !ok {
			continue
		}
		if id := cib.Value(k, "id"); id != "" && r.ids[id] == nil {
			r.ids[id] = k
		}
		r.index(k)
	}
}

// search returns the first descendant of e with the given ID, or nil.
func search(e *cib.Element, id string) *cib.Element {
	for _, t := range e.Child {
		if k, ok := t.(*cib.Element); ok {
			if cib.Value(k, "id") == id {
				return k
			}
			if found := search(k, id); found != nil {
				return found
			}
		}
	}
	return nil
}

// Deref returns the element that the id-ref attribute of e refers to. It returns e itself if there is no valid
// reference.
func (r *Reader) Deref(e *cib.Element) *cib.Element {
	if ref := cib.Value(e, "id-ref"); ref != "" {
		if to := r.Find(ref); to != nil && to.Tag == e.Tag {
			return to
		}
	}
	return e
}

// Add adds to v the nvpairs from the attribute sets of e that have the tag kind and whose rules hold. Values already in
// v are kept. If two sets contain the same name, the set with the higher score wins. With equal scores, the later set
// wins (Pacemaker Explained, "Option Precedence"). e may be nil.
func (r *Reader) Add(v *Values, e *cib.Element, kind string, holds func(rule *cib.Element) bool) {
	if e == nil {
		return
	}
	for _, set := range r.rankedSets(e, kind) {
		if applies(set, holds) {
			r.addPairs(v, set)
		}
	}
}

// Values is like Add, but returns the values in a new list.
func (r *Reader) Values(e *cib.Element, kind string, holds func(rule *cib.Element) bool) Values {
	var v Values
	r.Add(&v, e, kind, holds)
	return v
}

// Unconditional returns the values in the attribute sets of e that have the tag kind and no rule, with the precedence
// and the id-refs of Reader.Add. It does not include inherited values.
func Unconditional(e *cib.Element, kind string) Values {
	r := Reader{root: e}
	for r.root.Parent() != nil && r.root.Tag != "configuration" {
		r.root = r.root.Parent()
	}
	return r.Values(e, kind, func(*cib.Element) bool { return false })
}

// At returns a function that evaluates rules at the Unix time now. Expressions about a node, resource or operation are
// false. If now is 0, the time is unknown and every rule is false.
func (r *Reader) At(now int64) func(rule *cib.Element) bool {
	env := &rule.Env{Now: now, Deref: r.Deref}
	return func(e *cib.Element) bool { return now > 0 && rule.Holds(e, env) }
}

// rankedSets returns the attribute sets of e with the tag kind, in descending order of precedence.
func (r *Reader) rankedSets(e *cib.Element, kind string) []*cib.Element {
	out := r.Sets(e, kind)
	if len(out) < 2 {
		return out
	}
	slices.Reverse(out)
	sort.SliceStable(out, func(i, j int) bool { return cib.SetRank(out[i]) > cib.SetRank(out[j]) })
	return out
}

func applies(set *cib.Element, holds func(rule *cib.Element) bool) bool {
	hasRule := false
	for _, t := range set.Child {
		if e, ok := t.(*cib.Element); ok && e.Tag == "rule" {
			if holds(e) {
				return true
			}
			hasRule = true
		}
	}
	return !hasRule
}

func (r *Reader) addPairs(v *Values, set *cib.Element) {
	if old := set.SelectElement("attributes"); old != nil { // Pacemaker 0.6 format
		set = old
	}
	at := v.index(len(set.Child))
	for _, t := range set.Child {
		e, ok := t.(*cib.Element)
		if !ok || e.Tag != "nvpair" {
			continue
		}
		pair := r.Deref(e)
		name := e.SelectAttrValue("name", cib.Value(pair, "name"))
		text := pair.SelectAttr("value")
		if name == "" || text == nil || text.Value == "#default" {
			continue
		}
		v.setDefaultAt(at, name, text.Value)
	}
}
