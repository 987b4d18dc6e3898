// Package healthd serves a node's health endpoints for load balancers. Package health makes the decisions.
package healthd

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/health"
	"gpcs/internal/engine/health/currentdata"
	"gpcs/internal/engine/lrm"
)

// KindDrain is the type of the message from the DC that carries a health.DrainOrder.
const KindDrain = "drain"

// retryInterval is the time between two attempts to open a port.
const retryInterval = time.Second

// settleTimeout limits one wait for the DC, so that Confirm notices a new term or new endpoints in a busy cluster.
const settleTimeout = 2 * time.Second

// confirmInterval is the pause between two attempts to confirm primitives.
const confirmInterval = 100 * time.Millisecond

// Cluster is the part of cluster.Cluster that a Service uses.
type Cluster interface {
	CachedState() cluster.State
	Watch() (<-chan cluster.State, func())
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	HoldsLease() bool
}

// Options configures a Service.
type Options struct {
	Log      *slog.Logger
	Machine  machine.Machine
	NodeID   string
	NodeName string
	Cluster  Cluster
	// View converts a cluster state to the controller's view.
	View func(cluster.State) controller.View
	// NeedsLease reports whether this node gives up its resources when its lease ends. It must not block.
	NeedsLease func() bool
	// Record is the operation record that an earlier daemon saved.
	Record []lrm.Entry
	// Resumed is true if that daemon exited while cluster services were running.
	Resumed bool
	// WaitSettled waits until the DC has nothing left to do for at least one of the primitives, and returns those.
	WaitSettled func(ctx context.Context, primitives []string) ([]string, error)
	// SetWarnings replaces the warnings about ports that cannot be opened. It must not block.
	SetWarnings func([]string)
	// DrainsChanged is called when the result of Draining may have changed. It must not block, and may be nil.
	DrainsChanged func()
}

// Service follows this node's operations, and responds to load balancers. Its methods are safe for concurrent use, and
// only Run and Confirm block.
type Service struct {
	opts       Options
	configured chan struct{} // wakes Confirm when the endpoints may have changed

	mu        sync.Mutex // guards the following fields; never held during I/O
	state     health.State
	endpoints map[string]health.Endpoint // by resource ID
	databases currentdata.Databases
}

// New returns a Service. The caller must run Run and Confirm.
func New(opts Options) *Service {
	s := &Service{opts: opts, configured: make(chan struct{}, 1)}
	s.state.Restore(opts.Record)
	if opts.Resumed && opts.Cluster.HoldsLease() {
		s.state.Resume(termOf(opts.Cluster.CachedState()))
	}
	return s
}

func termOf(state cluster.State) int { return state.Isolations + 1 }

// Begin records an operation that is about to be queued on this node or on one of its remote nodes.
func (s *Service) Begin(op ophistory.Op) {
	term := termOf(s.opts.Cluster.CachedState())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state.Begin(op, term)
}

// Finish records the result of an operation. Call it before the result is sent to the cluster.
func (s *Service) Finish(r ophistory.Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state.Finish(r)
}

// SetDrains applies an order from the DC.
func (s *Service) SetDrains(order health.DrainOrder) {
	s.mu.Lock()
	s.state.SetDrains(order)
	if s.mu.Unlock(); s.opts.DrainsChanged != nil {
		s.opts.DrainsChanged()
	}
}

// Draining returns the resources whose endpoints fail on this node because their stop or demotion is about to begin.
func (s *Service) Draining() (ids []string) {
	view := s.opts.Cluster.CachedState().View
	s.mu.Lock()
	defer s.mu.Unlock()
	if view != nil {
		for _, d := range s.state.Drains(view.Ballot.Counter) {
			ids = append(ids, d.Resource)
		}
	}
	return slices.Compact(ids)
}

// HandleDrain handles a KindDrain message.
func (s *Service) HandleDrain(from uint32, payload []byte) {
	var order health.DrainOrder
	if err := json.Unmarshal(payload, &order); err != nil {
		s.opts.Log.Error("invalid drain order from the DC", "node", from, "err", err)
		return
	}
	s.SetDrains(order)
}

