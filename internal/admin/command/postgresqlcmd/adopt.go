package postgresqlcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/decisions"
)

// AdoptData makes the data on one node the database of a disabled PostgreSQL resource, and enables the resource.
type AdoptData struct {
	ID, Node       string
	PGData, BinDir string // new values of the agent's parameters; empty to keep them
	// Confirmed is the consent to database.Adoption.Losses.
	Confirmed bool
	Wait      command.Wait
	// WaitsIfPossible enables Wait.
	WaitsIfPossible bool `json:"-"`
	// Review, if set, is called with the plan, and replaces Confirmed. If it returns an error, nothing is changed.
	Review func(database.Adoption) error `json:"-"`
}

func (r AdoptData) changes() (pairs edit.Pairs) {
	for _, p := range (edit.Pairs{{Name: "pgdata", Value: r.PGData}, {Name: "bindir", Value: r.BinDir}}) {
		if p.Value != "" {
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// adoption is an AdoptData in progress.
type adoption struct {
	AdoptData
	task    *Task
	servers databaseServers
	// starting has the nodes on which an instance is expected afterwards.
	starting []string
}

// Run implements Change.
func (r AdoptData) Run(ctx context.Context, env command.Env) error {
	t, err := BeginTask(ctx, env, "adopt the data on "+r.Node+" for", r.ID, r.Wait.Timeout)
	if err != nil {
		return err
	}
	params, isChanged := t.Locate(r.changes())
	if t.Primary() == r.Node && !isChanged {
		t.progress("The data on %s is already the database. Nothing was changed", r.Node)
		return nil
	}
	a := &adoption{AdoptData: r, task: t, servers: serversOf(env, database.New{ID: t.Primitive, Params: params})}
	a.servers.request.Existing = true
	plan, err := a.plan(ctx)
	if err == nil {
		err = env.CheckEdit(ctx, a.enable)
	}
	if err == nil {
		err = a.confirm(plan)
	}
	if err == nil {
		err = a.apply(ctx, plan)
	}
	if err != nil || env.DryRun() || !r.Wait.Enabled && !r.WaitsIfPossible {
		return err
	}
	adopted := database.New{ID: t.Primitive, Nodes: a.starting}
	return awaitStartup(ctx, env, startup{adopted, plan.Plan, t.began, r.Wait.Timeout, "has its new data"})
}

func (a *adoption) refusal(reason error) error {
	return a.task.refusal(fmt.Errorf("%w. Nothing was changed", reason))
}

// enable is the only edit of the configuration.
func (a *adoption) enable(doc *cib.Document) report.List {
	if e := cib.FindResource(doc, a.task.Primitive); e != nil && len(a.changes()) > 0 {
		edit.NewIDs(doc).UpdateNvset(e, cib.InstanceAttributes, a.changes())
	}
	return resource.Enable(doc, []string{a.task.Primitive})
}

// findStarting sets a.starting. It returns an error if the cluster would not promote the chosen node.
func (a *adoption) findStarting() error {
	t := a.task
	score := decisions.NodeAttribute(a.Node, "master-"+t.Primitive, strconv.Itoa(postgresql.PrimaryScore))
	predicted, err := t.now.Predict(t.env, func(doc *cib.Document) report.List { score(doc, t.env.Clock()); return a.enable(doc) })
	if err != nil {
		return err
	}
	running := predicted.Running(t.Primitive)
	for _, n := range t.Nodes { // apply clears the failures
		if len(running.On(n.Name)) > 0 || t.HasFailed(n.Name) && n.Online && !t.now.Cluster.Node(n.Name).Standby {
			a.starting = append(a.starting, n.Name)
		}
	}
	if len(running.Promoted().On(a.Node)) == 0 && !(t.HasFailed(a.Node) && slices.Contains(a.starting, a.Node)) {
		return t.refusal(fmt.Errorf("the cluster would not promote it on %s.%s", a.Node, predicted.Why(t.Top)))
	}
	return nil
}

// plan inspects the nodes, and reports what it has found and what would be given up.
func (a *adoption) plan(ctx context.Context) (plan database.Adoption, err error) {
	t := a.task
	if err = (postgresql.Params{PGData: a.PGData, BinDir: a.BinDir}).CheckPaths(); err == nil {
		err = t.CheckAdoption(a.Node)
	}
	if err != nil {
		return plan, a.refusal(err)
	}
	if err := a.findStarting(); err != nil {
		return plan, err
	}
	findings := a.servers.inspect(ctx, t.now.Cluster, t.NodesWithCopies(a.starting))
	if ctx.Err() != nil {
		return plan, a.refusal(errDatabaseInterrupted)
	}
	reportFindings(t.env, findings)
	if plan, err = t.PlanAdoption(a.Node, findings); err != nil {
		return plan, a.refusal(err)
	}
	reportPlan(t.env, plan.Plan)
	return plan, nil
}

func (a *adoption) confirm(plan database.Adoption) error {
	switch {
	case a.Review != nil:
		return a.Review(plan)
	case !a.Confirmed:
		return a.refusal(errors.New("it would give up commits. To allow that, add --yes, or select 'Replace data' in the web UI"))
	}
	return nil
}

// apply runs the steps. Each can be repeated. Only the record decides which data is the database, so no copy is moved before
// it has changed.
func (a *adoption) apply(ctx context.Context, plan database.Adoption) error {
	t, env := a.task, a.task.env
	var recovered postgresql.Installation
	err := env.RunStep(ctx, "recover "+plan.Chosen.DataDir+" to a new timeline", []string{a.Node}, func() (err error) {
		recovered, err = a.recoverData(ctx, plan)
		return err
	})
	if err != nil {
		return err
	}
	err = env.RunStep(ctx, "record that its data is the database", []string{a.Node}, func() error { return a.record(ctx, recovered) })
	for _, step := range plan.Steps {
		if err == nil {
			err = a.servers.prepare(ctx, step)
		}
	}
	if err == nil && slices.ContainsFunc(t.Nodes, func(n postgresql.Node) bool { return t.HasFailed(n.Name) }) {
		err = env.Refresh(ctx, api.RefreshRequest{Resource: t.Top, Failed: true})
	}
	if err == nil {
		err = env.EditCIB(ctx, a.enable)
	}
	if err != nil && !env.DryRun() {
		env.Report(report.NewWarning("NOT_FINISHED", "'"+t.Top+"' stays disabled. Once the problem is solved, run the command again"))
	}
	return err
}

// recoverData waits until the chosen node has recovered its data.
func (a *adoption) recoverData(ctx context.Context, plan database.Adoption) (found postgresql.Installation, err error) {
	t, request := a.task, a.servers.request
	request.Step, request.Timeline = postgresql.ActionRecover, plan.UsedTimeline
	t.progress("Recovering the data on %s, without clients", a.Node)
	for began := time.Now(); ; {
		found, err = a.servers.send(ctx, a.Node, request)
		switch {
		case ctx.Err() != nil || err == nil && found.IsRecovering && a.Wait.Timeout > 0 && time.Since(began) > a.Wait.Timeout:
			return found, a.failure("its recovery has not ended, and continues without clients. No data was moved. To finish, run the command again")
		case err != nil:
			return found, a.failure(client.Reason(err) + "\nNo data was moved, and '" + t.Top + "' stays disabled. Correct the cause or restore " +
				"again, and repeat the command. To go on with the old data instead, run 'pcs resource enable " + t.Top + "' and see 'pcs postgresql status'")
		case !found.IsRecovering:
			if found.LastCommit != "" {
				t.progress("The last recovered commit is from %s", found.LastCommit)
			}
			return found, nil
		}
		t.progress("%s: %s", a.Node, found.Progress)
	}
}

// record makes the chosen node store the new record.
func (a *adoption) record(ctx context.Context, recovered postgresql.Installation) error {
	request := a.servers.request
	request.Step, request.Generation = postgresql.ActionAdopt, a.task.Record.Generation
	request.System, request.Timeline = recovered.System, recovered.Timeline
	if _, err := a.servers.send(ctx, a.Node, request); err != nil {
		return a.failure(client.Reason(err))
	}
	a.task.progress("The data on %s is now the database, on timeline %d", a.Node, recovered.Timeline)
	if before := a.task.Record; before.Nonce != "" {
		if err := a.task.refresh(ctx); err != nil {
			return err
		}
		a.task.warnIfNonceDropped(before, a.Node)
	}
	return nil
}

func (a *adoption) failure(reason string) error {
	return command.Errorf(codeDatabaseFailed, report.Payload{"resource_id": a.task.Primitive, "node": a.Node},
		"cannot adopt the data on %s: %s", a.Node, reason)
}

var _ = command.Declare(command.Recovery, func(r *AdoptData) command.Descriptor {
	const consentHelp = "Allow giving up the commits that the node lacks, and moving the other copies aside."
	return command.Descriptor{
		Name:    "postgresql adopt",
		Usage:   "<resource id> <node> [pgdata=<directory>] [bindir=<directory>] [--yes] [--wait[=n]]",
		Summary: "Make one node's restored or upgraded data the PostgreSQL database.",
		Details: "Use it after a restore for a point-in-time recovery, or after pg_upgrade. The resource must be disabled. " +
			"The command lists the losses, and prompts on a terminal. It recovers a restored backup to its target, moves " +
			"the data of the other nodes aside, and enables the resource. If the target is not reached, nothing is moved. " +
			"pgdata and bindir change those parameters of the resource. After an interruption, run the command again.",
		Examples:   []string{"db node1", "db node1 pgdata=/etc/postgresql/17/main --yes --wait"},
		Permission: auth.Write, Plan: command.PlanEffects, Prose: true,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Arg(&r.Node), command.Irregular(0, r.parse, r.print),
			command.Accepts(opt.Wait.WithHelp("Wait until there is a primary and all standbys can take over, for at most n seconds.")),
			command.Flag(opt.Yes.WithHelp("Do not prompt. "+consentHelp), &r.Confirmed)},
		API: []command.API{command.NewAPI("postgresql.adopt", auth.Write, command.ResourceParam(&r.ID), command.NodeParam(&r.Node),
			param.Text("pgdata", &r.PGData).Optional().Label("New pgdata").Help("The directory of postgresql.conf, if it changes."),
			param.Text("bindir", &r.BinDir).Optional().Label("New bindir").Help("The directory of the programs, if it changes."),
			param.Bool("replace_data", &r.Confirmed).Optional().Label("Replace data").Help(consentHelp),
			command.WaitParam(&r.Wait)).RequireWholeCIB()},
	}
})

func (r *AdoptData) parse(_ context.Context, in *command.Input) error {
	timeout, err := in.WaitSeconds()
	if err != nil {
		return err
	}
	r.Wait = command.WaitFor(timeout)
	pairs, err := grammar.ParsePairs(in.Args)
	for _, p := range pairs {
		switch {
		case p.Name != "pgdata" && p.Name != "bindir":
			return grammar.Fail("invalid option '%s', allowed options are: 'bindir', 'pgdata'", p.Name)
		case p.Value == "":
			return grammar.Fail("the option '%s' has no value", p.Name)
		case p.Name == "pgdata":
			r.PGData = p.Value
		default:
			r.BinDir = p.Value
		}
	}
	return err
}

func (r *AdoptData) print(l command.Line) command.Line {
	return l.Pair("pgdata", r.PGData).Pair("bindir", r.BinDir).Wait(r.Wait)
}
