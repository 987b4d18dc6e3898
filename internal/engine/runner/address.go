package runner

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// addresses runs the built-in IPaddr2. It tracks which virtual IPs are up on this node, so that they can be
// withdrawn at once and restored if another program removes them.
type addresses struct {
	log      *slog.Logger
	network  network
	node     string // this node's name
	dir      string // directory of the state files for the next daemon
	state    string // the agents' run state directory
	announce *announcer
	// connections is nil on a remote node.
	connections ConnectionEnder
	// grace is how long an address or its interface may be down before monitors report a failure. It is also how long
	// an interface must stay up before it is considered recovered.
	grace time.Duration

	mu        sync.Mutex
	epoch     int64                 // number of withdrawals so far
	byRsc     map[string]*virtualIP // keyed by resource ID
	withdrawn []string              // resources whose address was withdrawn, until withdraw returns them

	unmanaged  atomic.Pointer[map[string]bool]   // IDs of unmanaged resources; nil if there are none
	supervisor atomic.Pointer[AddressSupervisor] // nil unless WatchAddresses is running
	linkOwner  atomic.Pointer[LinkOwner]         // nil before ProtectLinks
	wake       chan struct{}                     // makes the watcher check all addresses
	failures   linkFailures
	roles      addressRoles

	deleteMu sync.Mutex   // see deleteAlone
	releases atomic.Int32 // calls of releaseNow in progress
}

// virtualIP is the state of one resource's address. mu is held while the address or a field changes. Release it with
// addresses.unlock.
type virtualIP struct {
	rsc string
	// withdrawRequested is set by releaseNow, which cannot wait for mu. The goroutine that releases mu next clears it
	// and removes the address.
	withdrawRequested atomic.Bool

	mu sync.Mutex
	// up is true from the time at which the address was added or found, or the installed agent began to add it, until
	// it has been removed by a stop or a withdrawal. cfg and site are valid while up is true.
	up   bool
	cfg  builtin.Address
	site site
	// started is true while the latest result for the resource says that it is running here. A successful start or
	// monitor sets it. Every other result clears it, as does the beginning of a stop or a withdrawal, because the
	// cluster may then start the resource elsewhere. The address is restored only while started is true.
	started bool
	// removing is true from the beginning of a removal until it has succeeded or the resource is started again. It
	// keeps a monitor from setting started after a failed stop.
	removing bool
	// interruptStart kills the installed agent. It is set while that agent starts the address. A withdrawal calls and
	// clears it.
	interruptStart func()
	// faultSince is when the address was first found missing or its interface down, or zero.
	faultSince time.Time
	restores   repairLog
	yields     repairLog
	// announced is the last announcement, which may still be in progress.
	announced *announcement
}

const (
	// faultGrace is the default of addresses.grace. It is long enough to cover the reconfiguration of an interface or
	// the failover of a bond.
	faultGrace = 2 * time.Second
	// negotiationTimeout is how long a start waits for the carrier of an interface that it has just brought up.
	negotiationTimeout = 10 * time.Second
)

func newAddresses(n network, dir, state string, log *slog.Logger) *addresses {
	a := &addresses{log: log, network: n, dir: dir, state: state, announce: newAnnouncer(log), grace: faultGrace,
		byRsc: map[string]*virtualIP{}, wake: make(chan struct{}, 1)}
	a.loadRecords()
	return a
}

func (a *addresses) entry(rsc string) *virtualIP {
	a.mu.Lock()
	defer a.mu.Unlock()
	h := a.byRsc[rsc]
	if h == nil {
		h = &virtualIP{rsc: rsc}
		a.byRsc[rsc] = h
	}
	return h
}

func (a *addresses) all() map[string]*virtualIP {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.byRsc)
}

// run executes an action of the built-in ocf:heartbeat:IPaddr2. parseErr is the error from builtin.ParseAddress.
func (a *addresses) run(ctx context.Context, req Request, cfg builtin.Address, parseErr error) ophistory.Outcome {
	ctx, cancel := context.WithTimeout(ctx, req.Timeout)
	defer cancel()
	h := a.entry(req.Rsc.ID)
	switch req.Action {
	case ophistory.Stop:
		return a.stop(ctx, req, h, cfg)
	case "meta-data":
		return ophistory.Outcome{Stdout: builtin.IPaddr2Metadata}
	case ophistory.Start, ophistory.Monitor, "status", "validate-all":
	default:
		return unimplemented(req.Action)
	}
	if parseErr != nil {
		a.stopRestoring(h)
		if req.isProbe() {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
		return ophistory.Outcome{RC: ophistory.RCConfigured, Reason: parseErr.Error()}
	}
	switch req.Action {
	case ophistory.Start:
		return a.start(ctx, req, h, cfg)
	case "validate-all":
		return ophistory.Outcome{}
	}
	return a.monitor(req, h, cfg)
}

func failed(format string, args ...any) ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCError, Reason: fmt.Sprintf(format, args...)}
}

