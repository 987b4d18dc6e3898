package sandbox

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

const (
	bridgeName = "br0"
	nodeLink   = "eth0"

	// The management network carries BMC traffic. Cut does not affect it.
	managementBridge = "br1"
	managementLink   = "eth1"

	// Bridge port states (BR_STATE_* in linux/if_bridge.h). A disabled port drops all frames in both directions while
	// the node's link stays up.
	portDisabled   = 0
	portForwarding = 3
)

// ClientAddress is the client's IP address, which is assigned to the bridge.
const ClientAddress = "192.168.1.1"

// Address returns the address of the i-th node: node1 has 192.168.1.10.
func Address(i int) string { return fmt.Sprintf("192.168.1.%d", 9+i) }

func portName(node string) string { return "vb-" + node }

// openNetlink opens a netlink socket in the network namespace of a process.
func openNetlink(pid int) (*netlink.Handle, error) {
	ns, err := netns.GetFromPid(pid)
	if err != nil {
		return nil, err
	}
	defer ns.Close()
	return netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
}

// wireHub creates the bridges in the hub's namespace, and assigns the addresses of the client and the BMCs.
func (s *Sandbox) wireHub(pid int) error {
	h, err := openNetlink(pid)
	if err != nil {
		return err
	}
	defer h.Close()
	if err := linkUp(h, "lo"); err != nil {
		return err
	}
	if err := addBridge(h, bridgeName, 0); err != nil {
		return err
	}
	if err := assignAddress(h, bridgeName, ClientAddress); err != nil || !s.conf.BMC {
		return err
	}
	if err := addBridge(h, managementBridge, 1); err != nil {
		return err
	}
	for i := range s.conf.Nodes {
		if err := assignAddress(h, managementBridge, BMCAddress(i+1)); err != nil {
			return err
		}
	}
	return nil
}

// addBridge creates a bridge with a fixed MAC address. An address inherited from a port would change with each power
// cycle, and the nodes could not reach the client and the BMCs until their ARP entries expired.
func addBridge(h *netlink.Handle, name string, number byte) error {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = name
	attrs.HardwareAddr = net.HardwareAddr{0x02, 0x67, 0x70, 0x63, number, 0xfe}
	snooping := false
	if err := h.LinkAdd(&netlink.Bridge{LinkAttrs: attrs, MulticastSnooping: &snooping}); err != nil {
		return fmt.Errorf("cannot create a bridge: %w", err)
	}
	return nil
}

// cable describes the veth pair that connects a node to one of the networks.
type cable struct {
	bridge, port    string
	inside, address string // name and IP address of the node's interface
	network, number byte   // last two bytes of the MAC address
}

// plug connects a node to a bridge. Like a real network card, the node's interface keeps its MAC address across power
// cycles.
func plug(hub, leader int, c cable) error {
	h, err := openNetlink(hub)
	if err != nil {
		return err
	}
	defer h.Close()
	bridge, err := h.LinkByName(c.bridge)
	if err != nil {
		return err
	}
	if err := unplug(h, c.port); err != nil {
		return err
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name, attrs.MasterIndex = c.port, bridge.Attrs().Index
	veth := &netlink.Veth{
		LinkAttrs: attrs, PeerName: c.inside, PeerNamespace: netlink.NsPid(leader),
		PeerHardwareAddr: net.HardwareAddr{0x02, 0x67, 0x70, 0x63, c.network, c.number},
	}
	if err := h.LinkAdd(veth); err != nil {
		return fmt.Errorf("cannot create a veth pair: %w", err)
	}
	if err := linkUp(h, c.port); err != nil {
		return err
	}
	nodeHandle, err := openNetlink(leader)
	if err != nil {
		return err
	}
	defer nodeHandle.Close()
	if err := linkUp(nodeHandle, "lo"); err != nil {
		return err
	}
	return assignAddress(nodeHandle, c.inside, c.address)
}

// unplug deletes the veth pair of a bridge port. It succeeds if the port does not exist.
func unplug(h *netlink.Handle, port string) error {
	link, err := h.LinkByName(port)
	if errors.As(err, &netlink.LinkNotFoundError{}) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := h.LinkDel(link); err != nil && !errors.Is(err, unix.ENODEV) { // the kernel deletes the pair when the node dies
		return err
	}
	return nil
}

func assignAddress(h *netlink.Handle, name, address string) error {
	link, err := h.LinkByName(name)
	if err != nil {
		return err
	}
	addr, err := netlink.ParseAddr(address + "/24")
	if err != nil {
		return err
	}
	if err := h.AddrAdd(link, addr); err != nil {
		return fmt.Errorf("cannot assign %s to %s: %w", address, name, err)
	}
	return h.LinkSetUp(link)
}

func linkUp(h *netlink.Handle, name string) error {
	link, err := h.LinkByName(name)
	if err != nil {
		return fmt.Errorf("link %s: %w", name, err)
	}
	return h.LinkSetUp(link)
}

// setPortState sets the state of a node's bridge port, like "bridge link set dev PORT state N".
func (s *Sandbox) setPortState(node string, state byte) error {
	hub, err := s.leader(Client)
	if err != nil {
		return err
	}
	if _, err := s.leader(node); err != nil {
		return err
	}
	ns, err := netns.GetFromPid(hub)
	if err != nil {
		return err
	}
	defer ns.Close()
	h, err := netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer h.Close()
	link, err := h.LinkByName(portName(node))
	if err != nil {
		return fmt.Errorf("find the bridge port of %s: %w", node, err)
	}
	socket, err := nl.GetNetlinkSocketAt(ns, netns.None(), unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer socket.Close()
	req := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK)
	req.Sockets = map[int]*nl.SocketHandle{unix.NETLINK_ROUTE: {Socket: socket}}
	msg := nl.NewIfInfomsg(unix.AF_BRIDGE)
	msg.Index = int32(link.Attrs().Index)
	req.AddData(msg)
	info := nl.NewRtAttr(unix.IFLA_PROTINFO|unix.NLA_F_NESTED, nil)
	info.AddRtAttr(nl.IFLA_BRPORT_STATE, []byte{state})
	req.AddData(info)
	_, err = req.Execute(unix.NETLINK_ROUTE, 0)
	return err
}

// isCut reports whether a node's bridge port is disabled, according to the hub's sysfs.
func isCut(hub int, node string) bool {
	name := filepath.Join(fmt.Sprintf("/proc/%d/root/sys/class/net", hub), portName(node), "brport/state")
	data, err := os.ReadFile(name)
	return err == nil && strings.TrimSpace(string(data)) == fmt.Sprint(portDisabled)
}
