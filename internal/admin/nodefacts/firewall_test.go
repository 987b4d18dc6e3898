package nodefacts

import (
	"net/netip"
	"os"
	"testing"

	"gpcs/internal/api"
)

func TestZoneBindings_ZoneOf(t *testing.T) {
	const interfaces = "internal\n  interfaces: eth1 bond0.7\npublic (default)\n  interfaces: eth0\n"
	for _, test := range []struct{ name, active, sender, device, want string }{
		{"interface", interfaces, "192.0.2.1", "bond0.7", "internal"},
		{"unbound interface", interfaces, "192.0.2.1", "bond0", "public"},
		{"no active zone", "", "192.0.2.1", "eth1", "public"},
		{"wildcard", "dmz\n  interfaces: eth+\n", "192.0.2.1", "eth7", "dmz"},
		{"source network", interfaces + "work\n  sources: 192.0.2.0/24\n", "192.0.2.1", "eth1", "work"},
		{"source address", interfaces + "work\n  sources: 10.0.0.1 fe80::1\n", "fe80::1%eth1", "eth1", "work"},
		{"other source", interfaces + "work\n  sources: 198.51.100.0/24\n", "192.0.2.1", "eth1", "internal"},
		{"overlapping sources", "home\n  sources: 192.0.2.1\nwork\n  sources: 192.0.2.0/24\n", "192.0.2.1", "eth1", ""},
		{"IP set", interfaces + "work\n  sources: ipset:peers\n", "192.0.2.1", "eth1", ""},
		{"MAC address", interfaces + "work\n  sources: 02:00:00:00:00:01\n", "192.0.2.1", "eth1", ""},
	} {
		if got := parseActiveZones(test.active, "public").zoneOf(netip.MustParseAddr(test.sender), test.device); got != test.want {
			t.Errorf("%s: zone = %q, want %q", test.name, got, test.want)
		}
	}
}

// newFirewalledNode returns one of two nodes on the loopback interface. Its firewall-cmd runs a script to list the
// active zones, and records each change.
func newFirewalledNode(t *testing.T, listZones string) Node {
	return newTestNode(t, map[string]string{
		"/run/firewalld/x": "",
		"/etc/corosync/corosync.conf": "nodelist {\nnode {\nname: a\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n" +
			"node {\nname: b\nnodeid: 2\nring0_addr: 127.0.0.2\n}\n}\n",
		"/usr/bin/firewall-cmd": "#!/bin/sh\ncase $1 in\n--get-default-zone) echo public ;;\n--get-active-zones) " + listZones +
			" ;;\n*) echo \"$@\" >>\"${0%/*}/calls\" ;;\nesac\n",
	})
}

const (
	loopbackIsInternal = `printf 'internal\n  interfaces: lo\n'`
	firewalldIsStopped = "exit 252"
)

func TestRepair_OpensOnlyTheClustersZone(t *testing.T) {
	const opened = "--zone=internal --add-service=high-availability\n--permanent --zone=internal --add-service=high-availability\n"
	for _, test := range []struct{ listZones, zone, want string }{
		{loopbackIsInternal, "internal", opened},
		{loopbackIsInternal, "", opened},
		{loopbackIsInternal, "public", ""},
		{`printf 'work\n  sources: ipset:peers\n'`, "", ""},
		{firewalldIsStopped, "", ""},
	} {
		n := newFirewalledNode(t, test.listZones)
		err := n.Repair(t.Context(), api.Repair{Do: api.RepairOpenFirewall, Zone: test.zone})
		if calls, _ := os.ReadFile(n.Root.Join("/usr/bin/calls")); string(calls) != test.want || (err != nil) != (test.want == "") {
			t.Errorf("%+v: ran %q with error %v", test, calls, err)
		}
	}
}

func TestProbe_ReportsFirewallZones(t *testing.T) {
	for _, test := range []struct {
		listZones, zone string
		running         bool
	}{
		{loopbackIsInternal, "internal", true},
		{"exit 1", "", true},
		{firewalldIsStopped, "", false},
	} {
		result, err := newFirewalledNode(t, test.listZones).Probe(t.Context(), api.ProbeRequest{Nodes: []string{"a", "b"}, FirewallZones: true})
		if err != nil || result.Firewalld != test.running || len(result.Paths) != 1 || result.Paths[0].Zone != test.zone {
			t.Errorf("%+v: Probe() = %+v, %v", test, result, err)
		}
	}
}
