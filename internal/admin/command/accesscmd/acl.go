package accesscmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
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
	return command.Choose(t.Kind == acl.User, "user", command.Choose(t.Kind == acl.Group, "group", ""))
}

func roleParam(field *string) param.Param { return param.ID("role_id", field).Label("Role") }

// subject returns the word for the kind of target in the names of API commands and parameters.
func (t ACLTarget) subject() string { return command.Choose(t.Kind == acl.User, "target", "group") }

// aclTargetVariants calls describe for a user and for a group. It passes the parameter that names the target, and a
// value of that kind.
func aclTargetVariants[T any](target *ACLTarget, describe func(kind ACLTarget, name param.Param) T) []T {
	return []T{
		describe(ACLTarget{Kind: acl.User}, param.ID("target_id", &target.Name).Label("User")),
		describe(ACLTarget{Kind: acl.Group}, param.ID("group_id", &target.Name).Label("Group")),
	}
}

// permissionsParam returns the parameter permission_info_list. Each item is a list of access, scope type and scope.
func permissionsParam(field *[]acl.Permission) param.Param {
	return param.Custom("permission_info_list", api.ParamJSON, func(p *param.Values, name string) {
		for _, item := range p.Items(name) {
			nested := param.NewValues(map[string]any{"item": item})
			permission, err := parsePermissions(nested.List("item"))
			if nested.Err != nil || err != nil || len(permission) != 1 {
				p.WrongType(name, "list of three")
				return
			}
			*field = append(*field, permission...)
		}
	})
}

// parsePermissions parses a sequence of "<kind> <scope> <value>" triples.
func parsePermissions(args []string) ([]acl.Permission, error) {
	if len(args)%3 != 0 {
		return nil, grammar.ErrUsage
	}
	var permissions []acl.Permission
	for group := range slices.Chunk(args, 3) {
		permissions = append(permissions, acl.Permission{
			Kind: strings.ToLower(group[0]), Scope: strings.ToLower(group[1]), Value: group[2],
		})
	}
	return permissions, nil
}

// autodeleteOption returns the term for the deprecated option --autodelete.
func autodeleteOption(help string, field *bool) command.Term {
	term := command.Flag(opt.AutoDelete.WithHelp(help), field)
	term.Parse = func(_ context.Context, in *command.Input) error {
		if *field = in.Has("--autodelete"); *field {
			in.Deprecated("DEPRECATED_OPTION", "Flag '--autodelete' is deprecated and might be removed in a future release.")
		}
		return nil
	}
	return term
}

// assignmentArgs returns the term for "[to] [user|group] <name>". preposition is "to" or "from".
func assignmentArgs(preposition string, target *ACLTarget) command.Term {
	parse := func(_ context.Context, in *command.Input) error {
		if in.Args[0] == preposition {
			in.Next()
		}
		switch {
		case len(in.Args) == 1:
			in.Deprecated("DEPRECATED_SYNTAX", "Assigning / unassigning a role to a user / group without specifying 'user' "+
				"or 'group' keyword is deprecated and might be removed in a future release.")
		case len(in.Args) == 2 && (in.Args[0] == "user" || in.Args[0] == "group"):
			target.Kind = command.Choose(in.Next() == "user", acl.User, acl.Group)
		default:
			return grammar.ErrUsage
		}
		target.Name = in.Next()
		return nil
	}
	return command.Irregular(1, parse, func(l command.Line) command.Line { return l.Arg(preposition, target.keyword(), target.Name) })
}

func printPermissions(l command.Line, permissions []acl.Permission) command.Line {
	for _, p := range permissions {
		l = l.Arg(p.Kind, p.Scope, p.Value)
	}
	return l
}

// CreateRole creates an ACL role.
type CreateRole struct {
	ID, Description string
	Permissions     []acl.Permission
}

