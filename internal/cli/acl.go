package cli

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newACL() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "acl", Summary: "Manage access control lists (ACLs) for the CIB."},
		newACLConfig(), newACLEnable(), newACLDisable(), newACLRole(),
		newACLTargetGroup("user", acl.User),
		newACLTargetGroup("group", acl.Group),
		newACLPermission(), newACLShow(),
	)
}

func newACLConfig() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "config",
		Summary:    "Show the ACL roles and their assignments to users and groups.",
		Options:    opt.List{opt.File},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Default:    true,
		Run:        subcommand.WithoutArgs(subcommand.WithCIB(aclConfig)),
	})
}

func newACLEnable() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "enable",
		Summary:    "Enforce the ACLs.",
		Details:    "Users other than root and hacluster can then access only what their roles allow.",
		Options:    opt.List{opt.File},
		Examples:   []string{""},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(setACLEnabled(true)),
	})
}

func newACLDisable() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "disable",
		Summary:    "Stop enforcing the ACLs.",
		Details:    "The roles stay in the configuration.",
		Options:    opt.List{opt.File},
		Examples:   []string{""},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(setACLEnabled(false)),
	})
}

func newACLRole() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "role", Summary: "Manage ACL roles."},
		newACLRoleCreate(), newACLRoleDelete(), newACLRoleAssign(), newACLRoleUnassign(),
	)
}

func newACLRoleCreate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "create <role id> [description=<text>] [((read | write | deny) (xpath <query> | id <id>))...]",
		Summary:    "Create a role.",
		Details:    "Each permission grants or denies access to the elements that an XPath query or an ID selects.",
		Options:    opt.List{opt.File, opt.IfNotExists},
		Examples:   []string{"observer description='Read-only access' read xpath /cib"},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, roleCreate),
	})
}

func newACLRoleDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "delete <role id> [--autodelete]",
		Synonym: "remove",
		Summary: "Delete a role and unassign it from all users and groups.",
		Options: opt.List{
			opt.AutoDelete.WithHelp("Also delete the users and groups that have no other role."),
			opt.File,
		},
		Examples:   []string{"observer"},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.Exactly(1, roleDelete),
	})
}

func newACLRoleAssign() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "assign <role id> [to] [user|group] <name>",
		Summary:    "Assign a role to a user or a group.",
		Details:    "Specify 'user' or 'group' if a user and a group have the same name.",
		Options:    opt.List{opt.File},
		Examples:   []string{"observer to user anna"},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        roleAssign,
	})
}

func newACLRoleUnassign() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "unassign <role id> [from] [user|group] <name> [--autodelete]",
		Summary: "Unassign a role from a user or a group.",
		Options: opt.List{
			opt.AutoDelete.WithHelp("Also delete the user or group if it has no other role."),
			opt.File,
		},
		Examples:   []string{"observer from user anna"},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        roleUnassign,
	})
}

func newACLPermission() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "permission", Summary: "Manage the permissions of ACL roles."},
		newACLPermissionAdd(), newACLPermissionDelete(),
	)
}

func newACLPermissionAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "add <role id> ((read | write | deny) (xpath <query> | id <id>))...",
		Summary:    "Add permissions to a role.",
		Options:    opt.List{opt.File, opt.IfNotExists},
		Examples:   []string{"operator write id db"},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(4, permissionAdd),
	})
}

func newACLPermissionDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <permission id>",
		Synonym:    "remove",
		Summary:    "Delete a permission from its role.",
		Details:    "'pcs acl config' shows the permission IDs.",
		Options:    opt.List{opt.File},
		Examples:   []string{"operator-write"},
		Permission: subcommand.Grant,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.Exactly(1, permissionDelete),
	})
}

func newACLShow() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "show",
		ReplacedBy: "acl config",
		Options:    opt.List{opt.File},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(subcommand.WithCIB(aclConfig)),
	})
}

// newACLTargetGroup returns the command group "acl user" or "acl group". kind is the group's name, and tag is the CIB
// element that its commands edit.
func newACLTargetGroup(kind, tag string) *subcommand.Command {
	create := func(ctx context.Context, c *console.Call) error {
		return command.CreateACLTarget{Target: command.ACLTarget{Kind: tag, Name: c.Args[0]}, Roles: c.Args[1:]}.Run(ctx, c)
	}
	remove := func(ctx context.Context, c *console.Call) error {
		return command.DeleteACLTarget{Target: command.ACLTarget{Kind: tag, Name: c.Args[0]}}.Run(ctx, c)
	}
	return subcommand.Group(subcommand.Spec{Use: kind, Summary: "Manage the " + kind + "s that have ACL roles."},
		subcommand.New(subcommand.Spec{
			Use:        "create <name> [<role id>]...",
			Summary:    "Add a system " + kind + " to the ACLs, with the given roles.",
			Options:    opt.List{opt.File, opt.IfNotExists},
			Examples:   []string{"monitoring observer"},
			Permission: subcommand.Grant,
			Plan:       subcommand.PlanCIB,
			Run:        subcommand.AtLeast(1, create),
		}),
		subcommand.New(subcommand.Spec{
			Use:        "delete <name>",
			Synonym:    "remove",
			Summary:    "Remove a " + kind + " from the ACLs.",
			Options:    opt.List{opt.File},
			Examples:   []string{"monitoring"},
			Permission: subcommand.Grant,
			Plan:       subcommand.PlanCIB,
			Run:        subcommand.Exactly(1, remove),
		}),
	)
}

