package daemon

import (
	"context"
	"fmt"

	"gpcs/internal/base/logging"
	"gpcs/internal/base/queue"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/cluster/tickets"
	"gpcs/internal/conf"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/daemon/management"
	"gpcs/internal/engine/alert/dispatch"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/attr/promotion"
	"gpcs/internal/engine/failureoutput"
	"gpcs/internal/engine/fencer/request"
	"gpcs/internal/engine/refresh"
	"gpcs/internal/engine/virtualip"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/history/recorder"
	"gpcs/internal/remote/proxyserver"
	"gpcs/internal/status/warnings"
)

// newSelfFencing creates the self-fencing component without arming the watchdog. i.cluster and i.executor must be set.
// i.evacuator and i.warnings are not set yet, so the callbacks read these fields when they are called.
func (i *instance) newSelfFencing(cfg cluster.Config) *member.Service {
	return member.New(member.Options{Root: i.root, Log: i.log, FenceLog: i.fenceLog(), NodeID: i.node().ID, NodeName: i.name,
		Cluster: i.cluster, Config: cfg, Group: i.group, Warn: i.warn, Waiting: i.reportStartWait, Depart: i.depart,
		Idle:            func() bool { return i.evacuator.Evacuated() },
		Withdraw:        func() { i.executor.Withdraw() },
		WarningsChanged: func() { i.warnings.Refresh() }})
}

// newWarnings creates the component that exchanges warnings with the other nodes. i.cluster and i.watchdog must be set.
func (i *instance) newWarnings(host *management.Warnings) *warnings.Exchange {
	return warnings.New(warnings.Options{Root: i.root, Log: i.log, NodeID: i.self, Cluster: i.cluster, View: i.views.of,
		Host: host.List, Devices: i.watchdog.DeviceWarnings, Timeouts: i.watchdog.TimeoutWarnings})
}

// newOutputWriter creates the writer for the output of failed operations. recordResults runs it.
func (i *instance) newOutputWriter() *failureoutput.Writer {
	return failureoutput.New(failureoutput.Options{Log: i.log, Node: i.node(), UUID: i.uuid, Cluster: i.cluster,
		Journal: i.runner, Metadata: i.facts})
}

// addServices creates the components that build on i.cluster and i.router. It also takes over the daemon's libcorosync
// sessions. That is safe here, because addServices cannot fail. events receives the cluster's events for the history.
func (i *instance) addServices(d *Daemon, file *conf.Corosync, events *queue.Queue[any]) {
	i.attributes = attrd.New(i.ctx, attrd.Options{Root: i.root, Log: i.log, NodeID: i.self, NodeName: i.name,
		Cluster: i.cluster, View: i.views.of})
	i.promotion = promotion.New(promotion.Options{Root: i.root, Log: i.log, NodeID: i.node().ID, NodeName: i.name, Cluster: i.cluster,
		MembershipID: func() string { return i.views.of(i.cluster.CachedState()).MembershipID() }, Change: i.changeAttribute})
	i.evacuator = evacuation.New(i.ctx, evacuation.Options{Log: i.log, NodeID: i.node().ID, NodeName: i.name, Cluster: i.cluster,
		Scores: i.promotion, Change: i.changeAttribute, Active: i.activeManaged, Resubmit: i.executor.Resubmit, Group: i.group})
	i.refresher = refresh.New(refresh.Options{Log: i.log, NodeName: i.name, Cluster: i.cluster})
	i.virtualIPs = virtualip.New(virtualip.Options{Log: i.log, NodeName: i.name, Cluster: i.cluster, Runner: i.runner,
		Monitor: i.executor.RunMonitorsNow, Evacuated: i.evacuator.Evacuated, Refresh: i.refresher.Refresh})
	i.fenceRequests = request.New(i.ctx, request.Options{Log: i.fenceLog(), NodeName: i.name, Cluster: i.cluster,
		Fencer: i.fencing, Devices: i.fencing.Devices})
	i.recorder = recorder.New(i.ctx, recorder.Options{Root: i.root, Log: i.log, NodeID: i.self, NodeName: i.name,
		UUID: i.uuid, Limit: d.opts.History, Cluster: i.cluster, Inbox: events, Group: i.group})
	i.alerts = dispatch.New(i.ctx, dispatch.Options{Root: i.root, Log: componentLog(i.base, logging.Execd), NodeName: i.name,
		Cluster: i.cluster, Cause: i.recorder.Cause})
	i.remoteProxy = proxyserver.New(proxyserver.Options{NodeName: i.name, Cluster: i.cluster, Router: i.router,
		Attributes: i.attributes, Group: i.group})
	i.ipcServer = ipcserver.New(i.ctx, ipcserver.Options{Root: i.root, Log: componentLog(i.base, logging.Corosync),
		NodeID: i.self, NodeName: i.name, Config: file, Cluster: i.cluster, Execute: d.executeForClient, Warn: i.warn,
		Inherited: d.ipcSessions})
	d.ipcSessions = nil
	i.reboots = i.newReboots(d)
}

