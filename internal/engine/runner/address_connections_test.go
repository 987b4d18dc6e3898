package runner

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"
)

// enderFunc is a ConnectionEnder that calls the function before each stop.
type enderFunc func(ctx context.Context)

func (enderFunc) Started(string, netip.Addr) {}

func (f enderFunc) Stopping(ctx context.Context, _ AddressStop) (removed func()) {
	f(ctx)
	return func() {}
}

func TestAddress_WaitForClientsDelaysNeitherReleaseNorStop(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const ip = "203.0.113.5"
	n := newNode(t)
	stop := namedVIP("stop", ip, "nic", "eth0", "cidr_netmask", "29")
	stop.Timeout = time.Hour
	hasWaited := false
	n.SetConnectionEnder(enderFunc(func(ctx context.Context) {
		hasWaited = true
		if deadline, _ := ctx.Deadline(); time.Until(deadline) > stop.Timeout/2 {
			t.Errorf("the wait may last %v, want at most half of the stop's timeout", time.Until(deadline))
		}
		n.ReleaseAddresses() // the lease ends during the wait
		if all := ipBatch(t, "addr show eth0"); strings.Contains(all, ip) {
			t.Errorf("the address is still there after the release:\n%s", all)
		}
	}))
	n.want(namedVIP("start", ip, "nic", "eth0", "cidr_netmask", "29"), 0)
	if n.want(stop, 0); !hasWaited {
		t.Error("the stop has not called the ConnectionEnder")
	}
}
