package daemon

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/daemon/lifecycle"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/executor"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/fence/watchdog"
)

// ownFencing describes how this node continues after it has survived being fenced.
type ownFencing struct {
	leave  bool // true if the node must leave the cluster
	fabric bool // true if the fence device unfences nodes when they join
}

// ownFencingDetector detects that the cluster has fenced this node although the node is alive.
type ownFencingDetector struct {
	node     localNode
	log      *slog.Logger
	cluster  *cluster.Cluster
	views    *viewCache
	executor *executor.Executor
	watchdog *member.Service
	restart  func(ownFencing) // restarts cluster services in the background
}

// handle reports whether the CIB records this node as fenced, and reacts if it does; see coordinator.OwnFencing.
//
// A node survives its fencing if it was only cut off from its storage, if a fence device reported a false success, or if
// an administrator wrongly confirmed the fencing. Other nodes may then start the resources that run here. The node
// releases its virtual IPs immediately and restarts cluster services, so that the cluster probes it again.
// Depending on fencing-reaction, the node then stays in the cluster or leaves it. With panic, it brings the machine
// down instead of restarting cluster services. A missed watchdog reset is the fencing itself, and so is carried out
// whatever the reaction is.
func (f *ownFencingDetector) handle(doc *cib.Document) bool {
	verdict := coordinator.JudgeOwnFencing(doc, f.views.of(f.cluster.CachedState()), f.executor.RecordState)
	switch verdict {
	case coordinator.NotFenced:
		return false
	case coordinator.BootedDuringFencing:
		f.log.Info("this node was back before its fencing had ended; joining the cluster again")
		f.restart(ownFencing{})
		return true
	case coordinator.CutOff:
		f.log.Error("this node was fenced from its storage or network; stopping its resources before it rejoins the cluster")
	case coordinator.MissedReset:
		f.log.Error("the cluster has relied on this node's watchdog, which has not fired; resetting the machine")
		if err := watchdog.OpenMachine(f.node.machine, f.node.root).Reset(f.watchdog.LateAction(), nil); err != nil {
			f.log.Error("failed to reset the machine; rejoining the cluster instead", "err", err)
		}
	case coordinator.Survived:
		f.log.Error("this node was fenced and is still alive; releasing virtual IPs and rejoining the cluster. " +
			"Check the fence device that reported it as off; see 'pcs stonith ledger'")
	}
	f.executor.Withdraw()
	reaction := controller.FenceReaction(doc, time.Now())
	if reaction == controller.Panic {
		action := cmp.Or(os.Getenv("PCMK_panic_action"), "reboot")
		f.log.Error("fencing-reaction is panic: running the panic action on this machine", "action", action)
		if err := watchdog.OpenMachine(f.node.machine, f.node.root).Reset(watchdog.PanicAction(action), nil); err != nil {
			f.log.Error("failed to run the panic action; leaving the cluster instead", "err", err)
		}
	}
	f.restart(ownFencing{leave: reaction != controller.Rejoin, fabric: verdict == coordinator.CutOff})
	return true
}

// reprobeTimeout is how long a node that has rejoined waits for the cluster to probe its resources.
const reprobeTimeout = time.Minute

// restartAfterFencing restarts cluster services if i is still the current instance. The cluster then probes this node
// and stops the resources that must not run here. If f.leave is true, the node leaves the cluster afterwards. The
// restart stops i, so it runs in a goroutine of the daemon.
func (d *Daemon) restartAfterFencing(i *instance, f ownFencing) {
	d.work.Go(func() {
		err := d.withCommandLock(func() error {
			if d.current() != i {
				return nil
			}
			if f.fabric {
				return d.rejoinAfterFabricFencing(i, f.leave)
			}
			if err := d.killServices(lifecycle.Rejoining{Leave: f.leave}); err != nil {
				return err
			}
			return d.resumeServices()
		})
		if err != nil && d.ctx.Err() == nil {
			d.log.Error("failed to restart cluster services after this node was fenced", "err", err)
		}
	})
}

// leaveAfterProbes makes a node that has survived its fencing leave the cluster, unless i ends or a start command comes first.
func (d *Daemon) leaveAfterProbes(i *instance) {
	d.log.Error("this node was fenced while it was alive; leaving the cluster")
	d.work.Go(func() {
		probing, cancel := context.WithTimeout(i.life.ctx, reprobeTimeout)
		defer cancel()
		_ = i.control.dc.WaitIdle(probing) // a shutdown request takes effect only after the node has rejoined
		if i.life.ctx.Err() == nil && d.life.get().Leave {
			d.depart()
		}
	})
}

// rejoinAfterFabricFencing restarts cluster services on a node that was cut off from its storage or network while it was
// alive. The node is unfenced when it joins, and other nodes may be writing to the data by then. Therefore all local
// resources are stopped first. Cluster services stay stopped if that fails, if leave is true, or if the node was
// already shutting down.
func (d *Daemon) rejoinAfterFabricFencing(i *instance, leave bool) error {
	var next lifecycle.Event = lifecycle.Rejoining{}
	if leave = leave || i.resources.evacuator.Requested(); leave {
		next = lifecycle.Ended{Phase: lifecycle.Fenced, Reason: "Node " + i.node.name + " was fenced from its storage or network " +
			"and has not finished stopping its resources. Restart this machine if this persists"}
	}
	if err := d.killServices(next); err != nil {
		return err
	}
	switch left := i.resources.executor.StopAll(d.ctx, i.cluster.Document()); {
	case d.ctx.Err() != nil: // the next daemon stays out, or finds the fencing record when it joins
		return d.ctx.Err()
	case len(left) > 0:
		text := fmt.Sprintf("Node %s was fenced from its storage or network and could not stop %s. It stays out of the cluster, "+
			"because joining would restore its access while other nodes use the data. Restart this machine", i.node.name, report.Quote(left))
		d.log.Error(text)
		return d.life.apply(lifecycle.Ended{Phase: lifecycle.Fenced, Reason: text})
	case leave:
		return d.life.apply(lifecycle.Ended{Phase: lifecycle.Stopped})
	}
	return d.resumeServices()
}
