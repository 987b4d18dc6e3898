package resourcecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/expiry"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/status"
)

// Placement selects a resource and a node for a move, ban or clear.
type Placement struct {
	Resource string
	Node     string // optional
	Promoted bool   // apply to the promoted role only
	Lifetime string // optional; an ISO 8601 duration, of which the leading "P" may be omitted
}

// constraint returns the constraint for the placement. action names the command in the error message for an invalid
// lifetime.
func (p Placement) constraint(action string, now time.Time) resource.MoveConstraint {
	c := resource.MoveConstraint{Resource: p.Resource, Node: p.Node, Promoted: p.Promoted}
	lifetime := strings.TrimSpace(p.Lifetime)
	if lifetime == "" {
		return c
	}
	if lifetime[0] >= '0' && lifetime[0] <= '9' {
		lifetime = "P" + lifetime
	}
	var ok bool
	if c.Until, ok = resource.LifetimeEnd(lifetime, now); !ok {
		c.LifetimeError = fmt.Sprintf("cannot %s resource '%s'\nInvalid duration specified: %s\nPlease refer to "+
			"https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations", action, p.Resource, lifetime)
	}
	return c
}

// args returns the term for "<resource id> [<node>] [lifetime=<duration>]". action is "move", "ban" or "clear".
func (p *Placement) args(action string) command.Term {
	parse := func(_ context.Context, in *command.Input) error {
		if len(in.Args) == 0 {
			return grammar.Fail("must specify a resource to %s", action)
		}
		p.Resource = in.Next()
		for _, arg := range in.Args {
			lifetime, isLifetime := strings.CutPrefix(arg, "lifetime=")
			switch {
			case isLifetime && p.Lifetime == "" && action != "clear":
				p.Lifetime = strings.TrimSpace(lifetime)
			case p.Node == "" && !strings.Contains(arg, "="):
				p.Node = arg
			default:
				return grammar.ErrUsage
			}
		}
		return nil
	}
	return command.Irregular(0, parse, func(l command.Line) command.Line { return l.Arg(p.Resource, p.Node).Pair("lifetime", p.Lifetime) })
}

// api returns a command that has the parameters of the placement, followed by more.
func (p *Placement) api(name string, more ...param.Param) []command.API {
	params := []param.Param{command.ResourceParam(&p.Resource), command.OptionalNodeParam(&p.Node),
		param.Bool("master", &p.Promoted).Optional().Label("Only the promoted role")}
	return []command.API{command.NewAPI(name, auth.Write, append(params, more...)...).InV1()}
}

func (p Placement) payload() report.Payload { return report.Payload{"resource_id": p.Resource} }

// locateMovable checks that a resource can be moved and returns where it runs. For a bundle, that is the hosts of its
// containers.
func locateMovable(ctx context.Context, env command.Env, c resource.MoveConstraint) (status.ByRole, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	if reports := resource.CheckMove(doc, c); reports.Failed() {
		return nil, env.Conclude(reports)
	}
	s, err := command.Observe(ctx, env)
	if err != nil {
		return nil, err
	}
	where := s.View().ByRole(c.Resource)
	for role, nodes := range where {
		where[role] = slices.DeleteFunc(nodes, func(name string) bool { return s.Cluster.Node(name).InBundle })
	}
	return where, nil
}

const codeMoveError = "RESOURCE_MOVE_PCMK_ERROR"

// direction returns "to node 'n1'", or "off node 'n1'" for a ban.
func direction(c resource.MoveConstraint) string {
	return fmt.Sprintf("%s node '%s'", command.Choose(c.Ban, "off", "to"), c.Node)
}

// ConstrainResource creates a constraint that moves a resource to a node or bans it from a node. Without a node, it
// bans the resource from the node on which it runs.
type ConstrainResource struct {
	Placement
	Ban  bool
	Wait command.Wait
	// For, if not zero, is the time after which the cluster removes a ban.
	For time.Duration
}

// Run implements Change.
func (r ConstrainResource) Run(ctx context.Context, env command.Env) error {
	c := r.constraint(command.Choose(r.Ban, "ban", "move"), env.Clock())
	c.Ban = r.Ban
	if c.Node == "" {
		where, err := locateMovable(ctx, env, c)
		if err != nil {
			return err
		}
		nodes := where.Nodes(r.Promoted)
		switch {
		case len(nodes) == 0:
			return command.Errorf(command.Choose(r.Ban, "CANNOT_BAN_RESOURCE_STOPPED_NO_NODE_SPECIFIED", "CANNOT_MOVE_RESOURCE_STOPPED_NO_NODE_SPECIFIED"),
				r.payload(), "You must specify a node when moving/banning a stopped resource")
		case len(nodes) > 1:
			return command.Errorf(codeMoveError, r.payload(), "cannot move resource '%[1]s'\ncrm_resource: Resource '%[1]s' not moved: "+
				"active in %[2]d locations.\nTo prevent '%[1]s' from running on a specific location, specify a node.", r.Resource, len(nodes))
		}
		c.Ban, c.Node = true, nodes[0]
	}
	return r.Wait.AfterEditCheck(ctx, env, []string{r.Resource}, r.edit(env, c), func(before, after *command.Snapshot) report.List {
		if after.Satisfies(c, before.Running(r.Resource), !r.Ban) {
			return nil
		}
		text := fmt.Sprintf("resource '%s' did not move %s. The constraint remains; to remove it, run 'pcs resource clear %[1]s'%[3]s",
			r.Resource, direction(c), after.Why(r.Resource))
		return report.List{report.NewError(codeMoveError, text).With(r.payload())}
	})
}

