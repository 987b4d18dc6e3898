package daemon

import (
	"context"
	"os"
	"runtime"
	"slices"
	"time"

	filerunner "gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/queue"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/daemon/filewatch"
	"gpcs/internal/daemon/jobs"
	"gpcs/internal/daemon/lifecycle"
	"gpcs/internal/daemon/management"
	"gpcs/internal/daemon/operations"
	"gpcs/internal/daemon/release"
	"gpcs/internal/daemon/startcheck"
	"gpcs/internal/daemon/timers"
	"gpcs/internal/daemon/undo"
	"gpcs/internal/engine/alert/dispatch"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/attr/promotion"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/failureoutput"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/fencer/request"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/engine/hang"
	"gpcs/internal/engine/health/healthd"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/engine/peinput"
	"gpcs/internal/engine/refresh"
	"gpcs/internal/engine/runner"
	"gpcs/internal/engine/virtualip"
	"gpcs/internal/fence"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/history"
	"gpcs/internal/history/incident/incidentd"
	"gpcs/internal/history/recorder"
	"gpcs/internal/remote/proxyserver"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/router"
	"gpcs/internal/status/service/clienttest"
	"gpcs/internal/status/warnings"
)

// This file creates the components. Its functions are in the order in which newInstance calls them.

// addFencingService creates the fencing service. Later steps complete its fencingNode.
func (i *instance) addFencingService() {
	n := i.node
	i.fencing.node = &fencingNode{views: &i.views}
	i.fencing.service = service.New(service.Options{Root: n.root, Log: n.logAs(logging.Fenced), Node: i.fencing.node,
		Machine: n.machine, Fencer: fencer.Config{Self: n.id, Name: n.name, ID: n.uuid}})
}

// addRouter creates the router for this node's connections to remote nodes. It has no connections until the DC starts a
// connection resource here.
func (i *instance) addRouter() {
	secure := psktls.FromEnvironment(os.Getenv, i.node.root.PacemakerAuthkey())
	i.remote.router = router.New(router.Options{Log: i.node.logAs(logging.Controld), Machine: i.node.machine, Secure: secure.Client,
		Results:   i.reportResult,
		Tolerated: func(r ophistory.Result) { i.reporting.recorder.FailureTolerated(r) },
		Broken:    func(resource string) { i.resources.executor.RunMonitorsNow(resource) },
		Released:  func(stop ophistory.Op) { i.resources.executor.Do(stop) },
		Proxied:   func(node string, m *cib.Element) { i.remote.proxy.HandleMessage(node, m) }})
}

// addExecutor creates the executor and its agent runner. doc is the saved CIB, or nil. If addExecutor succeeds, the
// runner must be closed.
func (i *instance) addExecutor(doc *cib.Document, noCgroups bool) (err error) {
	n, r, log := i.node, &i.resources, i.node.logAs(logging.Execd)
	r.timers = timers.NewRecorder(log, n.name)
	r.runner, err = runner.New(runner.Options{Root: n.root, Machine: n.machine, Node: n.name, Log: log, NoCgroups: noCgroups,
		Devices: i.fencing.service.Devices, DisconnectRemotes: i.remote.router.HangUp, Crashed: i.handleCrash, TimerRuns: r.timers,
		CompareHealth: func(rsc string) hang.Comparison {
			return hang.Compare(i.cluster.Document(), time.Now().Unix(), n.name, rsc)
		},
		Waiting: func(agents int) { i.control.capacity.SetWaitingAgents(agents) },
		Publish: func(ctx context.Context, name, value string, dampen time.Duration) error {
			return i.attributes.service.Publish(ctx, name, value, dampen)
		},
		Connections: func(ctx context.Context, req runner.Request) ophistory.Outcome {
			return i.remote.proxy.ManageConnection(ctx, req)
		}})
	if err != nil {
		return err
	}
	r.timers.Trigger = r.runner.TimerTrigger
	r.metadata = r.runner.NewMetadataCache(catalog.Finder{Root: n.root, Machine: n.machine}.Metadata)
	r.guard = &departureGuard{nodeName: n.name}
	r.executor = executor.New(executor.Options{Runner: r.runner, Log: log, Store: executor.NewStore(n.root),
		MayActivate: r.guard.mayActivate, LastCallID: ophistory.LastCallID(doc, n.inCIB().ID),
		DisconnectRemotes: i.remote.router.HangUpManaged,
		Services:          lrm.Services{RunID: n.runID, Agent: r.metadata.Loaded},
		Tolerated:         func(r ophistory.Result) { i.reporting.recorder.FailureTolerated(r) },
		Results:           i.reportResult})
	return nil
}

