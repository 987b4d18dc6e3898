package command

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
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
func (r CleanUpTickets) Run(ctx context.Context, env Env) error {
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
			return errors.Join(err, Errorf("BOOTH_TICKET_OPERATION_FAILED", nil, "the resources that depend on the ticket have not stopped "+
				"within %v. The ticket is in standby and was not cleaned up. Check 'pcs status' and try again", ticketReleaseTimeout))
		}
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return booth.CleanupTickets(doc, names(doc)) })
}

// CommandLine implements Described.
func (r CleanUpTickets) CommandLine() Line {
	return pcs("booth", "ticket", "cleanup").arg(r.Names...).option("--name", r.Instance)
}

// configuredTickets returns the tickets in the configuration of a booth instance on this node.
func configuredTickets(env Env, instance string) ([]string, error) {
	if err := env.Conclude(conf.ValidateBoothName(instance)); err != nil {
		return nil, err
	}
	file := filepath.Join(env.RootDir().BoothDir(), instance+".conf")
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, Errorf("FILE_IO_ERROR", nil, "Unable to read Booth configuration '%s': %v", file, cmp.Or(errors.Unwrap(err), err))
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
func (r SetTicketStandby) Run(ctx context.Context, env Env) error {
	if err := env.Conclude(conf.ValidateBoothTicketName(r.Name)); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return booth.StandbyTicket(doc, r.Name, r.Standby) })
}

// CommandLine implements Described.
func (r SetTicketStandby) CommandLine() Line {
	return pcs("booth", "ticket", choose(r.Standby, "standby", "unstandby"), r.Name)
}
