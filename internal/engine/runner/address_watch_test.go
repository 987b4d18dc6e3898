package runner

import (
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/test/testutil/wait"
)

const testVIP = "10.9.0.100"

// fakeCluster implements the callbacks of an AddressSupervisor.
type fakeCluster struct {
	unmanaged, noLease atomic.Bool
	monitors           chan string
	onLeaseCheck       atomic.Pointer[func()] // runs once, while the watcher holds the address's lock
}

// watch runs the watcher until the test ends.
func (n *node) watch(grace time.Duration) *fakeCluster {
	c := &fakeCluster{monitors: make(chan string, 1000)}
	n.addresses.grace = grace
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	runner := n.Runner
	wg.Go(func() {
		runner.WatchAddresses(ctx, AddressSupervisor{Monitor: func(rsc string) { c.monitors <- rsc },
			Managed: func(ids []string) []string {
				if c.unmanaged.Load() {
					return nil
				}
				return ids
			},
			HoldsLease: func() bool {
				holds := !c.noLease.Load()
				if hook := c.onLeaseCheck.Swap(nil); hook != nil {
					(*hook)()
				}
				return holds
			}})
	})
	n.t.Cleanup(func() { cancel(); wg.Wait() })
	wait.Until(n.t, "the watcher", func() bool { return runner.addresses.supervisor.Load() != nil })
	return c
}

func (c *fakeCluster) awaitMonitor(t *testing.T) {
	t.Helper()
	select {
	case <-c.monitors:
	case <-time.After(30 * time.Second):
		t.Fatal("the watcher did not request a monitor")
	}
}

// checkNow runs one complete check of the watcher.
func (n *node) checkNow() { n.addresses.checkAll(*n.addresses.supervisor.Load()) }

// ipBatch runs commands of ip(8) that are separated by semicolons.
func ipBatch(t *testing.T, commands string) string {
	t.Helper()
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.ReplaceAll(commands, "; ", "\n") + "\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("ip %s: %v\n%s", commands, err, out)
	}
	return string(out)
}

func probeOf(req Request) Request {
	req.IntervalMS = 0
	return req
}

func TestWatcher_RestoresRemovedAddress(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	c := n.watch(time.Hour)
	const own = "addr add 10.9.0.2/24 brd + dev eth0; addr add 2001:db8:9::2/64 dev eth0 nodad"
	const recreate = "link del eth0; link add eth0 type veth peer name eth1; link set eth1 up; link set eth0 up; " + own
	for _, ip := range []string{testVIP, "2001:db8:9::100"} {
		params := []string{"ip", ip, "iflabel", "web", "nodad", "true"}
		for _, breakage := range []string{"addr flush dev eth0; " + own, recreate,
			"link set eth0 down; addr flush dev eth0; link set eth0 up; " + own} {
			n.want(vip("start", params...), 0)
			want := describeAddr(t, ip)
			ipBatch(t, breakage)
			wait.Until(t, ip+" as "+want+" after "+breakage, func() bool { return describeAddr(t, ip) == want })
			n.want(vip("monitor", params...), 0)
			n.want(vip("stop", params...), 0)
		}
	}
	if len(c.monitors) > 0 {
		t.Error("the watcher requested a monitor for an address that it had restored")
	}
}

func TestWatcher_WaitsForTheNodesOwnAddress(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.watch(time.Hour)
	n.want(vip("start", "ip", testVIP), 0)
	ipBatch(t, "addr flush dev eth0")
	n.want(vip("monitor", "ip", testVIP), 0) // within the grace time
	if got := describeAddr(t, testVIP); got != "" {
		t.Errorf("the virtual IP was restored as the primary address: %s", got)
	}
	ipBatch(t, "addr add 10.9.0.2/24 dev eth0")
	wait.Until(t, "the virtual IP", func() bool { return describeAddr(t, testVIP) != "" })
	n.want(vip("stop", "ip", testVIP), 0)
	if describeAddr(t, "10.9.0.2") == "" {
		t.Error("the stop removed the node's own address")
	}
}

