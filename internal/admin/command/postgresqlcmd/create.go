package postgresqlcmd

import (
	"context"
	"crypto/rand"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// CreateDatabase creates a replicated PostgreSQL database.
type CreateDatabase struct {
	Database database.New
	// Confirmed is the consent to database.Plan.Losses.
	Confirmed bool
	// Force overrides database.Plan.Obstacles.
	Force bool
	Wait  command.Wait
	// WaitsIfPossible enables Wait, unless the database cannot start now.
	WaitsIfPossible bool `json:"-"`
	// Review, if set, is called with the plan, and replaces Confirmed. If it returns an error, nothing is changed.
	Review func(database.Plan) error `json:"-"`
}

// Run implements Change.
func (r CreateDatabase) Run(ctx context.Context, env command.Env) error {
	agent, reports := command.LoadAgent(ctx, env, database.AgentName, report.Never, false)
	address, more := command.LoadAgent(ctx, env, database.AddressName, report.Never, false)
	if err := env.Conclude(append(reports, more...)); err != nil {
		return err
	}
	n, now := &r.Database, env.Clock()
	if from, ok := n.Params.Get("from"); ok && n.From == "" { // the API also accepts it as a parameter of the agent
		n.From = from
	}
	create := func(doc *cib.Document) report.List { return database.Create(doc, *n, agent, address, now) }
	if env.Offline() || env.DryRunOnFile() {
		return env.EditCIB(ctx, create)
	}
	return r.runLive(ctx, env, create)
}

// runLive inspects and prepares the nodes, applies create, and waits for the result.
func (r *CreateDatabase) runLive(ctx context.Context, env command.Env, create command.Edit) error {
	if _, isBatch := command.OutsideBatch(env); isBatch && r.Wait.Enabled {
		return command.ErrMustWait
	}
	before, err := command.Observe(ctx, env)
	if err == nil {
		err = r.choosePassword(ctx, env)
	}
	if err == nil {
		err = env.Conclude(command.Quietly(create)(before.Doc.Copy()))
	}
	if err != nil {
		return err
	}
	plan, err := r.plan(ctx, env, before.Cluster)
	if err == nil {
		r.chooseMode(env, before.Cluster)
		err = r.confirm(plan)
	}
	if err == nil && len(plan.Steps) > 0 {
		err = env.CheckEdit(ctx, create)
	}
	if err == nil {
		err = r.apply(ctx, env, plan, create)
	}
	if err != nil || !r.waits(env, plan) || env.DryRun() {
		return err
	}
	return awaitStartup(ctx, env, startup{r.Database, plan, before, r.Wait.Timeout, "was created"})
}

// waits reports whether the command waits until the database is ready.
func (r *CreateDatabase) waits(env command.Env, plan database.Plan) bool {
	return r.Wait.Enabled || r.WaitsIfPossible && !plan.IsDelayed && !command.MustOnlyEditCIB(env)
}

func (r *CreateDatabase) refusal(reason string) error {
	return command.Errorf(database.CodeRefused, report.Payload{"resource_id": r.Database.ID},
		"cannot create '%s': %s. Nothing was changed", r.Database.ID, reason)
}

// plan inspects the nodes, and reports what it has found and what would happen to it.
func (r *CreateDatabase) plan(ctx context.Context, env command.Env, c *model.Cluster) (database.Plan, error) {
	findings := serversOf(env, r.Database).inspect(ctx, c, r.Database.NodesIn(c))
	if ctx.Err() != nil {
		return database.Plan{}, r.refusal("interrupted")
	}
	reportFindings(env, findings)
	plan, err := r.Database.Plan(c, findings, command.MustOnlyEditCIB(env))
	if err != nil {
		return plan, r.refusal(err.Error())
	}
	if r.waits(env, plan) { // the command would fail after it has stopped the servers
		plan.Obstacles = append(plan.Obstacles, plan.Unready...)
	} else {
		plan.Warnings = append(plan.Warnings, plan.Unready...)
	}
	reportPlan(env, plan)
	var obstacles report.List
	for _, text := range plan.Obstacles {
		obstacles = append(obstacles, report.NewOverridable(codeUnreachable, text, report.Force, r.Force))
	}
	if obstacles.Failed() {
		env.Report(obstacles...)
		return plan, r.refusal("clients or standbys could not connect")
	}
	env.Advise(obstacles...)
	return plan, nil
}

// chooseMode keeps a pair writable while one of its servers is down, unless the administrator has chosen a mode.
func (r *CreateDatabase) chooseMode(env command.Env, c *model.Cluster) {
	if n := &r.Database; n.IsPair(c) && !n.Params.Has(database.ModeParameter) {
		n.Params = n.Params.With(database.ModeParameter, string(postgresql.IfPossible))
		env.Report(report.NewInfo("POSTGRESQL_DEFAULT_MODE", "The database has two servers, so it gets "+
			"synchronous=if-possible. To make commits wait while one of them is down, set synchronous=always"))
	}
}

// choosePassword generates a password if a node's agent requires one. The primary removes it after that node's upgrade.
func (r *CreateDatabase) choosePassword(ctx context.Context, env command.Env) error {
	n := &r.Database
	if n.Params.Has(postgresql.PasswordParameter) {
		return nil
	}
	state, err := env.LocalState(ctx)
	if err == nil && state.View.Level < database.DerivedPasswordLevel {
		n.Params = n.Params.With(postgresql.PasswordParameter, rand.Text())
		env.Report(report.NewWarning("POSTGRESQL_GENERATED_PASSWORD", "A node runs an earlier release of gpcs, so the database "+
			"gets a random replication_password. Readers of the CIB can see it until all nodes are upgraded"))
	}
	return err
}

// confirm obtains the administrator's consent.
func (r *CreateDatabase) confirm(plan database.Plan) error {
	switch {
	case r.Review != nil:
		return r.Review(plan)
	case len(plan.Losses) > 0 && !r.Confirmed:
		return r.refusal("it would replace or empty used data. To allow that, add --yes, or select 'Replace data' in the web UI")
	}
	return nil
}

// apply runs the steps on the nodes, and then changes the CIB.
func (r *CreateDatabase) apply(ctx context.Context, env command.Env, plan database.Plan, create command.Edit) (err error) {
	for _, step := range plan.Steps {
		if err = serversOf(env, r.Database).prepare(ctx, step); err != nil {
			break
		}
	}
	if err == nil {
		err = env.EditCIB(ctx, create)
	}
	if err != nil && len(plan.Steps) > 0 && !env.DryRun() {
		env.Report(report.NewWarning("NOT_FINISHED", "PostgreSQL stays stopped and disabled on the nodes that have been "+
			"prepared. Once the problem is solved, run the command again"))
	}
	return err
}

var _ = command.Declare(command.ConfigEdit, func(r *CreateDatabase) command.Descriptor {
	const consentHelp = "Allow moving the used data of other nodes aside, and emptying unlogged tables."
	n := &r.Database
	return command.Descriptor{
		Name: "postgresql create",
		Usage: "<resource id> [ip=<address>[/<prefix length>]] [health-port=<port>] [nodes=<node>,...] " +
			"[from=<node>] [<agent options>] [--yes] [--force] [--wait[=n]]",
		Summary: "Run an existing PostgreSQL database with standbys and automatic failover.",
		Details: "The cluster needs fencing. The command shows the databases on the nodes, stops their servers and " +
			"disables their services. The node with the used database becomes the primary, and the others copy it. If " +
			"several nodes have one, from selects it. On a terminal, the command asks for confirmation and waits for the " +
			"result. With two servers, synchronous defaults to if-possible. With -f, the command inspects nothing, and " +
			"leaves synchronous at the agent's default. " +
			"ip adds a virtual IP that follows the primary, health-port opens an endpoint " +
			"for load balancers, and nodes limits the database to some nodes. 'pcs resource describe ocf:gpcs:postgresql' " +
			"lists the agent's options. By default, the nodes derive the password for replication from the cluster key, " +
			"so that it is not in the CIB.",
		Examples: []string{"db ip=192.0.2.100", "db ip=192.0.2.100 from=node1 --yes --wait",
			"db health-port=8008 nodes=node1,node2 synchronous=always"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&n.ID), command.Irregular(0, r.parse, r.print), command.Accepts(opt.File,
			opt.Wait.WithHelp("Wait until there is a primary and all standbys can take over, for at most n seconds.")),
			command.Flag(opt.Yes.WithHelp("Do not prompt. "+consentHelp), &r.Confirmed),
			command.Force("Create the database although a server would not be reachable at the virtual IP or over the cluster link.", &r.Force)},
		API: []command.API{command.NewAPI("postgresql.create", auth.Write, param.ID("resource_id", &n.ID).Label("Name"),
			param.Text("ip", &n.IP).Optional().Label("Virtual IP").Help("It follows the primary. A prefix length is optional."),
			param.Text("health_port", &n.HealthPort).Optional().Label("Health port").Help("A load balancer finds the primary on this port."),
			param.List("nodes", &n.Nodes).Optional().Label("Nodes").Refers("node").Help("The default is all cluster nodes."),
			param.Text("from", &n.From).Optional().Label("Data from").Refers("node").
				Help("The node whose data becomes the database. It is needed if several nodes have used data."),
			param.Bool("replace_data", &r.Confirmed).Optional().Label("Replace data").Help(consentHelp),
			command.WaitParam(&r.Wait), param.Force(&r.Force),
			command.AttributesParam(&n.Params).Optional().Help("Without replication_password, the CIB has no password."))},
	}
})

func (r *CreateDatabase) parse(_ context.Context, in *command.Input) error {
	timeout, err := in.WaitSeconds()
	if err != nil {
		return err
	}
	r.Wait = command.WaitFor(timeout)
	pairs, err := grammar.ParsePairs(in.Args)
	n := &r.Database
	for _, p := range pairs {
		switch {
		case p.Value == "":
			return grammar.Fail("the option '%s' has no value", p.Name)
		case p.Name == "ip":
			n.IP = p.Value
		case p.Name == option.HealthPort:
			n.HealthPort = p.Value
		case p.Name == "from":
			n.From = p.Value
		case p.Name == "nodes":
			n.Nodes = strings.Split(p.Value, ",")
		default:
			n.Params = append(n.Params, p)
		}
	}
	return err
}

func (r *CreateDatabase) print(l command.Line) command.Line {
	n := r.Database
	return l.Pair("ip", n.IP).Pair(option.HealthPort, n.HealthPort).Pair("nodes", strings.Join(n.Nodes, ",")).
		Pair("from", n.From).Pairs("", n.Params).Wait(r.Wait)
}
