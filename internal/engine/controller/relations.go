package controller

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/related"
)

// relations holds the sets of related resources.
type relations struct{ root func(id string) string }

func relationsOf(doc *cib.Document) relations { return relations{related.Of(doc).Root} }

// inBundle reports whether a primitive may belong to a bundle, as its member or as one of its implicit resources.
func inBundle(doc *cib.Document, primitive string) bool {
	return slices.ContainsFunc(cib.TopResources(doc), func(e *cib.Element) bool {
		return e.Tag == "bundle" && (strings.HasPrefix(primitive, cib.ID(e)+"-") ||
			slices.ContainsFunc(cib.Members(e), func(member *cib.Element) bool { return cib.ID(member) == primitive }))
	})
}

// utilization tracks node capacity for a placement-strategy other than the default.
type utilization struct {
	consumers map[string]bool // primitives that consume capacity
	changing  map[string]bool // nodes where an action in flight changes the free capacity
}

// utilizationOf finds the primitives that consume capacity at the Unix time now. With the default placement-strategy
// there are none.
func utilizationOf(doc *cib.Document, now int64) utilization {
	r := utilization{map[string]bool{}, map[string]bool{}}
	if s := option.Read(doc, now).Choice("placement-strategy"); s == "default" {
		return r
	}
	read := option.NewReader(doc)
	for _, p := range cib.AllPrimitives(doc) {
		if read.HasUtilization(p) {
			r.consumers[cib.ID(p)] = true
		}
	}
	return r
}

// addInFlight records an action in flight that the scheduler did not account for.
func (r utilization) addInFlight(a *graph.Action) {
	switch a.Operation {
	case "start", "stop", "migrate_to", "migrate_from":
		if r.usesCapacity(a) {
			r.changing[destination(a)] = true
		}
	}
}

// mayLackCapacity reports whether an action brings a resource to a node that may not have the capacity for it yet.
func (r utilization) mayLackCapacity(a *graph.Action) bool {
	return (a.Operation == "start" || a.Operation == "migrate_to") && r.changing[destination(a)] && r.usesCapacity(a)
}

func (r utilization) usesCapacity(a *graph.Action) bool {
	id, _, _ := strings.Cut(a.Rsc.ID, ":")
	return r.consumers[id]
}

// destination returns the name of the node whose capacity an action affects. For a migration, that is the target.
func destination(a *graph.Action) string {
	return cmp.Or(a.Attr("CRM_meta_migrate_target"), a.Node)
}
