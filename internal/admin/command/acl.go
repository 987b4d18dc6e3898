package command

import (
	"context"

	"gpcs/internal/admin/acl"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// ACLTarget is a user or a group that holds ACL roles.
type ACLTarget struct {
	// Kind is acl.User or acl.Group. AssignRole and UnassignRole look up the name if Kind is empty.
	Kind string
	Name string
}

func (t ACLTarget) keyword() string {
	return map[string]string{acl.User: "user", acl.Group: "group"}[t.Kind]
}

func (l Line) permissions(permissions []acl.Permission) Line {
	for _, p := range permissions {
		l = l.arg(p.Kind, p.Scope, p.Value)
	}
	return l
}

// CreateRole creates an ACL role.
type CreateRole struct {
	ID, Description string
	Permissions     []acl.Permission
}

// Run implements Change.
func (r CreateRole) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.CreateRole(doc, r.ID, r.Description, r.Permissions)
	})
}

// CommandLine implements Described.
func (r CreateRole) CommandLine() Line {
	return pcs("acl", "role", "create", r.ID).pair("description", r.Description).permissions(r.Permissions)
}

// DeleteRole deletes an ACL role.
type DeleteRole struct {
	ID         string
	Autodelete bool // also delete users and groups that are left without a role
}

// Run implements Change.
func (r DeleteRole) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.DeleteRole(doc, r.ID, r.Autodelete)
	})
}

// CommandLine implements Described.
func (r DeleteRole) CommandLine() Line {
	return pcs("acl", "role", "delete", r.ID).flag("--autodelete", r.Autodelete)
}

// AssignRole assigns an ACL role to a user or a group.
type AssignRole struct {
	Role   string
	Target ACLTarget
}

// Run implements Change.
func (r AssignRole) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.AssignRole(doc, r.Role, r.Target.Kind, r.Target.Name)
	})
}

// CommandLine implements Described.
func (r AssignRole) CommandLine() Line {
	return pcs("acl", "role", "assign", r.Role, "to", r.Target.keyword(), r.Target.Name)
}

// UnassignRole removes an ACL role from a user or a group.
type UnassignRole struct {
	Role       string
	Target     ACLTarget
	Autodelete bool // delete the target if it is left without a role
}

// Run implements Change.
func (r UnassignRole) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.UnassignRole(doc, r.Role, r.Target.Kind, r.Target.Name, r.Autodelete)
	})
}

// CommandLine implements Described.
func (r UnassignRole) CommandLine() Line {
	return pcs("acl", "role", "unassign", r.Role, "from", r.Target.keyword(), r.Target.Name).flag("--autodelete", r.Autodelete)
}

// AddPermissions adds permissions to an ACL role.
type AddPermissions struct {
	Role        string
	Permissions []acl.Permission
}

// Run implements Change.
func (r AddPermissions) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.AddPermissions(doc, r.Role, r.Permissions)
	})
}

// CommandLine implements Described.
func (r AddPermissions) CommandLine() Line {
	return pcs("acl", "permission", "add", r.Role).permissions(r.Permissions)
}

// DeletePermission deletes a permission of an ACL role.
type DeletePermission struct{ ID string }

// Run implements Change.
func (r DeletePermission) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.DeletePermission(doc, r.ID)
	})
}

// CommandLine implements Described.
func (r DeletePermission) CommandLine() Line {
	return pcs("acl", "permission", "delete", r.ID)
}

// CreateACLTarget adds a user or a group to the ACLs.
type CreateACLTarget struct {
	Target ACLTarget
	Roles  []string
}

// Run implements Change.
func (r CreateACLTarget) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.CreateTarget(doc, r.Target.Kind, r.Target.Name, r.Roles)
	})
}

// CommandLine implements Described.
func (r CreateACLTarget) CommandLine() Line {
	return pcs("acl", r.Target.keyword(), "create", r.Target.Name).arg(r.Roles...)
}

// DeleteACLTarget removes a user or a group from the ACLs.
type DeleteACLTarget struct{ Target ACLTarget }

// Run implements Change.
func (r DeleteACLTarget) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.DeleteTarget(doc, r.Target.Kind, r.Target.Name)
	})
}

// CommandLine implements Described.
func (r DeleteACLTarget) CommandLine() Line {
	return pcs("acl", r.Target.keyword(), "delete", r.Target.Name)
}