// newCluster creates the component for membership and CIB replication. events receives its events for the history.
func (i *instance) newCluster(d *Daemon, in startInput, events *queue.Queue[any], resumed bool) (*cluster.Cluster, error) {
	n, active := i.node, i.config.active
	return cluster.New(cluster.Options{Root: n.root, Log: n.logAs(logging.Corosync), Self: n.id, Host: n.host,
		Config: active.cfg, Key: active.key, Document: in.cib.Doc, Lineage: in.cib.Lineage, IsUnstored: in.isUnstored, Store: in.disk,
		IsResumed: resumed, Status: i.status.Status(), Departed: i.fencing.service.RestoreDeparted(in.cib.Doc),
		Schema: version.Schema, FeatureSet: version.Features, Machine: n.machine,
		Dial: d.dial, Receive: i.receive, OnConfigMismatch: d.reloadInBackground, OnEvent: events.Put,
		OnEdit: func(doc *cib.Document, isConfirmed bool) { i.resources.policy.Update(doc, isConfirmed) },
		BeforeStop: func() {
			if i.reporting.alerts.Drain(); d.ctx.Err() != nil { // the daemon exits
				i.awaitLastWrites(in.disk)
			}
		},
		OnLeaseLost: func() { releaseAtLeaseEnd(i.resources.policy, i.resources.runner) },
		OnExcluded:  func() { i.resources.releases.Excluded() }})
}

// addSelfFencing creates the self-fencing component without arming the watchdog.
func (i *instance) addSelfFencing(d *Daemon) {
	n := i.node
	i.fencing.watchdog = member.New(member.Options{Root: n.root, Machine: n.machine, Log: i.log, FenceLog: n.logAs(logging.Fenced),
		NodeID: n.inCIB().ID, NodeName: n.name, Cluster: i.cluster, Config: i.config.active.cfg, Group: i.life.group,
		Warn: i.warn, Waiting: d.reportStartWait, Depart: d.depart,
		Idle:            func() bool { return i.resources.evacuator.Evacuated() },
		Withdraw:        func() { i.resources.executor.Withdraw() },
		WarningsChanged: func() { i.reporting.warnings.Refresh() }})
	i.fencing.node.cluster, i.fencing.node.watchdog = i.cluster, i.fencing.watchdog
}

// addWarnings creates the component that exchanges warnings with the other nodes.
func (i *instance) addWarnings(host *management.Warnings) {
	i.reporting.warnings = warnings.New(warnings.Options{Root: i.node.root, Log: i.log,
		Cluster: i.cluster, Host: host.List, Devices: i.fencing.watchdog.DeviceWarnings,
		Timeouts: i.fencing.watchdog.TimeoutWarnings})
	i.reporting.notices = warnings.NewNotices(warnings.Options{Log: i.log, Cluster: i.cluster},
		func() []string { return i.resources.executor.Unprobed() },
		func() []string { return i.resources.health.Draining() })
}

