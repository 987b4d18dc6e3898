package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/admin/reboot/rebootd"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/cluster/loadconf"
	"gpcs/internal/cluster/tickets"
	"gpcs/internal/conf"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/daemon/nodesettings"
	"gpcs/internal/engine/alert/dispatch"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/attr/promotion"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/fencer/request"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/engine/peinput"
	"gpcs/internal/engine/refresh"
	"gpcs/internal/engine/runner"
	"gpcs/internal/engine/virtualip"
	"gpcs/internal/fence"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/history/recorder"
	"gpcs/internal/remote/proxyserver"
	"gpcs/internal/remote/router"
	"gpcs/internal/status/warnings"
)

// instance is one run of this node's cluster services, from their start to their stop.
type instance struct {
	name string // this node's name in corosync.conf, or else host
	host string // host name when cluster services started
	self uint32
	uuid string       // unique to this instance; part of transition keys and request IDs
	base *slog.Logger // the daemon's logger, without a component name
	log  *slog.Logger // logs as pacemakerd
	root paths.Root

	clusterName string

	active activeConfig // guarded by Daemon.commands
	// file is the corosync.conf from which active was loaded. Only a reload uses it.
	file     *conf.Corosync
	handlers map[string]messageHandler // by message kind; read-only after newInstance

	// The components. They are set by newInstance and do not change afterwards.
	cluster       *cluster.Cluster
	ipcServer     *ipcserver.Server
	engine        *engine
	executor      *executor.Executor
	runner        *runner.Runner
	facts         *runner.MetadataCache
	refresher     *refresh.Service
	virtualIPs    *virtualip.Supervisor
	fencing       *service.Service
	fenceRequests *request.Handler
	watchdog      *member.Service
	router        *router.Router
	remoteProxy   *proxyserver.Server
	attributes    *attrd.Service
	promotion     *promotion.Keeper
	startState    *nodesettings.StartState
	evacuator     *evacuation.Evacuator
	alerts        *dispatch.Dispatcher
	warnings      *warnings.Exchange
	recorder      *recorder.Recorder
	reboots       *rebootd.Service

	// Callbacks into the daemon.
	restart         func(i *instance, leave bool) // restarts cluster services after this node was fenced and survived
	depart          func()                        // stops resources, then cluster services
	reportStartWait func(what string)             // reports what the start of cluster services is waiting for

	views viewCache

	results         *queue.Queue[ophistory.Result]
	batcher         resultBatcher
	announcedOrders *queue.Queue[announcedOrder]
	waitingAgents   atomic.Int64
	waitingChanged  chan struct{} // signaled when waitingAgents changes
	idleRequestSeq  atomic.Int64  // generates the IDs of idle requests to the DC
	idleRequests    sync.Map      // maps a request ID to the channel that is closed when the DC responds

	settings nodesettings.Settings

	// departing is true once destroy has begun to leave the cluster. The node then starts no resource.
	departing atomic.Bool

	// fabricFenced is true if this node survived fencing by a device that unfences nodes when they join. It is set
	// before restart is called.
	fabricFenced bool

	// ctx ends when cluster services stop. group tracks all goroutines that the stop waits for.
	ctx    context.Context
	cancel context.CancelFunc
	group  *errgroup.Group
	done   chan struct{} // closed when all goroutines have exited

	mu       sync.Mutex         // guards accepted
	accepted ophistory.Commands // the commands that this node has accepted from DCs
}

