package daemon

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/logging"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/loadconf"
	"gpcs/internal/daemon/crashloop"
	"gpcs/internal/daemon/lifecycle"
	"gpcs/internal/daemon/release"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/runner"
)

// The delay before an automatic start is retried doubles from minStartRetry to maxStartRetry.
const (
	minStartRetry = time.Second
	maxStartRetry = 8 * time.Second
)

// bootTimeout is how long API requests and the readiness notification wait for cluster services. SBD disks may appear
// late, and systemd would kill a daemon that waited for them.
const bootTimeout = 5 * time.Second

// boot starts cluster services when the daemon starts. After bootTimeout, the start continues in the background. If the
// previous daemon left them running, API requests stay delayed until this node has rejoined with its attributes. They
// cannot wait for the probes that follow, because the agents send requests too.
func (d *Daemon) boot(serving context.Context) {
	resumed := d.life.get().Supervises
	ctx, cancel := context.WithTimeout(serving, bootTimeout)
	done := make(chan struct{})
	d.work.Go(func() {
		if err := d.withCommandLock(d.startAtBoot); err != nil {
			d.log.Error("failed to start cluster services; retrying", "err", err)
		}
		close(done)
		d.units.Changed()
	})
	select {
	case <-done:
	case <-ctx.Done():
		d.reportSlowStart()
	}
	d.work.Go(func() {
		defer cancel()
		if i := d.current(); i != nil && resumed {
			select {
			case <-i.status.Joined():
			case <-ctx.Done():
			}
		}
		if serving.Err() == nil {
			d.markStarted()
		}
	})
}

// reportSlowStart makes State show that cluster services are starting, unless it has a more specific warning.
func (d *Daemon) reportSlowStart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.instance == nil && d.startWarning == "" {
		d.isStarting = true
		d.startWarning = "Cluster services on " + d.name + " are still starting. Check 'journalctl -u gpcsd' if this persists"
	}
}

// startAtBoot starts cluster services without an administrator's command, and keeps trying if that fails. The caller
// must hold d.commands.
func (d *Daemon) startAtBoot() error {
	if crashes := crashloop.NewCounter(d.opts.Root).Count(); crashes >= crashloop.MaxCrashes && d.current() == nil {
		d.log.Error("crash loop detected; this node stays out of the cluster", "crashes", crashes, "retry_in", crashloop.Pause)
		d.setStartWarning(fmt.Sprintf("gpcsd on %s crashed %d times in a row, so the node is treated as failed. The node rejoins when gpcsd has run for %s. "+
			"Check 'journalctl -u gpcsd' for the cause", d.name, crashes, crashloop.Pause))
		d.life.applyOrLog(lifecycle.CrashedTooOften{})
		if err := d.stopRecorded(); err != nil {
			d.log.Error("failed to stop the resources of a crash-looping node", "err", err)
		}
		d.retryStart(crashloop.Pause)
		return nil
	}
	err := d.startServices()
	if err != nil && d.current() == nil {
		d.life.applyOrLog(lifecycle.StartFailed{Before: d.life.get(), Automatic: true})
		d.retryStart(minStartRetry)
	}
	return err
}

// retryStart starts cluster services after a delay, and retries until they run or a command stops them. The caller must
// hold d.commands.
func (d *Daemon) retryStart(delay time.Duration) {
	d.stopRetrying()
	ctx, cancel := context.WithCancel(d.ctx)
	d.cancelRetry = cancel
	d.work.Go(func() {
		for logged := ""; ; delay = min(2*delay, maxStartRetry) {
			if !ctxtime.Sleep(ctx, delay) {
				return
			}
			err := d.withCommandLock(func() error {
				if ctx.Err() != nil {
					return nil
				}
				return d.startServices()
			})
			if err == nil {
				d.units.Changed()
				return
			}
			if err.Error() != logged {
				logged = err.Error()
				d.log.Error("failed to start cluster services; retrying", "err", err)
			}
		}
	})
}

// stopRetrying cancels retryStart. The caller must hold d.commands.
func (d *Daemon) stopRetrying() {
	if d.cancelRetry != nil {
		d.cancelRetry()
	}
}

// stopRecorded stops the managed resources that this node's operation record lists. It is called while cluster services
// are down, because the other nodes are about to recover those resources. A node without peers keeps its resources.
func (d *Daemon) stopRecorded() error {
	file, err := readConf(d.opts.Root)
	if err != nil {
		return err
	}
	cfg, _, name, err := loadconf.Config(file, d.opts.Root, d.opts.Machine, d.name, d.log)
	if err != nil || len(cfg.Nodes) == 1 {
		return err
	}
	_, loaded, err := d.loadCIB()
	if err != nil {
		return err
	}
	cluster.LoadUnstored(d.opts.Root, &loaded)
	log := componentLog(d.log, logging.Execd)
	runner, err := runner.New(runner.Options{Root: d.opts.Root, Machine: d.opts.Machine, Node: name, Log: log, NoCgroups: d.opts.NoCgroups})
	if err != nil {
		return err
	}
	defer runner.Close()
	e := executor.New(executor.Options{Runner: runner, Log: log, Store: executor.NewStore(d.opts.Root)})
	if loaded.Doc != nil && release.NewPolicy(d.opts.Root, d.log, name, loaded.Doc, runner.SetUnmanaged).MustWithdraw() {
		_, _ = runner.Withdraw() // if a virtual IP cannot be removed, StopAll below reports it
	}
	active := e.Active()
	managed := managedOn(loaded.Doc, name, active)
	unmanaged := slices.DeleteFunc(slices.Clone(active), func(id string) bool { return slices.Contains(managed, id) })
	if left := e.StopAll(d.ctx, loaded.Doc, unmanaged...); len(left) > 0 {
		return fmt.Errorf("stop %v", left)
	}
	return nil
}
