package switchover

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/upgrade"
)

// The ID of a temporary constraint is one of these prefixes, followed by the ID of the resource.
const (
	targetPrefix = "gpcs-switchover-to-"   // moves the resource or its promoted role to the target
	sourcePrefix = "gpcs-switchover-from-" // stops the old primary
)

// Resources returns the IDs of the resources that have the constraints of a switchover.
func Resources(doc *cib.Document) (ids []string) {
	for _, e := range cib.Locations(doc) {
		if id := resourceOf(e); id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// IsConstraint reports whether an element is the temporary constraint of a switchover.
func IsConstraint(e *cib.Element) bool { return e.Tag == "rsc_location" && resourceOf(e) != "" }

// resourceOf returns the resource of a temporary constraint, or "" for any other constraint.
func resourceOf(constraint *cib.Element) string {
	id := cib.ID(constraint)
	if strings.HasPrefix(id, targetPrefix) || strings.HasPrefix(id, sourcePrefix) {
		return cib.Value(constraint, "rsc")
	}
	return ""
}

// constraintsOf returns the temporary constraints of a resource.
func constraintsOf(doc *cib.Document, id string) []*cib.Element {
	return slices.DeleteFunc(slices.Clone(cib.Locations(doc)), func(e *cib.Element) bool { return resourceOf(e) != id })
}

// ConstraintIDs returns the IDs of the temporary constraints of a resource.
func ConstraintIDs(doc *cib.Document, id string) (ids []string) {
	for _, e := range constraintsOf(doc, id) {
		ids = append(ids, cib.ID(e))
	}
	return ids
}

// End removes the temporary constraints of a resource.
func End(doc *cib.Document, id string) {
	for _, e := range constraintsOf(doc, id) {
		e.Parent().RemoveChild(e)
	}
}

// releaseSource removes the constraint that stops the old primary.
func releaseSource(doc *cib.Document, id string) {
	for _, e := range constraintsOf(doc, id) {
		if strings.HasPrefix(cib.ID(e), sourcePrefix) {
			e.Parent().RemoveChild(e)
		}
	}
}

// namedNode returns the node in the temporary constraint with the given prefix, or "" if there is no such constraint.
func namedNode(doc *cib.Document, id, prefix string) string {
	for _, e := range constraintsOf(doc, id) {
		if expression := e.FindElement("rule/expression"); expression != nil && strings.HasPrefix(cib.ID(e), prefix) {
			return cib.Value(expression, "value")
		}
	}
	return ""
}

// constraint builds a location constraint with one rule, whose first expression names a node.
type constraint struct{ element, rule *cib.Element }

func newConstraint(prefix, resource, score, operation, node string) constraint {
	c := constraint{
		element: cib.NewElement("rsc_location", "id", prefix+resource, "rsc", resource),
		rule:    cib.NewElement("rule", "id", prefix+resource+".rule", "score", score, "boolean-op", "and"),
	}
	c.element.AddChild(c.rule)
	c.require("expression", "attribute", "#uname", "operation", operation, "value", node)
	return c
}

// require adds an expression to the rule.
func (c constraint) require(tag string, attributes ...string) {
	id := cib.ID(c.rule) + strconv.Itoa(len(c.rule.Child)+1)
	c.rule.AddChild(cib.NewElement(tag, append([]string{"id", id}, attributes...)...))
}

// targetConstraint returns the constraint that makes the instance on a node the primary.
func (s *service) targetConstraint(doc *cib.Document, node string) *cib.Element {
	source, target := s.primary(), s.on(node)
	if s.clone != nil {
		node = target.node.Name
	}
	c := newConstraint(targetPrefix, s.top.ID, "INFINITY", "eq", node)
	for _, m := range source.members {
		c.require("expression", "attribute", s.failCountAttribute(m), "operation", "not_defined")
	}
	if s.clone == nil {
		return c.element
	}
	for _, m := range s.scoredMembers(target) {
		if target.scoreNode(m) != target.node {
			return s.exclusiveConstraint(doc, node)
		}
		c.require("expression", "attribute", scoreAttribute(m), "operation", "gte", "type", "number",
			"value", strconv.Itoa(s.minimumScore(m)))
	}
	c.rule.CreateAttr("role", upgrade.RoleFor(doc, "Promoted"))
	return c.element
}

// exclusiveConstraint is like targetConstraint, but bans the resource or its promoted role from all other nodes.
func (s *service) exclusiveConstraint(doc *cib.Document, node string) *cib.Element {
	if s.clone == nil {
		return newConstraint(targetPrefix, s.top.ID, "-INFINITY", "ne", node).element
	}
	c := newConstraint(targetPrefix, s.top.ID, "-INFINITY", "ne", s.on(node).node.Name)
	c.rule.CreateAttr("role", upgrade.RoleFor(doc, "Promoted"))
	return c.element
}

// sourceConstraint returns the constraint that stops the old primary. It expires at the deadline, unless that is zero.
func (s *service) sourceConstraint(deadline time.Time) *cib.Element {
	c := newConstraint(sourcePrefix, s.top.ID, "-INFINITY", "eq", s.primaryHost())
	if !deadline.IsZero() {
		c.require("date_expression", "operation", "lt", "end", deadline.UTC().Format("2006-01-02 15:04:05Z"))
	}
	return c.element
}