// newInstance reads this node's cluster configuration and creates the components without starting them. The parameter
// resumed is described in controller.Config.
func newInstance(d *Daemon, resumed bool) (_ *instance, err error) {
	file, err := readConf(d.opts.Root)
	if err != nil {
		return nil, err
	}
	host, err := d.opts.hostName()
	if err != nil {
		return nil, err
	}
	if err := file.CheckTiming(); err != nil { // earlier releases accepted such a file
		d.log.Warn("using the default for an invalid timeout in corosync.conf", "err", err)
	}
	cfg, self, name, err := loadconf.Config(file, d.opts.Root, host, d.log)
	if err != nil {
		return nil, err
	}
	key, err := loadconf.Key(d.opts.Root)
	if err != nil {
		return nil, err
	}
	settings, settingWarnings, err := nodesettings.Load(d.opts.Root, d.variables)
	if err != nil {
		return nil, err
	}
	disk, loaded, err := d.loadCIB()
	if err != nil {
		return nil, err
	}
	i := &instance{name: name, host: host, self: self, uuid: d.newUUID(cfg, self), base: d.log, log: componentLog(d.log, logging.Pacemakerd),
		root: d.opts.Root, clusterName: cfg.Name, active: activeConfig{cfg, key}, file: file, settings: settings,
		restart: d.restartAfterFencing, depart: d.depart, reportStartWait: d.reportStartWait,
		results: queue.New[ophistory.Result](), batcher: resultBatcher{overloaded: runner.Overloaded}, announcedOrders: queue.New[announcedOrder](),
		waitingChanged: make(chan struct{}, 1), group: &errgroup.Group{}, done: make(chan struct{})}
	i.ctx, i.cancel = context.WithCancel(d.ctx)
	defer func() {
		if err != nil {
			i.cancel()
		}
	}()
	if loaded.Warning != "" {
		i.log.Error(loaded.Warning) // logged here because the start may still fail below
	}
	i.fencing = i.newFencing()
	i.router = i.newRouter()
	if i.runner, err = runner.New(runner.Options{Root: d.opts.Root, Node: name, Log: componentLog(d.log, logging.Execd), Devices: i.fencing.Devices,
		Connections: i.manageConnection, DisconnectRemotes: i.router.HangUp, Waiting: i.setWaitingAgents, NoCgroups: d.noCgroups}); err != nil {
		return nil, err
	}
	i.facts = i.runner.NewMetadataCache(catalog.Finder{Root: d.opts.Root}.Metadata)
	i.executor = executor.New(executor.Options{Runner: i.runner, Log: componentLog(d.log, logging.Execd), Results: i.queueResult, Store: executor.NewStore(d.opts.Root),
		MayActivate: i.mayActivate, LastCallID: ophistory.LastCallID(loaded.Doc, i.node().ID), DisconnectRemotes: i.router.HangUpManaged})
	events := queue.New[any]()
	i.cluster, err = cluster.New(cluster.Options{Root: d.opts.Root, Log: componentLog(d.log, logging.Corosync), Self: self, Host: host, Config: cfg, Key: key,
		Document: loaded.Doc, Lineage: loaded.Lineage, Tickets: tickets.Load(i.root, i.log), Departed: i.fencing.RestoreDeparted(loaded.Doc),
		Store: disk, Schema: version.Schema, FeatureSet: version.Features,
		Dial: d.dial, Receive: i.receive, ReleaseVirtualIPs: i.releaseVirtualIPs, OnConfigMismatch: d.reloadInBackground, OnEvent: events.Put})
	if errors.Is(err, cluster.ErrLineage) {
		err = fmt.Errorf("%w; remove %s and start again. The configuration of the other nodes then takes precedence over this node's",
			err, disk.LineageFile())
	}
	if err != nil {
		i.runner.Close()
		return nil, err
	}
	i.watchdog = i.newSelfFencing(cfg)
	i.warnings = i.newWarnings(d.hostWarnings)
	i.addStartWarnings(loaded, settingWarnings)
	if err = i.watchdog.Start(d.ctx); err != nil {
		i.cluster.Close()
		i.runner.Close()
		return nil, fmt.Errorf("%w; SBD is enabled and the other nodes rely on it. Fix the problem, or run 'pcs stonith sbd disable'", err)
	}
	i.startState = nodesettings.NewStartState(nodesettings.StartStateOptions{Node: i.node(), State: settings.StartState,
		Resumed: resumed, Cluster: i.cluster, Executor: i.executor})
	i.addServices(d, file, events)
	i.engine = i.newEngine(cfg, resumed)
	i.runner.SetUnmanaged(controller.UnmanagedResources(i.cluster.Document())) // set now, because the lease inherited from the previous daemon may already have expired
	i.handlers = i.messageHandlers(d)
	return i, nil
}

// addStartWarnings reports the problems with the CIB and the node settings that were read at the start.
func (i *instance) addStartWarnings(loaded store.Loaded, settingWarnings []string) {
	if loaded.Warning != "" {
		i.warnings.Add(loaded.Warning)
	}
	if loaded.Doc != nil {
		if text := upgrade.NewerFeatureSet(loaded.Doc); text != "" {
			i.warn(i.name + ": " + text)
		}
	}
	for _, text := range settingWarnings {
		i.warn(i.name + ": " + text)
	}
}

