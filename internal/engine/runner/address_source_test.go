package runner

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/test/testutil/wait"
)

const promoteSecondaries = "/proc/sys/net/ipv4/conf/eth0/promote_secondaries"

func setPromotion(t *testing.T, value string) {
	t.Helper()
	for name, text := range map[string]string{promoteSecondaries: value, "/proc/sys/net/ipv4/conf/all/promote_secondaries": "0"} {
		if err := os.WriteFile(name, []byte(text), 0); err != nil {
			t.Fatal(err)
		}
	}
}

func sourceFor(t *testing.T, destination string) string {
	t.Helper()
	_, rest, _ := strings.Cut(ipBatch(t, "route get "+destination), " src ")
	source, _, _ := strings.Cut(rest, " ")
	return source
}

func wantSource(t *testing.T, destination, want string) {
	t.Helper()
	if got := sourceFor(t, destination); got != want {
		t.Errorf("the source for %s is %s, want %s:\n%s", destination, got, want, ipBatch(t, "addr show eth0; route show"))
	}
}

// namedVIP is like vip, for a resource that is named after its address.
func namedVIP(action, ip string, attrs ...string) Request {
	req := vip(action, append(attrs, "ip", ip)...)
	req.Rsc.ID = ip
	return req
}

const flapOwnAddress = "addr del 10.9.0.2/24 dev eth0; addr add 10.9.0.2/24 dev eth0"

func TestWatcher_MakesOwnAddressTheSourceAgain(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	c := n.watch(time.Hour)
	setPromotion(t, "1")
	n.want(namedVIP("start", testVIP, "iflabel", "web"), 0)
	n.want(namedVIP("start", "10.9.0.101"), 0)
	before := describeAddr(t, testVIP)
	ipBatch(t, "route add default via 10.9.0.1; route add 10.7.0.0/24 via 10.9.0.1 src "+testVIP+"; "+flapOwnAddress)
	wait.Until(t, "the node's own source address", func() bool { return sourceFor(t, "10.9.0.3") == "10.9.0.2" })
	n.want(namedVIP("monitor", testVIP, "iflabel", "web"), 0)
	n.want(namedVIP("monitor", "10.9.0.101"), 0)
	wantSource(t, "10.6.0.1", "10.9.0.2")
	wantSource(t, "10.7.0.1", testVIP)
	if got, all := describeAddr(t, testVIP), ipBatch(t, "addr show eth0"); got != before || strings.Contains(all, "/32") || len(c.monitors) > 0 {
		t.Errorf("the address is %q after %d monitors, want %q without a copy or a monitor:\n%s", got, len(c.monitors), before, all)
	}
}

func TestWatcher_YieldsOnlyWithPermission(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	c := n.watch(time.Hour)
	setPromotion(t, "1")
	n.want(vip("start", "ip", testVIP), 0)
	c.unmanaged.Store(true)
	ipBatch(t, flapOwnAddress)
	n.want(vip("monitor", "ip", testVIP), 0)
	wantSource(t, "10.9.0.3", testVIP)

	release := n.ReleaseAddresses // while the watcher holds the lock, and is about to add the address again
	c.onLeaseCheck.Store(&release)
	c.unmanaged.Store(false)
	n.checkNow()
	n.want(vip("monitor", "ip", testVIP), ophistory.RCNotRunning)
	if got := describeAddr(t, testVIP); got != "" {
		t.Errorf("the address is on %s after its release", got)
	}
	wantSource(t, "10.9.0.3", "10.9.0.2")
}

func TestWatcher_KeepsSourceOfIPsrcaddr(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.watch(time.Hour)
	setPromotion(t, "1")
	n.file("/usr/lib/ocf/resource.d/heartbeat/IPsrcaddr", "#!/bin/sh\n")
	source := ocf("source", "start", "ipaddress", testVIP)
	source.Rsc = graph.Resource{ID: "source", Class: "ocf", Provider: "heartbeat", Type: "IPsrcaddr"}
	n.want(vip("start", "ip", testVIP), 0)
	n.want(source, 0)
	ipBatch(t, "route replace 10.9.0.0/24 dev eth0 proto kernel src "+testVIP+"; route add default via 10.9.0.1 src "+testVIP+"; "+flapOwnAddress)
	n.want(vip("monitor", "ip", testVIP), 0)
	wantSource(t, "10.9.0.3", testVIP)
	wantSource(t, "10.6.0.1", testVIP)
	// The agent's stop puts the primary address into the routes.
	if primary := ipBatch(t, "addr show eth0 primary"); strings.Contains(primary, testVIP) {
		t.Errorf("the virtual IP is a primary address:\n%s", primary)
	}
}

