package stonith

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

// noGroups returns o with help text saying that the option is rejected. Older pcs versions accepted the group options for
// fence devices.
func noGroups(o opt.Option) opt.Option {
	return o.WithHelp("Rejected, because a fence device cannot be in a group.")
}

func newCreate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "create <stonith id> <stonith device type> [stonith device options] [op <operation action> " +
			"<operation options> [<operation action> <operation options>]...] [meta <meta options>] " +
			"[--disabled] [--agent-validation] [--if-not-exists] [--wait[=n]]",
		Summary: "Create a fence device.",
		Details: "'pcs stonith describe' lists the options of a fence agent.",
		Options: opt.List{
			opt.Force.WithHelp("Allow an agent that is not installed, and options that fail validation."),
			opt.File, noGroups(opt.After), opt.AgentValidation, noGroups(opt.Before), opt.Disabled,
			noGroups(opt.Group), opt.IfNotExists, opt.NoDefaultOps, opt.Wait,
		},
		Examples: []string{
			"fence-node1 fence_ipmilan ip=192.0.2.201 username=admin password_script=/root/ipmi-password pcmk_host_list=node1",
		},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Form:       resource.CreateForm,
		FormAt:     2,
		Run:        create,
	})
}

func create(ctx context.Context, c *console.Call) error {
	if err := resource.ChangedSyntax(c, "--after", "--before", "--group"); err != nil {
		return err
	}
	if len(c.Args) < 2 {
		return console.ErrUsage
	}
	device := resource.NewPrimitive(c)
	if err := resource.PrimitiveForm(&device).Read(c.Args[2:]); err != nil {
		return err
	}
	wait, err := c.ResourceWaitOption()
	if err != nil {
		return err
	}
	return command.CreateResource{Resource: device, AgentName: c.Args[1], Stonith: true,
		Validation: command.ValidationFor(c.Has("--agent-validation")), Wait: wait}.Run(ctx, c)
}
