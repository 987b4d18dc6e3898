package constraint

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newTicket() *verb.Command {
	show := showConstraints("ticket")
	return verb.Group(verb.Spec{
		Use:     "ticket",
		Summary: "Manage ticket constraints, which tie resources to a site of a multi-site cluster.",
	},
		verb.New(verb.Spec{
			Use:        "config",
			Summary:    "Show ticket constraints.",
			Options:    showOptions,
			Examples:   []string{"--full"},
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Default:    true,
			Run:        verb.WithoutArgs(show),
		}),
		newTicketAdd(),
		setVerb("Create a ticket constraint from resource sets.", "vip web setoptions ticket=site-a",
			command.TicketSet),
		newTicketDelete(),
		verb.New(verb.Spec{
			Use:        "show",
			ReplacedBy: "constraint ticket config",
			Options:    showOptions,
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Run:        show,
		}),
	)
}

func newTicketAdd() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "add <ticket> [<role>] <resource id> [loss-policy=<policy>] [id=<id>]",
		Summary:    "Allow a resource to run only while this site has a ticket.",
		Details:    "The loss policy is stop, demote, freeze or fence.",
		Options:    createOptions,
		Examples:   []string{"site-a web loss-policy=stop"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        addTicket,
	})
}

func newTicketDelete() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "delete <ticket> <resource id>",
		Synonym:    "remove",
		Summary:    "Remove a resource from the constraints of a ticket.",
		Options:    opt.List{opt.File},
		Examples:   []string{"site-a web"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.Exactly(2, deleteTicket),
	})
}

func addTicket(ctx context.Context, c *console.Call) error {
	if len(c.Args) == 0 {
		return console.Fail("Ticket not specified")
	}
	ticket, words := c.Args[0], c.Args[1:]
	at := slices.IndexFunc(words, func(w string) bool { return strings.Contains(w, "=") })
	if at < 0 {
		at = len(words)
	}
	role, resource := "", ""
	switch at {
	case 1:
		resource = words[0]
	case 2:
		role, resource = words[0], words[1]
	default:
		return console.Fail("invalid resource specification: '%s'", strings.Join(words[:at], " "))
	}
	options, err := verb.ParsePairs(words[at:])
	if err != nil {
		return err
	}
	if _, given := options.Get("rsc-role"); given {
		return console.Fail("Resource role must not be specified among options, specify it before resource id")
	}
	return command.AddTicket{Ticket: ticket, Resource: resource, Role: role, Options: options,
		Allow: constraint.Force(c.Has("--force"))}.Run(ctx, c)
}

func deleteTicket(ctx context.Context, c *console.Call) error {
	return command.DeleteTicket{Ticket: c.Args[0], Resource: c.Args[1]}.Run(ctx, c)
}
