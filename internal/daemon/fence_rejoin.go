package daemon

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// handleOwnFencing reports whether the CIB records this incarnation of the daemon as fenced, and reacts if it does.
// This happens if a fence device reported a false success, or an administrator wrongly confirmed the fencing. Other
// nodes may then start the resources that run here.
//
// The node releases its virtual IPs immediately and restarts cluster services, so that the cluster probes it again.
// Depending on fencing-reaction, the node then stays in the cluster or leaves it. With panic, it brings the machine
// down instead of restarting cluster services.
func (i *instance) handleOwnFencing(doc *cib.Document) bool {
	s := i.cluster.CachedState()
	for _, m := range s.Members {
		if m.ID != i.self || !controller.WasFenced(doc, i.node().ID, m.Incarnation) {
			continue
		}
		i.log.Error("this node was fenced and is still alive; releasing virtual IPs and rejoining the cluster. " +
			"Check the fence device that reported it as off; see 'pcs stonith ledger'")
		i.executor.Withdraw()
		i.fabricFenced = fence.WasFabricFenced(doc, i.name)
		reaction := controller.FenceReaction(doc, time.Now())
		if reaction == controller.Panic {
			action := cmp.Or(os.Getenv("PCMK_panic_action"), "reboot")
			i.log.Error("fencing-reaction is panic: running the panic action on this machine", "action", action)
			if err := watchdog.OpenMachine(i.root).Reset(watchdog.PanicAction(action), nil); err != nil {
				i.log.Error("failed to run the panic action; leaving the cluster instead", "err", err)
			}
		}
		i.restart(i, reaction != controller.Rejoin)
		return true
	}
	return false
}

// reprobeTimeout is how long a node that has rejoined waits for the cluster to probe its resources.
const reprobeTimeout = time.Minute

// restartAfterFencing restarts cluster services if i is still the current instance. The cluster then probes this node
// and stops the resources that must not run here. If leave is true, the node leaves the cluster afterwards. The restart
// stops i, so it runs in a goroutine of the daemon.
func (d *Daemon) restartAfterFencing(i *instance, leave bool) {
	d.work.Go(func() {
		replaced := false
		err := d.withCommandLock(func() error {
			if replaced = d.current() != i; replaced {
				return nil
			}
			if i.fabricFenced {
				return d.rejoinAfterFabricFencing(i, leave)
			}
			if err := d.killServices(); err != nil {
				return err
			}
			return d.finishRestart()
		})
		if err == nil && leave && !replaced && !i.fabricFenced {
			d.log.Error("this node was fenced while it was alive; leaving the cluster")
			probeCtx, cancel := context.WithTimeout(d.ctx, reprobeTimeout)
			_ = d.Idle(probeCtx) // a shutdown request takes effect only after the node has rejoined
			cancel()
			err = d.stopServices(d.ctx, api.ClusterCommand{})
		}
		if err != nil && d.ctx.Err() == nil {
			d.log.Error("failed to restart cluster services after this node was fenced", "err", err)
		}
	})
}

// rejoinAfterFabricFencing restarts cluster services on a node that was cut off from its storage or network while it was
// alive. The node is unfenced when it joins, and other nodes may be writing to the data by then. Therefore all local
// resources are stopped first. If that fails, or if leave is true, cluster services stay stopped.
func (d *Daemon) rejoinAfterFabricFencing(i *instance, leave bool) error {
	if err := d.killServices(); err != nil {
		return err
	}
	if left := i.executor.StopAll(d.ctx); len(left) > 0 {
		text := fmt.Sprintf("Node %s was fenced from its storage or network and could not stop %s. It stays out of the cluster, "+
			"because joining would restore its access while other nodes use the data. Restart this machine", i.name, report.Quote(left))
		d.log.Error(text)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.startWarning = text
		return nil
	}
	if leave {
		return nil
	}
	return d.startServices()
}

// submitLedger adds the records of this node's fencing ledger that are missing from the CIB. Records are missing after
// a restart of the whole cluster, or after this node was partitioned.
func (i *instance) submitLedger(ctx context.Context) {
	// Remove rejoined nodes from the saved list of departed nodes before the controller acts on the view.
	i.fencing.Update()
	ops := fence.Offer(i.cluster.Document(), i.fencing.Records())
	if len(ops) == 0 {
		return
	}
	i.group.Go(func() error {
		if _, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "pacemaker-fenced", User: "hacluster", Ops: ops}); err != nil {
			i.fenceLog().Warn("failed to submit fencing ledger records to the CIB", "records", len(ops), "err", err)
		}
		return nil
	})
}