// Run implements Change.
func (r CreateRole) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.CreateRole(doc, r.ID, r.Description, r.Permissions)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *CreateRole) command.Descriptor {
	return command.Descriptor{
		Name:       "acl role create",
		Usage:      "<role id> [description=<text>] [((read | write | deny) (xpath <query> | id <id>))...]",
		Summary:    "Create a role.",
		Details:    "Each permission grants or denies access to the elements that an XPath query or an ID selects.",
		Examples:   []string{"observer description='Read-only access' read xpath /cib"},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print), command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("acl.create_role", auth.Grant,
			roleParam(&r.ID), permissionsParam(&r.Permissions), param.Text("description", &r.Description)).InV1()},
	}
})

func (r *CreateRole) parse(_ context.Context, in *command.Input) (err error) {
	if len(in.Args) > 0 && strings.HasPrefix(in.Args[0], "description=") && in.Args[0] != "description=" {
		r.Description = strings.TrimPrefix(in.Next(), "description=")
	}
	r.Permissions, err = parsePermissions(in.Args)
	return err
}

func (r *CreateRole) print(l command.Line) command.Line {
	return printPermissions(l.Pair("description", r.Description), r.Permissions)
}

// DeleteRole deletes an ACL role.
type DeleteRole struct {
	ID         string
	Autodelete bool // also delete users and groups that are left without a role
}

// Run implements Change.
func (r DeleteRole) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.DeleteRole(doc, r.ID, r.Autodelete)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteRole) command.Descriptor {
	return command.Descriptor{
		Name:       "acl role delete",
		Synonym:    "remove",
		Usage:      "<role id> [--autodelete]",
		Summary:    "Delete a role and unassign it from all users and groups.",
		Examples:   []string{"observer"},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID),
			autodeleteOption("Also delete the users and groups that have no other role.", &r.Autodelete), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("acl.remove_role", auth.Grant,
			roleParam(&r.ID), param.Bool("autodelete_users_groups", &r.Autodelete).Optional()).InV1()},
	}
})

// AssignRole assigns an ACL role to a user or a group.
type AssignRole struct {
	Role   string
	Target ACLTarget
}

// Run implements Change.
func (r AssignRole) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.AssignRole(doc, r.Role, r.Target.Kind, r.Target.Name)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AssignRole) command.Descriptor {
	return command.Descriptor{
		Name:       "acl role assign",
		Usage:      "<role id> [to] [user|group] <name>",
		Summary:    "Assign a role to a user or a group.",
		Details:    "Specify 'user' or 'group' if a user and a group have the same name.",
		Examples:   []string{"observer to user anna"},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Role), assignmentArgs("to", &r.Target), command.Accepts(opt.File)},
		API: aclTargetVariants(&r.Target, func(kind ACLTarget, name param.Param) command.API {
			return command.NewAPI("acl.assign_role_to_"+kind.subject(), auth.Grant,
				roleParam(&r.Role), name, command.SetParam(&r.Target.Kind, kind.Kind)).InV1()
		}),
	}
})

// UnassignRole removes an ACL role from a user or a group.
type UnassignRole struct {
	Role       string
	Target     ACLTarget
	Autodelete bool // delete the target if it is left without a role
}

// Run implements Change.
func (r UnassignRole) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.UnassignRole(doc, r.Role, r.Target.Kind, r.Target.Name, r.Autodelete)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *UnassignRole) command.Descriptor {
	return command.Descriptor{
		Name:       "acl role unassign",
		Usage:      "<role id> [from] [user|group] <name> [--autodelete]",
		Summary:    "Unassign a role from a user or a group.",
		Examples:   []string{"observer from user anna"},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Role), assignmentArgs("from", &r.Target),
			autodeleteOption("Also delete the user or group if it has no other role.", &r.Autodelete), command.Accepts(opt.File)},
		API: aclTargetVariants(&r.Target, func(kind ACLTarget, name param.Param) command.API {
			return command.NewAPI("acl.unassign_role_from_"+kind.subject(), auth.Grant,
				roleParam(&r.Role), name, command.SetParam(&r.Target.Kind, kind.Kind),
				param.Bool("autodelete_"+kind.subject(), &r.Autodelete).Optional()).InV1()
		}),
	}
})

