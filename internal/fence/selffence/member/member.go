// Package member connects the cluster services of a member to the self-fencing processes of package selffence. It
// reports the node's quorum to the processes, and announces the watchdog timeout to the other nodes.
package member

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/invariant"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/fence/watchdog"
)

// Cluster is the part of cluster.Cluster that a Service uses.
type Cluster interface {
	CachedState() cluster.State
	HoldsLease() bool
	LastGranted() (time.Duration, bool)
	Document() *cib.Document
	Submit(context.Context, txn.Request) (cib.Version, error)
}

// Options configures a Service.
type Options struct {
	Root    paths.Root
	Machine machine.Machine
	// Log receives failures to update the CIB. FenceLog receives all other messages.
	Log, FenceLog    *slog.Logger
	NodeID, NodeName string
	Cluster          Cluster
	Config           cluster.Config
	// Group tracks the goroutines that update the CIB.
	Group *errgroup.Group

	// Warn receives warnings, and Waiting receives progress messages. Start calls both; see selffence.Options.
	Warn, Waiting func(string)

	// Only Run calls the following functions.
	Idle            func() bool // reports whether the node is evacuated
	Withdraw        func()      // releases the virtual IPs of a node that has been told to fence itself
	Depart          func()      // stops the resources and then cluster services, in the background
	WarningsChanged func()      // signals that the result of DeviceWarnings has changed
}

// Service is the self-fencing component of one run of cluster services. Without SBD, it only announces that the node
// has no watchdog. After Start has returned, its methods are safe for concurrent use.
type Service struct {
	opts Options
	// session is nil without SBD. Start or Arm sets it, at most once. It is never cleared.
	session atomic.Pointer[selffence.Session]
	// armed is closed when session has been set.
	armed chan struct{}
	// config is replaced by Configure.
	config atomic.Pointer[cluster.Config]
}

// New returns a Service. It does not access the watchdog.
func New(opts Options) *Service {
	f := &Service{opts: opts, armed: make(chan struct{})}
	f.config.Store(&opts.Config)
	return f
}

// Start arms the watchdog if SBD is in use; see selffence.Start. If it succeeds, the caller must call Run.
func (f *Service) Start(ctx context.Context) error {
	const isLive = false // the node has not joined yet
	return f.start(ctx, isLive)
}

// start starts the session if SBD is in use. isLive is selffence.Options.IsLive.
func (f *Service) start(ctx context.Context, isLive bool) error {
	session, err := selffence.Start(ctx, selffence.Options{
		Root:        f.opts.Root,
		Machine:     f.opts.Machine,
		Node:        f.opts.NodeName,
		IsLive:      isLive,
		Log:         f.opts.FenceLog,
		Warn:        f.opts.Warn,
		Waiting:     f.opts.Waiting,
		BrakedDelay: f.brakedDelay,
	})
	if session == nil { // SBD is not in use, or has failed to start
		return err
	}
	f.session.Store(session)
	close(f.armed)
	return nil
}

// brakedDelay returns how long the node waits after a boot if it has been fenced repeatedly, and otherwise 0.
func (f *Service) brakedDelay(selfFencing time.Duration) time.Duration {
	tolerance := watchdog.WithLocalCorosync(f.opts.Root, fence.Timeouts{}).Tolerance
	return fence.BrakedStartDelay(f.opts.Cluster.Document(), f.opts.NodeID, selfFencing, tolerance, time.Now().Unix())
}

// Run reports this node's state to the self-fencing processes until ctx ends. Without SBD, it first waits for Arm.
func (f *Service) Run(ctx context.Context) error {
	select {
	case <-f.armed:
	case <-ctx.Done():
	}
	if !f.Enabled() {
		return nil
	}
	return f.session.Load().Run(ctx, f)
}

// Enabled reports whether SBD is in use.
func (f *Service) Enabled() bool { return f.session.Load() != nil }

// IsReliedOn reports whether the other nodes may have begun to rely on this node's self-fencing since its last stop.
func (f *Service) IsReliedOn() bool {
	if !f.Enabled() {
		return false
	}
	// Session.HeldLease can lag, so check the current lease too.
	hasHeldLease := f.opts.Cluster.HoldsLease() || f.session.Load().HeldLease()
	return hasHeldLease && fence.ReliesOnSelfFencing(f.opts.Cluster.Document(), time.Now().Unix())
}

