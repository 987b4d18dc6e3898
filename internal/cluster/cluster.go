package cluster

import (
	"cmp"
	"context"
	"crypto/fips140"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/store"
	"gpcs/internal/cluster/gossip"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/replica"
)

// ErrStopped is returned once Run has returned.
var ErrStopped = errors.New("the cluster is stopped on this node")

// ErrLineage is returned by New if Options.Lineage cannot be parsed.
var ErrLineage = errors.New("the replication metadata stored with the CIB is damaged")

// Cluster runs the cluster protocols on this node. It is safe for concurrent use. Methods that wait for a result
// make progress only while Run is running.
type Cluster struct {
	opt    Options
	self   membership.Peer
	mesh   *link.Mesh
	roster *gossip.Roster
	memory *memory

	inbox *queue.Queue[any]      // input of the loop: link.Event or func()
	apps  *queue.Queue[link.App] // input of Options.Receive
	saves *queue.Queue[any]      // input of the saver: replica.Store, replica.Lost or a completed restoration
	state *watched[State]
	doc   *watched[*cib.Document]
	// withoutDeviceVote is set by the loop. It is not part of state, because no watcher acts on it.
	withoutDeviceVote atomic.Pointer[[]uint32]
	// edits holds what Options.OnEdit was last called for. Only the loop uses it.
	edits editState

	restorations *queue.Queue[restoration] // input of restoreLostEdits

	left      atomic.Bool // true once this node has announced its departure
	leaseFile *leasefile.File
	// rosterChanged is true while a change of the roster waits to be published.
	rosterChanged atomic.Bool

	mu        sync.Mutex                      // guards clients and cancelRun
	clients   map[string][]chan replica.Reply // callers of await, by request id
	cancelRun context.CancelFunc              // makes Run return
	done      chan struct{}                   // closed when Run has returned

	// While Run is running, only the loop may use the following fields, except for device.status.
	config    Config // current configuration; opt.Config is the initial one
	core      *node.Core
	up        map[uint32]membership.Peer // peers that were reported to the core as reachable
	previous  *membership.View           // view that was installed last; becomes the next Installed.Before
	suspicion suspicion
	stated    statedNames
	names     map[uint32]string // name of each configured node; see updateNames
	tolerance time.Duration     // the tolerance in the published state
	leased    bool              // true if the last link.Lease event reported a valid lease
	warnings  map[string]string // warnings for the administrator, keyed by cause; see setWarning
	sender    sender
	decoder   decoder
	device    device
}

// New creates a Cluster and opens the UDP sockets of its links. The caller must then call Run or Close.
func New(opt Options) (*Cluster, error) {
	if err := opt.complete(); err != nil {
		return nil, err
	}
	meta, err := decodeCIBMetadata(opt.Lineage)
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		opt:    opt,
		config: opt.Config,
		inbox:  queue.New[any](),
		apps:   queue.New[link.App](),
		saves:  queue.New[any](),

		restorations: queue.New[restoration](),

		clients:  map[string][]chan replica.Reply{},
		done:     make(chan struct{}),
		up:       map[uint32]membership.Peer{},
		warnings: map[string]string{},
		decoder:  decoder{},
		stated:   statedNames{},
	}
	mem, floor, err := loadMemory(opt.Root, meta.Ballot.Counter, startWriteTimeout(opt.Root))
	if err != nil {
		c.setWarning("memory", memoryWarning(err))
	}
	c.memory, c.self = mem, membership.Peer{ID: opt.Self, Incarnation: mem.Incarnation}
	doc := opt.Document.Copy()
	clearStatus(doc, opt.IsResumed)
	for _, state := range opt.Departed {
		doc.Section("status").AddChild(cib.CopyElement(state))
	}
	for _, e := range opt.Status {
		doc.Section("status").AddChild(e.Copy())
	}
	if c.leaseFile, err = leasefile.Open(c.opt.Machine, opt.Root); err != nil {
		return nil, err
	}
	if c.mesh, err = link.New(c.meshOptions()); err != nil {
		return nil, err
	}
	c.sender.network = c.mesh
	c.core = node.New(node.Config{
		Self: c.self, Nodes: opt.Config.ids(), Quorum: opt.Config.quorum(), Memory: mem.quorum(), Floor: floor, Recent: meta.Recent,
		Timing: opt.Config.timing(), LongestGrant: mem.LongestGrant, Window: opt.Config.windowTicks(), Name: c.name, Unshared: meta.Unshared,
		Features: opt.Features, FileID: opt.Config.fileID(),
		Heartbeats:     &exclusionWatcher{Heartbeats: c.mesh, onExcluded: opt.OnExcluded},
		BallotDeferred: meta.BallotDeferred, Fallback: meta.Fallback, IsUnstored: opt.IsUnstored, InheritedLease: c.inheritLease(),
		IsUnreserved: mem.isUnreserved,
	}, doc, meta.Lineage)
	c.roster = gossip.New(gossip.Options{
		Self: c.self.ID, Nodes: opt.Config.ids(), Network: c.mesh, Log: c.opt.Log,
		Changed: c.onRosterChange,
	})
	c.updateNames(doc)
	c.state, c.doc = newWatched(c.snapshot()), newWatched(doc)
	return c, nil
}

