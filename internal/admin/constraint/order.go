package constraint

import (
	"fmt"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/value"
)

// OrderActions lists the actions that an order constraint can name.
var OrderActions = []string{"start", "promote", "stop", "demote"}

// Orderable returns an error if either resource cannot be used in an order constraint.
func Orderable(doc *cib.Document, firstID, thenID string, force bool) report.List {
	for _, id := range []string{firstID, thenID} {
		if bad := checkPlainResource(doc, id, force); bad != nil {
			return bad
		}
	}
	return nil
}

// AddOrder adds an order constraint between two resources. options holds the user's options as well as first-action and
// then-action, and the confirmation message lists them in that same order. If force is true, AddOrder allows duplicates
// and resources inside clones and bundles.
func AddOrder(doc *cib.Document, firstID, thenID string, options edit.Pairs, force bool) report.List {
	out := Orderable(doc, firstID, thenID, force)
	if out.Failed() {
		return out
	}
	if bad := checkDistinctGroups(doc, firstID, thenID); bad != nil {
		return append(out, bad...)
	}
	if options.Has("kind") && options.Has("score") { // Pacemaker's schema allows only one of them
		return append(out, edit.ExclusiveOptions("", []string{"kind", "score"}))
	}
	if _, given := options.Get("score"); given {
		out = append(out, report.NewDeprecation("DEPRECATED_OPTION",
			"option 'score' is deprecated and might be removed in a future release, therefore it should not be used"))
	}
	b := edit.NewIDs(doc)
	id, ownID := options.Get("id")
	if ownID {
		if bad := checkOwnID(b, id); bad != nil {
			return append(out, bad...)
		}
	}
	e, how, bad := orderElement(firstID, thenID, options)
	if bad != nil {
		return append(out, bad...)
	}
	if same := sameOrders(doc, e); len(same) > 0 && !force {
		return append(out, duplicatePlain(same))
	}
	if !ownID {
		_, suffix, _ := strings.Cut(how, ": ")
		if suffix == "Mandatory" && !options.Has("kind") {
			suffix = "mandatory"
		}
		e.CreateAttr("id", b.Unique(edit.SanitizeID(fmt.Sprintf("order-%s-%s-%s", firstID, thenID, suffix))))
	}
	constraintSection(doc).AddChild(e)
	return append(out, orderAdded(firstID, thenID, how, options))
}

// orderElement builds the constraint element. how is "kind: ..." or "score: ...", for use in the confirmation message.
func orderElement(firstID, thenID string, options edit.Pairs) (e *cib.Element, how string, bad report.List) {
	e, how = cib.NewElement("rsc_order", "first", firstID, "then", thenID), "kind: Mandatory"
	for _, o := range options {
		switch o.Name {
		case "symmetrical":
			if o.Value = strings.ToLower(o.Value); o.Value != "true" && o.Value != "false" && o.Value != "1" && o.Value != "0" {
				return nil, "", report.List{report.Stop("INVALID_OPTION_VALUE",
					fmt.Sprintf("invalid symmetrical value '%s', allowed values are: true, false", o.Value))}
			}
		case "kind":
			how = "kind: " + o.Value
		case "score":
			how = "score: " + o.Value
		}
		e.CreateAttr(o.Name, o.Value)
	}
	return e, how, nil
}

// orderAdded returns the confirmation message for a new constraint. The symmetrical option is listed last.
func orderAdded(firstID, thenID, how string, options edit.Pairs) report.Report {
	var fields []string
	for _, o := range options.Without("symmetrical") {
		if o.Name != "kind" && o.Name != "score" {
			fields = append(fields, o.Name+"="+o.Value)
		}
	}
	if v, given := options.Get("symmetrical"); given {
		fields = append(fields, "symmetrical="+strings.ToLower(v))
	}
	return report.NewInfo("CONSTRAINT_ADDED", fmt.Sprintf("Adding %s %s (%s) (Options: %s)", firstID, thenID, how, strings.Join(fields, " ")))
}

// checkDistinctGroups rejects an order constraint between members of the same group. The group already orders its
// members, and a conflicting constraint prevents the group from stopping or moving.
func checkDistinctGroups(doc *cib.Document, ids ...string) report.List {
	members := map[*cib.Element]string{} // first member seen of each group
	for _, id := range ids {
		e := cib.FindResource(doc, id, "primitive")
		if e == nil || !cib.IsTag(e.Parent(), "group") {
			continue
		}
		if other, seen := members[e.Parent()]; seen && other != id {
			return report.List{report.Stop("CONSTRAINT_WITHIN_GROUP", "Cannot create an order constraint for resources in the same group")}
		}
		members[e.Parent()] = id
	}
	return nil
}

// sameOrders returns a summary of each order constraint that has the same resources and actions as e.
func sameOrders(doc *cib.Document, e *cib.Element) []string {
	key := func(c *cib.Element) string {
		return strings.Join([]string{
			c.SelectAttrValue("first", ""), c.SelectAttrValue("then", ""),
			c.SelectAttrValue("first-action", "start"), c.SelectAttrValue("then-action", "start"),
		}, "\x00")
	}
	var same []string
	for _, c := range constraintSection(doc).SelectElements("rsc_order") {
		if len(c.SelectElements("resource_set")) == 0 && key(c) == key(e) {
			same = append(same, orderSummary(c))
		}
	}
	return same
}

// orderSummary formats a constraint on one line for the list of duplicates.
func orderSummary(c *cib.Element) string {
	fields := []string{
		c.SelectAttrValue("first-action", ""), c.SelectAttrValue("first", ""), "then",
		c.SelectAttrValue("then-action", ""), c.SelectAttrValue("then", ""),
	}
	kind, score := c.SelectAttrValue("kind", ""), c.SelectAttrValue("score", "")
	switch {
	case kind != "":
		fields = append(fields, "(kind:"+kind+")")
	case score != "":
		fields = append(fields, "(score:"+score+")")
	default:
		fields = append(fields, "(kind:Mandatory)")
	}
	if v := c.SelectAttrValue("symmetrical", "true"); !value.True(v) {
		fields = append(fields, "(non-symmetrical)")
	}
	options := syntax.AttributesExcept(c, "id", "first", "then", "first-action", "then-action", "kind", "score", "symmetrical").Sorted()
	if len(options) > 0 {
		var parts []string
		for _, o := range options {
			parts = append(parts, o.Name+"="+o.Value)
		}
		fields = append(fields, "(Options: "+strings.Join(parts, " ")+")")
	}
	fields = append(fields, "(id:"+cib.ID(c)+")")
	return strings.TrimSpace(strings.Join(fields, " "))
}

// DeleteOrders removes all order constraints that refer to the resources. Like pcs, it also removes the resources from the
// resource sets of constraints of every type.
func DeleteOrders(doc *cib.Document, resources []string) report.List {
	section := constraintSection(doc)
	found := false
	for _, id := range resources {
		for _, c := range section.SelectElements("rsc_order") {
			if c.SelectAttrValue("first", "") == id || c.SelectAttrValue("then", "") == id {
				section.RemoveChild(c)
				found = true
			}
		}
		if dropReferences(doc, id, func(*cib.Element) bool { return true }) {
			found = true
		}
	}
	if !found {
		return report.List{report.Stop("CONSTRAINT_NOT_FOUND", "No matching resources found in ordering list")}
	}
	return nil
}
