package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/expiry"
	"gpcs/internal/admin/resource"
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

func (p Placement) line(subcommand string) Line {
	return pcs("resource", subcommand, p.Resource, p.Node).pair("lifetime", p.Lifetime).flag("--promoted", p.Promoted)
}

func (p Placement) payload() report.Payload { return report.Payload{"resource_id": p.Resource} }

// locateMovable checks that a resource can be moved and returns where it runs. For a bundle, that is the hosts of its
// containers.
func locateMovable(ctx context.Context, env Env, c resource.MoveConstraint) (status.ByRole, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	if reports := resource.CheckMove(doc, c); reports.Failed() {
		return nil, env.Conclude(reports)
	}
	s, err := observe(ctx, env)
	if err != nil {
		return nil, err
	}
	where := s.view().ByRole(c.Resource)
	for role, nodes := range where {
		where[role] = slices.DeleteFunc(nodes, func(name string) bool { return s.cluster.Node(name).InBundle })
	}
	return where, nil
}

const codeMoveError = "RESOURCE_MOVE_PCMK_ERROR"

// direction returns "to node 'n1'", or "off node 'n1'" for a ban.
func direction(c resource.MoveConstraint) string {
	return fmt.Sprintf("%s node '%s'", choose(c.Ban, "off", "to"), c.Node)
}

// ConstrainResource creates a constraint that moves a resource to a node or bans it from a node. Without a node, it
// bans the resource from the node on which it runs.
type ConstrainResource struct {
	Placement
	Ban  bool
	Wait Wait
	// For, if not zero, is the time after which the cluster removes a ban.
	For time.Duration
}

// Run implements Change.
func (r ConstrainResource) Run(ctx context.Context, env Env) error {
	c := r.constraint(choose(r.Ban, "ban", "move"), env.Clock())
	c.Ban = r.Ban
	if c.Node == "" {
		where, err := locateMovable(ctx, env, c)
		if err != nil {
			return err
		}
		nodes := where.Nodes(r.Promoted)
		switch {
		case len(nodes) == 0:
			return Errorf(choose(r.Ban, "CANNOT_BAN_RESOURCE_STOPPED_NO_NODE_SPECIFIED", "CANNOT_MOVE_RESOURCE_STOPPED_NO_NODE_SPECIFIED"),
				r.payload(), "You must specify a node when moving/banning a stopped resource")
		case len(nodes) > 1:
			return Errorf(codeMoveError, r.payload(), "cannot move resource '%[1]s'\ncrm_resource: Resource '%[1]s' not moved: "+
				"active in %[2]d locations.\nTo prevent '%[1]s' from running on a specific location, specify a node.", r.Resource, len(nodes))
		}
		c.Ban, c.Node = true, nodes[0]
	}
	return r.Wait.afterEditCheck(ctx, env, []string{r.Resource}, r.edit(env, c), func(before, after *snapshot) report.List {
		if after.satisfies(c, before.running(r.Resource), !r.Ban) {
			return nil
		}
		text := fmt.Sprintf("resource '%s' did not move %s. The constraint remains; to remove it, run 'pcs resource clear %[1]s'%[3]s",
			r.Resource, direction(c), after.why(r.Resource))
		return report.List{report.NewError(codeMoveError, text).With(r.payload())}
	})
}

func (r ConstrainResource) edit(env Env, c resource.MoveConstraint) Edit {
	constrain := func(doc *cib.Document) report.List {
		if r.For > 0 {
			if reports := expiry.CheckTimedBan(doc, c); reports.Failed() {
				return reports
			}
		}
		return resource.AddMoveConstraint(doc, c)
	}
	if !c.Ban {
		return constrain
	}
	return expiring(env, r.For, constrain, func(*cib.Document) []override.OverrideTarget {
		return []override.OverrideTarget{{Kind: override.Ban, Target: c.Resource, Node: c.Node}}
	})
}

// CommandLine implements Described.
func (r ConstrainResource) CommandLine() Line {
	return r.line(choose(r.Ban, "ban", "move-with-constraint")).wait(r.Wait).expiresAfter(r.For)
}

