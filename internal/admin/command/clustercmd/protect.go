package clustercmd

import (
	"context"
	"errors"
	"strconv"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/protect"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
	"gpcs/internal/status/nodestate"
)

// Protect gives a running cluster working fencing; see package protect.
type Protect struct {
	Witness         string
	WatchdogTimeout time.Duration // 0 selects the default
	// Fast shortens the tolerance, and NoFast restores the default timeouts. With neither, the cluster keeps its settings.
	Fast, NoFast bool
	// Review, if set, is called with the plan, and shows its notes. If it returns an error, nothing is changed.
	Review func(protect.Plan) error `json:"-"`
	// Credentials, if set, returns the account with which to log in to a witness that this node does not know.
	Credentials func() (user, password string, err error) `json:"-"`
}

const codeNotProtected = "CLUSTER_NOT_PROTECTED"

// Run implements Change.
func (r Protect) Run(ctx context.Context, env command.Env) error {
	if env.DryRunOnFile() {
		return command.Errorf(codeNotProtected, nil, "protection can be planned only on a running cluster")
	}
	if err := checkWatchdogTimeout(r.WatchdogTimeout); err != nil {
		return err
	}
	if r.Fast && r.NoFast {
		return command.Errorf("MUTUALLY_EXCLUSIVE_OPTIONS", nil, "only one of --fast and --no-fast can be used")
	}
	e, err := env.Rollout()
	if err != nil {
		return err
	}
	facts, err := r.gather(ctx, env, e)
	if err != nil {
		return err
	}
	plan, err := protect.Decide(facts)
	if err != nil {
		return command.Errorf(codeNotProtected, nil, "%v", err)
	}
	if err := r.review(env, plan); err != nil || len(plan.Steps) == 0 {
		return err
	}
	login, err := r.login(env, plan)
	if err != nil {
		return err
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		p := e.Protect(facts, plan.Steps, map[protect.Kind]func(context.Context) error{
			protect.LogIn:       func(ctx context.Context) error { return logInAndReload(ctx, env, e, login) },
			protect.RenewNonces: func(ctx context.Context) error { return awaitNonces(ctx, env, e) },
			protect.RestorePolicy: func(ctx context.Context) error {
				return env.EditCIB(ctx, func(doc *cib.Document) report.List { return notProtected(protect.RemoveQuorumPolicy(doc, env.Clock())) })
			},
			protect.ExtendWait: func(ctx context.Context) error {
				return env.EditCIB(ctx, func(doc *cib.Document) report.List {
					facts.CIB = doc
					return notProtected(protect.Extend(facts))
				})
			},
			protect.EnableFencing: func(ctx context.Context) error { return r.enableFencing(ctx, env, e) },
		})
		p.Finally = report.List{report.NewInfo("CLUSTER_PROTECTED", "The cluster is protected. Only a real fencing proves that a node "+
			"is reset. To test that, at the cost of a short outage, run: pcs cluster drill --scenarios fence")}
		return p, nil
	})
}

// AffectsResources implements NodeChange.
func (Protect) AffectsResources() bool { return false }

func (r Protect) gather(ctx context.Context, env command.Env, e *rollout.Env) (f protect.Facts, err error) {
	f = protect.Facts{Now: env.Clock(), Witness: e.Witness(ctx, r.Witness), WatchdogTimeout: r.WatchdogTimeout}
	switch {
	case r.Fast:
		f.Speed = protect.Fast
	case r.NoFast:
		f.Speed = protect.NotFast
	}
	names, err := env.ClusterNodes()
	if err != nil {
		return f, err
	}
	if f.CIB, err = env.LiveCIB(ctx); err != nil {
		return f, err
	}
	if f.Nodes, err = e.ProtectionFacts(ctx, names); err == nil {
		f.Tests = nodestate.FenceTests(f.Nodes[0].State, f.CIB, f.Now)
	}
	return f, err
}

func (r Protect) review(env command.Env, plan protect.Plan) error {
	if r.Review != nil {
		return r.Review(plan)
	}
	for _, note := range plan.Notes {
		env.Report(report.NewWarning("PROTECTION_NOTE", note[:len(note)-1])) // a report has no final period
	}
	if len(plan.Steps) == 0 {
		env.Report(report.NewInfo("CLUSTER_PROTECTED", "The cluster is already protected. Nothing was changed"))
	}
	return nil
}

// login returns the login for the step protect.LogIn, if the plan has that step.
func (r Protect) login(env command.Env, plan protect.Plan) (login rollout.Login, err error) {
	switch {
	case plan.Steps[0].Kind != protect.LogIn:
		return login, nil
	case r.Credentials == nil:
		return login, command.Errorf("HOST_NOT_FOUND", report.Payload{"host_list": []string{r.Witness}},
			"Host '%s' is not known to pcs, try to authenticate the host using 'pcs host auth %[1]s' command", r.Witness)
	}
	request := AuthenticateHosts{Hosts: []Host{{Name: r.Witness}}}
	if !env.DryRun() {
		if request.User, request.Password, err = r.Credentials(); err != nil {
			return login, err
		}
	}
	return request.Login()
}

