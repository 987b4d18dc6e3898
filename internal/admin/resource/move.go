package resource

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cib/value"
)

// MoveConstraint describes a location constraint that moves or bans a resource. Like the constraints that crm_resource
// creates, it is recognized by the ID prefix "cli-prefer-" or "cli-ban-".
type MoveConstraint struct {
	Resource string
	Node     string
	Ban      bool // ban the resource from Node instead of preferring Node
	Promoted bool // apply only to the promoted role
	// Until is the expiry time of the constraint. The zero value means that it never expires.
	Until time.Time
	// LifetimeError is the error message for an invalid lifetime argument. It is reported only after the resource has
	// been validated.
	LifetimeError string
}

// moveEndLayout is the time layout in which crm_resource writes the expiry time of a constraint.
const moveEndLayout = "2006-01-02 15:04:05Z"

// CheckMove validates the resource and node of a move or ban.
func CheckMove(doc *cib.Document, s MoveConstraint) report.List {
	out := s.checkResource(doc)
	if s.Node != "" && !NodeExists(doc, s.Node) {
		out = append(out, edit.NodeNotFound(s.Node, report.Never, false))
	}
	return out
}

func (s MoveConstraint) checkResource(doc *cib.Document) report.List {
	e := cib.ByID(doc, s.Resource)
	switch {
	case e == nil:
		return report.List{edit.NotFound(s.Resource, cib.ResourceTags...)}
	case !cib.IsResource(e):
		return report.List{edit.WrongKind(s.Resource, cib.ResourceTags...)}
	case cib.IsFenceDevice(e):
		return report.List{report.NewError("COMMAND_ARGUMENT_TYPE_MISMATCH", "This command does not accept stonith resource.")}
	}
	var out report.List
	in, kind := enclosingCloneOrBundle(e)
	switch {
	case kind == "bundle" && s.Ban:
		out = append(out, report.NewError("CANNOT_BAN_RESOURCE_BUNDLE_INNER", fmt.Sprintf(
			"Resource '%[1]s' is in a bundle and cannot be banned. If you want to ban the bundle, use the bundle id (%[2]s)", s.Resource, in)))
	case kind == "bundle":
		out = append(out, report.NewError("CANNOT_MOVE_RESOURCE_BUNDLE_INNER",
			"Resources cannot be moved out of their bundles. If you want to move a bundle, use the bundle id ("+in+")"))
	case kind == "clone" && !s.Ban:
		return report.List{report.NewError("CANNOT_MOVE_RESOURCE_CLONE_INNER", "to move clone resources you must use the clone id ("+in+")")}
	}
	hint := ""
	if kind == "promotable" {
		hint = " (" + in + ")"
	}
	switch {
	case s.Promoted && !isPromotable(e):
		out = append(out, report.NewError("CANNOT_MOVE_RESOURCE_MASTER_RESOURCE_NOT_PROMOTABLE",
			"when specifying --promoted you must use the promotable clone id"+hint))
	case !s.Promoted && !s.Ban && kind == "promotable":
		out = append(out, report.NewError("CANNOT_MOVE_RESOURCE_PROMOTABLE_INNER",
			"to move promotable clone resources you must use the promotable clone id"+hint))
	}
	return out
}

// enclosingCloneOrBundle returns the ID and kind of the clone or bundle that contains e. kind is "bundle", "promotable"
// or "clone". Both results are empty if there is none.
func enclosingCloneOrBundle(e *cib.Element) (id, kind string) {
	for p := parentResource(e); p != nil; p = parentResource(p) {
		switch {
		case p.Tag == "bundle":
			return cib.ID(p), "bundle"
		case isPromotable(p):
			return cib.ID(p), "promotable"
		case cib.IsClone(p):
			return cib.ID(p), "clone"
		}
	}
	return "", ""
}

// isPromotable reports whether e is a promotable clone.
func isPromotable(e *cib.Element) bool {
	if e.Tag == "master" {
		return true
	}
	v, _ := edit.NvsetValue(e, "meta_attributes", "promotable")
	return e.Tag == "clone" && value.True(v)
}

// NodeExists reports whether the CIB has a cluster, remote or guest node with the given name.
func NodeExists(doc *cib.Document, name string) bool {
	if slices.Contains(edit.KnownNodes(doc), name) {
		return true
	}
	for _, r := range cib.Resources(doc) {
		node, _ := edit.NvsetValue(r, "meta_attributes", "remote-node")
		if node == name || edit.IsRemote(r) && cib.ID(r) == name {
			return true
		}
	}
	return false
}

