package upgrade

import (
	"slices"
	"strconv"

	"gpcs/internal/cib"
)

// splitLocations splits each location constraint with several rules into one constraint per rule. It returns the new
// IDs, keyed by the original ID. The other children stay in the first constraint, and the later constraints refer to
// them.
func splitLocations(doc *cib.Document, refs references) map[string][]string {
	moved := map[string][]string{}
	for _, whole := range doc.Section("constraints").SelectElements("rsc_location") {
		rules := whole.SelectElements("rule")
		if len(rules) < 2 {
			continue
		}
		id, parent := cib.ID(whole), whole.Parent()
		for n := range rules {
			part := whole.Copy()
			part.CreateAttr("id", upgradePrefix+id+"-"+strconv.Itoa(n+1))
			moved[id] = append(moved[id], cib.ID(part))
			keepRule(part, whole, n, refs)
			parent.InsertChildAt(whole.Index(), part)
		}
		parent.RemoveChild(whole)
	}
	return moved
}

// keepRule removes all rules except the one at index n from part, a copy of the original location constraint (whole). It
// records in refs which elements of the copy are expanded references or duplicates from an earlier part.
func keepRule(part, whole *cib.Element, n int, refs references) {
	originals, copies := findAll(whole), findAll(part)
	for i, e := range originals {
		if refs[e] {
			refs[copies[i]] = true
		}
	}
	for i, rule := range part.SelectElements("rule") {
		if i != n {
			part.RemoveChild(rule)
		}
	}
	for _, child := range slices.Clone(part.Child) {
		if _, element := child.(*cib.Element); !element {
			part.RemoveChild(child) // drop XML comments, which described the whole constraint and not one rule
		}
	}
	for _, child := range part.ChildElements() {
		if n > 0 && child.Tag != "rule" {
			refs.markCopied(child)
		}
	}
}

// upgradeLifetimes merges the lifetime of each location constraint into its rule, and removes the lifetime from other
// constraints.
func upgradeLifetimes(doc *cib.Document) {
	constraints := doc.Section("constraints")
	lost := map[string]*cib.Element{}
	var order []string
	for _, c := range constraints.ChildElements() {
		lifetime := c.SelectElement("lifetime")
		switch {
		case lifetime == nil:
		case c.Tag == "rsc_location":
			mergeLifetime(c, lifetime)
		default:
			c.RemoveChild(lifetime)
			for _, rule := range lifetime.SelectElements("rule") {
				if id := cib.ID(rule); lost[id] == nil {
					lost[id] = rule
					order = append(order, id)
				}
			}
		}
	}
	keepReferred(doc, lost, order)
}

// mergeLifetime gives a location constraint a single rule that replaces its lifetime. The new rule holds if the
// original condition (a rule, or a node and score) and any one of the lifetime rules hold.
func mergeLifetime(location, lifetime *cib.Element) {
	id := upgradePrefix + cib.ID(location)
	combined := cib.NewElement("rule", "id", id+"-lifetime-and-rule", "boolean-op", "and")
	location.RemoveChild(lifetime)
	if own := location.SelectElement("rule"); own != nil {
		combined.AddChild(own) // this also removes it from location
	} else {
		own = cib.NewElement("rule", "id", id+"-node-score-rule", "score", location.SelectAttrValue("score", ""))
		own.AddChild(cib.NewElement("expression", "id", id+"-node-score-rule-expr",
			"attribute", "#uname", "operation", "eq", "value", location.SelectAttrValue("node", "")))
		combined.AddChild(own)
		location.RemoveAttr("node")
		location.RemoveAttr("score")
	}
	// Copy these attributes to the outermost rule, because they apply only there. Pacemaker's upgrade omits them, and
	// Pacemaker then ignores the constraint.
	for _, name := range []string{"score", "score-attribute", "role"} {
		if a := combined.SelectElement("rule").SelectAttr(name); a != nil {
			combined.CreateAttr(name, a.Value)
		}
	}
	times := lifetime.SelectElements("rule")
	parent := combined
	if len(times) > 1 {
		parent = cib.NewElement("rule", "id", id+"-lifetime-or-rule", "boolean-op", "or")
		combined.AddChild(parent)
	}
	for _, rule := range times {
		parent.AddChild(rule)
	}
	location.AddChild(combined)
}

// keepReferred preserves the removed lifetime rules that other elements refer to. It moves them to a location
// constraint that matches no resource.
func keepReferred(doc *cib.Document, lost map[string]*cib.Element, order []string) {
	elsewhere := map[string]bool{}
	for _, rule := range findAll(doc.Root(), "rule") {
		elsewhere[cib.ID(rule)] = true
	}
	id := upgradePrefix + "coloc-order-lifetime-rules"
	all := cib.NewElement("rule", "id", id+"-rule", "score", "-INFINITY")
	for _, name := range order {
		if elsewhere[name] {
			all.AddChild(lost[name])
		}
	}
	if len(all.ChildElements()) == 0 {
		return
	}
	parent := cib.NewElement("rsc_location", "id", id, "rsc-pattern", "a^")
	parent.AddChild(all)
	doc.Section("constraints").AddChild(parent)
}
