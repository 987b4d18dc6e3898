package daemon

import (
	"context"

	"gpcs/internal/admin/scrub"
	"gpcs/internal/daemon/crashloop"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/daemon/filewatch"
	"gpcs/internal/daemon/operations"
	"gpcs/internal/daemon/release"
	"gpcs/internal/daemon/startcheck"
	"gpcs/internal/daemon/timers"
	"gpcs/internal/daemon/tuning"
	"gpcs/internal/engine/alert/dispatch"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/attr/promotion"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/fencer/request"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/engine/health/healthd"
	"gpcs/internal/engine/peinput"
	"gpcs/internal/engine/refresh"
	"gpcs/internal/engine/runner"
	"gpcs/internal/engine/virtualip"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/history/incident/incidentd"
	"gpcs/internal/history/recorder"
	"gpcs/internal/remote/proxyserver"
	"gpcs/internal/remote/reconnect"
	"gpcs/internal/remote/router"
	"gpcs/internal/status/service/clienttest"
	"gpcs/internal/status/warnings"
)

// controlComponents run the controller, and carry its commands to this node and the results back to the DC.
type controlComponents struct {
	driver   *driver.Driver
	inputs   *peinput.Writer
	dc       *driver.Link
	capacity *driver.CapacityReporter
	receiver *operations.Receiver
	starter  *operations.Starter
	results  *operations.ResultWriter
}

// resourceComponents run this node's resources, and move them away before the node leaves.
type resourceComponents struct {
	runner      *runner.Runner
	metadata    *runner.MetadataCache
	executor    *executor.Executor
	policy      *release.Policy
	record      *recordKeeper
	refresher   *refresh.Service
	virtualIPs  *virtualip.Supervisor
	connections *virtualip.Connections
	health      *healthd.Service
	evacuator   *evacuation.Evacuator
	announcer   *evacuation.Announcer
	guard       *departureGuard
	timers      *timers.Recorder
	releases    *release.Announcer
}

// fencingComponents fence other nodes and this node.
type fencingComponents struct {
	service  *service.Service
	node     *fencingNode
	requests *request.Handler
	watchdog *member.Service
}

// remoteComponents serve the remote nodes that this node is connected to.
type remoteComponents struct {
	router *router.Router
	proxy  *proxyserver.Server
}

// attributeComponents keep node attributes and promotion scores.
type attributeComponents struct {
	service   *attrd.Service
	promotion *promotion.Keeper
}

// reportingComponents report what happens in the cluster.
type reportingComponents struct {
	alerts      *dispatch.Dispatcher
	warnings    *warnings.Exchange
	notices     *warnings.Notices
	recorder    *recorder.Recorder
	incidents   *incidentd.Service
	clientTests *clienttest.Tester
	startChecks *startcheck.Watcher
	files       *filewatch.Watcher
}

// component is a goroutine of cluster services. run returns when its context ends, or earlier if it has nothing to do.
type component struct {
	name string // appears in the warning if run fails
	run  func(context.Context) error
}

// components lists the goroutines of cluster services, except for the cluster itself. They start concurrently and stop
// together, so their order does not matter.
func (i *instance) components(d *Daemon) []component {
	return []component{
		// Membership and the CIB.
		{"membership watcher", i.newViewWatcher().run},
		{"CIB watcher", i.newCIBWatcher(d).run},
		{"libcorosync server", i.ipcServer.Run},

		// Resources.
		{"controller", i.control.driver.Run},
		{"executor", i.resources.executor.Run},
		{"result writer", i.control.results.Run},
		{"operation record watcher", i.resources.record.run},
		{"record of resources left running", i.resources.announcer.Run},
		{"capacity reporter", i.control.capacity.Run},
		{"virtual IP watcher", i.resources.virtualIPs.Watch},
		{"virtual IP recovery", i.resources.virtualIPs.ClearLinkFailures},
		{"virtual IP connections", i.resources.connections.Run},
		{"release announcement", i.resources.releases.Run},
		{"health endpoints", i.resources.health.Run},
		{"health endpoint confirmation", i.resources.health.Confirm},

		// Fencing.
		{"fencing", i.fencing.service.Run},
		{"fencing membership watcher", func(ctx context.Context) error {
			return watchMembershipForFencing(ctx, i.cluster, i.fencing.service)
		}},
		{"self-fencing", i.fencing.watchdog.Run},

		// Remote nodes.
		{"remote connections", i.remote.router.Run},
		{"announced operations", i.control.starter.Run},
		{"remote reconnection", func(ctx context.Context) error {
			return reconnect.Run(ctx, reconnect.Options{Log: i.log, NodeID: i.node.id, Cluster: i.cluster,
				Machine: i.node.machine, Refresh: i.resources.refresher.Refresh})
		}},
		{"remote proxy", i.remote.proxy.Run},

		// Node attributes and tickets.
		{"attribute updates", i.attributes.service.RunUpdates},
		{"attribute dampening", i.attributes.service.RunDampening},
		{"promotion score restore", i.attributes.promotion.Restore},
		{"status writer", func(ctx context.Context) error { return i.status.Run(ctx, i.cluster, i.membershipID) }},

		// Temporary changes.
		{"undo of temporary changes", i.undo.Run},
		{"owners of temporary changes", i.watchOwners},

		// Reporting.
		{"alerts", i.reporting.alerts.Run},
		{"warnings", i.reporting.warnings.Run},
		{"notices", i.reporting.notices.Run},
		{"history", i.reporting.recorder.Run},
		{"client tests", i.reporting.clientTests.Run},
		{"start checks", i.reporting.startChecks.Run},
		{"file watcher", i.reporting.files.Run},
		{"incidents", i.reporting.incidents.Run},
		{"scheduler input writer", i.control.inputs.Run},
		{"secret scrubber", func(ctx context.Context) error {
			return scrubSecrets(ctx, scrub.New(i.node.root, i.log), i.cluster, i.life.group)
		}},

		// The daemon process.
		{"rolling reboots and drills", i.jobs.Run},
		{"crash counter", func(ctx context.Context) error {
			crashloop.NewCounter(i.node.root).ResetWhenSettled(ctx, i.resources.executor.Joined, i.control.dc.WaitIdle)
			return nil
		}},
		{"process priority", func(ctx context.Context) error {
			if !i.node.machine.HasKernel() {
				return nil
			}
			return tuning.Run(ctx, i.log, i.cluster, i.life.group)
		}},
	}
}
