package runner

import (
	"net/netip"
	"testing"

	"gpcs/internal/cib/ophistory"
)

func TestAddress_LeavesClusterLinksAlone(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const own, peer = "10.9.0.2", "10.9.0.3"
	n := newNode(t)
	n.ProtectLinks(func(ip netip.Addr) string { return map[string]string{own: n.opts.Node, peer: "peer"}[ip.String()] })
	expectOwn := func(after string) {
		t.Helper()
		if describeAddr(t, own) == "" {
			t.Fatalf("the node's address is missing after %s", after)
		}
	}
	n.want(vip("start", "ip", peer), ophistory.RCError)
	if got := describeAddr(t, peer); got != "" {
		t.Errorf("the peer's address was added as %s", got)
	}
	n.want(vip("stop", "ip", own), 0)
	expectOwn("a stop without a start")
	n.want(vip("start", "ip", own), 0)
	n.want(vip("stop", "ip", "10.9.0.100"), 0)
	expectOwn("a change of the parameter")
	n.want(vip("start", "ip", own), 0)
	if _, err := newAddresses(n.addresses.network, n.addresses.dir, n.addresses.state, n.log).withdraw(); err != nil {
		t.Fatal(err)
	}
	expectOwn("a withdrawal by the next daemon")
}