func TestWatcher_NeverRestoresWithoutPermission(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	c := n.watch(time.Hour)
	const remove = "addr del " + testVIP + "/24 dev eth0"
	awaitGiveUp := func() {
		h := n.addresses.entry("vip")
		wait.Until(t, "the watcher to give up", func() bool {
			h.mu.Lock()
			defer n.addresses.unlock(h)
			return !h.started
		})
		c.awaitMonitor(t)
	}
	removeWhile := func(flag *atomic.Bool) {
		flag.Store(true)
		ipBatch(t, remove)
		awaitGiveUp()
		flag.Store(false) // the address must not be restored even if that is permitted again later
	}
	for name, end := range map[string]func(){
		"stop":       func() { n.want(vip("stop", "ip", testVIP), 0) },
		"release":    n.ReleaseAddresses,
		"withdrawal": func() { _, _ = n.Withdraw() },
		"unmanaged":  func() { removeWhile(&c.unmanaged) },
		"no lease":   func() { removeWhile(&c.noLease) },
		"probe that found nothing": func() {
			ipBatch(t, "addr flush dev eth0")
			n.want(probeOf(vip("monitor", "ip", testVIP)), ophistory.RCNotRunning)
			ipBatch(t, "addr add 10.9.0.2/24 dev eth0")
		},
		"lease expires during the restore": func() {
			expire := func() { c.noLease.Store(true) }
			n.checkNow()
			c.onLeaseCheck.Store(&expire)
			ipBatch(t, remove)
			awaitGiveUp()
			c.noLease.Store(false)
		},
		"release during the restore": func() {
			done := make(chan struct{})
			release := func() { n.ReleaseAddresses(); close(done) }
			c.onLeaseCheck.Store(&release)
			ipBatch(t, remove)
			<-done
			wait.Until(t, "the release", func() bool { return !n.addresses.entry("vip").withdrawRequested.Load() })
		},
	} {
		start := vip("start", "ip", testVIP)
		start.Epoch = n.Epoch()
		n.want(start, 0)
		end()
		n.checkNow()
		if got := describeAddr(t, testVIP); got != "" {
			t.Errorf("%s: the address is on %s, want it absent", name, got)
		}
		n.want(vip("monitor", "ip", testVIP), ophistory.RCNotRunning)
		n.want(vip("stop", "ip", testVIP), 0)
		for len(c.monitors) > 0 {
			<-c.monitors
		}
	}
}

func TestWatcher_RestoreNeverUndoesStop(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.watch(time.Hour)
	for i := range 300 {
		start := vip("start", "ip", testVIP, "arp_count", "1")
		start.Epoch = n.Epoch()
		n.want(start, 0)
		if err := n.addresses.removeAddress(n.addresses.entry("vip").cfg); err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		wg.Go(n.checkNow)
		wg.Go(func() {
			if i%2 == 0 {
				n.want(vip("stop", "ip", testVIP), 0)
			} else {
				n.ReleaseAddresses()
			}
		})
		wg.Wait()
		n.checkNow()
		if got := describeAddr(t, testVIP); got != "" {
			t.Fatalf("round %d: the address is on %s after it was released", i, got)
		}
	}
}