// stopRestoring prevents the watcher from restoring an address. It does not change the address itself.
func (a *addresses) stopRestoring(h *virtualIP) {
	h.mu.Lock()
	defer a.unlock(h)
	h.started = false
}

// errWithdrawn means that the addresses were withdrawn after the start was requested.
var errWithdrawn = errors.New(staleStartReason)

func (a *addresses) start(ctx context.Context, req Request, h *virtualIP, cfg builtin.Address) ophistory.Outcome {
	a.stopRestoring(h)
	a.forgetLinkFailure(req.Rsc.ID)
	if node := a.ownerOf(cfg); node != "" && node != a.node {
		return failed("%s is the address of node %s on a cluster link. Give the resource an unused address", cfg.IP, node)
	}
	iface, err := a.network.prepare(ctx, cfg, min(negotiationTimeout, req.Timeout/2))
	if err == nil {
		err = a.bringUp(req, h, iface, cfg)
	}
	if err == nil && cfg.IPv6() {
		if err = iface.awaitUsable(ctx, cfg); err != nil {
			h.mu.Lock()
			err = errors.Join(err, a.removeLocked(h, cfg))
			a.unlock(h)
		}
	}
	if errors.Is(err, errWithdrawn) {
		return ophistory.NotStarted(staleStartReason)
	}
	if err != nil {
		a.recordLinkFailure(req, cfg, err)
		out := failed("%v", err)
		if errors.Is(err, errLinkDown) {
			out.Status = cib.ExecErrorHard // not retried on this node, even with start-failure-is-fatal=false
		}
		return out
	}
	h.mu.Lock()
	a.markStarted(h)
	sending := a.announceLocked(h, iface, cfg.ARPCount)
	ownsConnections := a.ownsConnections(h, cfg)
	a.unlock(h)
	if ownsConnections {
		a.connections.Started(h.rsc, cfg.IP)
	}
	if sending != nil && cfg.Foreground {
		sending.wait(ctx)
	}
	return ophistory.Outcome{}
}

// prepare finds the interface, brings it up and checks that it can serve the address. It may wait, so it runs without
// the lock that a withdrawal needs.
func (n network) prepare(ctx context.Context, cfg builtin.Address, carrierTimeout time.Duration) (*placement, error) {
	iface, err := n.locate(cfg)
	if err != nil {
		return nil, err
	}
	if err := iface.activate(ctx, cfg, carrierTimeout); err != nil {
		return nil, err
	}
	if !cfg.Detect {
		return iface, nil
	}
	if found, err := iface.find(cfg); err != nil || found != nil {
		return iface, err
	}
	return iface, iface.detectConflict(ctx, cfg)
}

// bringUp adds the address to its interface, unless it is already present.
func (a *addresses) bringUp(req Request, h *virtualIP, iface *placement, cfg builtin.Address) error {
	h.mu.Lock()
	defer a.unlock(h)
	if req.Epoch < a.currentEpoch() {
		return errWithdrawn
	}
	found, err := iface.find(cfg)
	if err != nil {
		return err
	}
	if found == nil {
		a.roles.virtual.Store(h.rsc, cfg.IP) // no check may take it for one of the node's own; a stop clears it
		if err := a.add(iface, cfg); err != nil {
			return err
		}
	} else if err := iface.checkLabel(found, cfg); err != nil {
		return err
	}
	h.removing = false
	addrs, _ := a.network.listAddrs(iface.link, family(cfg)) // if it has vanished again, the watcher detects that
	a.markUp(req, h, cfg, a.siteAmong(iface, cfg, addrs))
	return nil
}

