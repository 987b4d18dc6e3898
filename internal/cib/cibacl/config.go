package cibacl

import (
	"gpcs/internal/cib"
)

// This file has the accessors that list the acls section for display. acl.go evaluates it, including the legacy
// elements that these accessors omit.

// Role is a named list of permissions.
type Role struct {
	ID, Description string
	Permissions     []Permission
}

// Permission grants or denies access to the elements that XPath, Reference or ObjectType selects.
type Permission struct {
	ID                           string
	Kind                         string // "read", "write" or "deny"
	XPath, Reference, ObjectType cib.Optional
	Attribute                    string // restricts ObjectType to the elements that have this attribute
}

// Target is a user or group to which roles are assigned.
type Target struct {
	ID      string
	Name    string // the system's name for the user or group; the default is ID
	IsGroup bool
	Roles   []string // role IDs; never nil
}

// Roles returns the roles in document order.
func Roles(doc *cib.Document) []Role {
	var roles []Role
	for _, e := range cib.SectionEntries(doc, "acls", "acl_role") {
		role := Role{ID: cib.ID(e), Description: cib.Description(e)}
		for _, p := range e.SelectElements("acl_permission") {
			role.Permissions = append(role.Permissions, Permission{ID: cib.ID(p), Kind: cib.Value(p, "kind"),
				XPath: cib.OptionalAttr(p, "xpath"), Reference: cib.OptionalAttr(p, "reference"), ObjectType: cib.OptionalAttr(p, "object-type"),
				Attribute: cib.Value(p, "attribute")})
		}
		roles = append(roles, role)
	}
	return roles
}

// Targets returns the users and groups in document order.
func Targets(doc *cib.Document) []Target {
	section := doc.Find("acls")
	if section == nil {
		return nil
	}
	var targets []Target
	for _, e := range section.ChildElements() {
		if cib.IsTag(e, "acl_target", "acl_group") {
			targets = append(targets, Target{ID: cib.ID(e), Name: cib.OptionalAttr(e, "name").Or(cib.ID(e)),
				IsGroup: e.Tag == "acl_group", Roles: cib.ReferencedIDs(e, "role")})
		}
	}
	return targets
}
