package runner

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// inNamespace re-executes the current test in new network, PID and mount namespaces. It returns true in the child
// process, and false in the parent after the child has finished.
func inNamespace(t *testing.T) bool {
	t.Helper()
	const env = "GPCS_TEST_IN_NETNS"
	if os.Getenv(env) == t.Name() {
		prepareNetwork(t)
		return true
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: needs root to create namespaces")
	}
	// The shell is PID 1 in the namespace and reaps the processes that agents leave behind.
	cmd := exec.Command("/bin/sh", "-c", `mount --make-rprivate / && mount -t proc proc /proc && "$@"; exit $?`,
		"sh", os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), env+"="+t.Name())
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWNS}
	out, err := cmd.CombinedOutput()
	if err != nil && !strings.Contains(string(out), "--- FAIL") {
		t.Skipf("NOT RUN: cannot create a network namespace: %v\n%s", err, out)
	}
	if err != nil {
		t.Errorf("in the namespace:\n%s", out)
	} else {
		t.Logf("in the namespace:\n%s", out)
	}
	return false
}

// prepareNetwork creates the veth pair eth0 and eth1, and gives eth0 static addresses.
func prepareNetwork(t *testing.T) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}, PeerName: "eth1"}))
	for _, name := range []string{"lo", "eth0", "eth1"} {
		l, err := netlink.LinkByName(name)
		must(err)
		must(netlink.LinkSetUp(l))
	}
	eth0 := link(t, "eth0")
	for _, text := range []string{"10.9.0.2/24", "2001:db8:9::2/64"} {
		a, err := netlink.ParseAddr(text)
		must(err)
		if a.IP.To4() == nil {
			a.Flags = unix.IFA_F_NODAD
		}
		must(netlink.AddrAdd(eth0, a))
	}
}

