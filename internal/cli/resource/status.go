package resource

import (
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

func newStatus() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "status [<resource id | tag id>] [node=<node>] [--hide-inactive]",
		Summary:    "Show the state of resources, optionally of one resource, tag or node.",
		Options:    opt.List{opt.File, opt.HideInactive},
		Examples:   []string{"", "node=node1"},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Default:    true,
		Run:        status.ResourceStatus,
	})
}
