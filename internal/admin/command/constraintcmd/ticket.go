package constraintcmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AddTicket creates a ticket constraint for one resource.
type AddTicket struct {
	Ticket, Resource string
	Role             string // optional
	Options          edit.Pairs
	Allow            constraint.Overrides
}

// Run implements Change.
func (r AddTicket) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.AddTicket(doc, r.Ticket, r.Resource, r.Role, r.Options, r.Allow)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddTicket) command.Descriptor {
	return command.Descriptor{
		Name:       "constraint ticket add",
		Usage:      "<ticket> [<role>] <resource id> [loss-policy=<policy>] [id=<id>]",
		Summary:    "Allow a resource to run only while this site has a ticket.",
		Details:    "The loss policy is stop, demote, freeze or fence.",
		Examples:   []string{"site-a web loss-policy=stop"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Ticket), command.Irregular(0, r.parse, r.print),
			command.Flag(opt.ForceConstraint, &r.Allow.InClone, &r.Allow.Duplicate), command.Accepts(opt.File, opt.IfNotExists)},
		WrongCount: "Ticket not specified",
		API: []command.API{command.NewAPI("constraint.ticket.create", auth.Write, withOverrideParams(&r.Allow,
			asTicket(param.ID("ticket_key", &r.Ticket)), command.ResourceParam(&r.Resource),
			param.Pairs("options", &r.Options).Options("ticket"),
			param.Implicit(func(*param.Values) {
				role, _ := r.Options.Get("rsc-role")
				r.Role, r.Options = cib.CurrentRoleName(role), r.Options.Without("rsc-role")
			}))...).InV1()},
	}
})

func asTicket(p param.Param) param.Param {
	return p.Label("Ticket").Help("The resource runs only while this site holds the ticket.")
}

func (r *AddTicket) parse(_ context.Context, in *command.Input) (err error) {
	at := slices.IndexFunc(in.Args, func(arg string) bool { return strings.Contains(arg, "=") })
	if at < 0 {
		at = len(in.Args)
	}
	switch at {
	case 1:
		r.Resource = in.Next()
	case 2:
		r.Role, r.Resource = in.Next(), in.Next()
	default:
		return grammar.Fail("invalid resource specification: '%s'", strings.Join(in.Args[:at], " "))
	}
	if r.Options, err = grammar.ParsePairs(in.Args); err == nil && r.Options.Has("rsc-role") {
		return grammar.Fail("Resource role must not be specified among options, specify it before resource id")
	}
	return err
}

func (r *AddTicket) print(l command.Line) command.Line {
	return l.Arg(r.Role, r.Resource).Pairs("", r.Options)
}

// DeleteTicket removes a resource from the constraints of a ticket.
type DeleteTicket struct{ Ticket, Resource string }

// Run implements Change.
func (r DeleteTicket) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.DeleteTicket(doc, r.Ticket, r.Resource) })
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteTicket) command.Descriptor {
	return command.Descriptor{
		Name:    "constraint ticket delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<ticket> <resource id>",
		Summary:    "Remove a resource from the constraints of a ticket.",
		Examples:   []string{"site-a web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Ticket), command.Arg(&r.Resource), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("constraint.ticket.remove", auth.Write,
			asTicket(param.ID("ticket_key", &r.Ticket)), command.ResourceParam(&r.Resource)).InV1()},
	}
})
