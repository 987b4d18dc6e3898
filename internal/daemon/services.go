package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/daemon/crashloop"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/daemon/lifecycle"
	"gpcs/internal/daemon/runstatus"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/fencer/service"
)

// Do runs a command on this node's cluster services, and updates the systemd units to reflect the result.
func (d *Daemon) Do(ctx context.Context, c api.ClusterCommand) error {
	if c.Do == systemd.SyncAPI {
		return d.management.Sync(d.ctx, c)
	}
	if c.Unit && d.units.IsOwnJob(c.Do, c.Component) {
		return nil
	}
	err := d.runCommand(ctx, c)
	switch {
	case c.Do != "start" && c.Do != "stop" && c.Do != "kill" && c.Do != "destroy" && c.Do != "reload" && c.Do != api.KillNode:
	case c.Unit:
		d.units.Changed()
	default:
		d.units.Sync(ctx)
	}
	return err
}

func (d *Daemon) runCommand(ctx context.Context, c api.ClusterCommand) error {
	d.log.Info("command for cluster services", "do", c.Do, "component", c.Component)
	if c.Component == api.Qdevice {
		return d.withCommandLock(func() error { return d.switchDevice(c.Do) })
	}
	switch c.Do {
	case "start":
		start := d.startServices
		if c.Unit && d.enabled() { // systemd starts the enabled units at boot, and does not retry
			start = d.startAtBoot
		}
		return d.withCommandLock(func() error {
			// A running evacuator cancels its own stop. gpcsd starts the units itself when the node rejoins.
			state, isRunning := d.life.get(), d.current() != nil
			if !isRunning && (state.Evacuate || state.Leave) || state.Leave && !state.Evacuate && !c.Unit {
				d.life.applyOrLog(lifecycle.Evacuation{})
			}
			return errors.Join(d.setDeviceStopped(false), start())
		})
	case "stop":
		return d.stopServices(ctx, c)
	case "kill":
		return d.withCommandLock(func() error { return d.killServices(lifecycle.Ended{Phase: lifecycle.Killed}) })
	case "enable":
		return d.withCommandLock(func() error { return d.enable(ctx, true) })
	case "disable":
		return d.withCommandLock(func() error { return d.enable(ctx, false) })
	case "reload":
		return d.withCommandLock(func() error { return d.reload(true) })
	case "destroy":
		return d.destroy(ctx)
	case "forget":
		return d.forgetNodes(ctx, c.Nodes, c.As)
	case "expected-votes":
		return d.expectVotes(ctx, c.Votes)
	case "unblock":
		return d.unblock(ctx, c.Nodes, c.As)
	case api.KillNode:
		return d.killNode(ctx, c.Node, c.Reason)
	}
	return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("unknown command %q", c.Do)}
}

// withCommandLock calls command while holding d.commands.
func (d *Daemon) withCommandLock(command func() error) error {
	d.commands <- struct{}{}
	defer func() { <-d.commands }()
	return command()
}

// startServices starts cluster services. It saves a failure for State, because at boot no client receives the error.
func (d *Daemon) startServices() error {
	if err := d.tryStart(); err != nil {
		text := fmt.Sprintf("Cluster services on %s could not be started at %s: %v. Fix the problem, then run 'pcs cluster start' on that node",
			d.name, time.Now().Format(time.DateTime), err)
		if active, _ := executor.NewStore(d.opts.Root).Active(); len(active) > 0 { // an unreadable entry has no name to show
			text += ". These resources may still be running there: " + report.Quote(active)
		}
		d.setStartWarning(text)
		return err
	}
	d.setStartWarning("")
	return nil
}

// setStartWarning makes State show why cluster services are not running; text is empty if they run. A warning ends
// the delay of API requests.
func (d *Daemon) setStartWarning(text string) { d.setStartState(text, false) }

func (d *Daemon) setStartState(text string, isStarting bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.startWarning, d.isStarting = text, isStarting
	if text != "" {
		d.markStarted()
	}
}

// reportStartWait makes State show what the start of cluster services is waiting for, until the start finishes.
func (d *Daemon) reportStartWait(what string) {
	d.setStartState(fmt.Sprintf("Cluster services on %s are starting and are waiting %s", d.name, what), true)
}

