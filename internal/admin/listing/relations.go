package listing

import (
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// relation links a resource to other resources, either by an order constraint or by membership in a clone, group or
// bundle.
type relation struct {
	id, kind string   // kind is "order", "order set", "inner resource(s)" or "outer resource"
	members  []string // resource IDs
	detail   []string
}

// relationNode is a node in the relations tree. Levels of resources alternate with levels of relations.
type relationNode struct {
	title, id, key string
	rel            *relation // nil if the node is a resource
	parent         *relationNode
	children       []*relationNode
	elsewhere      bool // the node is expanded elsewhere in the tree
}

// ResourceRelations formats the tree of a resource's relations as pcs does. The tree is built breadth-first, and only
// the first occurrence of each node is expanded. If full is true, the output includes resource types and IDs.
func ResourceRelations(doc *cib.Document, id string, full bool) ([]string, report.List) {
	if cib.FindResource(doc, id, cib.ResourceTags...) == nil {
		return nil, report.List{{Severity: report.Error, Code: "ID_NOT_FOUND", Text: "resource '" + id + "' does not exist", Fatal: true}}
	}
	if cib.IsFenceDevice(cib.FindResource(doc, id)) {
		return nil, report.Fatalf("This command does not accept stonith resource.")
	}
	root := resourceNode(doc, id, full, nil)
	shown := map[string]bool{}
	for queue := []*relationNode{root}; len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		if shown[n.key] {
			n.elsewhere = true
			continue
		}
		shown[n.key] = true
		n.expand(doc, full)
		queue = append(queue, n.children...)
		slices.SortStableFunc(n.children, func(a, b *relationNode) int { return strings.Compare(a.id, b.id) })
	}
	return append([]string{root.title}, root.lines()...), nil
}

func resourceNode(doc *cib.Document, id string, full bool, parent *relationNode) *relationNode {
	n := &relationNode{title: id, id: id, key: "resource " + id, parent: parent}
	if e := cib.FindResource(doc, id, cib.ResourceTags...); full && e != nil {
		kind := e.Tag
		if e.Tag == "primitive" {
			var parts []string
			for _, name := range []string{"class", "provider", "type"} {
				if v := e.SelectAttrValue(name, ""); v != "" {
					parts = append(parts, v)
				}
			}
			kind = strings.Join(parts, ":")
		}
		n.title += " (resource: " + kind + ")"
	}
	return n
}

// expand adds the children of n. It omits the resource or relation through which n was reached.
func (n *relationNode) expand(doc *cib.Document, full bool) {
	if n.rel != nil {
		for _, member := range n.rel.members {
			if member != n.parent.id {
				n.children = append(n.children, resourceNode(doc, member, full, n))
			}
		}
		return
	}
	for _, rel := range relationsOf(doc, n.id) {
		key := rel.kind + " " + rel.id
		from := ""
		if n.parent != nil {
			if from = n.parent.parent.id; n.parent.key == key {
				continue
			}
		}
		empty := len(rel.members) == 0 // an empty bundle is still shown
		if !strings.HasPrefix(rel.kind, "order") {
			rel.members = slices.DeleteFunc(rel.members, func(m string) bool { return m == from })
		}
		if !empty && !slices.ContainsFunc(rel.members, func(m string) bool { return m != n.id }) {
			continue
		}
		title := rel.kind
		if full {
			title += " (" + rel.id + ")"
		}
		n.children = append(n.children, &relationNode{title: title, id: rel.id, key: key, rel: &rel, parent: n})
	}
}

// lines formats the subtree below n.
func (n *relationNode) lines() []string {
	var out []string
	for i, k := range n.children {
		branch, indent := "|- ", "|  "
		if i == len(n.children)-1 {
			branch, indent = "`- ", "   "
		}
		if k.elsewhere {
			out = append(out, branch+k.title+" [displayed elsewhere]")
			continue
		}
		out = append(out, branch+k.title)
		if k.rel != nil {
			for _, line := range k.rel.detail {
				out = append(out, indent+"|  "+line)
			}
		}
		for _, line := range k.lines() {
			out = append(out, indent+line)
		}
	}
	return out
}

// relationsOf returns the relations of a resource: its order constraints, its members and its parent.
func relationsOf(doc *cib.Document, id string) []relation {
	var out []relation
	if constraints := doc.Find("constraints"); constraints != nil {
		for _, e := range constraints.SelectElements("rsc_order") {
			rel := orderRelation(e)
			if slices.Contains(rel.members, id) {
				out = append(out, rel)
			}
		}
	}
	e := cib.FindResource(doc, id, cib.ResourceTags...)
	if e == nil {
		return out
	}
	inner := relation{id: id, kind: "inner resource(s)"}
	for _, k := range e.ChildElements() {
		if cib.IsResource(k) {
			inner.members = append(inner.members, cib.ID(k))
		}
	}
	if e.Tag == "group" {
		inner.detail = []string{"members: " + strings.Join(inner.members, " ")}
	}
	if len(inner.members) > 0 || e.Tag == "bundle" {
		out = append(out, inner)
	}
	if up := e.Parent(); up != nil && cib.IsResource(up) {
		out = append(out, relation{id: cib.ID(up), kind: "outer resource", members: []string{cib.ID(up)}})
	}
	return out
}

func orderRelation(e *cib.Element) relation {
	get := func(name, def string) string { return e.SelectAttrValue(name, def) }
	rel := relation{id: cib.ID(e), kind: "order"}
	if sets := e.SelectElements("resource_set"); len(sets) > 0 {
		rel.kind = "order set"
		for _, set := range sets {
			var ids []string
			for _, ref := range set.SelectElements("resource_ref") {
				ids = append(ids, cib.ID(ref))
			}
			line := "   set " + strings.Join(ids, " ")
			if options := otherAttributes(set, "id"); options != "" {
				line += " (" + options + ")"
			}
			rel.members, rel.detail = append(rel.members, ids...), append(rel.detail, line)
		}
		if options := otherAttributes(e, "id"); options != "" {
			rel.detail = append([]string{options}, rel.detail...)
		}
		return rel
	}
	first, then := get("first", ""), get("then", "")
	action := get("first-action", "start")
	rel.members = []string{first, then}
	rel.detail = []string{action + " " + first + " then " + get("then-action", action) + " " + then}
	if options := otherAttributes(e, "id", "first", "then", "first-action", "then-action"); options != "" {
		rel.detail = append(rel.detail, options)
	}
	return rel
}

// otherAttributes formats the attributes of e, except the named ones, as sorted NAME=VALUE pairs.
func otherAttributes(e *cib.Element, but ...string) string {
	var list []string
	for _, a := range e.Attr {
		if !slices.Contains(but, a.Key) {
			list = append(list, a.Key+"="+a.Value)
		}
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}