// AddMoveConstraint creates a move or ban constraint. A move replaces the resource's previous move and removes its ban
// from the same node. A ban removes a move to the same node.
func AddMoveConstraint(doc *cib.Document, s MoveConstraint) report.List {
	if out := CheckMove(doc, s); out.Failed() {
		return out
	}
	if s.LifetimeError != "" {
		return report.Fatalf("%s", s.LifetimeError)
	}
	constraints := doc.Section("constraints")
	prefer, ban := "cli-prefer-"+s.Resource, "cli-ban-"+s.Resource+"-on-"+s.Node
	id := s.id()
	dropConstraint(constraints, id)
	if s.Ban {
		if c := ConstraintByID(constraints, prefer); c != nil && NodeOfMove(c) == s.Node {
			constraints.RemoveChild(c)
		}
	} else {
		dropConstraint(constraints, ban)
	}
	constraints.AddChild(s.element(doc, id))
	return s.creationReports(id)
}

// BanTemporarily bans a clone or bundle from a node without changing any other constraint. The caller must undo the ban
// with RemoveTemporaryBan.
func BanTemporarily(doc *cib.Document, resource, node string) report.List {
	if e := cib.ByID(doc, resource); e == nil || !cib.IsClone(e) && e.Tag != "bundle" {
		return report.Fatalf("can only restart on a specific node for a clone or bundle resource")
	}
	s := MoveConstraint{Resource: resource, Node: node, Ban: true}
	doc.Section("constraints").AddChild(s.element(doc, s.id()))
	return nil
}

// RemoveTemporaryBan removes the constraint that BanTemporarily created.
func RemoveTemporaryBan(doc *cib.Document, resource, node string) report.List {
	dropConstraint(doc.Section("constraints"), BanID(resource, node))
	return nil
}

// BanID returns the ID of the constraint that bans a resource from a node.
func BanID(resource, node string) string {
	return MoveConstraint{Resource: resource, Node: node, Ban: true}.id()
}

// CloneOrBundleOf returns the ID of the clone or bundle that contains the resource, or "" if there is none.
func CloneOrBundleOf(doc *cib.Document, resource string) string {
	e := cib.ByID(doc, resource)
	if e == nil {
		return BundleOf(doc, resource)
	}
	id, _ := enclosingCloneOrBundle(e)
	return id
}

// element builds the rsc_location element for s with the given ID.
func (s MoveConstraint) element(doc *cib.Document, id string) *cib.Element {
	role, score := "Started", "INFINITY"
	if s.Promoted {
		role = upgrade.RoleFor(doc, "Promoted")
	}
	if s.Ban {
		score = "-INFINITY"
	}
	e := cib.NewElement("rsc_location", "id", id, "rsc", s.Resource, "role", role)
	if s.Until.IsZero() {
		e.CreateAttr("node", s.Node)
		e.CreateAttr("score", score)
		return e
	}
	ruleID, exprID, endID := id+"-rule", id+"-expr", id+"-lifetime"
	if !s.Ban {
		ruleID, exprID, endID = "cli-prefer-rule-"+s.Resource, "cli-prefer-expr-"+s.Resource, "cli-prefer-lifetime-end-"+s.Resource
	}
	rule := cib.NewElement("rule", "id", ruleID, "score", score, "boolean-op", "and")
	rule.AddChild(cib.NewElement("expression", "id", exprID, "attribute", "#uname", "operation", "eq", "value", s.Node, "type", "string"))
	rule.AddChild(cib.NewElement("date_expression", "id", endID, "operation", "lt", "end", s.Until.UTC().Format(moveEndLayout)))
	e.AddChild(rule)
	return e
}