func (d *Daemon) tryStart() error {
	if i := d.current(); i != nil {
		return i.resources.evacuator.Cancel()
	}
	if err := backup.RollBackInterrupted(d.opts.Root); err != nil {
		return err
	}
	if err := d.ctx.Err(); err != nil {
		return errors.New("gpcsd is exiting")
	}
	before := d.life.get()
	if err := d.life.apply(lifecycle.Starting{RunID: rand.Text()}); err != nil {
		d.life.applyOrLog(lifecycle.StartFailed{Before: before})
		return err
	}
	crashes := crashloop.NewCounter(d.opts.Root)
	if err := crashes.Increment(); err != nil {
		d.log.Warn("failed to update the crash counter", "err", err)
	}
	i, err := newInstance(d, before.Supervises)
	if err != nil {
		crashes.Reset()
		d.disconnectClients()
		return errors.Join(err, d.life.apply(lifecycle.StartFailed{Before: before}))
	}
	d.stopRetrying()
	if before.Evacuate {
		d.resumeEvacuation(i)
	}
	i.start(d)
	if before.Leave {
		d.leaveAfterProbes(i)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.instance = i
	return nil
}

// killServices stops cluster services immediately and deletes their runtime state. Resources keep running. why leads to the
// next state.
func (d *Daemon) killServices(why lifecycle.Event) error {
	d.shutDownInstance()
	d.disconnectClients()
	root := d.opts.Root
	return errors.Join(d.life.apply(why), attrd.RemoveSaved(root), runstatus.Remove(root), service.ForgetDeparted(root),
		cluster.RemoveUnstored(root))
}

// shutDownInstance stops cluster services but keeps their runtime state, such as node attributes, for an immediate
// restart.
func (d *Daemon) shutDownInstance() {
	d.stopRetrying()
	d.mu.Lock()
	i := d.instance
	d.instance, d.startWarning, d.isStarting = nil, "", false
	d.mu.Unlock()
	if i != nil {
		i.stop()
		d.ipcSessions = i.ipcServer.Detached()
	}
}

// resumeServices starts cluster services again after they were ended for a reload or after a fencing. If that fails, it
// keeps trying. The caller must hold d.commands.
func (d *Daemon) resumeServices() error {
	err := d.startServices()
	if err == nil {
		return nil
	}
	d.life.applyOrLog(lifecycle.RestartFailed{})
	d.retryStart(minStartRetry)
	return fmt.Errorf("cluster services stopped and cannot be started again: %w. Resources were left unchanged. "+
		"gpcsd keeps trying until you have fixed the problem", err)
}

// Document returns this node's copy of the CIB if local is true, and the DC's copy otherwise.
func (d *Daemon) Document(ctx context.Context, local bool) (*cib.Document, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	if local {
		return i.attributes.service.WithAccepted(i.cluster.Document), nil
	}
	return i.cluster.Read(ctx)
}

// Submit applies a change to the CIB and returns the new version.
func (d *Daemon) Submit(ctx context.Context, r txn.Request) (cib.Version, error) {
	i, err := d.running()
	if err != nil {
		return cib.Version{}, err
	}
	r.Origin = cmp.Or(r.Origin, i.node.name)
	return i.attributes.service.Submit(ctx, r)
}

// Idle waits until the cluster has no pending actions. It keeps waiting if cluster services restart in the meantime, as
// they do on a node that has survived fencing.
func (d *Daemon) Idle(ctx context.Context) error {
	for {
		i, err := d.running()
		if err != nil {
			return err
		}
		if err := i.control.dc.WaitIdle(ctx); !errors.Is(err, driver.ErrStopped) {
			return err
		}
		d.awaitCommand(ctx)
	}
}

// awaitCommand waits until the running command, if any, has finished.
func (d *Daemon) awaitCommand(ctx context.Context) {
	done := make(chan struct{})
	d.work.Go(func() { _ = d.withCommandLock(func() error { return nil }); close(done) })
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (d *Daemon) enabledFile() string { return systemd.EnabledMarker(d.opts.Root) }

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// shouldStartServices reports whether cluster services must start together with the daemon.
func (d *Daemon) shouldStartServices() bool {
	return exists(d.opts.Root.CorosyncConf()) && d.life.get().StartsWithDaemon(exists(d.enabledFile()))
}

// enable sets whether cluster services start at boot. It uses the systemd units if they are installed, and a marker
// file otherwise. The caller must hold d.commands.
func (d *Daemon) enable(ctx context.Context, on bool) error {
	hasUnits, err := d.units.Enable(ctx, on)
	if err != nil {
		return fmt.Errorf("cluster services on %s: %w", d.name, err)
	}
	return setMarker(d.enabledFile(), on && !hasUnits)
}

func (d *Daemon) enabled() bool { return exists(d.enabledFile()) || d.units.Enabled() }

// setMarker creates or removes an empty marker file.
func setMarker(name string, on bool) error {
	if on {
		return atomicfile.Write(name, nil, 0o644)
	}
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
