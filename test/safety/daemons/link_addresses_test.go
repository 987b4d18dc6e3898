package daemons

import "testing"

func TestVirtualIP_AddressOfNodeIsRefused(t *testing.T) {
	file := t.TempDir() + "/new.xml"
	runScenario(t, layout{members: 2}, func(s *scenario) {
		const agent = " ocf:heartbeat:IPaddr2 --disabled ip="
		s.must("node1", "pcs resource create vip"+agent+"192.0.2.100")
		for _, owner := range s.memberNames() {
			state, err := s.state(owner)
			check(err)
			ip := state.Addresses[0]
			s.must("node1", "pcs cluster cib "+file, "pcs -f "+file+" resource update vip ip="+ip)
			for _, line := range []string{"resource create other" + agent + ip, "resource update vip ip=" + ip,
				"plan -- resource update vip ip=" + ip, "cluster cib-push --config " + file} {
				s.expectRefusal("node1", "pcs "+line, ip+" is the address of node "+owner)
			}
			// An existing mistake does not block other changes, or its correction.
			s.expectOutput("node1", "pcs resource update vip --force ip="+ip, "Warning: Resource 'vip'")
			s.must("node1", "pcs resource meta vip note="+owner, "pcs resource update vip ip=192.0.2.100")
		}
	})
}
