package postgresqlcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// ForcePromotion promotes a PostgreSQL standby that may lack acknowledged commits.
type ForcePromotion struct {
	ID, Node       string
	AcceptDataLoss bool
	Timeout        time.Duration // zero selects DefaultWaitTimeout
	// Confirm, if set, is called with the risk unless AcceptDataLoss is true. If it returns an error, nothing is changed.
	Confirm func(risk string) error `json:"-"`
}

// Run implements Change.
func (r ForcePromotion) Run(ctx context.Context, env command.Env) error {
	t, err := BeginTask(ctx, env, "promote", r.ID, r.Timeout)
	if err != nil {
		return err
	}
	reason, err := t.Risk(r.Node)
	if err != nil {
		return t.refusal(err)
	}
	score := decisions.NodeAttribute(r.Node, "master-"+t.Primitive, strconv.Itoa(postgresql.PrimaryScore))
	predicted, err := t.now.Predict(env, func(doc *cib.Document) report.List { score(doc, env.Clock()); return nil })
	if err != nil {
		return err
	}
	if len(predicted.Running(t.Primitive).Promoted().On(r.Node)) == 0 {
		return t.refusal(fmt.Errorf("the cluster would not promote it on %s.%s", r.Node, predicted.Why(t.Top)))
	}
	if err := r.confirm(ctx, t, reason); err != nil {
		return err
	}
	if env.DryRun() {
		env.Assume(score)
		return nil
	}
	return t.promote(ctx, r.Node)
}

// confirm returns nil if the administrator accepts the risk.
func (r ForcePromotion) confirm(ctx context.Context, t *Task, reason string) error {
	risk := fmt.Sprintf("%s may lack commits that clients have seen succeed: %s. After its promotion, those commits are "+
		"lost. The other nodes move their data aside, and copy the new primary's", r.Node, reason)
	switch {
	case r.AcceptDataLoss:
		t.env.Report(report.NewWarning("POSTGRESQL_DATA_LOSS", risk))
		return nil
	case r.Confirm == nil:
		return command.Errorf("POSTGRESQL_DATA_LOSS", report.Payload{"resource_id": t.Primitive, "node": r.Node},
			"%s\nTo lose nothing, start the missing nodes. To promote %s anyway, add --accept-data-loss. Nothing was changed", risk, r.Node)
	}
	shown, prompted := t.Record.Generation, time.Now()
	if err := r.Confirm(risk); err != nil {
		return err
	}
	t.deadline = t.deadline.Add(time.Since(prompted))
	if err := t.refresh(ctx); err != nil {
		return err
	}
	switch current, err := t.Risk(r.Node); {
	case err != nil:
		return t.refusal(err)
	case current != reason || t.Record.Generation != shown:
		return t.refusal(errors.New("the state of the database has changed in the meantime. Run the command again"))
	}
	return nil
}

// promote sends the request, and waits for a primary.
func (t *Task) promote(ctx context.Context, node string) error {
	before := t.Record
	isRunningPrimary := t.Primary() == node // it only waits for the witness
	if err := t.send(ctx, node, postgresql.ForcePromotion(t.Record)); err != nil {
		return err
	}
	t.progress("Promoting '%s' on %s", t.Primitive, node)
	err := t.Await(ctx, node, func() (bool, error) {
		if !t.Node(node).Started {
			return false, fmt.Errorf("the cluster has stopped the instance. See 'pcs why %s'", t.Top)
		}
		if isRunningPrimary && t.Record.Generation == before.Generation {
			return false, nil
		}
		return t.Primary() != "" && len(t.now.Running(t.Primitive).Promoted().On(t.Primary())) > 0, nil
	})
	switch {
	case err != nil:
		return t.abandon(ctx, node, err)
	case t.Primary() != node:
		return t.abandon(ctx, node, fmt.Errorf("the cluster has promoted %s instead", t.Primary()))
	case t.Record.Overrides == before.Overrides:
		t.progress("'%s' is promoted on %s. The missing nodes came back in time, so no commit is lost", t.Primitive, node)
	default:
		t.progress("'%s' is promoted on %s", t.Primitive, node)
		t.warnIfNonceDropped(before, node)
	}
	return nil
}

// warnIfNonceDropped warns if a forced promotion or an adoption could not overwrite the nonce at the witness. before is the
// record that it has replaced.
func (t *Task) warnIfNonceDropped(before postgresql.Record, node string) {
	if before.Nonce != "" && t.Record.Nonce == "" && t.IsAlone(node) {
		t.env.Report(report.NewWarning("POSTGRESQL_WITNESS_NOT_UPDATED", fmt.Sprintf("The witness could not store this change. "+
			"Start %s only while %s is online, or it may serve its old data", strings.Join(t.Peers(node), " and "), node)))
	}
}

var _ = command.Declare(command.Recovery, func(r *ForcePromotion) command.Descriptor {
	const acceptHelp = "Promote the node although acknowledged commits may be lost."
	return command.Descriptor{
		Name:    "postgresql promote",
		Usage:   "<resource id> <node> [--accept-data-loss] [--wait=n]",
		Summary: "Promote a PostgreSQL standby that may lack acknowledged commits.",
		Details: "Use it only if the cluster waits for nodes that will not return. Without --accept-data-loss, the command " +
			"says what may be lost, and prompts on a terminal. It is refused if the last primary has not been fenced. " +
			"It is also refused if there is a primary, unless that node waits for a failed witness before it continues alone.",
		Examples:   []string{"db node2", "db node2 --accept-data-loss"},
		Permission: auth.Write, Plan: command.PlanEffects, Prose: true,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Arg(&r.Node),
			command.Flag(opt.AcceptDataLoss.WithHelp(acceptHelp), &r.AcceptDataLoss), databaseWaitOption(&r.Timeout)},
		API: []command.API{command.NewAPI("postgresql.promote", auth.Write, command.ResourceParam(&r.ID), command.NodeParam(&r.Node),
			param.Bool("accept_data_loss", &r.AcceptDataLoss).Optional().Label("Accept data loss").Help(acceptHelp),
			databaseWaitParam(&r.Timeout)).RequireWholeCIB()},
	}
})