func link(t *testing.T, name string) netlink.Link {
	t.Helper()
	l, err := netlink.LinkByName(name)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func vip(action string, attrs ...string) Request {
	req := ocf("vip", action, attrs...)
	req.Rsc = graph.Resource{ID: "vip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}
	if action == ophistory.Monitor {
		req.IntervalMS = 10000
	}
	return req
}

// describeAddr returns how ip is configured, such as "eth0/24 brd 10.9.0.255 eth0:web", or "" if it is absent.
func describeAddr(t *testing.T, ip string) string {
	t.Helper()
	addrs, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range addrs {
		if a.IP.String() != ip {
			continue
		}
		l, err := netlink.LinkByIndex(a.LinkIndex)
		if err != nil {
			t.Fatal(err)
		}
		n, _ := a.Mask.Size()
		s := l.Attrs().Name + "/" + strconv.Itoa(n)
		if a.Broadcast != nil {
			s += " brd " + a.Broadcast.String()
		}
		if a.Label != "" && a.Label != l.Attrs().Name {
			s += " " + a.Label
		}
		return s
	}
	return ""
}

func (n *node) want(req Request, rc int) ophistory.Outcome {
	n.t.Helper()
	out := n.Run(context.Background(), req)
	if out.RC != rc {
		n.t.Errorf("%s %v: %+v, want rc %d", req.Action, req.Attrs, out, rc)
	}
	return out
}

func TestAddress_Lifecycle(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	for _, c := range []struct{ params, ip, set string }{
		{"ip=10.9.0.100 cidr_netmask=24", "10.9.0.100", "eth0/24 brd 10.9.0.255"},
		{"ip=10.9.0.100", "10.9.0.100", "eth0/24 brd 10.9.0.255"},
		{"ip=10.9.0.100 cidr_netmask=32 iflabel=web", "10.9.0.100", "eth0/32 brd 10.9.0.255 eth0:web"},
		{"ip=10.9.0.100 nic=eth0:alias broadcast=-", "10.9.0.100", "eth0/24 brd 10.9.0.0 eth0:alias"},
		{"ip=10.77.0.1 nic=eth1 cidr_netmask=16 broadcast=+", "10.77.0.1", "eth1/16 brd 10.77.255.255"},
		{"ip=10.77.0.1 nic=eth1 cidr_netmask=16", "10.77.0.1", "eth1/16"},
		{"ip=2001:db8:9::100", "2001:db8:9::100", "eth0/64"},
		{"ip=2001:db8:9:0::100 nodad=true preferred_lft=0", "2001:db8:9::100", "eth0/64"},
	} {
		var attrs []string
		for _, p := range strings.Fields(c.params) {
			k, v, _ := strings.Cut(p, "=")
			attrs = append(attrs, k, v)
		}
		probe := vip("monitor", attrs...)
		probe.IntervalMS = 0
		n.want(probe, ophistory.RCNotRunning)
		n.want(vip("stop", attrs...), 0)
		n.want(vip("start", attrs...), 0)
		if got := describeAddr(t, c.ip); got != c.set {
			t.Errorf("%s: set as %q, want %q", c.params, got, c.set)
		}
		n.want(vip("start", attrs...), 0)
		n.want(vip("monitor", attrs...), 0)
		n.want(probe, 0)
		n.want(vip("stop", attrs...), 0)
		n.want(vip("stop", attrs...), 0)
		n.want(vip("monitor", attrs...), ophistory.RCNotRunning)
		if got := describeAddr(t, c.ip); got != "" {
			t.Errorf("%s: still there after the stop: %s", c.params, got)
		}
	}
	if got := describeAddr(t, "10.9.0.2"); got == "" {
		t.Error("the node's own address is gone")
	}
}

func TestAddress_Errors(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	for _, c := range []struct {
		action string
		params []string
		rc     int
		reason string
	}{
		{"start", nil, ophistory.RCConfigured, "mandatory"},
		{"start", []string{"ip", "172.16.1.1"}, ophistory.RCError, "no interface of this node is in the network"},
		{"start", []string{"ip", "10.9.0.1", "nic", "eth9", "cidr_netmask", "24"}, ophistory.RCError, "eth9"},
		{"start", []string{"ip", "10.9.0.100", "cidr_netmask", "8"}, ophistory.RCError,
			"the netmask /8 of 10.9.0.100 is wider than the network 10.9.0.0/24 on eth0. Set cidr_netmask=24"},
		{"start", []string{"ip", "172.16.1.1", "nic", "eth0"}, ophistory.RCError, "cidr_netmask"},
		{"start", []string{"ip", "10.9.0.1", "iflabel", "much-too-long"}, ophistory.RCError, "15"},
		{"start", []string{"ip", "10.9.0.1", "CRM_meta_clone_max", "2", "CRM_meta_globally_unique", "true"}, ophistory.RCInstalled, "resource-agents"},
		{"validate-all", []string{"ip", "10.9.0.x"}, ophistory.RCConfigured, "not valid"},
		{"validate-all", []string{"ip", "10.9.0.1"}, 0, ""},
		{"stop", []string{"ip", "nonsense"}, 0, ""},
		{"promote", []string{"ip", "10.9.0.1"}, ophistory.RCUnimplemented, "promote"},
	} {
		out := n.want(vip(c.action, c.params...), c.rc)
		if !strings.Contains(out.Reason, c.reason) {
			t.Errorf("%s %v: reason %q, want %q", c.action, c.params, out.Reason, c.reason)
		}
	}
}

func TestAddress_MonitorDetectsLostCarrier(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	params := []string{"ip", "10.9.0.100", "nic", "eth0", "cidr_netmask", "24"}
	n.want(vip("start", params...), 0)
	if err := netlink.LinkSetDown(link(t, "eth1")); err != nil {
		t.Fatal(err)
	}
	if out := n.want(vip("monitor", params...), ophistory.RCError); !strings.Contains(out.Reason, "no carrier") {
		t.Errorf("reason = %q, want it to mention the missing carrier", out.Reason)
	}
	probe := vip("monitor", params...)
	probe.IntervalMS = 0
	n.want(probe, 0)
	n.want(vip("stop", params...), 0)
}

func TestWithdraw(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.want(vip("start", "ip", "10.9.0.100"), 0)
	second := vip("start", "ip", "10.9.0.101")
	second.Rsc.ID = "vip2"
	n.want(second, 0)
	// A restarted daemon withdraws the addresses even before it has probed them.
	n.Close()
	n.reopen()
	n.SetUnmanaged(map[string]bool{"vip": true})
	n.ReleaseAddresses()
	if withdrawn, err := n.Withdraw(); err != nil || strings.Join(withdrawn, " ") != "vip2" || describeAddr(t, "10.9.0.100") == "" {
		t.Errorf("Withdraw() = %v, %v, want only vip2, and the unmanaged address to remain", withdrawn, err)
	}
	n.SetUnmanaged(nil)
	second.Epoch = n.Epoch()
	n.want(second, 0)
	withdrawn, err := n.Withdraw()
	if err != nil || strings.Join(withdrawn, " ") != "vip vip2" {
		t.Errorf("Withdraw() = %v, %v, want vip and vip2", withdrawn, err)
	}
	if describeAddr(t, "10.9.0.100")+describeAddr(t, "10.9.0.101") != "" {
		t.Error("an address is still there")
	}
	late := n.Run(context.Background(), vip("start", "ip", "10.9.0.100"))
	if late.Status != cib.ExecCancelled || describeAddr(t, "10.9.0.100") != "" {
		t.Errorf("start requested before the withdrawal = %+v, want Cancelled and no address", late)
	}
	n.want(vip("monitor", "ip", "10.9.0.100"), ophistory.RCNotRunning)
	n.want(vip("stop", "ip", "10.9.0.100"), 0)
	if withdrawn, _ := n.Withdraw(); len(withdrawn) != 0 {
		t.Errorf("second Withdraw() = %v, want none", withdrawn)
	}
	next := vip("start", "ip", "10.9.0.100")
	next.Epoch = n.Epoch()
	n.want(next, 0)
	if files, _ := filepath.Glob(n.outputDir() + "/*" + addressSuffix); len(files) != 1 {
		t.Errorf("address state files = %v, want one", files)
	}
}

// Withdraw reports the addresses that ReleaseAddresses has removed, exactly once.
func TestReleaseAddresses(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.want(vip("start", "ip", "10.9.0.100"), 0)
	n.ReleaseAddresses()
	if describeAddr(t, "10.9.0.100") != "" {
		t.Error("the address is still there")
	}
	if late := n.Run(context.Background(), vip("start", "ip", "10.9.0.100")); late.Status != cib.ExecCancelled {
		t.Errorf("start requested before the release = %+v, want Cancelled", late)
	}
	for _, want := range []string{"vip", ""} {
		if withdrawn, err := n.Withdraw(); err != nil || strings.Join(withdrawn, " ") != want {
			t.Errorf("Withdraw() = %v, %v, want %q", withdrawn, err, want)
		}
	}
}

// A monitor must not miss the address while another program keeps changing the address table.
func TestAddress_MonitorDuringConcurrentChanges(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.want(vip("start", "ip", "10.9.0.100"), 0)
	end := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		eth1 := link(t, "eth1")
		a, _ := netlink.ParseAddr("10.66.0.1/32")
		for {
			select {
			case <-end:
				return
			default:
				_ = netlink.AddrAdd(eth1, a)
				_ = netlink.AddrDel(eth1, a)
			}
		}
	})
	for range 500 {
		n.want(vip("monitor", "ip", "10.9.0.100"), 0)
	}
	close(end)
	wg.Wait()
}

