package constraint

import (
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/upgrade"
)

// AddRule adds a rule to a location constraint and removes the constraint's node and score attributes. Schema 4.0 and
// later allow only one rule per constraint, so with those schemas an additional rule goes into a new constraint, which
// has the same effect.
func AddRule(doc *cib.Document, id string, options edit.Pairs, expression string, force bool) report.List {
	out := upgrade.EnsureSchemaNew(doc, 3, 9)
	e, missing := edit.LookUp(doc, id, "rsc_location")
	if missing != nil {
		return missing
	}
	out = append(out, edit.CheckNames("rule", options, []string{"id", "role", "score", "score-attribute"}, report.Never, false)...)
	b := edit.NewIDs(doc)
	node, bad := checkLocationRule(doc, b, Target{Pattern: true}, options, expression, force)
	if out = append(out, bad...); out.Failed() {
		return out
	}
	if e.SelectElement("rule") != nil && upgrade.SchemaAtLeast(doc, 4, 0) {
		more := cib.NewElement("rsc_location", "id", b.Unique(id))
		for _, a := range syntax.AttributesExcept(e, "id") {
			more.CreateAttr(a.Name, a.Value)
		}
		e.Parent().AddChild(more)
		e = more
	}
	e.RemoveAttr("node")
	e.RemoveAttr("score")
	syntax.Add(b, e, node, options)
	return out
}
