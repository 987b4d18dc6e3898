package command

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/strict"
)

// RebootAccess queries and controls rolling reboots through the local daemon.
type RebootAccess interface {
	RebootHosts(context.Context) ([]api.RebootHost, error)
	// ControlReboot sends a request to the local daemon. In a preview it only records plan.
	ControlReboot(ctx context.Context, request api.RebootRequest, plan []reboot.NodePlan) error
}

// RollingReboot starts, resumes or aborts a rolling reboot. It does not wait for the reboots.
type RollingReboot struct {
	Do      string   // api.RebootStart, api.RebootResume or api.RebootAbort
	Nodes   []string // nodes to reboot, for api.RebootStart; empty means all nodes
	Timeout time.Duration
	// Review, if set, is called with the plan. If it returns an error, nothing is changed.
	Review func([]reboot.NodePlan) error `json:"-"`
}

// Run implements Change.
func (r RollingReboot) Run(ctx context.Context, env Env) error {
	if env.DryRunOnFile() {
		return Errorf(codeRebootRefused, nil, "a rolling reboot can be planned only on a running cluster")
	}
	request := api.RebootRequest{Do: r.Do, Nodes: r.Nodes, TimeoutS: int32(r.Timeout / time.Second)}
	plans, err := planReboot(ctx, env, request)
	if err != nil {
		return err
	}
	request.Nodes = nil
	for _, p := range plans {
		if r.Do == api.RebootStart {
			request.Nodes = append(request.Nodes, p.Node)
		}
		if len(p.Outages) > 0 {
			request.Outages = append(request.Outages, p.Outages...)
			env.Report(report.NewWarning("ROLLING_REBOOT_OUTAGE",
				fmt.Sprintf("No other node can run %s while %s reboots", reboot.DescribeServices(p.Outages), p.Node)))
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

// warnAboutReboot names the resources that could not start again, and the databases that accept no commit while one of the nodes is down.
func warnAboutReboot(ctx context.Context, env Env, nodes []string) {
	now, err := observe(ctx, env)
	if err != nil {
		return // the request reports the error
	}
	warnAboutObstacles(ctx, env, now.running("").where(func(i instance) bool { return slices.Contains(nodes, i.node) }), true)
	for _, id := range database.WaitingCommits(now.cluster, nodes) {
		env.Report(report.NewWarning("POSTGRESQL_COMMITS_WAIT", fmt.Sprintf(
			"Commits to '%s' wait while one of its two nodes reboots, because it has synchronous=always", id)))
	}
}

const codeRebootRefused = "ROLLING_REBOOT_REFUSED"

// planReboot validates a request with the same checks as the daemon, and simulates the reboots.
func planReboot(ctx context.Context, env Env, request api.RebootRequest) (plans []reboot.NodePlan, err error) {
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

var _ = declare(plain, func(r *RollingReboot) Descriptor {
	timeout := param.Seconds("timeout", &r.Timeout).Optional()
	return Descriptor{
		Name:    "cluster reboot",
		Usage:   "(--rolling [<node>...] | --resume | --abort | --status) [--step-timeout <time>] [--yes] [--follow]",
		Summary: "Reboot all nodes or the named nodes, one at a time.",
		Details: "Each node is drained, rebooted and returned to service before the next one begins. The command " +
			"shows its plan, asks for confirmation and prints the progress. The rolling reboot continues if the " +
			"command is interrupted, and halts at the first failure.",
		Examples: []string{"--rolling", "--rolling node2 node3 --step-timeout 30min --yes", "--status --follow",
			"--abort"},
		Permission: auth.Full, Plan: PlanEffects, NotInPcs: true,
		Syntax: Syntax{irregular(0, r.parse, r.print), accepts(
			opt.Rolling.WithHelp("Start a rolling reboot. The order is chosen so that few resources move."),
			opt.Resume.WithHelp("Continue a halted rolling reboot."),
			opt.Abort.WithHelp("End the rolling reboot, and clear the standby mode that it has set."),
			opt.Status.WithHelp("Show the progress. The exit status is 1 if the rolling reboot is halted or aborted."),
			opt.Follow.WithHelp("With --status, print the progress until the rolling reboot ends."),
			opt.StepTimeout.WithHelp(
				"Halt if a step, such as the reboot of a node, exceeds this timeout. The default is 15min."),
			opt.Yes)},
		API: []API{
			endpoint("cluster.reboot_start", auth.Full,
				set(&r.Do, api.RebootStart), param.List("nodes", &r.Nodes).Optional(), timeout).needsWholeCIB(),
			endpoint("cluster.reboot_resume", auth.Full, set(&r.Do, api.RebootResume), timeout).needsWholeCIB(),
			endpoint("cluster.reboot_abort", auth.Full, set(&r.Do, api.RebootAbort)).needsWholeCIB(),
		},
	}
})

// ShowReboot shows the progress of the latest rolling reboot.
type ShowReboot struct {
	Follow bool // print the progress until the rolling reboot ends
}

// stepTimeouts is the type of the timeout for one step of a rolling reboot or a drill.
var stepTimeouts = strict.Duration{Min: reboot.MinTimeout, Max: reboot.MaxTimeout, WholeSeconds: true, Example: "30min"}

func (r *RollingReboot) parse(_ context.Context, in *Input) (err error) {
	modes := in.given("--rolling", "--resume", "--abort", "--status")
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
	case r.Do == "":
		return in.resultIn(ShowReboot{Follow: in.Has("--follow")})
	}
	r.Timeout, err = in.duration("--step-timeout", stepTimeouts)
	return err
}

func (r *RollingReboot) print(l Line) Line {
	return l.arg(r.Nodes...).flag(choose(r.Do == api.RebootStart, "--rolling", "--"+r.Do), true).
		option("--step-timeout", choose(r.Timeout > 0, strconv.Itoa(int(r.Timeout/time.Second))+"s", ""))
}

// A batch edits only the CIB, so its draft has no access to rolling reboots.

func (d *draft) RebootHosts(context.Context) ([]api.RebootHost, error) { return nil, errOutsideCIB }

func (d *draft) ControlReboot(context.Context, api.RebootRequest, []reboot.NodePlan) error {
	return errOutsideCIB
}
