package resource

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// ResolveMasterName resolves a name such as "db-master", which pcs 0.9 gave to the promotable clone of "db", to the ID
// of that clone. It returns false if there is no such clone, or if an element or node really has that name.
func ResolveMasterName(doc *cib.Document, name string) (id string, ok bool) {
	inner, ok := strings.CutSuffix(name, "-master")
	if !ok || inner == "" || cib.ByID(doc, name) != nil || slices.Contains(edit.KnownNodes(doc), name) {
		return "", false
	}
	r := cib.FindResource(doc, inner, "primitive", "group")
	if r == nil || !cib.IsClone(r.Parent()) || !isPromotable(r.Parent()) {
		return "", false
	}
	return cib.ID(r.Parent()), true
}

// AreResources reports whether every ID names a resource.
func AreResources(doc *cib.Document, ids ...string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return cib.FindResource(doc, id) == nil })
}
