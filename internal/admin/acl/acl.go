package acl

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule/syntax"
)

// Permission is one permission of an ACL role. Kind is "read", "write" or "deny". Scope is "xpath" or "id".
type Permission struct{ Kind, Scope, Value string }

// Element names of ACL users and groups.
const (
	User  = "acl_target"
	Group = "acl_group"
)

func acls(doc *cib.Document) *cib.Element { return doc.Section("acls") }

// findACL returns the element of the acls section with the given tag and ID, or nil if there is none.
func findACL(doc *cib.Document, tag, id string) *cib.Element {
	section := doc.Find("acls")
	if section == nil {
		return nil
	}
	for _, e := range section.SelectElements(tag) {
		if cib.ID(e) == id {
			return e
		}
	}
	return nil
}

// Lines formats the ACL configuration: whether ACLs are enabled, then the users, groups and roles.
func Lines(doc *cib.Document) []string {
	head := "ACLs are disabled, run 'pcs acl enable' to enable"
	if option.AccessControl(doc) {
		head = "ACLs are enabled"
	}
	lines := []string{head}
	lines = append(lines, "")
	section := doc.Find("acls")
	if section == nil {
		return lines
	}
	for _, holder := range []struct{ tag, title string }{{User, "User: "}, {Group, "Group: "}} {
		for _, e := range section.SelectElements(holder.tag) {
			var roles []string
			for _, r := range e.SelectElements("role") {
				roles = append(roles, cib.ID(r))
			}
			lines = append(lines, holder.title+cib.ID(e), strings.TrimRight("  Roles: "+strings.Join(roles, " "), " "))
		}
	}
	for _, e := range section.SelectElements("acl_role") {
		lines = append(lines, "Role: "+cib.ID(e))
		if d := e.SelectAttrValue("description", ""); d != "" {
			lines = append(lines, "  Description: "+d)
		}
		for _, p := range e.SelectElements("acl_permission") {
			lines = append(lines, "  "+permissionLine(p))
		}
	}
	return printable.Lines(lines)
}

func permissionLine(p *cib.Element) string {
	fields := []string{"Permission:", p.SelectAttrValue("kind", "")}
	if x := p.SelectAttrValue("xpath", ""); x != "" {
		fields = append(fields, "xpath", x)
	}
	if r := p.SelectAttrValue("reference", ""); r != "" {
		fields = append(fields, "id", r)
	}
	return strings.Join(append(fields, "("+cib.ID(p)+")"), " ")
}

func checkPermissions(doc *cib.Document, permissions []Permission) report.List {
	var out report.List
	for _, p := range permissions {
		out = append(out, edit.CheckValues(edit.Pairs{{Name: "permission", Value: p.Kind}}, report.Never, false,
			edit.OneOf("permission", "deny", "read", "write"))...)
		out = append(out, edit.CheckValues(edit.Pairs{{Name: "scope type", Value: p.Scope}}, report.Never, false, edit.OneOf("scope type", "id", "xpath"))...)
		if p.Scope == "id" && !edit.IDExists(doc, p.Value) {
			out = append(out, report.NewError("ID_NOT_FOUND", fmt.Sprintf("id '%s' does not exist", p.Value)).With(report.Payload{"id": p.Value}))
		}
	}
	return out
}

// CreateRole creates an ACL role.
func CreateRole(doc *cib.Document, id, description string, permissions []Permission) report.List {
	out := checkPermissions(doc, permissions)
	b := edit.NewIDs(doc)
	out = append(out, b.CheckNewID(id, "ACL role")...)
	if out.Failed() {
		return out
	}
	role := cib.NewElement("acl_role", "id", id)
	syntax.SetAttr(role, "description", description)
	acls(doc).AddChild(role)
	addPermissions(b, role, permissions)
	return nil
}

func addPermissions(b *edit.IDs, role *cib.Element, permissions []Permission) {
	for _, p := range permissions {
		e := cib.NewElement("acl_permission", "id", b.ChildID(role, p.Kind), "kind", p.Kind)
		attribute := "xpath"
		if p.Scope == "id" {
			attribute = "reference"
		}
		e.CreateAttr(attribute, p.Value)
		role.AddChild(e)
	}
}

// AddPermissions adds permissions to a role. It creates the role if necessary.
func AddPermissions(doc *cib.Document, id string, permissions []Permission) report.List {
	out := checkPermissions(doc, permissions)
	role := findACL(doc, "acl_role", id)
	b := edit.NewIDs(doc)
	switch {
	case role != nil:
	case b.Has(id):
		out = append(out, edit.WrongKind(id, "acl_role"))
	default:
		out = append(out, b.CheckNewID(id, "ACL role")...)
	}
	if out.Failed() {
		return out
	}
	if role == nil {
		role = cib.NewElement("acl_role", "id", id)
		acls(doc).AddChild(role)
	}
	addPermissions(b, role, permissions)
	return nil
}

