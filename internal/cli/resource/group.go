package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newGroup() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:    "resource group",
		Summary: "Manage groups, whose members run on one node and start in order.",
	}, newGroupList())
}

func newGroupList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource group list",
		Summary:    "List the groups and their members.",
		Syntax:     command.Options(opt.File),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(subcommand.WithCIB(listGroups)))
}

func listGroups(_ context.Context, c *console.Call, doc *cib.Document) error {
	all, _ := listing.ReadResources(doc, c.Clock())
	c.PrintLines(listing.ResourceGroups(all))
	return nil
}
