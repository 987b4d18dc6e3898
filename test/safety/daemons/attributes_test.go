package daemons

import (
	"fmt"
	"testing"
)

// Transient node attributes last until cluster services stop on the node. They survive a partition and a daemon crash.
// Private attributes reach all nodes once the partition heals, and never appear in the CIB.
func TestAttributes_SurvivePartitionAndCrash(t *testing.T) {
	const query = "attrd_updater --query --node node3 --name "
	runScenario(t, layout{members: 3}, func(s *scenario) {
		awaitValues := func(values map[string]string) {
			t.Helper()
			for name, value := range values {
				s.awaitOutput("node1", query+name, fmt.Sprintf(`name="%s" host="node3" value="%s"`, name, value))
			}
		}
		s.must("node3", "attrd_updater --name line --update good", "crm_attribute --promotion=db --update 7",
			"attrd_updater --private --lifetime reboot --name place --update 1#50331648")
		awaitValues(map[string]string{"place": "1#50331648"})

		s.setIsolated("node3", true)
		s.awaitPartition(true, "node1", "node2")
		s.must("node3", "attrd_updater --name alone --update yes", "attrd_updater --private --name place --update 2")
		s.setIsolated("node3", false)
		s.awaitOutput("node1", "pcs status nodes", " Online: node1 node2 node3")
		values := map[string]string{"line": "good", "alone": "yes", "master-db": "7", "place": "2"}
		awaitValues(values)

		s.restart(s.node("node3"), true, 0)
		s.awaitSettled()
		awaitValues(values)
		s.expectOmits("node1", "cibadmin --query", "place")

		s.must("node1", "pcs cluster stop node3")
		s.startServicesOn("node3")
		s.awaitSettled()
		for _, name := range []string{"line", "place"} {
			if r := s.try("node1", query+name); r.code == 0 {
				t.Errorf("query of %s after the stop of cluster services = %+v, want no value", name, r)
			}
		}
	})
}
