package command

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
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
	if r.Review != nil {
		if err := r.Review(plans); err != nil {
			return err
		}
	}
	return env.ControlReboot(ctx, request, plans)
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
		Print: r.print,
		API: []API{
			endpoint("cluster.reboot_start", auth.Full,
				set(&r.Do, api.RebootStart), param.List("nodes", &r.Nodes).Optional(), timeout).needsWholeCIB(),
			endpoint("cluster.reboot_resume", auth.Full, set(&r.Do, api.RebootResume), timeout).needsWholeCIB(),
			endpoint("cluster.reboot_abort", auth.Full, set(&r.Do, api.RebootAbort)).needsWholeCIB(),
		},
	}
})

func (r *RollingReboot) print() Line {
	line := pcs("cluster", "reboot").arg(r.Nodes...).flag(choose(r.Do == api.RebootStart, "--rolling", "--"+r.Do), true)
	return line.option("--step-timeout", choose(r.Timeout > 0, strconv.Itoa(int(r.Timeout/time.Second))+"s", ""))
}

// A batch edits only the CIB, so its draft has no access to rolling reboots.

func (d *draft) RebootHosts(context.Context) ([]api.RebootHost, error) { return nil, errOutsideCIB }

func (d *draft) ControlReboot(context.Context, api.RebootRequest, []reboot.NodePlan) error {
	return errOutsideCIB
}
