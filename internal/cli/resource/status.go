package resource

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

func newStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource status",
		Usage:      "[<resource id | tag id>] [node=<node>] [--hide-inactive]",
		Summary:    "Show the state of resources, optionally of one resource, tag or node.",
		Syntax:     command.Options(opt.File, opt.HideInactive),
		Examples:   []string{"", "node=node1"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, status.ResourceStatus)
}
