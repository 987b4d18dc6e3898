package boothcmd

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
	"gpcs/internal/conf"
)

// ticketReleaseTimeout is how long the resources that depend on a ticket may take to stop.
const ticketReleaseTimeout = 2 * time.Minute

// CleanUpTickets removes booth tickets from the CIB, after stopping the resources that depend on them.
type CleanUpTickets struct {
	// Names selects the tickets. If it is empty, it selects the tickets of Instance that are no longer in the booth
	// configuration.
	Names    []string
	Instance string // "" selects the default instance
}

// Run implements Change.
func (r CleanUpTickets) Run(ctx context.Context, env command.Env) error {
	names := func(*cib.Document) []string { return r.Names }
	if len(r.Names) == 0 {
		instance := cmp.Or(r.Instance, rollout.DefaultBooth)
		configured, err := configuredTickets(env, instance)
		if err != nil {
			return err
		}
		names = func(doc *cib.Document) []string { return booth.TicketsExcept(doc, instance, configured) }
	}
	granted := false
	err := env.EditCIB(ctx, func(doc *cib.Document) (out report.List) {
		granted, out = booth.ReleaseTickets(doc, names(doc))
		return out
	})
	if err != nil {
		return err
	}
	if granted {
		if idle, err := env.WaitIdle(ctx, ticketReleaseTimeout); err != nil || !idle {
			return errors.Join(err, command.Errorf("BOOTH_TICKET_OPERATION_FAILED", nil, "the resources that depend on the ticket have not stopped "+
				"within %v. The ticket is in standby and was not cleaned up. Check 'pcs status' and try again", ticketReleaseTimeout))
		}
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return booth.CleanupTickets(doc, names(doc)) })
}

var _ = command.Declare(command.Plain, func(r *CleanUpTickets) command.Descriptor {
	return command.Descriptor{
		Name:       "booth ticket cleanup",
		Usage:      "[ticket]",
		Summary:    "Remove a ticket from the CIB.",
		Details:    "Without a name, remove all tickets that are not in the booth configuration.",
		Examples:   []string{"", "web"},
		Permission: auth.Super, Plan: command.PlanEffects,
		Syntax: command.Syntax{command.Args(0, &r.Names).AtMost(1), command.ValueOption(opt.BoothName, &r.Instance)},
		API: []command.API{
			command.NewAPI("booth.ticket_cleanup", auth.Write, param.OneID("ticket_name", &r.Names)),
			command.NewAPI("booth.ticket_cleanup_auto", auth.Write, param.Text("instance_name", &r.Instance).Optional()),
		},
	}
})

// configuredTickets returns the tickets in the configuration of a booth instance on this node.
func configuredTickets(env command.Env, instance string) ([]string, error) {
	if err := env.Conclude(conf.ValidateBoothName(instance)); err != nil {
		return nil, err
	}
	file := filepath.Join(env.RootDir().BoothDir(), instance+".conf")
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, command.Errorf("FILE_IO_ERROR", nil, "Unable to read Booth configuration '%s': %v", file, cmp.Or(errors.Unwrap(err), err))
	}
	booth, err := conf.ParseBooth(data)
	var lines conf.BoothLinesError
	if errors.As(err, &lines) {
		return nil, env.Conclude(report.List{report.NewError("BOOTH_CONFIG_UNEXPECTED_LINES", lines.In(file))})
	}
	if err != nil {
		return nil, err
	}
	return booth.Tickets(), nil
}

// SetTicketStandby puts a ticket into standby at this site, or takes it out.
type SetTicketStandby struct {
	Name    string
	Standby bool
}

// Run implements Change.
func (r SetTicketStandby) Run(ctx context.Context, env command.Env) error {
	if err := env.Conclude(conf.ValidateBoothTicketName(r.Name)); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return booth.StandbyTicket(doc, r.Name, r.Standby) })
}

var _ = command.DeclareVariants(command.Plain, func(r *SetTicketStandby) []command.Descriptor {
	return []command.Descriptor{{
		Name:       "booth ticket standby",
		Usage:      "<ticket>",
		Summary:    "Put a ticket into standby at this site.",
		Details:    "The site keeps the ticket, but stops the resources that depend on it.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanEffects,
		Fixed:  command.Fixed(&r.Standby, true),
		Syntax: command.Syntax{command.Arg(&r.Name)},
		API:    []command.API{command.NewAPI("booth.ticket_standby", auth.Write, param.ID("ticket_name", &r.Name))},
	}, {
		Name:       "booth ticket unstandby",
		Usage:      "<ticket>",
		Summary:    "Take a ticket out of standby at this site.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanEffects,
		Syntax: command.Syntax{command.Arg(&r.Name)},
		API:    []command.API{command.NewAPI("booth.ticket_unstandby", auth.Write, param.ID("ticket_name", &r.Name))},
	}}
})

// CreateBoothSite creates the resources that run a booth site in this cluster.
type CreateBoothSite struct {
	// Site describes the site. The front end sets its instance and configuration file, and Run sets its agents.
	Site  booth.NewSite
	Force bool // allow agents that are not installed
}

// Run implements Change.
func (r CreateBoothSite) Run(ctx context.Context, env command.Env) error {
	var reports report.List
	load := func(name trait.Agent) metadata.Agent {
		agent, more := command.LoadAgent(ctx, env, metadata.Name(name), report.Force, r.Force)
		reports = append(reports, more...)
		return agent
	}
	r.Site.AddressAgent, r.Site.SiteAgent = load(trait.IPaddr2), load(trait.BoothSite)
	if err := env.Conclude(reports); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return booth.Create(doc, r.Site) })
}

var _ = command.Declare(command.Plain, func(r *CreateBoothSite) command.Descriptor {
	return command.Descriptor{
		Name:       "booth create",
		Usage:      "ip <address>",
		Summary:    "Create the resources that run booth on a virtual IP in this cluster.",
		Examples:   []string{"ip 192.0.2.10"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via: []string{api.PathChange},
		Syntax: command.Syntax{command.LiteralArg("ip"), command.Arg(&r.Site.IP),
			command.Force("Continue even if a resource agent is not installed.", &r.Force), command.Accepts(opt.File, opt.BoothName)},
	}
})
