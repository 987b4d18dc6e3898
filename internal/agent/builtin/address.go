package builtin

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/trait"
)

// Has reports whether gpcsd replaces the given resource agent with the built-in IPaddr2.
func Has(class, provider, typ string) bool {
	return trait.IPaddr2.Is(class, provider, typ)
}

// Forever is the kernel's value for an infinite address lifetime.
const Forever = math.MaxUint32

// Address holds the parsed parameters of an IPaddr2 resource.
type Address struct {
	IP            netip.Addr
	Prefix        int    // prefix length; -1 means use the prefix of the interface's route
	NIC           string // interface name; empty means the interface whose network contains IP
	Label         string // alias label, without the interface name
	Broadcast     string // "+", "-" or an address; empty means copy it from the interface's own address
	ARPInterval   time.Duration
	ARPCount      int   // number of announcements (gratuitous ARP or IPv6 NA) to send on start
	ARPRefresh    int   // number of announcements to send on each monitor
	Foreground    bool  // the start action waits until all announcements are sent
	NoDAD         bool  // IPv6: skip duplicate address detection
	NoPrefixRoute bool  // do not add a network route for this address
	PreferredLft  int64 // IPv6: preferred lifetime in seconds, or Forever
	FlushRoutes   bool  // flush the routing cache on stop
	LVS           bool  // IPv4: the loopback interface may hold the address while the resource is stopped
	Detect        bool  // IPv4: refuse to start if another host has the address
	// ARPRequestsOnly is true if announcements are ARP requests without replies, as arping sends them.
	ARPRequestsOnly bool
	// CheckLink is true if the resource fails when its interface is down or has no carrier.
	CheckLink bool
	// AddrLabel is true if the IPv6 address gets the address label AddrLabelValue.
	AddrLabel      bool
	AddrLabelValue uint32
	// RouteProtocol restricts the routes from which the interface and the netmask are derived. 0 is any protocol.
	RouteProtocol int
	// Namespace is the name of the network namespace in which the installed agent manages the address, or empty.
	Namespace string
	// NeedsAgent names a setting that only the installed agent implements, or is empty.
	NeedsAgent string
}

// IPv6 reports whether the address is an IPv6 address.
func (a Address) IPv6() bool { return a.IP.Is6() }

// ErrNoIP is returned if the mandatory ip parameter is missing.
var ErrNoIP = errors.New("IP address (the ip parameter) is mandatory")

// ParseAddress parses the parameters of an IPaddr2 resource. params may include meta attributes (CRM_meta_*).
// NeedsAgent is set even if an error is returned.
func ParseAddress(params map[string]string) (Address, error) {
	a := Address{NeedsAgent: needsAgent(params), Broadcast: params["broadcast"], Prefix: -1,
		NIC: params["nic"], Label: params["iflabel"], Namespace: params["network_namespace"],
		NoDAD: OCFTrue(params["nodad"]), NoPrefixRoute: OCFTrue(params["noprefixroute"]), FlushRoutes: OCFTrue(params["flush_routes"]),
		LVS: OCFTrue(params["lvs_support"]), CheckLink: OCFTrue(cmp.Or(params["check_link_status"], "true"))}
	a.RouteProtocol, _ = routeProtocol(params["proto"])
	if nic, label, ok := strings.Cut(a.NIC, ":"); ok {
		a.NIC, a.Label = nic, label
	}
	if params["ip"] == "" {
		return a, ErrNoIP
	}
	var err error
	if a.IP, err = netip.ParseAddr(params["ip"]); err != nil || a.IP.Zone() != "" || (a.IP.Is4() && a.IP.As4()[0] == 0) {
		return a, fmt.Errorf("IP address [%s] not valid", params["ip"])
	}
	if a.IP, err = instanceAddress(a.IP, params); err != nil {
		return a, err
	}
	if a.IPv6() && a.IP.IsLinkLocalUnicast() && a.NIC == "" {
		return a, fmt.Errorf("'nic' parameter is mandatory for a link local address [%s]", params["ip"])
	}
	if a.LVS && a.IPv6() {
		return a, errors.New("IPv6 does not support lvs_support")
	}
	a.Detect = OCFTrue(params["run_arping"]) && !a.IPv6()
	if err := a.parseNetwork(params); err != nil {
		return a, err
	}
	if err := a.parseAddrLabel(params); err != nil {
		return a, err
	}
	return a, a.parseAnnouncements(params)
}

