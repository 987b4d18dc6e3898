package resource

import (
	"fmt"
	"net/netip"
	"strconv"

	"gpcs/internal/cib/edit"
)

// AddressParams returns the parameters of IPaddr2 for the value of a command's option ip, which may have a prefix length.
func AddressParams(ip string) (edit.Pairs, error) {
	if prefix, err := netip.ParsePrefix(ip); err == nil {
		return edit.Pairs{{Name: "ip", Value: prefix.Addr().String()}, {Name: "cidr_netmask", Value: strconv.Itoa(prefix.Bits())}}, nil
	}
	if _, err := netip.ParseAddr(ip); err != nil {
		return nil, fmt.Errorf("ip must be an IP address with an optional prefix length, such as 192.0.2.100/24, not %q", ip)
	}
	return edit.Pairs{{Name: "ip", Value: ip}}, nil
}
