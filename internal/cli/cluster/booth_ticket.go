package cluster

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

func newBoothTicket() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "booth ticket", Summary: "Manage booth tickets."},
		newBoothTicketAdd(), newBoothTicketDelete(),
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
		Exempt:     command.LocalFiles,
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
		Exempt:     command.LocalFiles,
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
