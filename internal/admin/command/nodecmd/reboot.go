package nodecmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/strict"
	"gpcs/internal/status/forecast"
)

// RollingReboot starts, resumes or aborts a rolling reboot. It does not wait for the reboots.
type RollingReboot struct {
	Do      string   // api.RebootStart, api.RebootResume or api.RebootAbort
	Nodes   []string // nodes to reboot, for api.RebootStart; empty means all nodes
	Update  string   // shell command that each node runs before it reboots; see api.RebootRequest
	Timeout time.Duration
	// Review, if set, is called with the plan. If it returns an error, nothing is changed.
	Review func([]reboot.NodePlan) error `json:"-"`
}

// Run implements Change.
func (r RollingReboot) Run(ctx context.Context, env command.Env) error {
	if env.DryRunOnFile() {
		return command.Errorf(codeRebootRefused, nil, "a rolling reboot can be planned only on a running cluster")
	}
	request := api.RebootRequest{Do: r.Do, Nodes: r.Nodes, Update: r.Update, TimeoutS: int32(r.Timeout / time.Second)}
	plans, err := planReboot(ctx, env, request)
	if err != nil {
		return err
	}
	request.Nodes = nil
	for _, p := range plans {
		if r.Do == api.RebootStart {
			request.Nodes = append(request.Nodes, p.Node)
		}
		warnAboutUpdate(env, p)
		if len(p.Outages) > 0 {
			request.Outages = append(request.Outages, p.Outages...)
			env.Report(report.NewWarning("ROLLING_REBOOT_OUTAGE",
				fmt.Sprintf("No other node can run %s while %s reboots", forecast.DescribeServices(p.Outages), p.Node)))
		}
	}
	if r.Do == api.RebootStart {
		warnAboutReboot(ctx, env, request.Nodes)
	}
	if r.Review != nil {
		if err := r.Review(plans); err != nil {
			return err
		}
	}
	return env.ControlReboot(ctx, request, plans)
}

// warnAboutUpdate warns if a node repeats its update, or is left with one that is running.
func warnAboutUpdate(env command.Env, p reboot.NodePlan) {
	switch {
	case p.Updates && p.LastUpdate == rebootjob.UpdateFailed:
		env.Report(report.NewWarning("ROLLING_REBOOT_UPDATE_REPEATS",
			fmt.Sprintf("The update has failed on %s, and runs there again from the beginning", p.Node)))
	case p.KeepsStandby:
		env.Report(report.NewWarning("ROLLING_REBOOT_UPDATE_RUNS",
			fmt.Sprintf("The update on %s may still be running, so "+
				"the node stays in standby. Once 'pcs cluster reboot --status' shows its result, run 'pcs node unstandby %[1]s'",
				p.Node)))
	}
}

// warnAboutReboot names the resources that could not start again, and the databases that lose unlogged rows, or accept
// no commit while one of the nodes is down.
func warnAboutReboot(ctx context.Context, env command.Env, nodes []string) {
	now, err := command.Observe(ctx, env)
	if err != nil {
		return // the request reports the error
	}
	command.WarnAboutObstacles(ctx, env, now.Running("").Where(func(i command.Instance) bool { return slices.Contains(nodes, i.Node) }), true)
	command.WarnAboutUnloggedTables(ctx, env, now, func(d *database.Database) bool { return slices.Contains(nodes, d.Primary()) })
	for _, id := range database.WaitingCommits(now.Cluster, nodes) {
		env.Report(report.NewWarning("POSTGRESQL_COMMITS_WAIT", fmt.Sprintf(
			"Commits to '%s' wait while one of its two nodes reboots, because it has synchronous=always", id)))
	}
}

const codeRebootRefused = "ROLLING_REBOOT_REFUSED"

// planReboot validates a request with the same checks as the daemon, and simulates the reboots.
func planReboot(ctx context.Context, env command.Env, request api.RebootRequest) (plans []reboot.NodePlan, err error) {
	c := reboot.Cluster{Now: env.Clock()}
	if c.Doc, err = env.LiveCIB(ctx); err != nil {
		return nil, err
	}
	if c.State, err = env.LocalState(ctx); err != nil {
		return nil, err
	}
	var hosts []api.RebootHost
	if request.Do != api.RebootAbort {
		if hosts, err = env.RebootHosts(ctx); err != nil {
			return nil, err
		}
	}
	step, err := reboot.Control(c, hosts, request, "")
	if err != nil {
		var reports report.List
		for line := range strings.SplitSeq(err.Error(), "\n") {
			reports = append(reports, report.NewError(codeRebootRefused, line))
		}
		return nil, env.Conclude(reports)
	}
	return reboot.Plan(c, step.Job())
}