func aclConfig(_ context.Context, c *console.Call, doc *cib.Document) error {
	c.PrintLines(acl.Lines(doc))
	return nil
}

func setACLEnabled(on bool) subcommand.Handler {
	return func(ctx context.Context, c *console.Call) error {
		return command.SetProperties{Values: edit.Pairs{{Name: "enable-acl", Value: strconv.FormatBool(on)}}}.Run(ctx, c)
	}
}

// parsePermissions parses a sequence of "<kind> <scope> <value>" triples.
func parsePermissions(args []string) ([]acl.Permission, error) {
	if len(args)%3 != 0 {
		return nil, console.ErrUsage
	}
	var permissions []acl.Permission
	for group := range slices.Chunk(args, 3) {
		permissions = append(permissions, acl.Permission{
			Kind: strings.ToLower(group[0]), Scope: strings.ToLower(group[1]), Value: group[2],
		})
	}
	return permissions, nil
}

func roleCreate(ctx context.Context, c *console.Call) error {
	args, description := c.Args[1:], ""
	if len(args) > 0 && strings.HasPrefix(args[0], "description=") && args[0] != "description=" {
		description, args = strings.TrimPrefix(args[0], "description="), args[1:]
	}
	permissions, err := parsePermissions(args)
	if err != nil {
		return err
	}
	return command.CreateRole{ID: c.Args[0], Description: description, Permissions: permissions}.Run(ctx, c)
}

func roleDelete(ctx context.Context, c *console.Call) error {
	deprecatedAutodelete(c)
	return command.DeleteRole{ID: c.Args[0], Autodelete: c.Has("--autodelete")}.Run(ctx, c)
}

func deprecatedAutodelete(c *console.Call) {
	if c.Has("--autodelete") {
		c.Report(report.NewDeprecation("DEPRECATED_OPTION", "Flag '--autodelete' is deprecated and might be removed in a future release."))
	}
}

// parseRoleAssignment parses "<role> [to] [user|group] <name>". preposition is "to" or "from". The returned tag is
// empty if the arguments contain neither "user" nor "group".
func parseRoleAssignment(args []string, preposition string) (role, tag, name string, err error) {
	if len(args) < 2 {
		return "", "", "", console.ErrUsage
	}
	role, args = args[0], args[1:]
	if args[0] == preposition {
		args = args[1:]
	}
	if len(args) == 2 {
		switch args[0] {
		case "user":
			tag = acl.User
		case "group":
			tag = acl.Group
		default:
			return "", "", "", console.ErrUsage
		}
		args = args[1:]
	}
	if len(args) != 1 {
		return "", "", "", console.ErrUsage
	}
	return role, tag, args[0], nil
}

// warnIfUntyped prints a deprecation warning if the command line does not specify whether the target is a user or a
// group.
func warnIfUntyped(c *console.Call, tag string) {
	if tag == "" {
		c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", "Assigning / unassigning a role to a user / group without specifying 'user' "+
			"or 'group' keyword is deprecated and might be removed in a future release."))
	}
}

func roleAssign(ctx context.Context, c *console.Call) error {
	role, tag, name, err := parseRoleAssignment(c.Args, "to")
	if err != nil {
		return err
	}
	warnIfUntyped(c, tag)
	return command.AssignRole{Role: role, Target: command.ACLTarget{Kind: tag, Name: name}}.Run(ctx, c)
}

func roleUnassign(ctx context.Context, c *console.Call) error {
	role, tag, name, err := parseRoleAssignment(c.Args, "from")
	if err != nil {
		return err
	}
	warnIfUntyped(c, tag)
	deprecatedAutodelete(c)
	return command.UnassignRole{Role: role, Target: command.ACLTarget{Kind: tag, Name: name}, Autodelete: c.Has("--autodelete")}.Run(ctx, c)
}

func permissionAdd(ctx context.Context, c *console.Call) error {
	permissions, err := parsePermissions(c.Args[1:])
	if err != nil {
		return err
	}
	return command.AddPermissions{Role: c.Args[0], Permissions: permissions}.Run(ctx, c)
}

func permissionDelete(ctx context.Context, c *console.Call) error {
	return command.DeletePermission{ID: c.Args[0]}.Run(ctx, c)
}
