package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newGroup() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{
		Use:     "group",
		Summary: "Manage groups, whose members run on one node and start in order.",
	}, newGroupList(), newGroupAdd(), newGroupDelete())
}

func newGroupList() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "list",
		Summary:    "List the groups and their members.",
		Options:    opt.List{opt.File},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(subcommand.WithCIB(listGroups)),
	})
}

func newGroupAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "add <group id> <resource id> [resource id]... [--before <resource id> | --after <resource id>] " +
			"[--wait[=n]]",
		Summary: "Add resources to a group.",
		Details: "The group is created if it does not exist.",
		Options: opt.List{
			opt.After.WithHelp("Insert the resources after this member."),
			opt.Before.WithHelp("Insert the resources before this member."),
			opt.File, opt.IfNotExists, opt.Wait,
		},
		Examples:   []string{"frontend vip web"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(2, addToGroup),
	})
}

func newGroupDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <group id> [<resource id>]... [--wait[=n]]",
		Synonym:    "remove",
		Summary:    "Remove the named resources, or all resources, from a group.",
		Details:    "The resources are kept. An empty group is deleted.",
		Options:    opt.List{opt.File, opt.Wait},
		Examples:   []string{"frontend web"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, ungroup),
	})
}

func listGroups(_ context.Context, c *console.Call, doc *cib.Document) error {
	all, _ := listing.ReadResources(doc, c.Clock())
	c.PrintLines(listing.ResourceGroups(all))
	return nil
}

func addToGroup(ctx context.Context, c *console.Call) error {
	m := resource.GroupPosition{Group: c.Args[0]}
	after, isAfter := c.Value("--after")
	before, isBefore := c.Value("--before")
	switch {
	case isAfter && isBefore:
		return console.Fail("you cannot specify both --before and --after")
	case isAfter:
		m.Adjacent, m.After = after, true
	case isBefore:
		m.Adjacent = before
	}
	wait, err := c.ResourceWaitOption()
	if err != nil {
		return err
	}
	return command.AddToGroup{IDs: c.Args[1:], Position: m, Wait: wait, IfMissing: c.Has(console.IfNotExists)}.Run(ctx, c)
}
