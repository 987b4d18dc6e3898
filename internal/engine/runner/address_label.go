package runner

import (
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
)

// addAddressLabel gives an IPv6 address its own entry in the RFC 6724 policy table, if cfg.AddrLabel is set. The node
// then prefers its other addresses as the source of its connections.
func (n network) addAddressLabel(cfg builtin.Address) error {
	return n.changeAddressLabel(cfg, unix.RTM_NEWADDRLABEL, unix.NLM_F_CREATE|unix.NLM_F_REPLACE)
}

// removeAddressLabel undoes addAddressLabel. A label has no effect on other nodes, so errors are ignored.
func (n network) removeAddressLabel(cfg builtin.Address) {
	_ = n.changeAddressLabel(cfg, unix.RTM_DELADDRLABEL, 0)
}

// Attributes from linux/if_addrlabel.h.
const (
	ifalAddress = 1
	ifalLabel   = 2
)

// addrLabelHeader is struct ifaddrlblmsg for a single address on all interfaces.
type addrLabelHeader struct{}

func (addrLabelHeader) Len() int          { return 12 }
func (addrLabelHeader) Serialize() []byte { return []byte{0: unix.AF_INET6, 2: 128, 11: 0} }

func (n network) changeAddressLabel(cfg builtin.Address, command, flags int) error {
	if !cfg.AddrLabel {
		return nil
	}
	req := nl.NewNetlinkRequest(command, flags|unix.NLM_F_ACK)
	req.AddData(addrLabelHeader{})
	req.AddData(nl.NewRtAttr(ifalAddress, cfg.IP.AsSlice()))
	req.AddData(nl.NewRtAttr(ifalLabel, nl.Uint32Attr(cfg.AddrLabelValue)))
	return n.Execute(req)
}