// loadCIB opens the CIB store and loads the saved CIB. If Pacemaker wrote that CIB, loadCIB upgrades an obsolete
// schema and registers the remote nodes.
func (d *Daemon) loadCIB() (*store.Store, store.Loaded, error) {
	disk, err := store.Open(d.opts.Root.CIBDir(), cibOwner(d.opts.Root))
	if err != nil {
		return nil, store.Loaded{}, err
	}
	loaded, err := disk.Load()
	if err != nil {
		return nil, store.Loaded{}, err
	}
	if loaded.Doc == nil {
		return disk, loaded, nil
	}
	// Both changes are deterministic, so all nodes get the same result. RegisterInherited runs even if a lineage exists,
	// because a rollback to Pacemaker does not remove the lineage.
	doc := loaded.Doc.Copy()
	if loaded.Lineage == nil && upgrade.TakeOver(doc) {
		d.log.Info("upgraded the CIB from an obsolete schema", "was", cib.SchemaName(loaded.Doc))
	}
	if added := remotenode.RegisterInherited(doc); len(added) > 0 {
		d.log.Info("added remote nodes to the nodes section", "nodes", added)
	}
	if doc.Version() != loaded.Doc.Version() {
		loaded.Doc = doc
	}
	return disk, loaded, nil
}

// cibOwner returns the owner for the CIB files: hacluster, if that user exists and the daemon runs as root.
func cibOwner(root paths.Root) store.Owner {
	if uid, gid, ok := auth.IDs(root); ok && os.Geteuid() == 0 {
		return store.Owner{UID: uid, GID: gid}
	}
	return store.KeepOwner
}

func (i *instance) newEngine(cfg cluster.Config, resumed bool) *engine {
	controld := componentLog(i.base, logging.Controld)
	owner := cibOwner(i.root)
	var e *engine
	decide := recoverPanics(controld, func(doc *cib.Document, now int64) (*graph.Graph, error) { return e.schedule(doc, now) })
	ctl := controller.New(controller.Config{UUID: i.uuid, Version: version.DC, FeatureSet: version.Features, ClusterName: cfg.Name,
		HaveWatchdog: i.watchdog.Enabled(), Processors: runtime.NumCPU(), LastRecord: fence.LastHash(i.fencing.Records()),
		EarlierWatchdogs: i.fencing.Watchdogs(), Resumed: resumed, Schedule: decide})
	e = &engine{ctl: ctl, log: controld, submit: i.cluster.Submit, execute: i.execute, query: i.sendQuery,
		latest: i.cluster.Document, fencing: i.fencing, recorder: i.recorder,
		inputs: peinput.NewWriter(i.root, owner.UID, owner.GID, componentLog(i.base, logging.Schedulerd)), inbox: make(chan event)}
	return e
}

// componentLog returns a logger that tags its entries with name, the daemon that a gpcsd component replaces.
func componentLog(log *slog.Logger, name string) *slog.Logger { return log.With(logging.Key, name) }

// fenceLog returns the logger for fencing messages.
func (i *instance) fenceLog() *slog.Logger { return componentLog(i.base, logging.Fenced) }

// readConf reads and parses corosync.conf.
func readConf(root paths.Root) (*conf.Corosync, error) {
	data, err := os.ReadFile(root.CorosyncConf())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "this node is not part of a cluster: " + root.CorosyncConf() +
			" does not exist; create a cluster with 'pcs cluster setup'"}
	}
	if err != nil {
		return nil, err
	}
	c, err := conf.ParseCorosync(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; fix the file, or copy it from another node", root.CorosyncConf(), err)
	}
	return c, nil
}

// warn logs a problem and adds it to the warnings in the cluster status.
func (i *instance) warn(text string) {
	i.log.Error(text)
	i.warnings.Add(text)
}

// stop stops all components and waits for them to exit. Resources keep running.
func (i *instance) stop() {
	i.cancel()
	<-i.done
}

func (i *instance) node() ophistory.Node {
	return ophistory.Node{ID: strconv.FormatUint(uint64(i.self), 10), Name: i.name}
}
