package controller

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/related"
)

// relations holds the sets of resources that are related by a group, a clone or a constraint. root returns the same ID
// for all resources of a set.
type relations struct{ root func(id string) string }

func relationsOf(doc *cib.Document) relations { return relations{related.Of(doc).Root} }

// inBundle reports whether a primitive may belong to a bundle, as its member or as one of its implicit resources.
func inBundle(doc *cib.Document, primitive string) bool {
	isPrimitive := func(member *cib.Element) bool { return cib.ID(member) == primitive }
	return slices.ContainsFunc(cib.TopResources(doc), func(e *cib.Element) bool {
		if e.Tag != "bundle" {
			return false
		}
		mayBeImplicit := strings.HasPrefix(primitive, cib.ID(e)+"-")
		return mayBeImplicit || slices.ContainsFunc(cib.Members(e), isPrimitive)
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
	if option.Read(doc, now).Choice("placement-strategy") == "default" {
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
	case ophistory.Start, ophistory.Stop, ophistory.MigrateTo, ophistory.MigrateFrom:
		if r.usesCapacity(a) {
			r.changing[destination(a)] = true
		}
	}
}

// mayLackCapacity reports whether an action brings a resource to a node that may not have the capacity for it yet.
func (r utilization) mayLackCapacity(a *graph.Action) bool {
	bringsResource := a.Operation == ophistory.Start || a.Operation == ophistory.MigrateTo
	return bringsResource && r.changing[destination(a)] && r.usesCapacity(a)
}

func (r utilization) usesCapacity(a *graph.Action) bool { return r.consumers[primitiveOf(a.Rsc.ID)] }