// Device returns the path of the watchdog, or "" without SBD.
func (f *Service) Device() string {
	if !f.Enabled() {
		return ""
	}
	return f.session.Load().Device()
}

// LateAction returns how to bring the machine down if it has outlived its watchdog fencing. Without SBD, that is a
// reboot. It reads no file, because a hung disk may be the reason for the fencing.
func (f *Service) LateAction() watchdog.ResetAction {
	if !f.Enabled() {
		return watchdog.ResetAction{}
	}
	return f.session.Load().TimeoutAction().Late()
}

// Observe implements selffence.Node.
func (f *Service) Observe() selffence.Observation {
	cfg := f.config.Load()
	state := f.opts.Cluster.CachedState()
	o := selffence.Observation{Idle: f.opts.Idle(), TwoNode: cfg.TwoNode, Tolerance: state.Tolerance}
	// With two_node, a node holds its lease even alone. Only the peer's grants show that the peer is not fencing it.
	if o.TwoNode && state.Quorate() && len(state.View.Members) > 1 {
		o.PeerSilent, o.PeerOnline = f.opts.Cluster.LastGranted()
	}
	return o
}

// Fenced implements selffence.Node.
func (f *Service) Fenced() { f.opts.Withdraw() }

// Exit implements selffence.Node.
func (f *Service) Exit() { f.opts.Depart() }

// WarningsChanged implements selffence.Node.
func (f *Service) WarningsChanged() { f.opts.WarningsChanged() }

// Configure applies a changed corosync.conf. If two_node has changed, it announces the watchdog again, because peers
// may rely on the watchdog only without two_node.
func (f *Service) Configure(ctx context.Context, cfg cluster.Config) {
	previous := f.config.Swap(&cfg)
	if previous.TwoNode != cfg.TwoNode && f.Enabled() {
		f.Announce(ctx, f.opts.Cluster.Document())
	}
}

// Reset executes a peer's order to fence this node.
func (f *Service) Reset(from uint32) {
	if !f.Enabled() {
		return // this node has not announced a watchdog, so no peer relies on it
	}
	f.session.Load().Order()
	f.opts.FenceLog.Error("received order to self-fence", "node", from)
}

// DeviceWarnings describes the SBD devices that this node cannot use.
func (f *Service) DeviceWarnings() []string {
	if !f.Enabled() {
		return nil
	}
	return f.session.Load().Warnings()
}

// TimeoutWarnings describes SBD and watchdog timeouts that are inconsistent. These warnings apply to all nodes.
func (f *Service) TimeoutWarnings() (list []string) {
	if !f.Enabled() {
		return nil
	}
	session := f.session.Load()
	timeouts := fence.Timeouts{Disk: session.DiskTimeouts()}
	if session.Disks() == 0 {
		timeouts.Watchdog = session.Timeout()
	}
	timeouts = watchdog.WithLocalCorosync(f.opts.Root, timeouts).WithCIB(f.opts.Cluster.Document(), time.Now().Unix())
	for _, warning := range timeouts.Check() {
		list = append(list, warning.Text)
	}
	return list
}

// Announce records in the CIB whether peers may rely on this node's watchdog, and its timeout. It submits the change in
// the background.
func (f *Service) Announce(ctx context.Context, doc *cib.Document) {
	ops := fence.AnnounceWatchdog(doc, f.opts.NodeID, f.opts.NodeName, f.reliableTimeout())
	if ops == nil {
		return
	}
	f.opts.Group.Go(func() error {
		request := txn.Request{Origin: f.opts.NodeName, Client: "pacemaker-fenced", User: "hacluster", Ops: ops}
		if _, err := f.opts.Cluster.Submit(ctx, request); err != nil {
			f.opts.Log.Warn("failed to announce this node's watchdog", "err", err)
		}
		return nil
	})
}

// reliableTimeout returns the watchdog's timeout if this node resets itself whenever it is partitioned. Otherwise it
// returns 0, so that no peer counts the node as reset after a mere wait.
func (f *Service) reliableTimeout() time.Duration {
	session := f.session.Load()
	switch {
	case session == nil:
		return 0
	case f.config.Load().TwoNode: // a partitioned node keeps its lease
		return 0
	case session.Disks() > 0: // a partitioned node keeps running while it can read its disks
		return 0
	}
	hasDevice := session.Device() != conf.NoWatchdog
	if !invariant.Check(hasDevice, "a node without SBD disks announces only a real watchdog") {
		return 0
	}
	return session.Timeout()
}
