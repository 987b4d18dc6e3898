package resource

import (
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/verb"
)

func newStatus() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "status [<resource id | tag id>] [node=<node>] [--hide-inactive]",
		Summary:    "Show the state of resources, optionally of one resource, tag or node.",
		Options:    opt.List{opt.File, opt.HideInactive},
		Examples:   []string{"", "node=node1"},
		Permission: verb.Read,
		Plan:       verb.PlanCIB,
		Default:    true,
		Run:        status.ResourceStatus,
	})
}
