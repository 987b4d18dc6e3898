package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/logging"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/daemon/jobs"
	"gpcs/internal/daemon/nodesettings"
	"gpcs/internal/daemon/release"
	"gpcs/internal/daemon/runstatus"
	"gpcs/internal/daemon/undo"
	"gpcs/internal/engine/executor"
)

// instance is one run of this node's cluster services, from their start to their stop. Its methods only create,
// connect, start and stop the components. Each component has its own state and receives its dependencies as options.
// Only config and isRebooting change after newInstance has returned.
type instance struct {
	node   localNode
	log    *slog.Logger // logs as pacemakerd
	config loadedConfig // guarded by Daemon.commands
	life   lifetime
	// isRebooting is true during the evacuation for a rolling reboot. The next daemon halts that reboot, so it must not
	// resume the evacuation.
	isRebooting atomic.Bool

	cluster   *cluster.Cluster
	views     viewCache
	status    *runstatus.Keeper
	handlers  map[string]messageHandler // by message kind
	ipcServer *ipcserver.Server
	jobs      *jobs.Service
	undo      *undo.Loop

	control    controlComponents
	resources  resourceComponents
	fencing    fencingComponents
	remote     remoteComponents
	attributes attributeComponents
	reporting  reportingComponents
}

// localNode identifies this node during one run of cluster services.
type localNode struct {
	id          uint32
	name        string // this node's name in corosync.conf, or else host
	host        string // host name when cluster services started
	runID       string // see lifecycle.State.RunID
	uuid        string // unique to this instance; part of transition keys and request IDs
	clusterName string
	root        paths.Root
	machine     machine.Machine
	baseLog     *slog.Logger // the daemon's logger, without a component name
}

// inCIB returns the ID and the name that the node has in the CIB.
func (n localNode) inCIB() ophistory.Node {
	return ophistory.Node{ID: strconv.FormatUint(uint64(n.id), 10), Name: n.name}
}

// logAs returns the node's logger for a component; see componentLog.
func (n localNode) logAs(name string) *slog.Logger { return componentLog(n.baseLog, name) }

// componentLog returns a logger that tags its entries with name, the daemon that a gpcsd component replaces.
func componentLog(log *slog.Logger, name string) *slog.Logger { return log.With(logging.Key, name) }

// lifetime bounds the goroutines of an instance.
type lifetime struct {
	ctx    context.Context // ends when cluster services stop
	cancel context.CancelFunc
	group  *errgroup.Group // tracks all goroutines that the stop waits for
	done   chan struct{}   // closed when all goroutines have exited
	// componentsDone is closed when all components except for the cluster have returned.
	componentsDone chan struct{}
}

func newLifetime(parent context.Context) lifetime {
	ctx, cancel := context.WithCancel(parent)
	return lifetime{ctx: ctx, cancel: cancel, group: &errgroup.Group{}, done: make(chan struct{}),
		componentsDone: make(chan struct{})}
}

