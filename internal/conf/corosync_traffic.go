package conf

import (
	"net/netip"
	"strconv"
	"time"
)

// This file describes the traffic of a real Corosync that uses the file, so that gpcs can notice a node that has not
// been migrated.

// ListenTime returns the time within which Corosync sends at least two packets to a node that does not respond.
func (c *Corosync) ListenTime() time.Duration {
	const timerResolution = 200 * time.Millisecond
	interval := c.Timing(true).Token / 4 // the default of knet; the other transports send more often
	for _, options := range c.LinkOptions() {
		if ms, err := strconv.ParseUint(options["ping_interval"], 10, 32); err == nil {
			interval = max(interval, time.Duration(ms)*time.Millisecond)
		}
	}
	return 2 * (interval + timerResolution)
}

// MulticastGroups returns the addresses to which the udp transport may send, at most one for each IP version. It
// returns nil for the other transports.
func (c *Corosync) MulticastGroups() []netip.Addr {
	if c.Transport() != "udp" {
		return nil
	}
	options := c.LinkOptions()[0]
	if options["broadcast"] == "1" {
		return []netip.Addr{netip.AddrFrom4([4]byte{255, 255, 255, 255})}
	}
	if group, err := netip.ParseAddr(options["mcastaddr"]); err == nil {
		return []netip.Addr{group}
	}
	var id uint16 // the default addresses contain a hash of the cluster's name
	for _, b := range []byte(c.ClusterName()) {
		id = 2*id + uint16(b)
	}
	return []netip.Addr{netip.AddrFrom4([4]byte{239, 192, byte(id >> 8), byte(id % 255)}),
		netip.AddrFrom16([16]byte{0xff, 0x15, 14: byte(id >> 8), byte(id)})}
}