// ClearResource removes the constraints that ConstrainResource created.
type ClearResource struct {
	Placement
	OnlyExpired bool
	Wait        Wait
}

// Run implements Change.
func (r ClearResource) Run(ctx context.Context, env Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.Resource}, r.edit(env))
}

func (r ClearResource) edit(env Env) Edit {
	c := resource.MoveConstraint{Resource: r.Resource, Node: r.Node, Promoted: r.Promoted}
	return func(doc *cib.Document) report.List {
		return resource.ClearMoveConstraints(doc, c, r.OnlyExpired, env.Clock())
	}
}

// CommandLine implements Described.
func (r ClearResource) CommandLine() Line {
	return r.line("clear").flag("--expired", r.OnlyExpired).wait(r.Wait)
}

// ClearRelocation removes the constraints that "pcs resource relocate run" created.
type ClearRelocation struct{}

// Run implements Change.
func (ClearRelocation) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, resource.ClearRelocation)
}

// CommandLine implements Described.
func (ClearRelocation) CommandLine() Line { return pcs("resource", "relocate", "clear") }

// MoveResource moves a resource with a temporary constraint. It is refused if the resource would not move or would
// move back, and fails if the resource does not end up running at its destination.
type MoveResource struct {
	Placement
	Strict  bool          // reject the move if it would affect other resources
	Timeout time.Duration // timeout for each of the two waits; zero selects DefaultWaitTimeout
}

// Run implements Change.
func (r MoveResource) Run(ctx context.Context, env Env) error {
	c := r.constraint("move", env.Clock())
	if err := r.resolveSource(ctx, env, &c); err != nil {
		return err
	}
	before, err := observe(ctx, env)
	if err != nil {
		return err
	}
	constrain := func(doc *cib.Document) report.List { return resource.AddMoveConstraint(doc, c) }
	if r.Strict {
		if err := r.checkStrict(ctx, env, constrain); err != nil {
			return err
		}
	}
	undo := ClearResource{Placement: Placement{Resource: c.Resource, Node: c.Node, Promoted: c.Promoted}}
	exchangeScores, err := r.checkPossible(env, before, c, constrain, undo.edit(env))
	if err != nil {
		return err
	}
	wait := Wait{Timeout: r.Timeout, ignored: findBystanders(before.doc, []string{r.Resource}, env.Clock())}
	var waitErr error
	err = env.Temporarily(ctx, quietly(constrain), quietly(undo.edit(env)), undo, func() {
		env.Report(report.NewInfo("RESOURCE_MOVE_CONSTRAINT_CREATED",
			fmt.Sprintf("Location constraint to move resource '%s' has been created", r.Resource)).With(r.payload()))
		waitErr = wait.applied(ctx, env)
		if exchangeScores != nil && env.DryRun() {
			env.Report(report.NewWarning("RESOURCE_MOVE_ASSUMES_PROMOTION_SCORES", "This plan assumes that the agent gives "+
				"the promoted instance the highest promotion score. If it does not, the promoted role moves back."))
			env.Assume(func(doc *cib.Document, _ time.Time) { exchangeScores(doc) })
		}
	})
	if err != nil {
		return err
	}
	env.Report(report.NewInfo("RESOURCE_MOVE_CONSTRAINT_REMOVED",
		fmt.Sprintf("Location constraint created to move resource '%s' has been removed", r.Resource)).With(r.payload()))
	if waitErr != nil {
		return waitErr
	}
	after, err := wait.settle(ctx, env)
	if err != nil {
		return err
	}
	reports := report.List{runningReport(r.Resource, after.view().ByRole(r.Resource))}
	if !after.satisfies(c, before.running(r.Resource), true) {
		reports[0].Severity = report.Error
		reports = append(reports, report.NewError(codeMoveError,
			fmt.Sprintf("resource '%s' did not move %s%s", r.Resource, direction(c), after.why(r.Resource))).With(r.payload()))
		return env.Conclude(reports)
	}
	return env.Conclude(append(reports, after.brokenSince(before, nil)...))
}