func TestAddress_LVSLoopback(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	params := []string{"ip", "10.9.0.100", "lvs_support", "true"}
	n.want(vip("start", params...), 0)
	n.want(vip("stop", params...), 0)
	if got := describeAddr(t, "10.9.0.100"); got != "" {
		t.Errorf("address after the stop = %s, want none because lo never had it", got)
	}
	lo, err := netlink.ParseAddr("10.9.0.100/32")
	if err != nil {
		t.Fatal(err)
	}
	if err := netlink.AddrAdd(link(t, "lo"), lo); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		n.want(vip("start", params...), 0)
		if got := describeAddr(t, "10.9.0.100"); got != "eth0/24 brd 10.9.0.255" {
			t.Errorf("address after the start = %s, want it on eth0", got)
		}
		n.want(vip("stop", params...), 0)
		if got := describeAddr(t, "10.9.0.100"); got != "lo/32 brd 255.255.255.255" {
			t.Errorf("address after the stop = %s, want it on lo", got)
		}
	}
	n.want(vip("monitor", params...), ophistory.RCNotRunning)
}

// The installed agent runs if a parameter needs a feature that the built-in agent lacks.
func TestAddress_FallsBackToInstalledAgent(t *testing.T) {
	n := newNode(t)
	n.file("/usr/lib/ocf/resource.d/heartbeat/IPaddr2", "#!/bin/sh\necho $OCF_RESKEY_send_arp_opts; exit 9\n")
	if out := n.want(vip("start", "ip", "10.9.0.100", "send_arp_opts", "-A"), 9); out.Stdout != "-A\n" {
		t.Errorf("start = %+v, want the installed agent's output", out)
	}
}
