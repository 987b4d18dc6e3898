package rest

import (
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

// alerts returns the alerts and their recipients.
func (c *configReader) alerts() (list []api.ConfigAlert) {
	for _, a := range cib.ReadAlerts(c.doc) {
		alert := api.ConfigAlert{ID: a.ID, Path: a.Path, Description: a.Description,
			Options: c.pairs(a.XML, cib.InstanceAttributes), Meta: c.pairs(a.XML, cib.MetaAttributes)}
		for _, r := range a.Recipients {
			alert.Recipients = append(alert.Recipients, api.ConfigRecipient{ID: r.ID, Value: r.Value, Description: r.Description,
				Options: c.pairs(r.XML, cib.InstanceAttributes), Meta: c.pairs(r.XML, cib.MetaAttributes)})
		}
		list = append(list, alert)
	}
	return list
}

// acls returns the ACL roles, users and groups. It does not set Enabled, because the user's ACLs can hide that property.
func (c *configReader) acls() (out api.ConfigACLs) {
	for _, t := range cibacl.Targets(c.doc) {
		kind := "user"
		if t.IsGroup {
			kind = "group"
		}
		out.Targets = append(out.Targets, api.ConfigACLTarget{ID: t.ID, Name: t.Name, Kind: kind, Roles: t.Roles})
	}
	for _, r := range cibacl.Roles(c.doc) {
		out.Roles = append(out.Roles, aclRole(r))
	}
	return out
}

func aclRole(r cibacl.Role) api.ConfigACLRole {
	role := api.ConfigACLRole{ID: r.ID, Description: r.Description}
	for _, p := range r.Permissions {
		permission := api.ConfigACLPermission{ID: p.ID, Kind: p.Kind}
		for _, scope := range []api.ConfigValue{{Name: "xpath", Value: p.XPath.Text}, {Name: "reference", Value: p.Reference.Text},
			{Name: "object-type", Value: p.ObjectType.Text}, {Name: "attribute", Value: p.Attribute}} {
			if scope.Value != "" {
				permission.Scope = append(permission.Scope, scope)
			}
		}
		role.Permissions = append(role.Permissions, permission)
	}
	return role
}