func (r ConstrainResource) edit(env command.Env, c resource.MoveConstraint) command.Edit {
	constrain := func(doc *cib.Document) report.List {
		if r.For > 0 {
			if reports := expiry.CheckTimedBan(doc, c); reports.Failed() {
				return reports
			}
		}
		reports := resource.AddMoveConstraint(doc, c)
		// This warning describes completed work, and a plan shows whether the resource moves.
		return slices.DeleteFunc(reports, func(r report.Report) bool { return env.DryRun() && r.Code == "RESOURCE_MOVE_CONSTRAINT_CREATED" })
	}
	if !c.Ban {
		return constrain
	}
	return command.Expiring(env, r.For, constrain, func(*cib.Document) []override.OverrideTarget {
		return []override.OverrideTarget{{Kind: override.Ban, Target: c.Resource, Node: c.Node}}
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *ConstrainResource) []command.Descriptor {
	lifetime := param.Text("lifetime", &r.Lifetime).Optional().
		Help("An ISO 8601 duration, such as PT30M or P1D. Without it, the constraint stays until it is cleared.")
	return []command.Descriptor{{
		Name:    "resource ban",
		Usage:   "<resource id> [node] [--promoted] [lifetime=<lifetime> | --for <duration>] [--wait[=n]]",
		Summary: "Keep a resource off a node with a location constraint.",
		Details: "The default is the node on which it is running. The lifetime is an ISO 8601 duration. Use 'pcs " +
			"resource clear' to remove the constraint.",
		Examples:   []string{"web node1 lifetime=PT1H", "web node1 --for 2h"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed: command.Fixed(&r.Ban, true),
		Syntax: command.Syntax{r.args("ban"), command.Accepts(opt.File), command.ForOption(opt.For, &r.For), command.Flag(opt.Promoted, &r.Promoted),
			command.WaitOption(&r.Wait)},
		API: r.api("resource.ban", lifetime, command.WaitParam(&r.Wait), command.ForParam(&r.For)),
	}, {
		Name: "resource move-with-constraint",
		Usage: "<resource id> [destination node] [lifetime=<lifetime>] [--promoted] " +
			"[--wait[=n]]",
		Summary: "Move a resource to another node with a location constraint.",
		Details: "Without a destination, the resource is banned from its current node. The lifetime is an ISO " +
			"8601 duration. Use 'pcs resource clear' to remove the constraint.",
		Examples:   []string{"web node2 lifetime=PT1H"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{r.args("move"), command.Accepts(opt.File), command.Flag(opt.Promoted, &r.Promoted), command.WaitOption(&r.Wait)},
		API:    r.api("resource.move", lifetime, command.WaitParam(&r.Wait)),
	}}
})

// ClearResource removes the constraints that ConstrainResource created.
type ClearResource struct {
	Placement
	OnlyExpired bool
	Wait        command.Wait
}

// Run implements Change.
func (r ClearResource) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.Resource}, r.edit(env))
}

func (r ClearResource) edit(env command.Env) command.Edit {
	c := resource.MoveConstraint{Resource: r.Resource, Node: r.Node, Promoted: r.Promoted}
	return func(doc *cib.Document) report.List {
		return resource.ClearMoveConstraints(doc, c, r.OnlyExpired, env.Clock())
	}
}

var _ = command.Declare(command.ConfigEdit, func(r *ClearResource) command.Descriptor {
	return command.Descriptor{
		Name:       "resource clear",
		Usage:      "<resource id> [node] [--promoted] [--expired] [--wait[=n]]",
		Summary:    "Remove the constraints that 'ban' and 'move-with-constraint' created.",
		Details:    "If a node is named, remove only the constraints for that node.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{r.args("clear"),
			command.Flag(opt.Expired.WithHelp("Remove only constraints whose lifetime has ended."), &r.OnlyExpired),
			command.Accepts(opt.File), command.Flag(opt.Promoted, &r.Promoted), command.WaitOption(&r.Wait)},
		API: r.api("resource.unmove_unban",
			param.Bool("expired", &r.OnlyExpired).Optional().Label("Only expired constraints"), command.WaitParam(&r.Wait)),
	}
})
