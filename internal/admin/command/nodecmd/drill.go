package nodecmd

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/drill"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/drilljob"
)

// Drill starts or aborts a drill. It does not wait for the drill.
type Drill struct {
	Abort        bool
	Nodes        []string // empty means all nodes
	Scenarios    []string // empty means standby
	Resource     string   // for the kill scenario
	Probe        string
	ManualRejoin bool
	Timeout      time.Duration
	// Review, if set, is called with the plan of a new drill. If it returns an error, nothing is changed.
	Review func(*drilljob.Report) error `json:"-"`
}

// ShowDrill shows the progress or the result of the latest drill.
type ShowDrill struct {
	Follow bool // print the progress until the drill ends
}

func (r Drill) request() api.DrillRequest {
	return api.DrillRequest{Do: command.Choose(r.Abort, api.DrillAbort, api.DrillStart), Nodes: r.Nodes, Scenarios: r.Scenarios,
		Resource: r.Resource, Probe: r.Probe, ManualRejoin: r.ManualRejoin,
		TimeoutS: int32(min(r.Timeout, 2*reboot.MaxTimeout) / time.Second)}
}

// Run implements Change.
func (r Drill) Run(ctx context.Context, env command.Env) error {
	if env.DryRunOnFile() {
		return command.Errorf("DRILL_REFUSED", nil, "a drill can be planned only on a running cluster")
	}
	request := r.request()
	request.DryRun = true
	plan, err := env.ControlDrill(ctx, request)
	if err != nil {
		return err
	}
	if !r.Abort {
		for _, note := range plan.Notes {
			env.Report(report.NewWarning("DRILL_NOTE", strings.TrimSuffix(note, ".")))
		}
		if now, err := command.Observe(ctx, env); err == nil { // a warning must not make the command fail
			command.WarnAboutUnloggedTables(ctx, env, now, func(d *database.Database) bool { return r.hitsPrimary(plan, d) })
		}
	}
	if env.DryRun() {
		return nil
	}
	if r.Review != nil && !r.Abort {
		if err := r.Review(plan); err != nil {
			return err
		}
	}
	_, err = env.ControlDrill(ctx, r.request())
	return err
}

// hitsPrimary reports whether a step of the plan stops or kills the primary of a database.
func (r Drill) hitsPrimary(plan *drilljob.Report, d *database.Database) bool {
	return slices.ContainsFunc(plan.Steps, func(s drilljob.Step) bool {
		return s.Node == d.Primary() && (s.Scenario != drilljob.Kill || r.Resource == d.Primitive || r.Resource == d.Top)
	})
}