// creationReports returns the messages to print after the constraint has been created.
func (s MoveConstraint) creationReports(id string) report.List {
	var out report.List
	if !s.Until.IsZero() {
		out = append(out, report.NewInfo("MIGRATION_UNTIL", "Migration will take effect until: "+s.Until.UTC().Format(moveEndLayout)))
	}
	if s.Ban {
		doing := "running"
		if s.Promoted {
			doing = "being promoted"
		}
		return append(out, report.NewWarning("RESOURCE_BAN_PCMK_SUCCESS", fmt.Sprintf(
			"Creating location constraint '%s' with a score of -INFINITY for resource %s on %s.\n"+
				"\tThis will prevent %s from %s on %s until the constraint is removed\n"+
				"\tThis will be the case even if %s is the last node in the cluster", id, s.Resource, s.Node, s.Resource, doing, s.Node, s.Node)))
	}
	if s.Until.IsZero() {
		out = append(out, report.NewWarning("RESOURCE_MOVE_CONSTRAINT_CREATED", fmt.Sprintf(
			"A move constraint has been created and the resource '%s' may or may not move depending on other configuration", s.Resource)))
	}
	return out
}

// ConstraintByID returns the constraint with the given ID, or nil.
func ConstraintByID(constraints *cib.Element, id string) *cib.Element {
	for _, c := range constraints.ChildElements() {
		if cib.ID(c) == id {
			return c
		}
	}
	return nil
}

func dropConstraint(constraints *cib.Element, id string) {
	if c := ConstraintByID(constraints, id); c != nil {
		constraints.RemoveChild(c)
	}
}

// NodeOfMove returns the node that a move or ban constraint refers to.
func NodeOfMove(c *cib.Element) string {
	if node := c.SelectAttrValue("node", ""); node != "" {
		return node
	}
	if rule := c.SelectElement("rule"); rule != nil {
		if expr := rule.SelectElement("expression"); expr != nil {
			return expr.SelectAttrValue("value", "")
		}
	}
	return ""
}

// LifetimeEnd adds an ISO 8601 duration such as "PT1H" or "P2D" to now. It returns false if text is not a duration.
func LifetimeEnd(text string, now time.Time) (time.Time, bool) {
	d, ok := value.ReadDuration(text)
	if !ok {
		return now, false
	}
	return d.After(now), true
}

// ClearMoveConstraints removes the move and ban constraints that MoveConstraints selects.
func ClearMoveConstraints(doc *cib.Document, s MoveConstraint, expired bool, now time.Time) report.List {
	if out := CheckMove(doc, MoveConstraint{Resource: s.Resource, Promoted: s.Promoted, Ban: true}); out.Failed() {
		return out
	}
	if s.Node != "" && !NodeExists(doc, s.Node) {
		return report.Fatalf("cannot clear resource '%s'\ncrm_resource: Node '%s' not found\nError performing operation: No such object", s.Resource, s.Node)
	}
	constraints := doc.Section("constraints")
	var out report.List
	for _, id := range MoveConstraints(doc, s, expired, now) {
		dropConstraint(constraints, id)
		out = append(out, report.NewInfo("REMOVING_CONSTRAINT", "Removing constraint: "+id))
	}
	return out
}

// MoveConstraints returns the IDs of move and ban constraints, with the bans first. A non-empty s.Resource or s.Node
// limits the result to that resource or node. If expired is true, only constraints that have expired by now are
// returned.
func MoveConstraints(doc *cib.Document, s MoveConstraint, expired bool, now time.Time) []string {
	var bans, prefers []string
	for _, c := range doc.Section("constraints").SelectElements("rsc_location") {
		id := cib.ID(c)
		rsc := c.SelectAttrValue("rsc", "")
		if s.Resource != "" {
			rsc = s.Resource
		}
		prefer := id == "cli-prefer-"+rsc
		ban := strings.HasPrefix(id, "cli-ban-"+rsc+"-on-")
		switch {
		case !prefer && !ban, s.Node != "" && NodeOfMove(c) != s.Node, expired && !moveExpired(c, now):
		case ban:
			bans = append(bans, id)
		default:
			prefers = append(prefers, id)
		}
	}
	return append(bans, prefers...)
}

// Constraint returns the element that AddMoveConstraint would create, without validating s.
func (s MoveConstraint) Constraint(doc *cib.Document) *cib.Element { return s.element(doc, s.id()) }

func (s MoveConstraint) id() string {
	if s.Ban {
		return "cli-ban-" + s.Resource + "-on-" + s.Node
	}
	return "cli-prefer-" + s.Resource
}

// moveExpired reports whether the rule of constraint c has expired.
func moveExpired(c *cib.Element, now time.Time) bool {
	limit := c.SelectElement("rule")
	return limit != nil && rule.EffectAt(limit, now) == rule.Expired
}
