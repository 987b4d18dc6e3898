package runner

import (
	"context"
	"net/netip"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/graph"
)

// ConnectionEnder ends the TCP connections of the built-in virtual IPs. The runner holds no lock during its calls, so it
// never delays a withdrawal.
type ConnectionEnder interface {
	// Started is called after an address has been added and announced. It must not block.
	Started(rsc string, address netip.Addr)
	// Stopping is called before a stop removes an address. The runner calls the result after the removal.
	Stopping(ctx context.Context, stop AddressStop) (removed func())
}

// AddressStop describes the stop of a virtual IP.
type AddressStop struct {
	Resource string
	Address  netip.Addr
	// IsUsable is false if the address or its interface has failed.
	IsUsable bool
	// IsRestart is true if the address is expected to start on this node again.
	IsRestart bool
}

// SetConnectionEnder must be called before the first action.
func (r *Runner) SetConnectionEnder(e ConnectionEnder) { r.addresses.connections = e }

// ServedAddresses returns the started virtual IPs whose connections end with them, by resource.
func (r *Runner) ServedAddresses() map[string]netip.Addr {
	served := map[string]netip.Addr{}
	for rsc, h := range r.addresses.all() {
		h.mu.Lock()
		if h.started && r.addresses.ownsConnections(h, h.cfg) {
			served[rsc] = h.cfg.IP
		}
		r.addresses.unlock(h)
	}
	return served
}

// ownsConnections reports whether the connections of an address depend on its resource. The node keeps the address of a
// cluster link, and LVS moves an address to the loopback interface. The clients of a link-local address would need a zone.
// The caller must hold h.mu.
func (a *addresses) ownsConnections(h *virtualIP, cfg builtin.Address) bool {
	isOrdinary := !cfg.LVS && cfg.Namespace == "" && !cfg.IP.IsLinkLocalUnicast()
	return a.connections != nil && h.up && isOrdinary && !a.isOwnLink(h, cfg)
}

// endConnections prepares the removal of an address, and returns the function to call after it.
func (a *addresses) endConnections(ctx context.Context, req Request, h *virtualIP) (removed func()) {
	h.mu.Lock()
	cfg, ownsConnections, isUsable := h.cfg, a.ownsConnections(h, h.cfg), h.started && h.faultSince.IsZero()
	h.started = false
	a.unlock(h)
	if !ownsConnections || a.hasSeveralCopies(cfg) {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, req.Timeout/2) // the removal needs the rest
	defer cancel()
	returning, _ := netip.ParseAddr(graph.Value(req.Attrs, graph.ReturningAddress)) // most stops have none
	return a.connections.Stopping(ctx, AddressStop{Resource: h.rsc, Address: cfg.IP, IsUsable: isUsable, IsRestart: returning == cfg.IP})
}

// hasSeveralCopies reports whether several interfaces have the address, so that its connections can outlast a stop.
func (a *addresses) hasSeveralCopies(cfg builtin.Address) bool {
	addrs, _ := a.network.listAddrs(nil, family(cfg)) // the removal reports the error
	interfaces := map[int]bool{}
	for _, addr := range addrs {
		if sameIP(addr.IP, cfg.IP) {
			interfaces[addr.LinkIndex] = true
		}
	}
	return len(interfaces) > 1
}
