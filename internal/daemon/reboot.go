package daemon

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/engine/fencer/request"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/engine/runner"
)

// RebootHosts returns the host information of each member that is needed to plan a rolling reboot.
func (d *Daemon) RebootHosts(ctx context.Context) ([]api.RebootHost, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	return i.jobs.Hosts(ctx), nil
}

// UpdateOutput returns the end of the output of a rolling reboot's update that is running or has failed.
func (d *Daemon) UpdateOutput(ctx context.Context) (api.UpdateOutput, error) {
	i, err := d.running()
	if err != nil {
		return api.UpdateOutput{}, err
	}
	return i.jobs.UpdateOutput(ctx)
}

// ControlReboot starts, resumes or aborts a rolling reboot.
func (d *Daemon) ControlReboot(ctx context.Context, r api.RebootRequest) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	return i.jobs.Control(ctx, r)
}

// ControlDrill plans, starts or aborts a drill, and returns its report.
func (d *Daemon) ControlDrill(ctx context.Context, r api.DrillRequest) (*drilljob.Report, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	return i.jobs.ControlDrill(ctx, r)
}

// drillFaults implements jobs.Faults.
type drillFaults struct {
	runner   *runner.Runner
	requests *request.Handler
	fencing  *service.Service
}

func (i *instance) drillFaults() drillFaults {
	return drillFaults{i.resources.runner, i.fencing.requests, i.fencing.service}
}

func (f drillFaults) CheckKill(r graph.Resource) error { return f.runner.CheckKill(r) }

func (f drillFaults) Kill(ctx context.Context, r graph.Resource) error { return f.runner.Kill(ctx, r) }

func (f drillFaults) Fence(ctx context.Context, r api.FenceRequest) error {
	return f.requests.Fence(ctx, r)
}

func (f drillFaults) FenceTests() []api.FenceTest { return fenceTests(f.fencing) }

// rebootFor leaves the cluster cleanly and reboots the host. If that fails, the node returns to the cluster.
func (d *Daemon) rebootFor(i *instance, job *rebootjob.Job) {
	if err := i.jobs.CheckDeparture(i.life.ctx, job.ID); err != nil {
		d.log.Error("failed to reboot the host", "err", err)
		d.jobHost.Failed(job.ID, err)
		return
	}
	i.reporting.recorder.CommandRan(api.CommandRecord{User: job.User, Client: "pcs", Invocation: job.ID, Stops: []string{i.node.name},
		IsOrderly: true, Command: "rolling reboot: stop cluster services on " + i.node.name})
	left, err := d.leaveFor(i, job)
	if err == nil {
		d.log.Warn("rebooting the host for a rolling reboot", "user", job.User)
		err = systemd.Reboot(d.ctx, d.opts.Machine, d.opts.Root)
	}
	if err == nil || d.ctx.Err() != nil {
		return
	}
	d.log.Error("failed to reboot the host", "err", err)
	d.jobHost.Failed(job.ID, err)
	if err := d.withCommandLock(func() error {
		if !left && d.current() == nil { // an administrator or fencing has stopped cluster services
			return nil
		}
		return d.startServices()
	}); err != nil {
		d.log.Error("failed to start cluster services", "err", err)
	}
	d.units.Changed()
}

// leaveFor stops cluster services for a rolling reboot. Unlike a normal stop, it fails if the node cannot announce a
// clean departure. left reports whether cluster services were stopped.
func (d *Daemon) leaveFor(i *instance, job *rebootjob.Job) (left bool, err error) {
	i.isRebooting.Store(true)
	defer i.isRebooting.Store(false)
	if err := d.evacuate(i.life.ctx, false); err != nil {
		return false, fmt.Errorf("stop resources: %w", err)
	}
	// Check only after the shutdown request is in the CIB, to avoid a race with an abort. Either this check detects
	// that the job was aborted, or the next job detects the shutdown request.
	if err := i.jobs.CheckDeparture(i.life.ctx, job.ID); err != nil {
		return false, err
	}
	err = d.withCommandLock(func() error {
		if d.current() != i || !i.resources.evacuator.Evacuated() || !i.resources.guard.mayLeave() {
			return errors.New("the node cannot leave the cluster cleanly")
		}
		left = true
		return d.leave()
	})
	return left, err
}