// component is a goroutine of cluster services. run returns when its context ends, or earlier if it has nothing to do.
type component struct {
	name string // appears in the warning if run fails
	run  func(context.Context) error
}

// components lists the goroutines of cluster services. They start concurrently and stop together, so their order does
// not matter.
func (i *instance) components() []component {
	return []component{
		// Membership and the CIB.
		{"cluster", i.cluster.Run},
		{"membership watcher", i.watchViews},
		{"CIB watcher", i.watchDocuments},
		{"libcorosync server", i.ipcServer.Run},

		// Resources.
		{"controller", i.engine.run},
		{"executor", i.executor.Run},
		{"result writer", i.recordResults},
		{"operation record watcher", i.watchRecord},
		{"capacity reporter", i.reportCapacity},
		{"virtual IP watcher", i.virtualIPs.Watch},
		{"virtual IP recovery", i.virtualIPs.ClearLinkFailures},

		// Fencing.
		{"fencing", i.fencing.Run},
		{"fencing membership watcher", i.watchMembershipForFencing},
		{"self-fencing", i.watchdog.Run},

		// Remote nodes.
		{"remote connections", i.router.Run},
		{"announced operations", i.runAnnouncedOrders},
		{"remote reconnection", i.reconnectRemotes},
		{"remote proxy", i.remoteProxy.Run},

		// Node attributes and tickets.
		{"attribute updates", i.attributes.RunUpdates},
		{"attribute dampening", i.attributes.RunDampening},
		{"attribute restore", i.attributes.RunRestore},
		{"promotion score restore", i.promotion.Restore},
		{"ticket writer", func(ctx context.Context) error { return tickets.Save(ctx, i.root, i.log, i.cluster) }},

		// Reporting.
		{"alerts", i.alerts.Run},
		{"warnings", i.warnings.Run},
		{"history", i.recorder.Run},
		{"scheduler input writer", i.engine.inputs.Run},
		{"secret scrubber", i.scrubSecrets},

		// The daemon process.
		{"rolling reboot", i.reboots.Run},
		{"crash counter", i.awaitSettled},
		{"process priority", i.maintainPriority},
	}
}

// start runs all components. If one fails, the others keep running and the node reports a warning.
func (i *instance) start() {
	for _, c := range i.components() {
		i.group.Go(func() error {
			err := c.run(i.ctx)
			if err != nil && i.ctx.Err() == nil {
				i.warn(fmt.Sprintf("Component '%s' of the cluster services on %s failed: %v. "+
					"Run 'pcs cluster stop' and 'pcs cluster start' on that node", c.name, i.name, err))
			}
			return err
		})
	}
	go func() {
		_ = i.group.Wait() // each component's error has been logged
		i.runner.Close()
		close(i.done)
	}()
	i.log.Info("cluster services started", "cluster", i.clusterName, "node", i.name)
}
