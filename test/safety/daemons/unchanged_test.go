package daemons

import (
	"strings"
	"testing"
)

func TestCIB_RevertWithoutQuorumFails(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.setIsolated("node3", true)
		s.awaitPartition(true, "node1", "node2")
		s.awaitPartition(false, "node3")
		s.must("node1", "pcs node standby node2", "pcs node attribute node1 rack=1")
		s.expectRefusal("node3", "pcs node unstandby node2", "may lack changes", "'node1', 'node2'", "on a node with quorum")
		s.expectRefusal("node3", "pcs property set maintenance-mode= --force", "may lack changes")
		s.must("node3", "pcs property set cluster-delay=77s") // a real edit is saved as a lost change
		s.expectQuiet("node1", "pcs node standby node2")

		s.setIsolated("node3", false)
		s.awaitPartition(true, "node1", "node2", "node3")
		s.expectQuiet("node3", "pcs node standby node2")
	})
}

// A node of a pair cannot tell a partition from the failure of its peer, so its commands must keep working.
func TestCIB_RevertInPartitionWithQuorumWarns(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		s.setIsolated("node2", true)
		s.awaitPartition(true, "node2")
		if r := s.try("node2", "pcs node unstandby node2"); r.code != 0 || !strings.Contains(r.stderr, "Warning: The command changed nothing") {
			s.fatalf("pcs node unstandby = %+v, want success with a warning", r)
		}

		s.setIsolated("node2", false)
		s.awaitPartition(true, "node1", "node2")
		s.must("node1", "pcs cluster stop node2")
		s.awaitPartition(true, "node1")
		s.must("node1", "pcs status wait 30")
		s.expectQuiet("node1", "pcs node unstandby node1")
	})
}

func (s *scenario) expectQuiet(name, line string) {
	if r := s.try(name, line); r.code != 0 || r.stderr != "" {
		s.fatalf("%s on %s = %+v, want success without a message", line, name, r)
	}
}