func TestAddress_OtherNetmaskIsNotTheSource(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.watch(time.Hour)
	for _, prefix := range []string{"32", "25"} {
		n.want(vip("start", "ip", testVIP, "cidr_netmask", prefix), 0)
		wantSource(t, "10.9.0.3", "10.9.0.2")
		ipBatch(t, flapOwnAddress+"; route replace default via 172.31.1.1 dev eth0 onlink")
		n.want(vip("monitor", "ip", testVIP, "cidr_netmask", prefix), 0)
		wantSource(t, "10.9.0.3", "10.9.0.2")
		wantSource(t, "10.6.0.1", "10.9.0.2")
		n.want(vip("stop", "ip", testVIP, "cidr_netmask", prefix), 0)
	}
}

func TestAddress_IPv6IsNotTheSource(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	const ip = "2001:db8:9::100"
	ipBatch(t, "addr add "+ip+"/64 dev eth0 nodad") // as an agent without labels starts it
	wantSource(t, "2001:db8:9::3", ip)
	n.want(vip("monitor", "ip", ip), 0)
	wantSource(t, "2001:db8:9::3", "2001:db8:9::2")
}

func TestAddress_StopLeavesOtherAddresses(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.file("/usr/lib/ocf/resource.d/heartbeat/IPaddr2", "#!/bin/sh\nip addr del $OCF_RESKEY_ip/29 dev eth0; exit 0\n")
	ips := []string{"203.0.113.1", "203.0.113.2", "203.0.113.3"}
	stop := func(ip string, attrs ...string) {
		n.want(namedVIP("stop", ip, append(attrs, "nic", "eth0", "cidr_netmask", "29")...), 0)
	}
	for name, end := range map[string]func(){
		"stops": func() { stop(ips[0]); stop(ips[2]); stop(ips[1]) },
		"concurrent stops": func() {
			var stops sync.WaitGroup
			for _, ip := range ips {
				stops.Go(func() { stop(ip) })
			}
			stops.Wait()
		},
		"installed agent": func() { stop(ips[0], "trace_ra", "1"); stop(ips[1], "trace_ra", "1"); stop(ips[2]) },
		"release":         n.ReleaseAddresses,
	} {
		setPromotion(t, "0")
		for _, ip := range ips {
			start := namedVIP("start", ip, "nic", "eth0", "cidr_netmask", "29")
			start.Epoch = n.Epoch()
			n.want(start, 0)
		}
		ipBatch(t, "addr add 203.0.113.6/29 dev eth0; route add 10.7.0.0/24 dev eth0 src 203.0.113.6")
		end()
		if all := ipBatch(t, "addr show eth0"); strings.Count(all, "inet 203.0.113.") != 1 {
			t.Errorf("%s: want only the administrator's address:\n%s", name, all)
		}
		wantSource(t, "10.7.0.1", "203.0.113.6")
		if value, err := os.ReadFile(promoteSecondaries); string(value) != "0\n" {
			t.Errorf("%s: promote_secondaries = %q, %v, want 0", name, value, err)
		}
		ipBatch(t, "addr del 203.0.113.6/29 dev eth0")
	}
}

func TestWatcher_RestoresNetworkWithoutOwnAddress(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.watch(time.Hour)
	n.want(namedVIP("start", "203.0.113.5", "nic", "eth0", "cidr_netmask", "29"), 0)
	n.want(namedVIP("start", "203.0.113.6", "nic", "eth0", "cidr_netmask", "29"), 0)
	n.want(namedVIP("stop", "203.0.113.5", "nic", "eth0", "cidr_netmask", "29"), 0)
	ipBatch(t, "addr del 203.0.113.6/29 dev eth0")
	wait.Until(t, "the second address", func() bool { return describeAddr(t, "203.0.113.6") != "" })
}

func TestReleaseAddresses_DoesNotWaitForAnotherRemoval(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	setPromotion(t, "0")
	n.want(namedVIP("start", "203.0.113.5", "nic", "eth0", "cidr_netmask", "29"), 0)
	ipBatch(t, "addr add 203.0.113.6/29 dev eth0")
	n.addresses.deleteMu.Lock()
	defer n.addresses.deleteMu.Unlock()
	n.ReleaseAddresses()
	if all := ipBatch(t, "addr show eth0"); strings.Contains(all, "203.0.113.5") || !strings.Contains(all, "203.0.113.6") {
		t.Errorf("want only the administrator's address after the release:\n%s", all)
	}
}