func (c *Cluster) meshOptions() link.Options {
	return link.Options{
		Change: c.opt.Config.linkConfig(c.opt.Key), Self: c.self, Cluster: c.opt.Config.Name, Dial: c.opt.Dial, Log: c.opt.Log, FIPS: fips140.Enabled(),
		Tolerance: c.config.Fenced.Tolerance(), InheritedGrant: cmp.Or(c.memory.LongestGrant, c.config.Token),
		StoreLease: c.storeLease, CorosyncGroups: c.config.CorosyncGroups, Machine: c.opt.Machine,
		Deliver: func(e link.Event) {
			if app, ok := e.(link.App); ok {
				c.apps.Put(app)
				return
			}
			c.releaseIfLeaseLost(e)
			c.inbox.Put(e)
		},
	}
}

// clearStatus removes the status and the DC, which date from before this daemon started. It keeps expiries and the record
// of an unconfirmed change, because they belong to the configuration. It also keeps an unfinished rolling reboot. After a
// start of cluster services it halts that job, because the CIB file may be old or come from a backup. If the node joins a
// running cluster, it gets that cluster's reboot record. A restart of gpcsd, which an update causes, only interrupts a drill.
func clearStatus(doc *cib.Document, isResumed bool) {
	cib.ClearDC(doc)
	drilljob.Interrupt(doc)
	status, job := doc.Section("status"), rebootjob.Read(doc)
	for _, e := range status.ChildElements() {
		if !store.SurvivesRestart(e.Tag) || e.Tag == rebootjob.Tag {
			status.RemoveChild(e)
		}
	}
	if !job.Unfinished() {
		return
	}
	if job.State == rebootjob.Running && !isResumed {
		job.State, job.Error = rebootjob.Halted, "the cluster was restarted from a saved CIB"
	}
	rebootjob.Write(doc, job)
}

// Run runs the cluster protocols until ctx is cancelled or Leave is called. If Leave was not called, the other nodes
// assume that the daemon has exited and may restart.
func (c *Cluster) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.mu.Lock()
	c.cancelRun = cancel
	c.mu.Unlock()
	defer close(c.done)
	g, ctx := errgroup.WithContext(ctx)
	// The node stays a member during its last writes. On a slow disk, they could use up the tolerance of a restart.
	member, endMembership := context.WithCancel(context.WithoutCancel(ctx))
	saver := &saver{c: c, hangTimeout: diskHangTimeout}
	defer func() { saver.collect(); saver.keepUnstored() }() // the loop has ended by then
	saving, endSaving := context.WithCancel(context.WithoutCancel(ctx))
	var writers sync.WaitGroup
	writers.Go(func() { saver.run(saving) })
	writers.Go(func() { c.keepMemoryOnDisk(saving) })
	g.Go(func() error {
		defer endMembership()
		writers.Wait()
		return nil
	})
	g.Go(func() error {
		defer endSaving()
		<-ctx.Done()
		if c.opt.BeforeStop != nil {
			c.opt.BeforeStop()
		}
		return nil
	})
	g.Go(func() error { return c.mesh.Run(member) })
	g.Go(func() error { return c.roster.Run(member) })
	g.Go(func() error { return c.loop(member) })
	g.Go(func() error { return c.deliverAppMessages(ctx) })
	g.Go(func() error { return c.restoreLostEdits(ctx) })
	return g.Wait()
}

