package daemons

import "testing"

// The change waits until the silent nodes are lost, and node1 has removed its address by then.
func TestNoQuorumPolicy_IgnoreRestoresWithdrawnAddress(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs resource create ip ocf:heartbeat:IPaddr2 --disabled cidr_netmask=24 ip="+virtualIPs[addressResource].String(),
			"pcs constraint location ip avoids node2 node3", "pcs resource enable ip")
		s.awaitActive("ip", "node1")
		s.awaitSettled()
		s.setIsolated("node1", true)
		s.must("node1", "pcs property set no-quorum-policy=ignore")
		s.awaitActive("ip", "node1")
	})
}
