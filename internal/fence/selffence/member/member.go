// Package member connects the cluster services of a member to the self-fencing processes of package selffence. It
// reports the node's quorum to the processes, and announces the watchdog timeout to the other nodes.
package member

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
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
	opts    Options
	session atomic.Pointer[selffence.Session] // set by Start or Arm; nil without SBD
	armed   chan struct{}                     // closed when session is set
	config  atomic.Pointer[cluster.Config]
}

// New returns a Service. It does not access the watchdog.
func New(opts Options) *Service {
	f := &Service{opts: opts, armed: make(chan struct{})}
	f.config.Store(&opts.Config)
	return f
}

// Start arms the watchdog if SBD is in use; see selffence.Start. If it succeeds, the caller must call Run.
func (f *Service) Start(ctx context.Context) error { return f.start(ctx, false) }

func (f *Service) start(ctx context.Context, isLive bool) error {
	o := f.opts
	session, err := selffence.Start(ctx, selffence.Options{Root: o.Root, Machine: o.Machine, Node: o.NodeName, Log: o.FenceLog,
		Warn: o.Warn, Waiting: o.Waiting, IsLive: isLive,
		BrakedDelay: func(selfFencing time.Duration) time.Duration {
			tolerance := watchdog.WithLocalCorosync(o.Root, fence.Timeouts{}).Tolerance
			return fence.BrakedStartDelay(o.Cluster.Document(), o.NodeID, selfFencing, tolerance, time.Now().Unix())
		}})
	if session == nil {
		return err
	}
	f.session.Store(session)
	close(f.armed)
	return nil
}

// Run reports this node's state to the self-fencing processes until ctx ends.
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
	return f.Enabled() && (f.opts.Cluster.HoldsLease() || f.session.Load().HeldLease()) &&
		fence.ReliesOnSelfFencing(f.opts.Cluster.Document(), time.Now().Unix())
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
	cfg, s := f.config.Load(), f.opts.Cluster.CachedState()
	o := selffence.Observation{Idle: f.opts.Idle(), TwoNode: cfg.TwoNode, Tolerance: s.Tolerance}
	if o.TwoNode && s.Quorate() && len(s.View.Members) > 1 {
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
	if f.config.Swap(&cfg).TwoNode != cfg.TwoNode && f.Enabled() {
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
	t := fence.Timeouts{Disk: f.session.Load().DiskTimeouts()}
	if f.session.Load().Disks() == 0 {
		t.Watchdog = f.session.Load().Timeout()
	}
	for _, warning := range watchdog.WithLocalCorosync(f.opts.Root, t).WithCIB(f.opts.Cluster.Document(), time.Now().Unix()).Check() {
		list = append(list, warning.Text)
	}
	return list
}

// Announce records this node's watchdog timeout in the CIB. With two_node or with SBD disks, a partitioned node may
// keep running instead of resetting itself. Peers must then not rely on its watchdog, so no timeout is recorded.
func (f *Service) Announce(ctx context.Context, doc *cib.Document) {
	var timeout time.Duration
	if f.Enabled() && !f.config.Load().TwoNode && f.session.Load().Disks() == 0 {
		timeout = f.session.Load().Timeout()
	}
	ops := fence.AnnounceWatchdog(doc, f.opts.NodeID, f.opts.NodeName, timeout)
	if ops == nil {
		return
	}
	f.opts.Group.Go(func() error {
		if _, err := f.opts.Cluster.Submit(ctx, txn.Request{Origin: f.opts.NodeName, Client: "pacemaker-fenced", User: "hacluster", Ops: ops}); err != nil {
			f.opts.Log.Warn("failed to announce this node's watchdog", "err", err)
		}
		return nil
	})
}
