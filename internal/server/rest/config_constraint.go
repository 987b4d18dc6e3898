package rest

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/rule/syntax"
)

// attributeSet holds the attributes of an element that have not been converted to parameters yet.
type attributeSet map[string]string

func attributesOf(e *cib.Element) attributeSet {
	set := attributeSet{}
	for _, a := range e.Attr {
		set[a.Key] = a.Value
	}
	return set
}

// moveTo moves attributes to params. names holds pairs of an attribute name and a parameter name.
func (a attributeSet) moveTo(params map[string]any, names ...string) {
	for pair := range slices.Chunk(names, 2) {
		if value, found := a[pair[0]]; found {
			params[pair[1]] = value
			delete(a, pair[0])
		}
	}
}

// creationRequest returns the request that would create the constraint e again, with the same ID. It returns nil if no
// command can express all of the constraint. kind is the tag of e without "rsc_".
func creationRequest(e *cib.Element, kind string) *api.ConstraintRequest {
	attrs, params, children := attributesOf(e), map[string]any{}, e.ChildElements()
	command := "constraint." + kind + ".create"
	switch sets := cib.ResourceSets(e); {
	case kind == "location":
		return locationRequest(attrs, children)
	case len(children) != len(sets):
		return nil
	case len(sets) > 0:
		var list []map[string]any
		for _, set := range sets {
			options, ids := attributesOf(set), []string{}
			delete(options, "id")
			for _, ref := range set.ChildElements() {
				ids = append(ids, cib.ID(ref))
			}
			list = append(list, map[string]any{"ids": ids, "options": options})
		}
		command, params["resource_set_list"], params["constraint_options"] = command+"_with_set", list, attrs
	case kind == "colocation":
		attrs.moveTo(params, "id", "constraint_id", "rsc", "resource_id", "with-rsc", "with_resource_id", "score", "score",
			"rsc-role", "resource_role", "with-rsc-role", "with_resource_role")
		params["score"], params["options"] = cmp.Or(params["score"], any("0")), attrs // the command's default is INFINITY
	case kind == "order":
		if first, found := attrs["first-action"]; found && attrs["then-action"] == "" {
			attrs["then-action"] = first // the command's default is start
		}
		attrs.moveTo(params, "id", "constraint_id", "first", "first_resource_id", "then", "then_resource_id",
			"first-action", "first_action", "then-action", "then_action", "kind", "kind")
		params["options"] = attrs
	default:
		attrs.moveTo(params, "rsc", "resource_id", "ticket", "ticket_key")
		params["options"] = attrs
	}
	return &api.ConstraintRequest{Command: command, Params: params}
}

func locationRequest(attrs attributeSet, children []*cib.Element) *api.ConstraintRequest {
	params, command := map[string]any{}, "constraint.location.create"
	if pattern, found := attrs["rsc-pattern"]; found {
		attrs["rsc-pattern"] = "regexp%" + pattern
	}
	attrs.moveTo(params, "id", "constraint_id", "rsc", "resource_id", "rsc-pattern", "resource_id", "resource-discovery", "resource_discovery")
	switch {
	case len(children) == 0:
		attrs.moveTo(params, "node", "node", "score", "score")
	case len(children) == 1 && children[0].Tag == "rule":
		rule, text := attributesOf(children[0]), syntax.ConditionText(children[0])
		rule.moveTo(params, "score", "score", "role", "role")
		delete(rule, "id")
		delete(rule, "boolean-op")
		if len(rule) > 0 || !isWholeRule(children[0]) || strings.Contains(text, redact.Mark) {
			return nil
		}
		command, params["rule"] = command+"_with_rule", text
	default:
		return nil
	}
	if len(attrs) > 0 {
		return nil
	}
	return &api.ConstraintRequest{Command: command, Params: params}
}

// isWholeRule reports whether the text of a rule says everything that its elements do.
func isWholeRule(e *cib.Element) bool {
	attrs := attributesOf(e)
	return attrs["id-ref"] == "" && attrs["value-source"] == "" &&
		!slices.ContainsFunc(e.ChildElements(), func(child *cib.Element) bool { return !isWholeRule(child) })
}
