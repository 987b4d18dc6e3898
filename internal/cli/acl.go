package cli

import (
	"context"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newACL() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "acl", Summary: "Manage access control lists (ACLs) for the CIB."},
		newACLConfig(), newACLRole(),
		subcommand.Group(command.Descriptor{Name: "acl user", Summary: "Manage the users that have ACL roles."}),
		subcommand.Group(command.Descriptor{Name: "acl group", Summary: "Manage the groups that have ACL roles."}),
		newACLPermission(), newACLShow(),
	)
}

func newACLConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "acl config",
		Summary:    "Show the ACL roles and their assignments to users and groups.",
		Syntax:     command.Options(opt.File),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, subcommand.WithoutArgs(subcommand.WithCIB(aclConfig)))
}

func newACLRole() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "acl role", Summary: "Manage ACL roles."})
}

func newACLPermission() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "acl permission", Summary: "Manage the permissions of ACL roles."})
}

func newACLShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "acl show",
		ReplacedBy: "acl config",
		Syntax:     command.Options(opt.File),
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(subcommand.WithCIB(aclConfig)))
}

func aclConfig(_ context.Context, c *console.Call, doc *cib.Document) error {
	c.PrintLines(acl.Lines(doc))
	return nil
}