// addServices creates the components that build on the cluster and the executor. It also takes over the daemon's
// libcorosync sessions. That is safe here, because addServices cannot fail. events receives the cluster's events for
// the history. The last parameter is described in runstatus.Options.
func (i *instance) addServices(d *Daemon, events *queue.Queue[any], wasDownBriefly bool) {
	ctx, group, n, r := i.life.ctx, i.life.group, i.node, &i.resources
	changeAttribute := attributeChanger(i.cluster, n.name)
	i.attributes.service = attrd.New(ctx, attrd.Options{Root: n.root, Log: i.log, NodeID: n.id, NodeName: n.name,
		Cluster: i.cluster, View: i.views.of})
	i.attributes.promotion = promotion.New(promotion.Options{Root: n.root, Log: i.log, NodeID: n.inCIB().ID,
		NodeName: n.name, Cluster: i.cluster, Change: changeAttribute,
		MembershipID: i.membershipID})
	r.announcer = evacuation.NewAnnouncer(evacuation.AnnouncerOptions{Log: i.log, NodeID: n.inCIB().ID, NodeName: n.name,
		Cluster: i.cluster, Operations: r.executor, IsWatchdogReliedOn: i.fencing.watchdog.IsReliedOn})
	r.evacuator = evacuation.New(ctx, evacuation.Options{Log: i.log, NodeID: n.inCIB().ID, NodeName: n.name, Announcement: r.announcer,
		Cluster: i.cluster, Scores: i.attributes.promotion, Change: changeAttribute, Active: r.guard.activeManaged,
		Resubmit: r.executor.Resubmit, Group: group, Tolerance: func() time.Duration { return i.cluster.CachedState().Status.Tolerance },
		Requested: func(on bool) { d.life.applyOrLog(lifecycle.Evacuation{Requested: on && !i.isRebooting.Load()}) }})
	r.guard.cluster, r.guard.executor, r.guard.evacuator = i.cluster, r.executor, r.evacuator
	r.refresher = refresh.New(refresh.Options{Log: i.log, NodeName: n.name, Cluster: i.cluster})
	record, _ := executor.NewStore(n.root).Load() // the executor has logged the error
	r.releases = release.New(release.Options{Root: n.root, Log: i.log, NodeID: n.inCIB().ID, NodeName: n.name, Cluster: i.cluster,
		Runner: r.runner, Watchdog: i.fencing.watchdog, Record: record, Stop: r.executor.Killed,
		Reset: func() error {
			return watchdog.OpenMachine(n.machine, n.root).Reset(i.fencing.watchdog.LateAction(), nil)
		}})
	r.virtualIPs = virtualip.New(virtualip.Options{Log: i.log, NodeName: n.name, Cluster: i.cluster, Runner: r.runner,
		Monitor: r.executor.RunMonitorsNow, Evacuated: r.evacuator.Evacuated, Refresh: r.refresher.Refresh})
	r.connections = virtualip.NewConnections(virtualip.ConnectionOptions{Log: i.log, Cluster: i.cluster,
		Served: r.runner.ServedAddresses})
	if n.machine.HasKernel() {
		r.runner.SetConnectionEnder(r.connections)
	}
	i.fencing.requests = request.New(ctx, request.Options{Log: n.logAs(logging.Fenced), NodeName: n.name,
		Cluster: i.cluster, Fencer: i.fencing.service, Devices: i.fencing.service.Devices})
	i.reporting.recorder = recorder.New(ctx, recorder.Options{Root: n.root, Log: i.log, NodeID: n.id, NodeName: n.name,
		UUID: n.uuid, Limit: d.opts.History, Cluster: i.cluster, Loaded: i.cluster.Document(), Inbox: events, Group: group,
		Recorded: func(doc *cib.Document, live bool) { i.undo.Observe(doc, live) },
		Added:    func(records []history.Record) { i.reporting.incidents.Observe(records) }})
	i.reporting.clientTests = clienttest.New(clienttest.Options{Log: i.log, Machine: n.machine, NodeName: n.name, Cluster: i.cluster,
		RetestHost: func() { i.reporting.startChecks.RetestHost() }})
	i.reporting.startChecks = startcheck.New(startcheck.Options{Log: i.log, Node: nodefacts.Node{Root: n.root, Machine: n.machine, Name: n.name},
		Cluster: d, Document: i.cluster.Document, Publish: i.reporting.clientTests.SetHostChecks})
	i.reporting.files = filewatch.New(filewatch.Options{Log: i.log, NodeName: n.name, Cluster: i.cluster,
		Worker: filerunner.Process(n.root, n.machine)})
	i.reporting.incidents = incidentd.New(incidentd.Options{Log: i.log, Machine: n.machine, ClusterName: n.clusterName, NodeName: n.name,
		Cluster: i.cluster, History: i.reporting.recorder, SetWarnings: i.reporting.warnings.SetMessages, Services: (&verdicts{instance: i}).current})
	i.undo = undo.New(undo.Options{Log: i.log, NodeName: n.name, Cluster: i.cluster, History: i.reporting.recorder,
		SetWarnings: i.reporting.warnings.SetTemporaryChanges})
	i.reporting.alerts = dispatch.New(ctx, dispatch.Options{Root: n.root, Log: n.logAs(logging.Execd), NodeName: n.name,
		Machine: n.machine, Cluster: i.cluster, Cause: i.reporting.recorder.Cause, WasDownBriefly: wasDownBriefly})
	i.remote.proxy = proxyserver.New(proxyserver.Options{NodeName: n.name, Cluster: i.cluster, Router: i.remote.router,
		Attributes: i.attributes.service, Group: group})
	i.ipcServer = ipcserver.New(ctx, ipcserver.Options{Root: n.root, Log: n.logAs(logging.Corosync), NodeID: n.id,
		NodeName: n.name, Config: i.config.file, Cluster: i.cluster, Execute: d.executeForClient, Warn: i.warn,
		Machine: n.machine, Inherited: d.ipcSessions})
	d.ipcSessions = nil
	i.jobs = jobs.New(ctx, jobs.Options{Log: i.log, NodeName: n.name, Cluster: i.cluster, Host: d.jobHost,
		ClusterName: n.clusterName, Faults: i.drillFaults(),
		WaitIdle: func(ctx context.Context) error { return i.control.dc.WaitIdle(ctx) },
		Depart:   func(job *rebootjob.Job) { d.work.Go(func() { d.rebootFor(i, job) }) }})
}

