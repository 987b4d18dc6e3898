package cli

import (
	"context"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newACL() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "acl", Summary: "Manage access control lists (ACLs) for the CIB."},
		newACLConfig(), newACLRole(),
		subcommand.Group(subcommand.Spec{Use: "user", Summary: "Manage the users that have ACL roles."}),
		subcommand.Group(subcommand.Spec{Use: "group", Summary: "Manage the groups that have ACL roles."}),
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

func newACLRole() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "role", Summary: "Manage ACL roles."})
}

func newACLPermission() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "permission", Summary: "Manage the permissions of ACL roles."})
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

func aclConfig(_ context.Context, c *console.Call, doc *cib.Document) error {
	c.PrintLines(acl.Lines(doc))
	return nil
}