func TestWatcher_ReportsLostCarrierAndRecovery(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	c := n.watch(0)
	ipBatch(t, "link add port type veth peer name switch; link add br0 type bridge; link set port master br0; "+
		"link add link eth0 name mv0 type macvlan; link set port up; link set switch up; link set br0 up; link set mv0 up")
	for _, tc := range []struct{ ip, nic, breakage, fix, reason string }{
		{testVIP, "eth0", "link set eth1 down", "link set eth1 up", "eth0 has no carrier"},
		{"2001:db8:9::100", "eth0", "link set eth1 down", "link set eth1 up", "eth0 has no carrier"},
		{"10.8.0.1", "mv0", "link set eth1 down", "link set eth1 up", "mv0 has no carrier"},
		{"10.8.0.1", "br0", "link set switch down", "link set switch up", "br0 has no carrier"},
		{"10.8.0.1", "mv0", "link del mv0", "link add link eth0 name mv0 up type macvlan", "mv0 does not exist"},
	} {
		params := []string{"ip", tc.ip, "nic", tc.nic, "cidr_netmask", "24", "nodad", "true"}
		wait.Until(t, "the carrier of "+tc.nic, func() bool { return n.addresses.network.hasCarrier(link(t, tc.nic), maxLinkDepth) })
		n.want(vip("start", params...), 0)
		ipBatch(t, tc.breakage)
		c.awaitMonitor(t)
		if out := n.want(vip("monitor", params...), ophistory.RCError); !strings.Contains(out.Reason, tc.reason) {
			t.Errorf("%s: monitor reason = %q, want %q", tc.breakage, out.Reason, tc.reason)
		}
		n.want(vip("stop", params...), 0)
		if out := n.want(vip("start", params...), ophistory.RCError); out.Status != cib.ExecErrorHard || describeAddr(t, tc.ip) != "" {
			t.Errorf("%s: start = %+v, want a hard error and no address", tc.breakage, out)
		}
		n.want(vip("stop", params...), 0)
		n.checkNow()
		if got := n.RecoveredAddresses(); len(got) > 0 {
			t.Errorf("%s: RecoveredAddresses() = %v, want none", tc.breakage, got)
		}
		ipBatch(t, tc.fix)
		wait.Until(t, "recovery after "+tc.fix, func() bool { return slices.Contains(n.RecoveredAddresses(), "vip") })
		for len(c.monitors) > 0 {
			<-c.monitors
		}
	}
	n.reopen()
	n.watch(0)
	wait.Until(t, "recovery in the next daemon", func() bool { return len(n.RecoveredAddresses()) == 1 })
	n.want(vip("start", "ip", testVIP), 0)
	if got := n.RecoveredAddresses(); len(got) > 0 {
		t.Errorf("after a start, RecoveredAddresses() = %v, want none", got)
	}
}

func TestAddress_IgnoresIrrelevantCarrier(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	ipBatch(t, "link set eth1 down; link add guests up type bridge; link add late type veth peer name peer; link set peer up")
	for _, more := range [][]string{{"nic", "eth0", "check_link_status", "false"}, {"nic", "guests"}, {"nic", "late"},
		{"nic", "lo", "CRM_meta_clone_max", "2", "CRM_meta_globally_unique", "false"}} {
		params := append([]string{"ip", "10.8.0.1", "cidr_netmask", "32"}, more...)
		for _, action := range []string{"start", "monitor", "stop"} {
			n.want(vip(action, params...), 0)
			if got := describeAddr(t, "10.8.0.1"); (got == "") != (action == "stop") {
				t.Errorf("%v: after %s, the address is %q", more, action, got)
			}
		}
	}
}

// Without nic, the route that identified the interface is gone while the interface is down.
func TestAddress_ProbeFindsAddressOnDownInterface(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.want(vip("start", "ip", testVIP), 0)
	ipBatch(t, "link set eth0 down")
	n.reopen()
	n.want(probeOf(vip("monitor", "ip", testVIP)), 0)
}

