package runner

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/cib/ophistory"
)

// installIPaddr2 installs an agent that adds and removes an address by passing its parameters "at" and "on" to ip(8).
// If the parameter "hang" is set, a start creates the file "hanging" and then keeps adding the address.
func (n *node) installIPaddr2() {
	n.file("/usr/lib/ocf/resource.d/heartbeat/IPaddr2", `#!/bin/sh
ip="ip ${OCF_RESKEY_network_namespace:+-n $OCF_RESKEY_network_namespace}"
address="${OCF_RESKEY_at:-$OCF_RESKEY_ip}/24" dev="dev ${OCF_RESKEY_on:-eth0}"
case $1 in
meta-data) echo '<resource-agent name="IPaddr2"><version>1.0</version><parameters>
	<parameter name="novel"><content type="string"/></parameter></parameters><actions/></resource-agent>' ;;
start)
	trap '' TERM
	$ip address replace $address $dev || exit 1
	while [ "$OCF_RESKEY_hang" ]; do touch $HA_RSCTMP/hanging; $ip address replace $address $dev; done ;;
monitor) $ip address show $dev | grep -qF $address || exit 7 ;;
stop) $ip address delete $address $dev; exit 0 ;;
esac
`)
}

// runUntilHanging runs a start with the parameter "hang", and returns the channel for its outcome once the agent hangs.
func (n *node) runUntilHanging(ctx context.Context, req Request) chan ophistory.Outcome {
	n.t.Helper()
	done := make(chan ophistory.Outcome)
	go func() { done <- n.Run(ctx, req) }()
	isHanging := func() bool { _, err := os.Stat(n.root.Join(stateDir + "/hanging")); return err == nil }
	if !processPolling.PollFor(ctx, req.Timeout, isHanging) {
		n.t.Fatal("the agent did not run")
	}
	return done
}

func (n *node) wantWithdrawn(want ...string) {
	n.t.Helper()
	if got, err := n.Withdraw(); err != nil || !slices.Equal(got, want) {
		n.t.Errorf("Withdraw() = %v, %v, want %v", got, err, want)
	}
}

func TestWithdraw_RemovesAddressOfInstalledAgent(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	if err := unix.Mount("tmpfs", "/run", "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	ipBatch(t, "netns add blue\nlink add inner netns blue type veth peer name outer")
	for _, c := range []struct {
		name, params string
		bystander    string // an address that must stay, as "ip address" arguments
	}{
		{name: "trace", params: "trace_ra 1"},
		{name: "unknown parameter", params: "novel 1"},
		{name: "unknown value", params: "trace_ra 1 arp_sender novel"},
		{name: "another interface", params: "novel 1 on eth1"},
		{name: "real server", params: "trace_ra 1", bystander: testVIP + "/32 dev lo"},
		{name: "unique clone", params: "unique_clone_address true CRM_meta_clone_max 3 CRM_meta_clone 2 at 10.9.0.102",
			bystander: testVIP + "/24 dev eth0"},
		{name: "namespace", params: "network_namespace blue on inner", bystander: testVIP + "/24 dev eth0"},
	} {
		for _, known := range []string{"start", "restart", "probe"} {
			t.Run(c.name+"/"+known, func(t *testing.T) {
				params := append(strings.Fields(c.params), "ip", testVIP)
				probe := probeOf(vip("monitor", params...))
				if c.bystander != "" {
					ipBatch(t, "address add "+c.bystander)
					defer ipBatch(t, "address delete "+c.bystander) // fails if the address is gone
				}
				n := newNode(t)
				n.installIPaddr2()
				n.want(vip("start", params...), 0)
				switch known {
				case "restart":
					n.reopen()
				case "probe":
					n = newNode(t)
					n.installIPaddr2()
					n.want(probe, 0)
				}
				n.wantWithdrawn("vip")
				n.want(probe, ophistory.RCNotRunning)
				n.want(vip("stop", params...), 0)
			})
		}
	}
}

func TestWithdraw_SparesOtherAddressesOfInstalledAgent(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.installIPaddr2()
	n.want(vip("start", "ip", testVIP, "trace_ra", "1"), 0)
	n.want(vip("stop", "ip", testVIP, "trace_ra", "1"), 0)
	n.reopen()
	shared := []string{"ip", testVIP, "CRM_meta_clone_max", "2", "CRM_meta_globally_unique", "true"}
	n.want(vip("start", shared...), 0)
	n.wantWithdrawn()
	n.want(vip("monitor", shared...), 0)
}

func TestWithdraw_InterruptsStartOfInstalledAgent(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, adopted := range []bool{false, true} {
		n := newNode(t)
		n.installIPaddr2()
		req := vip("start", "ip", testVIP, "trace_ra", "1", "hang", "1")
		req.CallID, req.Timeout = 7, 20*time.Second
		ctx, exit := context.WithCancel(t.Context())
		defer exit()
		done := n.runUntilHanging(ctx, req)
		if adopted {
			exit()
			<-done
			n.reopen()
			req.Adopt = true
			go func() { done <- n.Run(t.Context(), req) }()
		}
		n.wantWithdrawn("vip")
		if out := <-done; out.Reason != staleStartReason || describeAddr(t, testVIP) != "" {
			t.Errorf("adopted %t: start = %+v with the address on %q, want a refusal and no address", adopted, out, describeAddr(t, testVIP))
		}
		if out := n.Run(t.Context(), vip("start", "ip", testVIP, "trace_ra", "1")); out.Reason != staleStartReason {
			t.Errorf("start that was requested before the withdrawal = %+v, want a refusal", out)
		}
	}
}

func TestWithdraw_ListsResourceOnceIfAdoptionFollowsRelease(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := newNode(t)
	n.installIPaddr2()
	req := vip("start", "ip", testVIP, "trace_ra", "1", "hang", "1")
	req.CallID, req.Timeout = 7, 20*time.Second
	ctx, exit := context.WithCancel(t.Context())
	defer exit()
	done := n.runUntilHanging(ctx, req)
	exit()
	<-done
	n.reopen()
	n.ReleaseAddresses()
	req.Adopt = true
	if out := n.Run(t.Context(), req); out.Reason != staleStartReason {
		t.Errorf("adopted start = %+v, want a refusal", out)
	}
	n.wantWithdrawn("vip")
}

func TestAddress_StopAcceptsAlternativeInterfaceName(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	if out, err := exec.Command("ip", "link", "property", "add", "dev", "eth0", "altname", "enp0s1").CombinedOutput(); err != nil {
		t.Skipf("NOT RUN: cannot add an alternative name: %s", out)
	}
	n := newNode(t)
	params := []string{"ip", testVIP, "nic", "enp0s1", "cidr_netmask", "24"}
	n.want(vip("start", params...), 0)
	n.want(vip("stop", params...), 0)
	if got := describeAddr(t, testVIP); got != "" {
		t.Errorf("the address is on %s after the stop", got)
	}
}