// addHealth creates the health endpoints. The parameter resumed is described in controller.Config.
func (i *instance) addHealth(resumed bool) {
	n := i.node
	record, _ := executor.NewStore(n.root).Load() // the executor has logged the error
	i.resources.health = healthd.New(healthd.Options{Log: i.log, NodeID: n.inCIB().ID, NodeName: n.name,
		Cluster: i.cluster, View: i.views.of, Record: record, Resumed: resumed, Machine: n.machine,
		NeedsLease: i.resources.policy.MustWithdraw,
		WaitSettled: func(ctx context.Context, primitives []string) ([]string, error) {
			return i.control.dc.WaitSettled(ctx, primitives)
		},
		SetWarnings: i.reporting.warnings.SetHealth, DrainsChanged: i.reporting.notices.Refresh})
}

// reportResult passes on the result of an operation. The health endpoints get it before the cluster can react to it.
func (i *instance) reportResult(r ophistory.Result) {
	i.resources.health.Finish(r)
	i.control.results.Add(r)
	i.reporting.recorder.OperationEnded(r)
}

// attributeChanger returns a function that sets or removes an attribute of this node.
func attributeChanger(c *cluster.Cluster, nodeName string) func(context.Context, cib.Op) error {
	return func(ctx context.Context, op cib.Op) error {
		_, err := c.Submit(ctx, txn.Request{Origin: nodeName, Client: "attrd", User: "hacluster", Ops: []cib.Op{op}})
		return err
	}
}

