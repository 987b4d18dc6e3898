package runner

import (
	"slices"

	"gpcs/internal/engine/lrm"
)

// A node can promise its peers that it releases some resources at the end of its lease. The peers then start them without
// waiting for its fencing. The runner keeps this invariant:
//
//	While a promised resource may be active, ReleaseOptions.SetMustRelease has last been called with true.
//
// The watchdog process resets a node that stays in that state without a lease. That covers every release that fails or is
// late, so a promise also holds for a resource that has since become unkillable. See "Releasing resources at the end of the
// lease" in fence/DESIGN.md.

// ReleaseOptions configures the release of resources. No function may block.
type ReleaseOptions struct {
	// HoldsLease reports whether the node's lease is valid now.
	HoldsLease func() bool
	// SetMustRelease receives whether a promised resource may be active.
	SetMustRelease func(bool)
	// Released receives the resources that Release has ended. The runner refuses their actions until each has been stopped.
	Released func([]lrm.KilledResource)

	// Record is the operation record that an earlier daemon has left, and Promised lists the primitives of its promise.
	Record   []lrm.Entry
	Promised []string
}

// EnableRelease makes the runner track the active resources. It must be called before the first action, and before any of
// the other methods in this file.
func (r *Runner) EnableRelease(opts ReleaseOptions) {
	s := &r.holdings
	s.opts, s.changed = &opts, make(chan struct{}, 1)
	inherited := map[string]*holding{}
	for _, e := range opts.Record {
		if e.MayBeActive() {
			inherited[e.Rsc.ID] = r.inheritHolding(e)
		}
	}
	s.update(func() {
		s.byRsc = inherited
		s.setPromisedLocked(opts.Promised)
	})
}

// inheritHolding returns the holding of a resource that an earlier daemon has started or found.
func (r *Runner) inheritHolding(e lrm.Entry) *holding {
	req := Request{Rsc: e.Rsc, Attrs: e.Attrs}
	if !e.Active && e.InFlight != nil {
		req.Attrs = e.InFlight.Op.Attrs
	}
	return &holding{
		rsc:        e.Rsc,
		attrs:      req.Attrs,
		service:    r.findService(req, ""), // the first monitor finds the cgroup of a systemd unit
		isStandby:  isPostgreSQL(e.Rsc) && e.IsUnpromoted(),
		isChanging: e.InFlight != nil,
	}
}

// Promise replaces the set of primitives that Release ends. It changes nothing and returns false if the node has no lease,
// because the release for the end of that lease may already have run.
func (r *Runner) Promise(primitives []string) (isAccepted bool) {
	s := &r.holdings
	s.update(func() {
		isAccepted = s.opts.HoldsLease()
		if isAccepted {
			s.setPromisedLocked(primitives)
		}
	})
	return isAccepted
}

// Unkillable returns the active primitives that Release could not end, sorted.
func (r *Runner) Unkillable() (primitives []string) {
	s := &r.holdings
	s.mu.Lock()
	for _, h := range s.byRsc {
		if !h.isKillable && !h.isHarmless() {
			primitives = append(primitives, primitiveOf(h.rsc.ID))
		}
	}
	s.mu.Unlock()
	slices.Sort(primitives)
	return slices.Compact(primitives)
}

// HoldingsChanged returns a channel that receives a value when the result of Unkillable may have changed.
func (r *Runner) HoldingsChanged() <-chan struct{} { return r.holdings.changed }

// Release ends the promised resources, except for PostgreSQL standbys. It sends SIGKILL to their processes, including running
// agents, and then removes their virtual IPs. It waits neither for an exit nor for another goroutine, so the heartbeat thread
// can call it. It returns the resources that it could not kill.
func (r *Runner) Release() (unkilled []string) {
	s := &r.holdings
	s.mu.Lock()
	hasPromise := len(s.promised) > 0
	s.mu.Unlock()
	if !hasPromise {
		return nil
	}
	// The epoch advances first. An activation that begins later is refused, and an earlier one has a holding.
	r.addresses.advanceEpoch()
	var released []lrm.KilledResource
	var virtualIPs []*holding
	for _, h := range s.claim() {
		released = append(released, lrm.KilledResource{ID: h.rsc.ID, Attrs: h.attrs})
		switch isKilled := r.killService(s.copyOf(h)); {
		case !isKilled:
			unkilled = append(unkilled, h.rsc.ID)
		case hasBuiltin(h.rsc):
			virtualIPs = append(virtualIPs, h)
		default:
			s.clearObstacle(h)
		}
	}
	for _, h := range virtualIPs {
		r.addresses.release(h.rsc.ID, func() { s.clearObstacle(h) })
	}
	if len(released) == 0 {
		return nil
	}
	for _, rsc := range released {
		if r.crashes != nil { // the kill is not a crash
			r.crashes.Forget(rsc.ID)
		}
	}
	s.opts.Released(released)
	return unkilled
}