// checkPossible fails if the resource would not move, or would move back when the constraint is removed. A failed
// move would interrupt the service twice. If the move is permanent only if the agent changes its promotion scores,
// checkPossible returns the edit that simulates that change.
func (r MoveResource) checkPossible(env Env, before *snapshot, c resource.MoveConstraint, constrain, release Edit) (func(*cib.Document), error) {
	running := before.running(r.Resource)
	moved, err := before.predict(env, constrain)
	if err != nil {
		return nil, err
	}
	if !moved.changesConnection && !moved.satisfies(c, running, true) {
		return nil, Errorf("RESOURCE_MOVE_NOT_AFFECTING_RESOURCE", r.payload(), "Unable to move resource '%s' %s. %s With the move constraint:%s",
			r.Resource, direction(c), env.ChangeSummary(), moved.why(r.Resource))
	}
	released, err := moved.predict(env, release)
	if err != nil {
		return nil, err
	}
	var exchangeScores func(*cib.Document)
	if !released.satisfies(c, running, true) {
		exchangeScores = moved.scoresOfSwitchover(before)
		exchanged := *moved
		exchanged.doc = moved.doc.Copy()
		exchangeScores(exchanged.doc)
		if released, err = exchanged.predict(env, release); err != nil {
			return nil, err
		}
	}
	if !released.changesConnection && !released.satisfies(c, running, true) {
		return nil, Errorf("RESOURCE_MOVE_AUTOCLEAN_SIMULATION_FAILURE", report.Payload{"resource_id": r.Resource, "others_affected": false},
			"Unable to move resource '%[1]s' %[2]s, because it would move again when the temporary constraint is removed. %[3]s "+
				"Raise its resource-stickiness, or use 'pcs resource move-with-constraint'. After the move:%[4]s",
			r.Resource, direction(c), env.ChangeSummary(), released.why(r.Resource))
	}
	return exchangeScores, nil
}

// resolveSource checks that the resource runs. If c has no node, it turns c into a ban from the resource's node.
func (r MoveResource) resolveSource(ctx context.Context, env Env, c *resource.MoveConstraint) error {
	where, err := locateMovable(ctx, env, *c)
	if err != nil {
		return err
	}
	nodes := where.Nodes(r.Promoted)
	switch {
	case len(nodes) == 0:
		return env.Conclude(report.List{report.NewError("CANNOT_MOVE_RESOURCE_NOT_RUNNING", where.Text(r.Resource)).With(r.payload())})
	case slices.Contains(nodes, r.Node):
		return Errorf(codeMoveError, r.payload(),
			"cannot move resource '%s'\ncrm_resource: Error performing operation: Requested item already exists", r.Resource)
	case r.Node == "":
		if nodes = where.Nodes(len(where["Promoted"]) > 0); len(nodes) > 1 {
			return Errorf(codeMoveError, r.payload(), "resource '%s' is running on several nodes. Specify the destination node", r.Resource)
		}
		c.Ban, c.Node = true, nodes[0]
	}
	return nil
}

func (r MoveResource) checkStrict(ctx context.Context, env Env, constrain Edit) error {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	doc = doc.Copy()
	if reports := constrain(doc); reports.Failed() {
		return env.Conclude(reports)
	}
	others, err := affectedOthers(doc, []string{r.Resource}, env.Clock().Unix(), false)
	if err != nil || len(others) == 0 {
		return err
	}
	text := fmt.Sprintf("Moving resource '%s' affects %s: %s", r.Resource, report.Plural(len(others), "resource"), report.Quote(others))
	return env.Conclude(report.List{report.NewError("RESOURCE_MOVE_AFFECTS_OTHER_RESOURCES", text).
		With(report.Payload{"resource_id": r.Resource, "affected_resources": others})})
}

// CommandLine implements Described.
func (r MoveResource) CommandLine() Line {
	return r.line("move").flag("--strict", r.Strict).wait(Wait{Timeout: r.Timeout})
}