// addControl creates the controller, and the components that execute its commands and report the results. The parameter
// resumed is described in controller.Config, and actionLimit in controller.Capacity.
func (i *instance) addControl(resumed bool, actionLimit int) {
	ctx, group, n, c, r := i.life.ctx, i.life.group, i.node, &i.control, &i.resources
	owner := cibOwner(n.root)
	c.inputs = peinput.NewWriter(n.root, owner.UID, owner.GID, n.logAs(logging.Schedulerd))
	c.driver = driver.New(driver.Options{Log: n.logAs(logging.Controld), NodeID: n.id, Cluster: i.cluster,
		Fencer: i.fencing.service, Recorder: i.reporting.recorder, Inputs: c.inputs, SetDrains: r.health.SetDrains,
		Accept: func(from uint32, command ophistory.Command) bool { return c.receiver.Accept(from, command) },
		Controller: controller.Config{UUID: n.uuid, Version: version.DC, FeatureSet: version.Features,
			ClusterName: n.clusterName, HaveWatchdog: i.fencing.watchdog.Enabled(), Processors: runtime.NumCPU(),
			Resumed: resumed, LastRecord: fence.LastHash(i.fencing.service.Records()),
			EarlierWatchdogs: i.fencing.service.Watchdogs()}})
	i.fencing.node.driver = c.driver
	c.dc = driver.NewLink(ctx, driver.LinkOptions{Log: i.log, NodeID: n.id, Cluster: i.cluster, Driver: c.driver,
		Group: group})
	c.capacity = driver.NewCapacityReporter(i.cluster, c.dc, actionLimit, n.machine.HasKernel())

	accepted := &operations.Accepted{}
	outputs := failureoutput.New(failureoutput.Options{Log: i.log, Node: n.inCIB(), UUID: n.uuid, Cluster: i.cluster,
		Journal: r.runner, Metadata: r.metadata})
	c.results = operations.NewResultWriter(operations.ResultOptions{Log: i.log, Node: n.inCIB(), UUID: n.uuid,
		Cluster: i.cluster, DC: c.dc, Accepted: accepted, Metadata: r.metadata, StartState: r.record.startState,
		Outputs: outputs, Group: group, Alert: i.reporting.alerts.OperationCompleted,
		FlushAttributes: i.attributes.service.Flush,
		RecordSubmitted: func() { r.record.submitted(); i.reporting.notices.Refresh() },
		JoinChanges: func(doc *cib.Document) []cib.Op {
			return slices.Concat(r.evacuator.JoinChanges(), i.status.JoinChanges(doc), r.releases.JoinChanges(doc))
		},
		RemoteChanges: i.status.RemoteChanges})
	c.starter = operations.NewStarter(operations.StarterOptions{Log: i.log, Node: n.inCIB(), UUID: n.uuid,
		Cluster: i.cluster, Executor: r.executor, Router: i.remote.router, Metadata: r.metadata, Results: c.results,
		Begin: r.health.Begin})
	c.receiver = operations.NewReceiver(ctx, operations.ReceiverOptions{Log: i.log, Cluster: i.cluster,
		Accepted: accepted, Starter: c.starter, Release: r.evacuator.Release, Group: group})
}

// newViewWatcher creates the component that acts on membership changes.
func (i *instance) newViewWatcher() *viewWatcher {
	return &viewWatcher{nodeName: i.node.name, log: i.log, fenceLog: i.node.logAs(logging.Fenced), group: i.life.group,
		cluster: i.cluster, executor: i.resources.executor, router: i.remote.router, fencing: i.fencing.service,
		attributes: i.attributes.service, alerts: i.reporting.alerts, driver: i.control.driver,
		network: i.node.machine, policy: i.resources.policy}
}

// newCIBWatcher creates the component that acts on CIB changes.
func (i *instance) newCIBWatcher(d *Daemon) *cibWatcher {
	return &cibWatcher{cluster: i.cluster, policy: i.resources.policy, executor: i.resources.executor,
		router: i.remote.router, fencing: i.fencing.service,
		watchdog: i.fencing.watchdog, alerts: i.reporting.alerts, warnings: i.reporting.warnings, driver: i.control.driver,
		ownFencing: &ownFencingDetector{node: i.node, log: i.log, cluster: i.cluster, views: &i.views,
			executor: i.resources.executor, watchdog: i.fencing.watchdog, restart: func(f ownFencing) { d.restartAfterFencing(i, f) }}}
}

// watchOwners runs an undo.OwnerWatcher until ctx is done.
func (i *instance) watchOwners(ctx context.Context) error {
	docs, stop := i.cluster.WatchDocument()
	defer stop()
	return undo.WatchOwners(ctx, undo.OwnerWatcher{Log: i.log, Processes: i.node.machine, Submit: i.cluster.Submit,
		Owners: func(context.Context) ([]override.Owner, error) {
			return override.Owners(i.cluster.Document(), i.node.name), nil
		}}, docs)
}
