package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// The monitor interval is an hour, so any recovery in this test is triggered by a netlink event.
func TestVirtualIP_FollowsTheNetwork(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	for i, node := range c.Nodes() {
		sh(t, c, node, fmt.Sprintf("ip link add public type veth peer name switch && ip addr add 10.7.0.%d/24 dev public && "+
			"ip link set public up && ip link set switch up", i+1))
	}
	sh(t, c, "node1", "pcs property set stonith-enabled=false start-failure-is-fatal=false && "+
		"pcs resource create vip ocf:heartbeat:IPaddr2 ip=10.7.0.100 op monitor interval=1h --disabled && "+
		"pcs constraint location vip prefers node1=50 && pcs resource enable vip --wait=60")
	awaitOwner := func(want string) {
		t.Helper()
		eventually(t, func() error {
			var owners []string
			for _, node := range c.Nodes() {
				if strings.Contains(sh(t, c, node, "ip -br address"), "10.7.0.100/") {
					owners = append(owners, node)
				}
			}
			if got := strings.Join(owners, " "); got != want {
				return fmt.Errorf("the address is on %q, want %q", got, want)
			}
			return nil
		})
	}
	failCounts := func() string {
		return sh(t, c, "node1", "pcs status wait 60 >/dev/null && pcs resource failcount show vip")
	}
	const remove = "ip addr del 10.7.0.100/24 dev public"

	sh(t, c, "node1", remove)
	awaitOwner("node1")
	if got := failCounts(); strings.Contains(got, "node1") {
		t.Errorf("a restored address counts as a failure:\n%s", got)
	}

	// In maintenance mode the address is not restored, and the next monitor reports it as missing.
	sh(t, c, "node1", "pcs property set maintenance-mode=true && pcs status wait 60 && "+remove)
	failCounts()
	awaitOwner("")
	sh(t, c, "node1", "pcs property set maintenance-mode=false && pcs status wait 60 && pcs resource cleanup && pcs status wait 60")
	awaitOwner("node1")

	sh(t, c, "node1", "ip link set switch down")
	awaitOwner("node2")
	if got := failCounts(); !regexp.MustCompile(`node1: 2\b`).MatchString(got) {
		t.Errorf("want one failed monitor and one failed start on node1, got:\n%s", got)
	}
	if why := sh(t, c, "node1", "pcs why vip"); !strings.Contains(why, "no carrier") {
		t.Errorf("pcs why does not name the carrier:\n%s", why)
	}

	// Simulate a reboot of the network switch.
	sh(t, c, "node2", "ip link set switch down")
	awaitOwner("")
	failCounts()
	sh(t, c, "node2", "ip link set switch up")
	awaitOwner("node2")
}
