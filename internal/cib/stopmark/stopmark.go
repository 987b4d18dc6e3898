// Package stopmark stores the marks that stop resources before a deletion.
//
// A mark is a meta attribute set with target-role=Stopped, the highest score and a reserved ID. It overwrites nothing,
// so any node can remove it without knowing the earlier configuration. Its Kind says whether the resources that depend on
// the marked one stop too.
package stopmark

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

const setPrefix = "gpcs-deletion-set-"

// Kind is the effect of a mark on the resource's dependents.
type Kind int

// The kinds of marks.
const (
	SparesDependents Kind = iota
	StopsDependents       // like 'pcs resource disable'
)

// pairPrefixes holds, for each Kind, the start of the ID of a mark's nvpair.
var pairPrefixes = [...]string{SparesDependents: "gpcs-deletion-role-", StopsDependents: "gpcs-deletion-stop-"}

// Spares reports whether the definition of a resource has a mark of the kind SparesDependents.
func Spares(resource *cib.Element) bool {
	return resource != nil && slices.ContainsFunc(resource.ChildElements(), func(set *cib.Element) bool {
		return IsMark(set) && slices.ContainsFunc(cib.Pairs(set), func(pair *cib.Element) bool {
			return strings.HasPrefix(cib.ID(pair), pairPrefixes[SparesDependents])
		})
	})
}

// IsMark reports whether e is the attribute set of a mark.
func IsMark(e *cib.Element) bool {
	return cib.IsTag(e, cib.MetaAttributes) && strings.HasPrefix(cib.ID(e), setPrefix)
}

// Has reports whether the definition of a resource has a mark.
func Has(resource *cib.Element) bool {
	return resource != nil && slices.ContainsFunc(resource.ChildElements(), IsMark)
}

// IDs returns the IDs of the marked resources.
func IDs(doc *cib.Document) (ids []string) {
	for _, r := range cib.Resources(doc) {
		if Has(r) {
			ids = append(ids, cib.ID(r))
		}
	}
	return ids
}

// Set marks resources. It skips those that do not exist or have a mark.
func Set(doc *cib.Document, ids []string, kind Kind) {
	for _, r := range cib.Resources(doc) {
		if id := cib.ID(r); slices.Contains(ids, id) && !Has(r) {
			set := cib.NewElement(cib.MetaAttributes, "id", setPrefix+id, "score", "INFINITY")
			set.AddChild(cib.NewElement("nvpair", "id", pairPrefixes[kind]+id, "name", "target-role", "value", "Stopped"))
			r.AddChild(set)
		}
	}
}

// Clear removes the marks of resources.
func Clear(doc *cib.Document, ids []string) {
	for _, r := range cib.Resources(doc) {
		for _, set := range r.ChildElements() {
			if IsMark(set) && slices.Contains(ids, cib.ID(r)) {
				r.RemoveChild(set)
			}
		}
	}
}

// Without returns a copy of doc that has no marks.
func Without(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	Clear(doc, IDs(doc))
	return doc
}

// Hide removes all marks from doc for the duration of an edit. The function that it returns sets them again.
func Hide(doc *cib.Document) (restore func()) {
	ids := IDs(doc)
	if len(ids) == 0 {
		return func() {}
	}
	sparing := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !Spares(cib.FindResource(doc, id)) })
	Clear(doc, ids)
	return func() {
		Set(doc, sparing, SparesDependents)
		Set(doc, ids, StopsDependents)
	}
}
