package runner

import (
	"net/netip"

	"gpcs/internal/agent/builtin"
)

// LinkOwner returns the name of the node that uses an address for a cluster link, or "". It must not block, because a
// withdrawal calls it.
type LinkOwner func(netip.Addr) string

// ProtectLinks keeps the built-in IPaddr2 from removing this node's link addresses, and from adding another node's.
func (r *Runner) ProtectLinks(owner LinkOwner) { r.addresses.linkOwner.Store(&owner) }

// ownerOf returns the node that uses the address of cfg for a cluster link, or "".
func (a *addresses) ownerOf(cfg builtin.Address) string {
	owner := a.linkOwner.Load()
	if owner == nil || cfg.Namespace != "" || !cfg.IP.IsValid() {
		return ""
	}
	return (*owner)(cfg.IP)
}

// isOwnLink reports whether this node uses the address of cfg for a cluster link. The record of the address applies too,
// because the links are unknown until cluster services have started. The caller must hold h.mu.
func (a *addresses) isOwnLink(h *virtualIP, cfg builtin.Address) bool {
	node := a.ownerOf(cfg)
	return node != "" && node == a.node || h.up && h.site.IsLink && h.cfg.IP == cfg.IP
}
