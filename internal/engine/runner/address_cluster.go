package runner

import (
	"net/netip"

	"gpcs/internal/agent/builtin"
)

// LinkOwner returns the name of the node that uses an address for a cluster link, or "". It must not block, because a
// withdrawal calls it.
type LinkOwner func(netip.Addr) string

// ProtectLinks keeps the built-in IPaddr2 from removing this node's link addresses, and from adding those of other nodes.
func (r *Runner) ProtectLinks(owner LinkOwner) { r.addresses.linkOwner.Store(&owner) }

// ownerOf returns the node that uses the address of cfg for a cluster link, or "". isKnown is false before ProtectLinks.
func (a *addresses) ownerOf(cfg builtin.Address) (node string, isKnown bool) {
	owner := a.linkOwner.Load()
	if owner == nil || cfg.Namespace != "" || !cfg.IP.IsValid() {
		return "", owner != nil
	}
	return (*owner)(cfg.IP), true
}

// isOwnLink reports whether this node uses the address of cfg for a cluster link. While the links are unknown, the record
// of the address applies. The caller must hold h.mu.
func (a *addresses) isOwnLink(h *virtualIP, cfg builtin.Address) bool {
	if node, isKnown := a.ownerOf(cfg); isKnown {
		return node != "" && node == a.node
	}
	return h.up && h.site.IsLink
}
