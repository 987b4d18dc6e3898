package resource

import (
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/upgrade"
)

// relocateIDPrefix is the ID prefix of the constraints that Relocate creates.
const relocateIDPrefix = "pcs-relocate-"

// ClearStickiness sets resource-stickiness to 0 on the named resources and their members, or on all resources if ids is
// empty. A simulation then shows the preferred node of each resource. It returns the IDs of the changed resources in
// the order in which it changed them.
func ClearStickiness(doc *cib.Document, ids []string) ([]string, report.List) {
	idSet, found := edit.NewIDs(doc), map[string]bool{}
	var touched []string
	for _, tag := range []string{"master", "clone", "group", "primitive"} {
		for _, r := range doc.Section("resources").FindElements(".//" + tag) {
			if len(ids) > 0 && !slices.Contains(ids, cib.ID(r)) {
				continue
			}
			found[cib.ID(r)] = true
			inside := append(r.FindElements(".//group"), r.FindElements(".//primitive")...)
			for _, e := range append([]*cib.Element{r}, inside...) {
				idSet.SetIn(e, "meta_attributes", edit.Pairs{{Name: "resource-stickiness", Value: "0"}}, 0)
				touched = append(touched, cib.ID(e))
			}
		}
	}
	var out report.List
	for _, id := range ids {
		if !found[id] {
			out = append(out, report.Stop("RESOURCE_NOT_FOUND", "unable to find a resource/clone/group: "+id))
		}
	}
	return touched, out
}

// BestNode is the preferred node of a resource instance.
type BestNode struct {
	Resource string // primitive ID without the instance number
	Node     string
	Promoted bool
}

// Relocate creates location constraints that move resources to their preferred nodes, and returns an info report for
// each. If a resource is in a clone or bundle, the constraint refers to the clone or bundle.
func Relocate(doc *cib.Document, best []BestNode) report.List {
	idSet := edit.NewIDs(doc)
	constraints := doc.Section("constraints")
	var out report.List
	for _, w := range best {
		r := cib.FindResource(doc, w.Resource)
		if r == nil {
			continue
		}
		target := w.Resource
		for e := r.Parent(); e != nil; e = e.Parent() {
			if cib.IsClone(e) || e.Tag == "bundle" {
				target = cib.ID(e)
			}
		}
		c := cib.NewElement("rsc_location", "id", idSet.Unique(relocateIDPrefix+target), "rsc", target, "score", "INFINITY", "node", w.Node)
		role := ""
		if w.Promoted {
			c.CreateAttr("role", upgrade.RoleFor(doc, "Promoted"))
			role = " role=Promoted"
		}
		constraints.AddChild(c)
		out = append(out, report.NewInfo("RELOCATE", "Creating location constraint: "+target+" prefers "+w.Node+"=INFINITY"+role))
	}
	return out
}

// ClearRelocation removes the constraints that Relocate created.
func ClearRelocation(doc *cib.Document) report.List {
	constraints := doc.Section("constraints")
	var out report.List
	for _, c := range constraints.SelectElements("rsc_location") {
		if id := cib.ID(c); strings.HasPrefix(id, relocateIDPrefix) {
			constraints.RemoveChild(c)
			out = append(out, report.NewInfo("RELOCATE", "Removing constraint "+id))
		}
	}
	return out
}