// newInstance reads this node's cluster configuration and creates the components without starting them. The parameter
// resumed is described in controller.Config.
//
// Some components depend on each other. The component that is created first then gets a function literal that reads
// the field of the other component. No component calls such a function before start.
func newInstance(d *Daemon, resumed bool) (_ *instance, err error) {
	in, err := d.loadStartInput()
	if err != nil {
		return nil, err
	}
	i := &instance{node: in.node, log: in.node.logAs(logging.Pacemakerd), config: in.config, life: newLifetime(d.ctx)}
	defer func() {
		if err != nil {
			i.life.cancel()
		}
	}()
	if in.cib.Warning != "" {
		i.log.Error(in.cib.Warning) // logged here because the start may still fail below
	}
	i.addFencingService()
	i.addRouter()
	if err = i.addExecutor(in.cib.Doc, d.opts.NoCgroups); err != nil {
		return nil, err
	}
	wasDownBriefly := resumed && i.fencing.service.WasDownBriefly(in.cib.Doc)
	i.status = runstatus.New(runstatus.Options{Root: i.node.root, Log: i.log, Node: i.node.inCIB(), RunID: i.node.runID,
		Resumed: resumed, WasDownBriefly: wasDownBriefly})
	events := queue.New[any]()
	i.cluster, err = i.newCluster(d, in, events, resumed)
	i.resources.timers.Cluster = i.cluster
	if errors.Is(err, cluster.ErrLineage) {
		err = fmt.Errorf("%w; remove %s and start again. "+
			"The configuration of the other nodes then takes precedence over this node's", err, in.disk.LineageFile())
	}
	if err != nil {
		i.resources.runner.Close()
		return nil, err
	}
	i.resources.policy = release.NewPolicy(i.node.root, i.log, i.node.name, i.cluster.Document(), i.resources.runner.SetUnmanaged)
	i.addSelfFencing(d)
	i.addWarnings(d.hostWarnings)
	i.addStartWarnings(in)
	if err = i.fencing.watchdog.Start(d.ctx); err != nil {
		i.cluster.Close()
		i.resources.runner.Close()
		return nil, fmt.Errorf("%w; SBD is enabled and the other nodes rely on it. "+
			"Fix the problem, or run 'pcs stonith sbd disable'", err)
	}
	// The watchdog is armed, so nothing may fail from here on.
	startState := nodesettings.NewStartState(nodesettings.StartStateOptions{Node: i.node.inCIB(),
		State: in.settings.StartState, Resumed: resumed, Cluster: i.cluster, Executor: i.resources.executor})
	i.resources.record = &recordKeeper{nodeID: i.node.inCIB().ID, cluster: i.cluster, views: &i.views,
		executor: i.resources.executor, startState: startState}
	if wasDownBriefly { // the previous daemon's connections to remote nodes have just ended
		i.remote.router.MemberLost()
		i.remote.router.Inherit(executor.NewStore(i.node.root).Connected())
	}
	i.addServices(d, events, wasDownBriefly)
	i.addHealth(resumed)
	i.addControl(resumed, in.settings.ActionLimit)
	i.handlers = i.messageHandlers(d)
	return i, nil
}

// addStartWarnings reports the problems with the CIB and the node settings that were read at the start.
func (i *instance) addStartWarnings(in startInput) {
	if in.cib.Warning != "" {
		i.reporting.warnings.Add(in.cib.Warning)
	}
	if in.cib.Doc != nil {
		if text := upgrade.NewerFeatureSet(in.cib.Doc); text != "" {
			i.warn(i.node.name + ": " + text)
		}
	}
	for _, text := range in.settingWarnings {
		i.warn(i.node.name + ": " + text)
	}
}

// membershipID returns this node's current controller.View.MembershipID.
func (i *instance) membershipID() string { return i.views.of(i.cluster.CachedState()).MembershipID() }

// warn logs a problem and adds it to the warnings in the cluster status.
func (i *instance) warn(text string) {
	i.log.Error(text)
	i.reporting.warnings.Add(text)
}

// start runs all components. If one fails, the others keep running and the node reports a warning.
func (i *instance) start(d *Daemon) {
	run := func(c component) error {
		err := c.run(i.life.ctx)
		if err != nil && i.life.ctx.Err() == nil {
			i.warn(fmt.Sprintf("Component '%s' of the cluster services on %s failed: %v. "+
				"Run 'pcs cluster stop' and 'pcs cluster start' on that node", c.name, i.node.name, err))
		}
		return err
	}
	i.life.group.Go(func() error { return run(component{"cluster", i.cluster.Run}) })
	var components errgroup.Group
	for _, c := range i.components(d) {
		components.Go(func() error { return run(c) })
	}
	i.life.group.Go(func() error {
		defer close(i.life.componentsDone)
		return components.Wait()
	})
	go func() {
		_ = i.life.group.Wait() // each component's error has been logged
		i.fencing.service.SaveDeparted()
		i.resources.runner.Close()
		close(i.life.done)
	}()
	i.log.Info("cluster services started", "cluster", i.node.clusterName, "node", i.node.name)
}

// The last writes of a daemon that exits get flushTime. After that, only the files in progress are completed. The node waits for
// that as a member, for a maximum of maxExitWait.
const (
	flushTime   = 500 * time.Millisecond
	maxExitWait = 5 * time.Second
)

// awaitLastWrites returns when the components no longer write to the disk. A process cannot exit during a write, so the writes
// would otherwise count against the tolerance of a restart.
func (i *instance) awaitLastWrites(disk *store.Store) {
	time.AfterFunc(flushTime, func() {
		disk.Interrupt()
		i.reporting.recorder.Interrupt()
	})
	select {
	case <-i.life.componentsDone:
	case <-time.After(maxExitWait):
	}
}

// stop stops all components and waits for them to exit. Resources keep running.
func (i *instance) stop() {
	i.resources.releases.Retract(i.life.ctx)
	i.life.cancel()
	<-i.life.done
}
