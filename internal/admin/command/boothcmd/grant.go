package boothcmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/internal/status/decisions"
)

// GrantTicket grants a ticket to a site, or revokes it. It runs the booth client, and the booth daemons of the sites
// then agree on the change.
type GrantTicket struct {
	Ticket   string
	Site     []string // the address of the site; empty for this cluster
	Instance string
	Revoke   bool
}

// Run implements Change.
func (r GrantTicket) Run(ctx context.Context, env command.Env) error {
	const code = "BOOTH_TICKET_OPERATION_FAILED"
	if err := env.Conclude(conf.ValidateBoothName(r.Instance)); err != nil {
		return err
	}
	var local []string
	if len(r.Site) == 0 || env.DryRun() {
		doc, err := env.ReadCIB(ctx)
		if err != nil {
			return err
		}
		local = r.localAddresses(doc)
	}
	if len(r.Site) == 0 {
		if r.Site = local; len(local) != 1 {
			return command.Errorf(code, nil, "cannot determine local site ip, please specify site parameter")
		}
	}
	site, action := r.Site[0], command.Choose(r.Revoke, "revoke", "grant")
	if env.DryRun() {
		if !slices.Contains(local, site) {
			return command.Errorf(code, nil, "%s is not an address of this site. To preview the effect on another site, "+
				"run the command there", site)
		}
		env.Assume(decisions.Ticket(r.Ticket, !r.Revoke))
		return nil
	}
	if err := env.RunBooth(ctx, action, "-s", site, r.Ticket); err != nil {
		return command.Errorf(code, nil, "unable to %s booth ticket '%s' for site '%s', reason: %v", action, r.Ticket, site, err)
	}
	return nil
}

func (r GrantTicket) localAddresses(doc *cib.Document) []string {
	return booth.Addresses(doc, "/etc/booth/"+r.Instance+".conf")
}

// The booth client runs as root, is not subject to ACLs and can change other clusters, so the APIs offer it only to a
// superuser.
var _ = command.DeclareVariants(command.Plain, func(r *GrantTicket) []command.Descriptor {
	describe := func(action, summary string) command.Descriptor {
		var site string
		return command.Descriptor{
			Name:       "booth ticket " + action,
			Usage:      "<ticket> [<site address>]",
			Summary:    summary,
			Details:    "The site defaults to this cluster.",
			Examples:   []string{"web", "web 198.51.100.10"},
			Permission: auth.Super, Plan: command.PlanEffects,
			Fixed:  command.Fixed(&r.Revoke, action == "revoke"),
			Syntax: command.Syntax{command.Arg(&r.Ticket), command.Args(0, &r.Site).AtMost(1), boothInstanceOption(&r.Instance)},
			API: []command.API{command.NewAPI("booth.ticket_"+action, auth.Super, param.ID("ticket_name", &r.Ticket),
				param.Text("site_ip", &site).Optional().Help("The default is this cluster."), boothInstanceParam(&r.Instance),
				param.Implicit(func(p *param.Values) { p.Fail(r.setSite(site)) }))},
		}
	}
	return []command.Descriptor{describe("grant", "Grant a ticket to a site."), describe("revoke", "Revoke a ticket from a site.")}
})

// setSite completes the request of an API call. It rejects values that the booth client would read as options.
func (r *GrantTicket) setSite(site string) error {
	if site != "" {
		r.Site = []string{site}
	}
	if strings.HasPrefix(r.Ticket, "-") || strings.HasPrefix(site, "-") {
		return errors.New("ticket_name and site_ip must not start with a dash")
	}
	return nil
}
