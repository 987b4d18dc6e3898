package runner

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/ctxtime"
)

// AddressSupervisor connects the virtual IP watcher to the cluster. While the watcher holds a lock that a withdrawal
// needs, it may call only HoldsLease.
type AddressSupervisor struct {
	// Monitor runs the recurring monitors of a resource now.
	Monitor func(rsc string)
	// Managed returns the subset of resources that the cluster manages on this node. If it is nil, no address is
	// restored.
	Managed func(resources []string) []string
	// HoldsLease reports whether this node's membership lease is valid now. It must not block. It must be set if
	// Managed is.
	HoldsLease func() bool
}

const (
	// checkSpacing is the minimum time between two checks. It limits CPU usage during a burst of netlink events, or if
	// another program keeps removing an address.
	checkSpacing = 100 * time.Millisecond
	// recheckInterval is the time between checks while a fault lasts.
	recheckInterval = 250 * time.Millisecond
	// pollInterval is the time between checks after a failure has been reported, and while netlink events are
	// unavailable.
	pollInterval = time.Second
)

// WatchAddresses follows the kernel's interface and address events until ctx ends. It restores virtual IPs that
// another program has removed, and runs the monitors of those that it cannot restore or whose interface has failed.
func (r *Runner) WatchAddresses(ctx context.Context, s AddressSupervisor) {
	a := r.addresses
	a.supervisor.Store(&s)
	defer a.supervisor.Store(nil)
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { a.network.followNetlink(ctx, a.log, a.wakeWatcher) })
	for {
		var recheck <-chan time.Time
		if delay := a.checkAll(s); delay > 0 {
			recheck = time.After(delay)
		}
		if !ctxtime.Sleep(ctx, checkSpacing) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-a.wake:
		case <-recheck:
		}
	}
}

func (a *addresses) wakeWatcher() {
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// checkAll compares all addresses with the kernel's state. It returns the time after which to check again without an
// event, or 0.
func (a *addresses) checkAll(s AddressSupervisor) (delay time.Duration) {
	if a.failures.check(a.network, a.grace) {
		delay = pollInterval
	}
	for _, h := range a.supervise(slices.Collect(maps.Values(a.all()))) {
		h.mu.Lock()
		tolerated := a.tolerates(h)
		a.unlock(h)
		if tolerated {
			delay = recheckInterval
			continue
		}
		s.Monitor(h.rsc) // repeated until the fault is reported, because a monitor in progress may miss it
		delay = cmp.Or(delay, pollInterval)
	}
	return delay
}

// tolerates reports whether a fault of a started address is still within the grace time. It begins the grace time if
// the fault is new. The caller must hold h.mu.
func (a *addresses) tolerates(h *virtualIP) bool {
	if !h.started || a.supervisor.Load() == nil {
		return false
	}
	if h.faultSince.IsZero() {
		h.faultSince = time.Now()
		a.wakeWatcher()
	}
	return time.Since(h.faultSince) < a.grace
}

// supervise repairs the started addresses in list if that is permitted, and returns those that still have a fault.
func (a *addresses) supervise(list []*virtualIP) (faulty []*virtualIP) {
	s := a.supervisor.Load()
	if s == nil {
		return nil
	}
	var suspects []*virtualIP
	var ids []string
	addrs := a.network.cachedAddrs()
	for _, h := range list {
		h.mu.Lock()
		if h.started && a.needsRepair(h, addrs) {
			suspects, ids = append(suspects, h), append(ids, h.rsc)
		}
		a.unlock(h)
	}
	// Read the CIB after the kernel's state. If an administrator unmanages a resource and then removes its address,
	// this order ensures that the address is not restored.
	var managed []string
	if len(ids) > 0 && s.Managed != nil {
		managed = s.Managed(ids)
	}
	for _, h := range suspects {
		permitted := func() bool { return slices.Contains(managed, h.rsc) && s.HoldsLease() }
		if !a.repair(h, permitted) {
			faulty = append(faulty, h)
		}
	}
	return faulty
}

// needsRepair reports whether repair may have anything to do for a started address. The caller must hold h.mu.
func (a *addresses) needsRepair(h *virtualIP, addrs addrLister) bool {
	s := a.network.inspect(h, h.cfg, addrs)
	return !h.faultSince.IsZero() || s.fault() != nil || a.roles.displacesOwn(s)
}

// repair restores a missing address, moves an address behind the node's own, and announces an address whose interface
// has come back. It returns false if a fault remains that a monitor has to report.
//
// A stop and a withdrawal take h.mu and clear h.started before they remove the address. repair holds h.mu from its
// check of h.started until the address has been added, so it cannot undo either of them.
func (a *addresses) repair(h *virtualIP, permitted func() bool) bool {
	h.mu.Lock()
	defer a.unlock(h)
	if !h.started {
		return true
	}
	s := a.network.inspect(h, h.cfg, a.network.listLinkAddrs)
	fault := s.fault()
	if s.found == nil && !s.unreadable && !permitted() {
		// Clear started so that the address is not restored later, when it may be on another node.
		h.started = false
		return false
	}
	if fault == nil && a.roles.displacesOwn(s) {
		if !a.isOwnLink(h, h.cfg) && permitted() {
			a.yieldToOwn(h, s)
		}
		if h.faultSince.IsZero() { // the address has not been missing, so it needs no announcement
			return true
		}
	}
	// An IPv4 address that is added before the node's own address would be the source of the node's traffic.
	if errors.Is(fault, errMissing) && (!h.site.Secondary || s.hasPrimary(h.cfg.IP)) {
		fault = a.restore(h, s.iface, permitted)
	}
	if fault != nil {
		return false
	}
	h.faultSince = time.Time{}
	if permitted() {
		a.announceLocked(h, s.iface, h.cfg.ARPCount)
	}
	return true
}

// restore adds a missing address again. The caller must hold h.mu.
func (a *addresses) restore(h *virtualIP, iface *placement, permitted func() bool) error {
	cfg := h.cfg
	cfg.NoDAD = true // the start has checked for duplicates, and a second check would take up to two seconds
	if err := a.add(iface, cfg); err != nil {
		return err
	}
	if !permitted() { // the process may have stalled since the previous check
		h.started = false
		return errors.Join(errMissing, a.removeAddress(cfg))
	}
	if count := h.restores.count(time.Now()); count > 0 {
		a.log.Warn("restored virtual IP that another program removed", "rsc", h.rsc, "address", cfg.IP.String(),
			"interface", h.site.NIC, "times", count)
	}
	return nil
}

// repairLog rate-limits the log messages about one kind of repair of an address to one per minute.
type repairLog struct {
	loggedAt time.Time
	unlogged int
}

// count records one repair. If a log message is due, it returns the number of repairs since the last message.
// Otherwise it returns 0.
func (l *repairLog) count(now time.Time) int {
	l.unlogged++
	if now.Sub(l.loggedAt) < time.Minute {
		return 0
	}
	n := l.unlogged
	l.loggedAt, l.unlogged = now, 0
	return n
}