var _ = command.Declare(command.Plain, func(r *Drill) command.Descriptor {
	const probeHelp = "Measure outages from another node with tcp://HOST:PORT, an HTTP URL, icmp://HOST or the program exec:/PATH. " +
		"By default, the virtual IP is pinged if there is exactly one."
	const rejoinHelp = "Allow fencing nodes that do not rejoin by themselves. You must then bring them back."
	return command.Descriptor{
		Name: "cluster drill",
		Usage: "([<node>...] [--scenarios <list>] [--resource <resource id>] [--probe <url>] [--manual-rejoin] " +
			"[--step-timeout <time>] [--yes] | --status [--follow] | --abort) [--report <file>] " +
			"[--output-format text|json]",
		Summary: "Test failover by injecting faults on all nodes or the named nodes, one at a time.",
		Details: "A drill interrupts services. The command shows its plan, asks for confirmation and prints the " +
			"progress. The drill waits for a healthy cluster before each fault, and stops at the first surprise. " +
			"It continues if the command is interrupted or its node is fenced.",
		Examples: []string{"--probe tcp://192.168.1.100:5432",
			"node1 node2 --scenarios standby,kill,fence --resource web --probe http://192.168.1.100/ --yes",
			"--status --follow --report drill.html", "--abort"},
		Permission: auth.Full, Plan: command.PlanEffects, NotInPcs: true,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print), command.Accepts(
			opt.Scenarios.WithHelp("The faults, separated by commas: standby (the default), kill, fence, cut."),
			opt.Resource.WithHelp("Kill the processes of this resource in the kill scenario."),
			opt.Probe.WithHelp(probeHelp), opt.ManualRejoin.WithHelp(rejoinHelp),
			opt.StepTimeout.WithHelp(
				"Stop if a wait, such as for a fenced node, exceeds this time. The default is 15min."),
			opt.Status.WithHelp("Show the latest drill. The exit status is 1 if it failed or was aborted."),
			opt.Follow.WithHelp("With --status, print the progress until the drill ends."),
			opt.Abort.WithHelp("Inject no further fault. Repeat it to stop waiting for the current step."),
			opt.Report.WithHelp("Write an HTML report to this file."), opt.TextOrJSON, opt.Yes)},
		API: []command.API{
			command.NewAPI("cluster.drill_start", auth.Full,
				param.List("scenarios", &r.Scenarios).Optional().Label("Scenarios").
					Choices("standby", "kill", "fence", "cut").Help("The default is standby."),
				param.List("nodes", &r.Nodes).Optional().Label("Nodes").Refers("node").
					Help("The default is all nodes."),
				param.Text("resource", &r.Resource).Optional().Label("Resource to kill").Refers("resource"),
				param.Text("probe", &r.Probe).Optional().Label("Probe").Help(probeHelp),
				param.Bool("manual_rejoin", &r.ManualRejoin).Optional().Label("Manual rejoin").Help(rejoinHelp),
				param.Seconds("timeout", &r.Timeout).Optional().Label("Step timeout")).RequireWholeCIB(),
			command.NewAPI("cluster.drill_abort", auth.Full, command.SetParam(&r.Abort, true)).RequireWholeCIB(),
		},
	}
})

func (r *Drill) parse(_ context.Context, in *command.Input) error {
	modes, output := in.Given("--status", "--abort"), in.Given("--report", "--output-format")
	forStart := in.Given("--scenarios", "--resource", "--probe", "--manual-rejoin", "--step-timeout")
	switch {
	case len(modes) > 1:
		return grammar.Fail("specify only one of --status and --abort")
	case len(modes) == 1 && len(forStart)+len(in.Args) > 0:
		return grammar.Fail("%s does not accept nodes or the options of a new drill", modes[0])
	case in.Has("--follow") && !in.Has("--status"):
		return grammar.Fail("--follow requires --status")
	case in.Has("--abort") && len(output) > 0:
		return grammar.Fail("--abort does not accept %s", output[0])
	case in.Has("--status"):
		return in.ResultIn(ShowDrill{Follow: in.Has("--follow")})
	}
	r.Abort, r.Nodes, r.ManualRejoin = in.Has("--abort"), in.Args, in.Has("--manual-rejoin")
	r.Resource, _ = in.Value("--resource")
	r.Probe, _ = in.Value("--probe")
	if list, given := in.Value("--scenarios"); given {
		r.Scenarios = strings.Split(list, ",")
	}
	var err error
	if r.Timeout, err = in.Duration("--step-timeout", stepTimeouts); err != nil {
		return err
	}
	if err := drill.CheckRequest(r.request()); err != nil {
		return grammar.Fail("%s", err)
	}
	return nil
}

func (r *Drill) print(l command.Line) command.Line {
	return l.Arg(r.Nodes...).Flag("--abort", r.Abort).Option("--scenarios", strings.Join(r.Scenarios, ",")).
		Option("--resource", r.Resource).Option("--probe", r.Probe).Flag("--manual-rejoin", r.ManualRejoin).
		Option("--step-timeout", command.Choose(r.Timeout > 0, strconv.Itoa(int(r.Timeout/time.Second))+"s", ""))
}