// DeletePermission removes the permission with the given ID.
func DeletePermission(doc *cib.Document, id string) report.List {
	e, bad := edit.LookUp(doc, id, "acl_permission")
	if e == nil {
		return bad.MarkFatal()
	}
	e.Parent().RemoveChild(e)
	return nil
}

// DeleteRole removes a role and unassigns it from all users and groups. If autodelete is true, it also removes the
// users and groups that had no other role.
func DeleteRole(doc *cib.Document, id string, autodelete bool) report.List {
	role, bad := edit.LookUp(doc, id, "acl_role")
	if role == nil {
		return bad.MarkFatal()
	}
	section := acls(doc)
	section.RemoveChild(role)
	for _, holder := range append(section.SelectElements(User), section.SelectElements(Group)...) {
		dropRole(holder, id, autodelete)
	}
	return nil
}

// dropRole unassigns a role from a user or group and reports whether the role was assigned.
func dropRole(holder *cib.Element, id string, autodelete bool) bool {
	had := false
	for _, r := range holder.SelectElements("role") {
		if cib.ID(r) == id {
			holder.RemoveChild(r)
			had = true
		}
	}
	if had && autodelete && len(holder.SelectElements("role")) == 0 {
		holder.Parent().RemoveChild(holder)
	}
	return had
}

// findHolder returns the ACL user or group with the given ID. An empty tag matches both kinds.
func findHolder(doc *cib.Document, tag, id string) (*cib.Element, report.List) {
	tags := []string{tag}
	if tag == "" {
		tags = []string{User, Group}
	}
	for _, t := range tags {
		if e := findACL(doc, t, id); e != nil {
			return e, nil
		}
	}
	if edit.IDExists(doc, id) {
		// As in pcs, the error names only "user" even if a group would also be accepted.
		return nil, report.List{edit.WrongKind(id, tags[0])}.MarkFatal()
	}
	return nil, report.List{edit.NotFound(id, tags...)}.MarkFatal()
}

// AssignRole assigns a role to a user or group.
func AssignRole(doc *cib.Document, role, tag, id string) report.List {
	holder, bad := findHolder(doc, tag, id)
	if holder == nil {
		return bad
	}
	if findACL(doc, "acl_role", role) == nil {
		_, bad := edit.LookUp(doc, role, "acl_role")
		return bad.MarkFatal()
	}
	for _, r := range holder.SelectElements("role") {
		if cib.ID(r) == role {
			return report.List{report.Stop("CIB_ACL_ROLE_IS_ALREADY_ASSIGNED_TO_TARGET",
				fmt.Sprintf("Role '%s' is already assigned to '%s'", role, id)).
				With(report.Payload{"role_id": role, "target_id": id})}
		}
	}
	holder.AddChild(cib.NewElement("role", "id", role))
	return nil
}

// UnassignRole unassigns a role from a user or group. If autodelete is true, it also removes the user or group if it
// has no other role.
func UnassignRole(doc *cib.Document, role, tag, id string, autodelete bool) report.List {
	holder, bad := findHolder(doc, tag, id)
	if holder == nil {
		return bad
	}
	if !dropRole(holder, role, autodelete) {
		return report.List{report.Stop("CIB_ACL_ROLE_IS_NOT_ASSIGNED_TO_TARGET", fmt.Sprintf("Role '%s' is not assigned to '%s'", role, id)).
			With(report.Payload{"role_id": role, "target_id": id})}
	}
	return nil
}

// CreateTarget creates an ACL user or group with the given roles.
func CreateTarget(doc *cib.Document, tag, id string, roles []string) report.List {
	if findACL(doc, tag, id) != nil || tag == Group && edit.IDExists(doc, id) {
		return report.List{report.Stop("ID_ALREADY_EXISTS", fmt.Sprintf("'%s' already exists", id)).With(report.Payload{"id": id})}
	}
	var out report.List
	if tag == Group {
		if out = edit.CheckID(id, "ACL group"); out.Failed() {
			return out
		}
	}
	e := cib.NewElement(tag, "id", id)
	for i, r := range roles {
		switch {
		case findACL(doc, "acl_role", r) == nil:
			_, bad := edit.LookUp(doc, r, "acl_role")
			out = append(out, bad...)
		case slices.Contains(roles[:i], r):
			out = append(out, report.NewError("CIB_ACL_ROLE_IS_ALREADY_ASSIGNED_TO_TARGET", fmt.Sprintf("Role '%s' is already assigned to '%s'", r, id)).
				With(report.Payload{"role_id": r, "target_id": id}))
		}
		e.AddChild(cib.NewElement("role", "id", r))
	}
	if out.Failed() {
		return out.MarkFatal()
	}
	acls(doc).AddChild(e)
	return nil
}

// DeleteTarget removes a user or group.
func DeleteTarget(doc *cib.Document, tag, id string) report.List {
	e, bad := findHolder(doc, tag, id)
	if e == nil {
		return bad
	}
	e.Parent().RemoveChild(e)
	return nil
}
