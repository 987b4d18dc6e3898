package cluster

import (
	"context"
	"slices"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/status/explain"
)

func newBoothTicket() *subcommand.Command {
	grant := func(action, help string) *subcommand.Command {
		return subcommand.New(subcommand.Spec{
			Use:        action + " <ticket> [<site address>]",
			Summary:    help,
			Details:    "The site defaults to this cluster.",
			Options:    opt.List{boothName},
			Examples:   []string{"web", "web 198.51.100.10"},
			Permission: subcommand.Root,
			Plan:       subcommand.PlanEffects,
			Run:        func(ctx context.Context, c *console.Call) error { return boothTicket(ctx, c, action) },
		})
	}
	return subcommand.Group(subcommand.Spec{Use: "ticket", Summary: "Manage booth tickets."},
		newBoothTicketAdd(), newBoothTicketDelete(), newBoothTicketCleanup(), newBoothTicketStandby(),
		newBoothTicketUnstandby(),
		grant("grant", "Grant a ticket to a site."),
		grant("revoke", "Revoke a ticket from a site."),
	)
}

func newBoothTicketAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "add <ticket> [<name>=<value> ...]",
		Summary: "Add a ticket to the booth configuration on this node.",
		Options: opt.List{
			opt.Force.WithHelp("Allow unknown ticket options."),
			opt.BoothConf, opt.BoothKey, boothName,
		},
		Examples:   []string{"web expire=600"},
		Permission: subcommand.Root,
		Run:        subcommand.AtLeast(1, boothTicketAdd),
	})
}

func newBoothTicketDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <ticket>",
		Synonym:    "remove",
		Summary:    "Remove a ticket from the booth configuration on this node.",
		Options:    opt.List{opt.BoothConf, opt.BoothKey, boothName},
		Examples:   []string{"web"},
		Permission: subcommand.Root,
		Run:        subcommand.Exactly(1, boothTicketRemove),
	})
}

func newBoothTicketCleanup() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "cleanup [ticket]",
		Summary:    "Remove a ticket from the CIB.",
		Details:    "Without a name, remove all tickets that are not in the booth configuration.",
		Options:    opt.List{boothName},
		Examples:   []string{"", "web"},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanEffects,
		Run:        subcommand.AtMost(1, boothTicketCleanup),
	})
}

func newBoothTicketStandby() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "standby <ticket>",
		Summary:    "Put a ticket into standby at this site.",
		Details:    "The site keeps the ticket, but stops the resources that depend on it.",
		Examples:   []string{"web"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run:        subcommand.Exactly(1, func(ctx context.Context, c *console.Call) error { return ticketStandby(ctx, c, true) }),
	})
}

func newBoothTicketUnstandby() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "unstandby <ticket>",
		Summary:    "Take a ticket out of standby at this site.",
		Examples:   []string{"web"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run:        subcommand.Exactly(1, func(ctx context.Context, c *console.Call) error { return ticketStandby(ctx, c, false) }),
	})
}

func boothTicketAdd(_ context.Context, c *console.Call) error {
	options, err := subcommand.ParseMap(c.Args[1:])
	if err != nil {
		return err
	}
	return editBooth(c, func(b *conf.Booth) report.List {
		out := b.ValidateAddTicket(c.Args[0], options, c.Has("--force"))
		if !out.Failed() {
			b.AddTicket(c.Args[0], options)
			if !c.Has("--booth-conf") { // the booth daemon does not read the file given with --booth-conf
				out = append(out, b.TimingWarnings()...)
			}
		}
		return out
	})
}

func boothTicketRemove(_ context.Context, c *console.Call) error {
	return editBooth(c, func(b *conf.Booth) report.List { return b.RemoveTicket(c.Args[0]) })
}

func boothTicketCleanup(ctx context.Context, c *console.Call) error {
	instance, _ := c.Value("--name")
	return command.CleanUpTickets{Names: c.Args, Instance: instance}.Run(ctx, c)
}

func ticketStandby(ctx context.Context, c *console.Call, standby bool) error {
	return command.SetTicketStandby{Name: c.Args[0], Standby: standby}.Run(ctx, c)
}

// boothTicket implements "pcs booth ticket grant" and "pcs booth ticket revoke". It runs the booth client, and the
// booth daemons of the sites then agree on the change.
func boothTicket(ctx context.Context, c *console.Call, action string) error {
	if len(c.Args) == 0 || len(c.Args) > 2 {
		return console.ErrUsage
	}
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	ticket, site := c.Args[0], ""
	if len(c.Args) == 2 {
		site = c.Args[1]
	} else {
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		addresses := booth.Addresses(doc, b.confOnNode)
		if len(addresses) != 1 {
			return console.Fail("cannot determine local site ip, please specify site parameter")
		}
		site = addresses[0]
	}
	if c.Plan != nil {
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		if !slices.Contains(booth.Addresses(doc, b.confOnNode), site) {
			return console.Fail("%s is not an address of this site. To preview the effect on another site, run the command there", site)
		}
		c.Plan.ApplyEvent(explain.Ticket(ticket, action == "grant"))
		return nil
	}
	if _, err := c.ProgramOutput(ctx, boothProgram, action, "-s", site, ticket); err != nil {
		return console.Fail("unable to %s booth ticket '%s' for site '%s', reason: %v", action, ticket, site, err)
	}
	return nil
}