// add adds the address together with its LVS settings.
func (a *addresses) add(iface *placement, cfg builtin.Address) error {
	if cfg.LVS {
		if err := a.hideLoopback(cfg); err != nil {
			return err
		}
	}
	if err := a.network.addAddressLabel(cfg); err != nil {
		a.log.Warn("failed to add IPv6 address label; the virtual IP may be used as a source address",
			"address", cfg.IP.String(), "err", err)
	}
	cfg.NoPrefixRoute = cfg.NoPrefixRoute || a.roles.isInsideOwnNetwork(iface, cfg)
	return iface.add(cfg)
}

// markStarted records a successful start or monitor. The caller must hold h.mu.
func (a *addresses) markStarted(h *virtualIP) {
	if h.up && !h.removing && !h.started {
		h.started, h.faultSince = true, time.Time{}
		a.wakeWatcher()
	}
}

// removeLocked removes the address, unless a cluster link uses it. It succeeds if the address is absent.
// The caller must hold h.mu.
func (a *addresses) removeLocked(h *virtualIP, cfg builtin.Address) error {
	h.started, h.removing = false, true
	if h.announced != nil {
		h.announced.stop()
		h.announced = nil
	}
	if h.up {
		cfg = h.cfg // the configuration may have changed since the start
		if cfg.NIC == "" && h.site.NIC == "lo" {
			cfg.NIC = "lo" // removeAddress skips the loopback interface unless it is named
		}
	}
	if a.isOwnLink(h, cfg) {
		a.log.Warn("kept a virtual IP, because a cluster link uses the address", "rsc", h.rsc, "address", cfg.IP.String())
	} else if err := inNetworkNamespace(cfg.Namespace, func() error { return a.remove(cfg) }); err != nil {
		return err
	}
	h.removing = false
	a.markDown(h)
	return nil
}

// remove deletes the address and its IPv6 address label, and restores the LVS loopback address.
func (a *addresses) remove(cfg builtin.Address) error {
	if cfg.IP.IsValid() {
		if err := a.removeAddress(cfg); err != nil {
			return err
		}
		a.network.removeAddressLabel(cfg)
	}
	if cfg.LVS {
		return a.restoreLoopback(cfg)
	}
	return nil
}

func (a *addresses) stop(ctx context.Context, req Request, h *virtualIP, cfg builtin.Address) ophistory.Outcome {
	removed := a.endConnections(ctx, req, h)
	h.mu.Lock()
	err := a.removeLocked(h, cfg)
	a.unlock(h)
	if err != nil {
		return failed("%v", err)
	}
	removed()
	return ophistory.Outcome{}
}

// monitor checks the address and its interface. A probe reports only whether the address is present.
func (a *addresses) monitor(req Request, h *virtualIP, cfg builtin.Address) ophistory.Outcome {
	if !req.isProbe() {
		a.supervise([]*virtualIP{h})
	}
	h.mu.Lock()
	defer a.unlock(h)
	s := a.network.inspect(h, cfg, a.network.listLinkAddrs)
	fault := s.fault()
	if s.found != nil {
		a.markUp(req, h, cfg, a.siteAmong(s.iface, cfg, s.addrs))
	}
	switch {
	case fault == nil, req.isProbe() && s.found != nil:
		a.markStarted(h)
		if !req.isProbe() {
			_ = a.network.addAddressLabel(cfg) // Pacemaker may have started the address. A start logs the error
		}
		if !req.isProbe() && cfg.ARPRefresh > 0 {
			a.announceLocked(h, s.iface, cfg.ARPRefresh)
		}
		return ophistory.Outcome{}
	case !req.isProbe() && h.cfg == cfg && a.tolerates(h):
		return ophistory.Outcome{}
	}
	h.started = false
	switch {
	case errors.Is(fault, errMissing), req.isProbe() && !s.unreadable:
		return ophistory.Outcome{RC: ophistory.RCNotRunning}
	case !h.up && s.found == nil && s.iface != nil && !s.unreadable:
		return ophistory.Outcome{RC: ophistory.RCNotRunning} // stopped or withdrawn, so the carrier does not matter
	}
	a.recordLinkFailure(req, cfg, fault)
	return failed("%v", fault)
}

// announceLocked announces the address once now, and count-1 times in the background. The caller must hold h.mu.
func (a *addresses) announceLocked(h *virtualIP, iface *placement, count int) *announcement {
	if !h.up || iface.loopback() {
		return nil
	}
	if h.announced != nil {
		h.announced.stop()
	}
	h.announced = a.announce.begin(iface, h.cfg, count)
	return h.announced
}
