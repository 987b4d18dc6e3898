package cluster

import (
	"context"
	"slices"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/status/explain"
)

func newBoothTicket() *subcommand.Command {
	grant := func(action, help string) *subcommand.Command {
		return subcommand.New(command.Descriptor{
			Name:       "booth ticket " + action,
			Usage:      "<ticket> [<site address>]",
			Summary:    help,
			Details:    "The site defaults to this cluster.",
			Syntax:     command.Options(opt.BoothName),
			Examples:   []string{"web", "web 198.51.100.10"},
			Permission: auth.Super,
			Plan:       command.PlanEffects,
		}, func(ctx context.Context, c *console.Call) error { return boothTicket(ctx, c, action) })
	}
	return subcommand.Group(command.Descriptor{Name: "booth ticket", Summary: "Manage booth tickets."},
		newBoothTicketAdd(), newBoothTicketDelete(),
		grant("grant", "Grant a ticket to a site."),
		grant("revoke", "Revoke a ticket from a site."),
	)
}

func newBoothTicketAdd() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "booth ticket add",
		Usage:   "<ticket> [<name>=<value> ...]",
		Summary: "Add a ticket to the booth configuration on this node.",
		Syntax: command.Options(
			opt.Force.WithHelp("Allow unknown ticket options."),
			opt.BoothConf, opt.BoothKey, opt.BoothName,
		),
		Examples:   []string{"web expire=600"},
		Permission: auth.Super,
	}, subcommand.AtLeast(1, boothTicketAdd))
}

func newBoothTicketDelete() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth ticket delete",
		Usage:      "<ticket>",
		Synonym:    "remove",
		Summary:    "Remove a ticket from the booth configuration on this node.",
		Syntax:     command.Options(opt.BoothConf, opt.BoothKey, opt.BoothName),
		Examples:   []string{"web"},
		Permission: auth.Super,
	}, subcommand.Exactly(1, boothTicketRemove))
}

func boothTicketAdd(_ context.Context, c *console.Call) error {
	options, err := grammar.ParseMap(c.Args[1:])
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