// check returns the verdict for a probe that has arrived on a port. It compares the lease with the clock at each call,
// so that a node that resumes after a pause does not depend on any event.
func (s *Service) check(port int, probe health.Probe) health.Verdict {
	var nodeState *cib.Element
	if probe.NeedsCurrentData {
		if doc := s.opts.Cluster.Document(); doc != nil {
			nodeState = cib.NodeState(doc, s.opts.NodeID)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e, found := s.endpoints[probe.Resource]
	if !found || e.Port != port || probe.NeedsCurrentData && !s.databases.HasCurrentData(e, nodeState) {
		return health.Down
	}
	m := health.Membership{NeedsLease: s.opts.NeedsLease(), HoldsLease: s.opts.Cluster.HoldsLease()}
	state := s.opts.Cluster.CachedState()
	m.Term, m.HoldsLease = termOf(state), m.HoldsLease && !state.Isolated
	if state.View != nil {
		m.View = state.View.Ballot.Counter
	}
	return s.state.Check(e, probe.Role, m)
}

// Run opens and closes the ports as the configuration changes, and serves requests until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	docs, stop := s.opts.Cluster.WatchDocument()
	defer stop()
	listener := newPortSet(machine.Or(s.opts.Machine), s.opts.Log)
	defer s.serveHTTP(listener)()
	var known *cib.Version
	var wanted map[int]string
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-retry:
		case doc := <-docs:
			if doc == nil {
				continue
			}
			v := doc.Version()
			if known != nil && v.AdminEpoch == known.AdminEpoch && v.Epoch == known.Epoch {
				continue
			}
			known, wanted = &v, s.configure(doc)
		}
		warnings := listener.update(wanted)
		s.opts.SetWarnings(warnings)
		if retry = nil; len(warnings) > 0 {
			retry = time.After(retryInterval)
		}
	}
}

// configure reads the endpoints from a CIB. It returns the ports to open, each with the ID of its first resource.
func (s *Service) configure(doc *cib.Document) map[int]string {
	endpoints, ports := map[string]health.Endpoint{}, map[int]string{}
	var databases currentdata.Databases
	if health.Mentions(doc, option.HealthPort) {
		c, err := model.UnpackConfiguration(doc, time.Now().Unix())
		if err != nil {
			s.opts.Log.Error("failed to read the health endpoints from the configuration", "err", err)
			c = &model.Cluster{}
		}
		databases = currentdata.ReadDatabases(c, s.opts.NodeName)
		for _, e := range health.Endpoints(c) {
			if endpoints[e.Resource] = e; ports[e.Port] == "" {
				ports[e.Port] = e.Resource
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endpoints, s.databases = endpoints, databases
	select {
	case s.configured <- struct{}{}:
	default:
	}
	return ports
}

// Confirm waits for the primitives of the endpoints to settle after this node has acquired a lease; see
// health.State.Confirm. It runs until ctx ends, and contacts the DC only if a resource has an endpoint.
func (s *Service) Confirm(ctx context.Context) error {
	states, stop := s.opts.Cluster.Watch()
	defer stop()
	for {
		var recheck <-chan time.Time
		state := s.opts.Cluster.CachedState()
		if primitives := s.unconfirmed(termOf(state)); len(primitives) > 0 {
			if s.hasJoined(state) {
				s.confirmSettled(ctx, termOf(state), primitives)
			}
			recheck = time.After(confirmInterval)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-states:
		case <-s.configured:
		case <-recheck:
		}
	}
}

// confirmSettled confirms the primitives that settle first, unless settleTimeout expires.
func (s *Service) confirmSettled(ctx context.Context, term int, primitives []string) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	if settled, err := s.opts.WaitSettled(ctx, primitives); err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.state.Confirm(term, settled)
	}
}

// unconfirmed returns the sorted IDs of the endpoints' primitives that are not confirmed in a term.
func (s *Service) unconfirmed(term int) (primitives []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.endpoints {
		for _, part := range e.Parts() {
			if !s.state.Confirmed(term, part.Primitive) {
				primitives = append(primitives, part.Primitive)
			}
		}
	}
	slices.Sort(primitives)
	return slices.Compact(primitives)
}

// hasJoined reports whether this node holds a lease and the DC has recorded its membership. Before that, an idle DC may
// not know about this node's resources.
func (s *Service) hasJoined(state cluster.State) bool {
	recorded := cib.NodeState(s.opts.Cluster.Document(), s.opts.NodeID)
	return state.Quorate() && s.opts.Cluster.HoldsLease() && recorded != nil &&
		cib.Incarnation(recorded) == s.opts.View(state).MembershipID()
}