// AddPermissions adds permissions to an ACL role.
type AddPermissions struct {
	Role        string
	Permissions []acl.Permission
}

// Run implements Change.
func (r AddPermissions) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.AddPermissions(doc, r.Role, r.Permissions)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddPermissions) command.Descriptor {
	return command.Descriptor{
		Name:       "acl permission add",
		Usage:      "<role id> ((read | write | deny) (xpath <query> | id <id>))...",
		Summary:    "Add permissions to a role.",
		Examples:   []string{"operator write id db"},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Role), command.Irregular(3, r.parse, r.print), command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("acl.add_permission", auth.Grant, roleParam(&r.Role), permissionsParam(&r.Permissions).Required(),
			param.Implicit(func(p *param.Values) { p.Require("permission_info_list", len(r.Permissions)) })).InV1()},
	}
})

func (r *AddPermissions) parse(_ context.Context, in *command.Input) (err error) {
	r.Permissions, err = parsePermissions(in.Args)
	return err
}

func (r *AddPermissions) print(l command.Line) command.Line {
	return printPermissions(l, r.Permissions)
}

// DeletePermission deletes a permission of an ACL role.
type DeletePermission struct{ ID string }

// Run implements Change.
func (r DeletePermission) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.DeletePermission(doc, r.ID)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *DeletePermission) command.Descriptor {
	return command.Descriptor{
		Name:       "acl permission delete",
		Synonym:    "remove",
		Usage:      "<permission id>",
		Summary:    "Delete a permission from its role.",
		Details:    "'pcs acl config' shows the permission IDs.",
		Examples:   []string{"operator-write"},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("acl.remove_permission", auth.Grant, param.ID("permission_id", &r.ID)).InV1()},
	}
})

// CreateACLTarget adds a user or a group to the ACLs.
type CreateACLTarget struct {
	Target ACLTarget
	Roles  []string
}

// Run implements Change.
func (r CreateACLTarget) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.CreateTarget(doc, r.Target.Kind, r.Target.Name, r.Roles)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *CreateACLTarget) []command.Descriptor {
	return aclTargetVariants(&r.Target, func(kind ACLTarget, name param.Param) command.Descriptor {
		return command.Descriptor{
			Name:       "acl " + kind.keyword() + " create",
			Usage:      "<name> [<role id>]...",
			Summary:    "Add a system " + kind.keyword() + " to the ACLs, with the given roles.",
			Examples:   []string{"monitoring observer"},
			Permission: auth.Grant, Plan: command.PlanCIB,
			Fixed:  command.Fixed(&r.Target.Kind, kind.Kind),
			Syntax: command.Syntax{command.Arg(&r.Target.Name), command.Args(0, &r.Roles), command.Accepts(opt.File, opt.IfNotExists)},
			API: []command.API{command.NewAPI("acl.create_"+kind.subject(), auth.Grant,
				name, param.List("role_list", &r.Roles).Label("Roles")).InV1()},
		}
	})
})

// DeleteACLTarget removes a user or a group from the ACLs.
type DeleteACLTarget struct{ Target ACLTarget }

// Run implements Change.
func (r DeleteACLTarget) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return acl.DeleteTarget(doc, r.Target.Kind, r.Target.Name)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *DeleteACLTarget) []command.Descriptor {
	return aclTargetVariants(&r.Target, func(kind ACLTarget, name param.Param) command.Descriptor {
		return command.Descriptor{
			Name:       "acl " + kind.keyword() + " delete",
			Synonym:    "remove",
			Usage:      "<name>",
			Summary:    "Remove a " + kind.keyword() + " from the ACLs.",
			Examples:   []string{"monitoring"},
			Permission: auth.Grant, Plan: command.PlanCIB,
			Fixed:  command.Fixed(&r.Target.Kind, kind.Kind),
			Syntax: command.Syntax{command.Arg(&r.Target.Name), command.Accepts(opt.File)},
			API:    []command.API{command.NewAPI("acl.remove_"+kind.subject(), auth.Grant, name).InV1()},
		}
	})
})