// Close releases the sockets of a Cluster whose Run will not be called.
func (c *Cluster) Close() { c.mesh.Close() }

// HandleStream takes ownership of a TLS connection that was accepted on pcsd's port with the protocol link.ALPN.
func (c *Cluster) HandleStream(conn net.Conn) {
	if err := c.mesh.HandleStream(conn); err != nil {
		c.opt.Log.Debug("refused a cluster stream", "err", err)
	}
}

// State returns this node's current cluster state, with up-to-date link status.
func (c *Cluster) State() State {
	s := c.state.get()
	s.Links, s.Jitter = c.mesh.Status(), c.mesh.Jitter()
	s.Device = c.device.status.Load()
	if ids := c.withoutDeviceVote.Load(); ids != nil {
		s.WithoutDeviceVote = *ids
	}
	reports, unchangedFor := c.roster.Unreachable()
	s.setReach(reports, unchangedFor > c.mesh.Interval()+gossipDelay)
	// After a stall, a caller may run before the heartbeat thread has noticed that the lease expired.
	s.Isolated = s.Isolated || s.leased && !c.HoldsLease()
	s.Warnings = slices.Concat(s.Warnings, s.keyWarnings(c.mesh.KeyMismatches()), c.mesh.OwnProblems())
	return s
}

// Watch returns a channel that delivers the current state and then the newest state after each change, and a function
// that cancels the watch. A slow reader skips states. The link status in each state dates from the time of the change.
func (c *Cluster) Watch() (<-chan State, func()) { return c.state.watch() }

// Document returns this node's copy of the CIB. The caller must not modify it.
func (c *Cluster) Document() *cib.Document { return c.doc.get() }

// WatchDocument is like Watch, but for the CIB.
func (c *Cluster) WatchDocument() (<-chan *cib.Document, func()) { return c.doc.watch() }

// Leave announces a clean departure, so that the other nodes need not wait for a timeout, and makes Run return. It
// waits until the other members have noticed. It gives up after two tolerances, because they may be unable to form a view.
func (c *Cluster) Leave(ctx context.Context) error {
	noticed, cancelWait := context.WithTimeout(ctx, 2*c.mesh.Tolerance())
	defer cancelWait()
	ctx, cancel := context.WithTimeout(ctx, 2*c.mesh.Tolerance()+stopTimeout)
	defer cancel()
	err := c.inLoop(ctx, func() error {
		c.surrenderLease()
		c.applyEffects(c.core.StepView(membership.Leave{}, time.Now()))
		c.leaveDevice()
		c.memory.leave()
		_ = os.Remove(c.corosyncNodesFile())
		return nil
	})
	if errors.Is(err, ErrStopped) {
		return nil
	}
	if err != nil {
		return err
	}
	c.roster.Leave(100 * time.Millisecond)
	c.awaitDeparture(noticed)
	c.mesh.Flush(500 * time.Millisecond)
	c.mu.Lock()
	c.cancelRun()
	c.mu.Unlock()
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stopTimeout limits the wait for Run to return after a departure. On a hung disk, Run has to abandon its writes.
const stopTimeout = 3 * diskHangTimeout

// awaitDeparture waits until node.Core.Departed is true or ctx ends.
func (c *Cluster) awaitDeparture(ctx context.Context) {
	errPending := errors.New("departure is pending")
	for c.inLoop(ctx, func() error {
		if c.core.Departed() {
			return nil
		}
		return errPending
	}) == errPending {
		time.Sleep(10 * time.Millisecond)
	}
}