// logInAndReload logs in to hosts, and gives e their tokens.
func logInAndReload(ctx context.Context, env command.Env, e *rollout.Env, login rollout.Login) error {
	for name := range login.Hosts {
		if known, ok := e.Known.Hosts[name]; ok { // a reinstalled host keeps the address that "pcs host auth" has stored
			login.Hosts[name] = auth.Host{Dests: known.Dests}
		}
	}
	if err := e.LogIn(ctx, LocalCluster(env), login); err != nil {
		return err
	}
	current, err := env.Rollout()
	if err == nil {
		e.Known = current.Known
	}
	return err
}

// enableFencing checks the earlier steps against new facts, and changes the properties.
func (r Protect) enableFencing(ctx context.Context, env command.Env, e *rollout.Env) error {
	const timeout, pollInterval = 30 * time.Second, 100 * time.Millisecond
	for deadline := time.Now().Add(timeout); ; time.Sleep(pollInterval) {
		facts, err := r.gather(ctx, env, e)
		if err != nil {
			return err
		}
		facts.CIB = facts.CIB.Copy()
		switch err := protect.Enable(facts); {
		case errors.Is(err, protect.ErrNotAnnounced) && time.Now().Before(deadline):
			continue
		case err != nil:
			return err
		}
		return env.EditCIB(ctx, func(doc *cib.Document) report.List {
			facts.CIB = doc
			return notProtected(protect.Enable(facts))
		})
	}
}

func notProtected(err error) report.List {
	if err == nil {
		return nil
	}
	return report.List{report.NewError(codeNotProtected, err.Error())}
}

var watchdogTimeouts = strict.Duration{Min: api.MinWatchdogTimeoutS * time.Second,
	Max: api.MaxWatchdogTimeoutS * time.Second, WholeSeconds: true, Example: "15s"}

func checkWatchdogTimeout(d time.Duration) error {
	if d != 0 && !watchdogTimeouts.Valid(d.String()) {
		return command.Errorf("INVALID_OPTION_VALUE", nil, "%v", strict.Invalid(watchdogTimeouts, "watchdog timeout", d.String()))
	}
	return nil
}

var _ = command.Declare(command.Plain, func(r *Protect) command.Descriptor {
	const witnessHelp = "A host outside the cluster on which gpcs is running. It decides which half of a split continues."
	const timeoutHelp = "Reset a node that has been without quorum for this long. Resources that need the reset wait twice as long. " +
		"The default is 15s."
	const fastHelp = "Take over from a node that has been silent for 3 s instead of 6.6 s. A stall of that length then causes a takeover."
	const noFastHelp = "Return from the fast settings to the defaults."
	return command.Descriptor{
		Name: "cluster protect",
		Usage: "[--witness <host> [-u <username>] [-p <password>]] [--fast | --no-fast] [--watchdog-timeout <time>] [--yes] " +
			"[--output-format text|json]",
		Summary: "Give a running cluster working fencing, with a witness and watchdogs or with its fence devices.",
		Details: "The command looks at the nodes, shows its plan and asks for confirmation. Resources keep running. " +
			"If the command is interrupted, run it again. With watchdogs, it sets the cluster property takeover=lease, unless that " +
			"property has a value. Without --fast or --no-fast, it changes no timeout of a cluster that is already protected.",
		Examples:   []string{"--witness node3 -u hacluster", "--yes", "--fast"},
		Permission: auth.Super, Plan: command.PlanNodes, NotInPcs: true, Prose: true,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print).AtMost(0), command.Accepts(opt.Witness.WithHelp(witnessHelp),
			opt.WatchdogTimeout.WithHelp(timeoutHelp), opt.Username, opt.Password, opt.RequestTimeout, opt.TextOrJSON, opt.Yes),
			command.Flag(opt.Fast.WithHelp(fastHelp), &r.Fast), command.Flag(opt.NoFast.WithHelp(noFastHelp), &r.NoFast)},
		API: []command.API{command.NewAPI("cluster.protect", auth.Full,
			param.Text("witness", &r.Witness).Optional().Label("Witness").Help(witnessHelp),
			param.Bool("fast", &r.Fast).Optional().Label("Fast takeover").Help(fastHelp),
			param.Bool("no_fast", &r.NoFast).Optional().Label("Default takeover").Help(noFastHelp),
			param.Seconds("watchdog_timeout", &r.WatchdogTimeout).Optional().Label("Watchdog timeout").Help(timeoutHelp)).RequireWholeCIB()},
	}
})

func (r *Protect) parse(_ context.Context, in *command.Input) (err error) {
	var hasWitness bool
	switch r.Witness, hasWitness = in.Value("--witness"); {
	case hasWitness && r.Witness == "":
		return grammar.Fail("--witness requires a host")
	case !hasWitness && len(in.Given("-u", "-p")) > 0:
		return grammar.Fail("-u and -p require --witness")
	}
	r.WatchdogTimeout, err = in.Duration("--watchdog-timeout", watchdogTimeouts)
	return err
}

func (r *Protect) print(l command.Line) command.Line {
	return l.Option("--witness", r.Witness).
		Option("--watchdog-timeout", command.Choose(r.WatchdogTimeout > 0, strconv.Itoa(int(r.WatchdogTimeout/time.Second))+"s", ""))
}