var _ = command.Declare(command.Plain, func(r *RollingReboot) command.Descriptor {
	timeout := param.Seconds("timeout", &r.Timeout).Optional()
	const updateHelp = "Run this shell command as root on each node while it is in standby, before it reboots. " +
		"The command gets no input, and must exit with status 0. When resuming, it replaces the earlier command."
	update := param.Text("update", &r.Update).Optional().Label("Update command").Help(updateHelp)
	return command.Descriptor{
		Name: "cluster reboot",
		Usage: "(--rolling [<node>...] | --resume | --abort | --status) [--update <command>] " +
			"[--step-timeout <time>] [--yes] [--follow]",
		Summary: "Reboot all nodes or the named nodes, one at a time.",
		Details: "Each node is drained, rebooted and returned to service before the next one begins. The command " +
			"shows its plan, asks for confirmation and prints the progress. The rolling reboot continues if the " +
			"command is interrupted, and halts at the first failure.",
		Examples: []string{"--rolling", "--rolling node2 node3 --step-timeout 30min --yes",
			"--rolling --update 'apt-get update && apt-get -y upgrade'", "--status --follow", "--abort"},
		Permission: auth.Full, Plan: command.PlanEffects, NotInPcs: true,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print), command.Accepts(
			opt.Rolling.WithHelp("Start a rolling reboot. The order is chosen so that few resources move."),
			opt.Resume.WithHelp("Continue a halted rolling reboot."),
			opt.Abort.WithHelp("End the rolling reboot, and clear the standby mode that it has set. "+
				"A running update continues, and its node stays in standby."),
			opt.Status.WithHelp("Show the progress, and the output of an update that is running or has failed. "+
				"The exit status is 1 if the rolling reboot is halted or aborted."),
			opt.Follow.WithHelp("With --status, print the progress until the rolling reboot ends."),
			opt.Update.WithHelp(updateHelp),
			opt.StepTimeout.WithHelp(
				"Halt if a step, such as the update or the reboot of a node, exceeds this timeout. "+
					"The default is 15min."),
			opt.Yes)},
		API: []command.API{
			command.NewAPI("cluster.reboot_start", auth.Full,
				command.SetParam(&r.Do, api.RebootStart), param.List("nodes", &r.Nodes).Optional(),
				update, timeout).RequireWholeCIB(),
			command.NewAPI("cluster.reboot_resume", auth.Full,
				command.SetParam(&r.Do, api.RebootResume), update, timeout).RequireWholeCIB(),
			command.NewAPI("cluster.reboot_abort", auth.Full, command.SetParam(&r.Do, api.RebootAbort)).RequireWholeCIB(),
		},
	}
})

// ShowReboot shows the progress of the latest rolling reboot.
type ShowReboot struct {
	Follow bool // print the progress until the rolling reboot ends
}

// stepTimeouts is the type of the timeout for one step of a rolling reboot or a drill.
var stepTimeouts = strict.Duration{Min: reboot.MinTimeout, Max: reboot.MaxTimeout, WholeSeconds: true, Example: "30min"}

func (r *RollingReboot) parse(_ context.Context, in *command.Input) (err error) {
	modes := in.Given("--rolling", "--resume", "--abort", "--status")
	if len(modes) != 1 {
		return grammar.Fail("specify exactly one of --rolling, --resume, --abort and --status")
	}
	actions := map[string]string{"--rolling": api.RebootStart, "--resume": api.RebootResume, "--abort": api.RebootAbort}
	r.Do, r.Nodes = actions[modes[0]], in.Args
	switch {
	case len(r.Nodes) > 0 && r.Do != api.RebootStart:
		return grammar.Fail("node arguments require --rolling")
	case in.Has("--follow") && r.Do != "":
		return grammar.Fail("--follow requires --status")
	case in.Has("--step-timeout") && r.Do != api.RebootStart && r.Do != api.RebootResume:
		return grammar.Fail("--step-timeout requires --rolling or --resume")
	case in.Has("--update") && r.Do != api.RebootStart && r.Do != api.RebootResume:
		return grammar.Fail("--update requires --rolling or --resume")
	case r.Do == "":
		return in.ResultIn(ShowReboot{Follow: in.Has("--follow")})
	}
	r.Update, _ = in.Value("--update")
	if err := reboot.CheckUpdateCommand(r.Update); err != nil && in.Has("--update") {
		return grammar.Fail("%v", err)
	}
	r.Timeout, err = in.Duration("--step-timeout", stepTimeouts)
	return err
}

func (r *RollingReboot) print(l command.Line) command.Line {
	return l.Arg(r.Nodes...).Flag(command.Choose(r.Do == api.RebootStart, "--rolling", "--"+r.Do), true).
		Option("--update", r.Update).
		Option("--step-timeout", command.Choose(r.Timeout > 0, strconv.Itoa(int(r.Timeout/time.Second))+"s", ""))
}
