package library

import (
	"strings"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/accesscmd"
)

var aclKinds = map[string]string{"user": acl.User, "group": acl.Group}

// CreateRole decodes the form of add_acl_role.
func (f *Form) CreateRole() command.Request {
	return accesscmd.CreateRole{ID: f.required("name"), Description: f.get("description")}
}

// DeleteRoles decodes the form of remove_acl_roles, which has one parameter role-N per role.
func (f *Form) DeleteRoles() (requests []accesscmd.DeleteRole) {
	for _, p := range f.matching("role-", "") {
		requests = append(requests, accesscmd.DeleteRole{ID: f.required("role-" + p.Name), Autodelete: true})
	}
	return requests
}

// AddACL decodes the form of add_acl. For a user or a group, the request creates that target with the role.
func (f *Form) AddACL() command.Request {
	item, role := f.required("item"), f.required("role_id")
	if kind, ok := aclKinds[item]; ok {
		return accesscmd.CreateACLTarget{Target: accesscmd.ACLTarget{Kind: kind, Name: f.required("usergroup")}, Roles: []string{role}}
	}
	if item != "permission" {
		f.reject("item", "invalid")
	}
	permission := acl.Permission{Kind: strings.ToLower(f.required("type")), Scope: strings.ToLower(f.required("xpath_id")),
		Value: f.required("query_id")}
	return accesscmd.AddPermissions{Role: role, Permissions: []acl.Permission{permission}}
}

// RemoveACL decodes the form of remove_acl.
func (f *Form) RemoveACL() command.Request {
	switch f.required("item") {
	case "permission":
		return accesscmd.DeletePermission{ID: f.required("acl_perm_id")}
	case "usergroup":
		return accesscmd.UnassignRole{Role: f.required("role_id"), Autodelete: true,
			Target: accesscmd.ACLTarget{Kind: aclKinds[f.get("item_type")], Name: f.required("usergroup_id")}}
	}
	f.reject("item", "invalid")
	return nil
}
