package daemon

import (
	"context"
	"log/slog"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/daemon/release"
	"gpcs/internal/engine/alert/dispatch"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/engine/runner"
	"gpcs/internal/fence"
	"gpcs/internal/remote/router"
)

// viewWatcher passes membership changes to the components that depend on them.
type viewWatcher struct {
	nodeName      string
	network       machine.Network
	log, fenceLog *slog.Logger
	group         *errgroup.Group // tracks the goroutines that submit the fencing ledger

	cluster    *cluster.Cluster
	policy     *release.Policy
	executor   *executor.Executor
	router     *router.Router
	fencing    *service.Service
	attributes *attrd.Service
	alerts     *dispatch.Dispatcher
	driver     *driver.Driver
}

// run performs the coordinator's actions for each membership change.
func (w *viewWatcher) run(ctx context.Context) error {
	states, stop := w.cluster.Watch()
	defer stop()
	var tracker coordinator.Tracker
	for {
		select {
		case <-ctx.Done():
			return nil
		case s := <-states:
			a := tracker.Update(s.Status, configuredNodes(s))
			if a.Withdraw {
				w.withdraw(s)
			}
			if a.Recheck {
				w.log.Info("membership lease acquired")
				w.executor.Recheck()
			}
			if a.MemberLost {
				w.router.MemberLost()
			}
			if a.View != nil {
				if a.View.LinksDown = runner.Disconnected(w.network, s.Addresses); a.View.LinksDown && a.MemberLost {
					w.log.Warn("no cluster link has a carrier", "addresses", s.Addresses)
				}
				w.enterView(ctx, s, *a.View)
			}
		}
	}
}

func (w *viewWatcher) enterView(ctx context.Context, s cluster.State, v controller.View) {
	w.alerts.ViewChanged(v)
	w.submitLedger(ctx)
	w.attributes.ViewChanged(ctx, s)
	w.driver.ViewChanged(ctx, v)
}

// submitLedger adds the records of this node's fencing ledger that are missing from the CIB. Records are missing after
// a restart of the whole cluster, or after this node was partitioned.
func (w *viewWatcher) submitLedger(ctx context.Context) {
	// Remove rejoined nodes from the saved list of departed nodes before the controller acts on the view.
	w.fencing.Update()
	ops := fence.Offer(w.cluster.Document(), w.fencing.Records())
	if len(ops) == 0 {
		return
	}
	w.group.Go(func() error {
		r := txn.Request{Origin: w.nodeName, Client: "pacemaker-fenced", User: "hacluster", Ops: ops}
		if _, err := w.cluster.Submit(ctx, r); err != nil {
			w.fenceLog.Warn("failed to submit fencing ledger records to the CIB", "records", len(ops), "err", err)
		}
		return nil
	})
}

// releaseAtLeaseEnd kills the resources that this node has promised to release, and removes its other virtual IPs. It runs in
// the heartbeat thread, and leaves the slower cleanup to withdraw.
func releaseAtLeaseEnd(policy *release.Policy, agents *runner.Runner) {
	agents.Release() // if that fails, the watchdog process resets the machine
	if policy.MustWithdraw() {
		agents.ReleaseAddresses()
	}
}

// withdraw releases the resources that other nodes may take over now that this node's lease has ended.
// Resources on remote nodes keep running, because another member connects to them.
func (w *viewWatcher) withdraw(s cluster.State) {
	var gone []string
	if w.policy.MustWithdraw() {
		gone = w.executor.Withdraw() // first, because LeaseLost can wait for a write to the operation record
	}
	w.executor.LeaseLost()
	recheckIfKept(w.policy, w.executor) // the policy may have changed meanwhile
	if len(gone) > 0 {
		w.log.Warn("membership lease lost; released virtual IPs and remote node connections", "resources", gone)
	} else if s.View != nil { // do not warn before the first view: that lease belonged to the previous daemon
		w.log.Warn("membership lease lost; this node is isolated from the quorum")
	}
}

// recheckIfKept probes the withdrawn virtual IPs if they no longer need a lease. The CIB shows them as started until then, so
// they would stay down after an administrator has set no-quorum-policy=ignore.
func recheckIfKept(policy *release.Policy, e *executor.Executor) {
	if !policy.MustWithdraw() {
		e.Recheck()
	}
}

func configuredNodes(s cluster.State) []coordinator.Node {
	nodes := make([]coordinator.Node, len(s.Members))
	for i, m := range s.Members {
		nodes[i] = coordinator.Node{ID: m.ID, Name: m.Name, Unnamed: m.Unnamed}
	}
	return nodes
}