func TestAddress_RouteSelection(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	ipBatch(t, "route add 10.9.0.96/28 dev eth1 proto static; route add 10.9.0.0/24 dev eth1 metric 50; "+
		"addr add 2001:db8:7::2/64 dev eth1 nodad metric 700")
	for _, tc := range []struct{ params, want string }{
		{"ip " + testVIP, "eth1/28"},
		{"ip " + testVIP + " proto kernel", "eth0/24 brd 10.9.0.255"},
		{"ip 10.9.0.200", "eth0/24 brd 10.9.0.255"},
		{"ip 2001:db8:7::100 nodad true", "eth1/64"},
	} {
		params := strings.Fields(tc.params)
		n.want(vip("start", params...), 0)
		if got := describeAddr(t, params[1]); got != tc.want {
			t.Errorf("%s: the address is %q, want %q", tc.params, got, tc.want)
		}
		if shown := ipBatch(t, "addr show to "+params[1]); strings.Contains(shown, "metric 700") != strings.Contains(params[1], ":") {
			t.Errorf("%s: want the route's metric only for IPv6, got:\n%s", tc.params, shown)
		}
		n.want(vip("stop", params...), 0)
	}
}

func TestAddress_MissingLabelIsAFailure(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	ipBatch(t, "addr add "+testVIP+"/24 dev eth0")
	params := []string{"ip", testVIP, "iflabel", "web"}
	n.want(vip("start", params...), ophistory.RCError)
	n.want(vip("monitor", params...), ophistory.RCError)
	n.want(vip("stop", params...), 0)
	n.want(vip("start", params...), 0)
}

func TestAddress_FollowsInstalledAgent(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	const ip = "2001:db8:9::100"
	labelled := func(params ...string) bool {
		params = append(params, "ip", ip, "nodad", "true")
		n.want(vip("start", params...), 0)
		found := strings.Contains(ipBatch(t, "addrlabel list"), "prefix "+ip+"/128 label 99")
		n.want(vip("stop", params...), 0)
		if labels := ipBatch(t, "addrlabel list"); strings.Contains(labels, ip) {
			t.Errorf("%v: the label outlives the stop:\n%s", params, labels)
		}
		return found
	}
	if !labelled() || labelled("lvs_ipv6_addrlabel", "false") {
		t.Error("without an installed agent, want a label by default and none with lvs_ipv6_addrlabel=false")
	}
	if out := n.want(vip("start", "ip", testVIP, "novel", "1"), ophistory.RCInstalled); !strings.Contains(out.Reason, "novel") {
		t.Errorf("start with an unknown parameter: reason = %q, want the parameter's name", out.Reason)
	}
	n.file("/usr/lib/ocf/resource.d/heartbeat/IPaddr2", `#!/bin/sh
[ $1 = meta-data ] || exit 9
echo '<resource-agent name="IPaddr2"><version>1.0</version><parameters>
<parameter name="novel"><content type="string"/></parameter>
<parameter name="lvs_ipv6_addrlabel"><content type="boolean" default="false"/></parameter>
</parameters><actions/></resource-agent>'
`)
	if !labelled() || labelled("lvs_ipv6_addrlabel", "false") {
		t.Error("with an older installed agent, want a label by default and none with lvs_ipv6_addrlabel=false")
	}
	n.want(vip("start", "ip", testVIP, "novel", "1"), 9)
	n.want(vip("start", "ip", testVIP, "misspelled", "1"), 0)
	n.want(vip("stop", "ip", testVIP, "trace_ra", "1"), 9)
	if got := describeAddr(t, testVIP); got != "" {
		t.Errorf("the address is on %s after a stop by the installed agent", got)
	}
}

// scriptedSocket returns one error per read.
type scriptedSocket []error

func (s *scriptedSocket) Read([]byte) (int, error) {
	err := (*s)[0]
	*s = (*s)[1:]
	return 0, err
}

func TestReadEvents_OverrunCountsAsChange(t *testing.T) {
	changes := 0
	socket := &scriptedSocket{nil, &os.PathError{Op: "read", Err: unix.ENOBUFS}, nil, io.EOF}
	if err := readEvents(socket, func() { changes++ }); err != io.EOF || changes != 3 {
		t.Errorf("readEvents() = %v after %d changes, want EOF after 3", err, changes)
	}
}
