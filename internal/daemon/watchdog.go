package daemon

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/node"
	"gpcs/internal/fence"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/fence/watchdog"
)

// selfFencing connects the cluster services to the self-fencing processes.
// Without SBD it is nil, and its methods do nothing.
type selfFencing struct {
	*selffence.Session
	log     *slog.Logger
	root    paths.Root
	cluster *cluster.Cluster
	config  atomic.Pointer[cluster.Config]

	idle                            func() bool // reports whether the node is evacuated
	withdraw, depart, warningsDirty func()
}

func newSelfFencing(ctx context.Context, i *instance, cfg cluster.Config) (*selfFencing, error) {
	session, err := selffence.Start(ctx, selffence.Options{Root: i.root, Node: i.name, Log: i.fenceLog(), Warn: i.warn, Waiting: i.reportStartWait})
	if session == nil {
		return nil, err
	}
	f := &selfFencing{Session: session, root: i.root, log: i.fenceLog(), cluster: i.cluster,
		idle: func() bool { return i.evacuator.Evacuated() }, withdraw: func() { i.executor.Withdraw() }, depart: i.depart, warningsDirty: i.warnings.Refresh}
	f.config.Store(&cfg)
	return f, nil
}

func (f *selfFencing) run(ctx context.Context) error {
	if f == nil {
		return nil
	}
	return f.Run(ctx, f)
}

// Observe implements selffence.Node.
func (f *selfFencing) Observe() selffence.Observation {
	cfg, s := f.config.Load(), f.cluster.CachedState()
	o := selffence.Observation{Idle: f.idle(), TwoNode: cfg.TwoNode, Token: cfg.Token}
	if !s.Quorate() {
		return o
	}
	o.PeerOnline, o.Silence = len(s.View.Members) > 1, cfg.SilenceTimeout
	if s.View.Level < node.LeaseLevel { // the DC of an older release waits only for the token timeout
		o.Silence = cfg.Token
	}
	return o
}

// Fenced implements selffence.Node.
func (f *selfFencing) Fenced() { f.withdraw() }

// Exit implements selffence.Node.
func (f *selfFencing) Exit() { f.depart() }

// WarningsChanged implements selffence.Node.
func (f *selfFencing) WarningsChanged() { f.warningsDirty() }

// depart stops this node's resources and then leaves the cluster.
func (d *Daemon) depart() {
	d.work.Go(func() {
		if err := d.stopServices(d.ctx, api.ClusterCommand{}); err != nil {
			d.log.Error("failed to stop cluster services", "err", err)
		}
	})
}

// configure applies a changed corosync.conf. If two_node has changed, it announces the watchdog again, because peers
// may rely on the watchdog only without two_node.
func (f *selfFencing) configure(ctx context.Context, i *instance, cfg cluster.Config) {
	if f != nil && f.config.Swap(&cfg).TwoNode != cfg.TwoNode {
		f.announce(ctx, i, f.cluster.Document())
	}
}

// reset executes a peer's order to fence this node.
func (f *selfFencing) reset(from uint32) {
	if f == nil {
		return // this node has not announced a watchdog, so no peer relies on it
	}
	f.Order()
	f.log.Error("received order to self-fence", "node", from)
}

// deviceWarnings describes the SBD devices that this node cannot use.
func (f *selfFencing) deviceWarnings() []string {
	if f == nil {
		return nil
	}
	return f.Warnings()
}

// timeoutWarnings describes SBD and watchdog timeouts that are inconsistent. These warnings apply to all nodes.
func (f *selfFencing) timeoutWarnings() (list []string) {
	if f == nil {
		return nil
	}
	t := fence.Timeouts{Disk: f.DiskTimeouts()}
	if f.Disks() == 0 {
		t.Watchdog = f.Timeout()
	}
	for _, warning := range watchdog.WithLocalCorosync(f.root, t).WithCIB(f.cluster.Document(), time.Now().Unix()).Check() {
		list = append(list, warning.Text)
	}
	return list
}

// announce records this node's watchdog timeout in the CIB. With two_node or with SBD disks, a partitioned node may
// keep running instead of resetting itself. Peers must then not rely on its watchdog, so no timeout is recorded.
func (f *selfFencing) announce(ctx context.Context, i *instance, doc *cib.Document) {
	var timeout time.Duration
	if f != nil && !f.config.Load().TwoNode && f.Disks() == 0 {
		timeout = f.Timeout()
	}
	ops := fence.AnnounceWatchdog(doc, i.node().ID, i.name, timeout)
	if ops == nil {
		return
	}
	i.group.Go(func() error {
		if _, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "pacemaker-fenced", User: "hacluster", Ops: ops}); err != nil {
			i.log.Warn("failed to announce this node's watchdog", "err", err)
		}
		return nil
	})
}
