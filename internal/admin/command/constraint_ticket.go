package command

import (
	"context"
	"slices"
	"strings"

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
func (r AddTicket) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.AddTicket(doc, r.Ticket, r.Resource, r.Role, r.Options, r.Allow)
	})
}

var _ = declare(configEdit, func(r *AddTicket) Descriptor {
	return Descriptor{
		Name:       "constraint ticket add",
		Usage:      "<ticket> [<role>] <resource id> [loss-policy=<policy>] [id=<id>]",
		Summary:    "Allow a resource to run only while this site has a ticket.",
		Details:    "The loss policy is stop, demote, freeze or fence.",
		Examples:   []string{"site-a web loss-policy=stop"},
		Permission: auth.Write, Plan: PlanCIB,
		Syntax: Syntax{arg(&r.Ticket), irregular(0, r.parse, r.print),
			flag(opt.ForceConstraint, &r.Allow.InClone, &r.Allow.Duplicate), accepts(opt.File, opt.IfNotExists)},
		WrongCount: "Ticket not specified",
		API: []API{endpoint("constraint.ticket.create", auth.Write, withOverrideParams(&r.Allow,
			asTicket(param.ID("ticket_key", &r.Ticket)), resourceParam(&r.Resource),
			param.Pairs("options", &r.Options).Options("ticket"),
			param.Implicit(func(*param.Values) {
				role, _ := r.Options.Get("rsc-role")
				r.Role, r.Options = cib.CurrentRoleName(role), r.Options.Without("rsc-role")
			}))...).inV1()},
	}
})

func asTicket(p param.Param) param.Param {
	return p.Label("Ticket").Help("The resource runs only while this site holds the ticket.")
}

func (r *AddTicket) parse(_ context.Context, in *Input) (err error) {
	at := slices.IndexFunc(in.Args, func(arg string) bool { return strings.Contains(arg, "=") })
	if at < 0 {
		at = len(in.Args)
	}
	switch at {
	case 1:
		r.Resource = in.next()
	case 2:
		r.Role, r.Resource = in.next(), in.next()
	default:
		return grammar.Fail("invalid resource specification: '%s'", strings.Join(in.Args[:at], " "))
	}
	if r.Options, err = grammar.ParsePairs(in.Args); err == nil && r.Options.Has("rsc-role") {
		return grammar.Fail("Resource role must not be specified among options, specify it before resource id")
	}
	return err
}

func (r *AddTicket) print(l Line) Line { return l.arg(r.Role, r.Resource).pairs("", r.Options) }

// DeleteTicket removes a resource from the constraints of a ticket.
type DeleteTicket struct{ Ticket, Resource string }

// Run implements Change.
func (r DeleteTicket) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.DeleteTicket(doc, r.Ticket, r.Resource) })
}

var _ = declare(configEdit, func(r *DeleteTicket) Descriptor {
	return Descriptor{
		Name:    "constraint ticket delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<ticket> <resource id>",
		Summary:    "Remove a resource from the constraints of a ticket.",
		Examples:   []string{"site-a web"},
		Permission: auth.Write, Plan: PlanCIB,
		Syntax: Syntax{arg(&r.Ticket), arg(&r.Resource), accepts(opt.File)},
		API: []API{endpoint("constraint.ticket.remove", auth.Write,
			asTicket(param.ID("ticket_key", &r.Ticket)), resourceParam(&r.Resource)).inV1()},
	}
})