// instanceAddress returns the address of a clone instance. With unique_clone_address, the instance number is added to
// the last byte of an IPv4 address.
func instanceAddress(ip netip.Addr, params map[string]string) (netip.Addr, error) {
	instance, err := strconv.ParseUint(params["CRM_meta_clone"], 10, 31)
	if err != nil || !ip.Is4() || !OCFTrue(params["unique_clone_address"]) {
		return ip, nil
	}
	b := ip.As4()
	if uint64(b[3])+instance > math.MaxUint8 {
		return netip.Addr{}, fmt.Errorf("IP address [%s] plus clone instance number %d overflows the last octet", ip, instance)
	}
	b[3] += byte(instance)
	return netip.AddrFrom4(b), nil
}

// addrLabelParameter is the only parameter whose default differs between releases of resource-agents. The built-in
// agent always uses the default of release 4.16, which is true.
const addrLabelParameter = "lvs_ipv6_addrlabel"

func (a *Address) parseAddrLabel(params map[string]string) error {
	if !a.IPv6() || !OCFTrue(cmp.Or(params[addrLabelParameter], "true")) {
		return nil
	}
	text := cmp.Or(params["lvs_ipv6_addrlabel_value"], "99")
	label, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return fmt.Errorf("invalid lvs_ipv6_addrlabel_value [%s]", text)
	}
	a.AddrLabel, a.AddrLabelValue = true, uint32(label)
	return nil
}

func (a *Address) parseNetwork(params map[string]string) error {
	mask := params["cidr_netmask"]
	if mask == "" {
		mask = params["netmask"] // an old name of the parameter
	}
	if mask != "" {
		n, ok := prefixLength(mask)
		if !ok || n < 1 || n > a.IP.BitLen() {
			return fmt.Errorf("invalid netmask specification [%s]", mask)
		}
		a.Prefix = n
	}
	if b := a.Broadcast; b != "" && b != "+" && b != "-" && !a.IPv6() {
		if ip, err := netip.ParseAddr(b); err != nil || !ip.Is4() {
			return fmt.Errorf("invalid broadcast address [%s]", b)
		}
	}
	return nil
}

func (a *Address) parseAnnouncements(params map[string]string) error {
	interval, err := positiveParam(params, "arp_interval", 200)
	if err != nil {
		return err
	}
	a.ARPInterval = time.Duration(interval) * time.Millisecond
	if a.ARPCount, err = positiveParam(params, "arp_count", 5); err != nil {
		return err
	}
	if v := params["arp_count_refresh"]; v != "" {
		if a.ARPRefresh, err = strconv.Atoi(v); err != nil || a.ARPRefresh < 0 {
			return fmt.Errorf("invalid arp_count_refresh [%s]", v)
		}
	}
	// Unlike the installed agent, the built-in agent waits for the announcements only if arp_bg is explicitly false.
	a.Foreground = params["arp_bg"] != "" && !OCFTrue(params["arp_bg"])
	switch s := params["arp_sender"]; s {
	case "", "send_arp":
	case "iputils_arping", "libnet_arping", "ipoibarping":
		a.ARPRequestsOnly = true
	default:
		return fmt.Errorf("unrecognized arp_sender value: %s", s)
	}
	a.PreferredLft = Forever
	if v := params["preferred_lft"]; v != "" && v != "forever" {
		if a.PreferredLft, err = strconv.ParseInt(v, 10, 64); err != nil || a.PreferredLft < 0 || a.PreferredLft > Forever {
			return fmt.Errorf("invalid preferred_lft [%s]", v)
		}
	}
	return nil
}

func positiveParam(params map[string]string, name string, value int) (int, error) {
	if v, ok := params[name]; ok {
		n, err := strconv.Atoi(v)
		if err != nil || n <= 0 {
			return 0, fmt.Errorf("invalid OCF_RESKEY_%s [%s]", name, v)
		}
		value = n
	}
	return value, nil
}

// prefixLength parses a netmask, either as a length ("24") or in the legacy dotted form ("255.255.255.0").
func prefixLength(mask string) (int, bool) {
	if n, err := strconv.Atoi(mask); err == nil {
		return n, true
	}
	ip, err := netip.ParseAddr(mask)
	if err != nil || !ip.Is4() {
		return 0, false
	}
	b := ip.As4()
	v := uint32(b[0])<<24 | uint32(b[1])<<16 | uint32(b[2])<<8 | uint32(b[3])
	n := bits.LeadingZeros32(^v)
	return n, v<<n == 0
}

// OCFTrue reports whether an agent treats the parameter value s as true. It mirrors ocf_is_true in resource-agents.
func OCFTrue(s string) bool {
	switch s {
	case "yes", "true", "1", "YES", "TRUE", "True", "ja", "on", "ON":
		return true
	}
	return false
}
