package daemons

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// expectPromptOutput is like expectOutput, but the command must return within a third of the token timeout.
func (s *scenario) expectPromptOutput(name, line, want string) {
	s.t.Helper()
	if r := s.tryWithin(20*time.Second, name, line); r.code != 0 || r.timedOut || !strings.Contains(r.output(), want) {
		s.t.Errorf("%s on %s = %+v, want status 0 in time and %q", line, name, r, want)
	}
}

func (s *scenario) expectScoreUpdates(name string) {
	s.t.Helper()
	s.expectPromptOutput(name, "crm_master -r db -l reboot -v 5", "")
	s.expectPromptOutput(name, "crm_master -r db -l reboot -v 10", "")
	s.expectPromptOutput(name, "crm_master -r db -l reboot -G", "value=10\n")
}

// While the other member is silent for less than the tolerance, the calls that agents make return and reads are served.
// Nothing can unblock them, because the outage ends only afterwards.
func TestOutage_DoesNotBlockAgentsOrReads(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		s.must("node1", "pcs cluster config update totem token=60000", "pcs status wait 30", "attrd_updater -n old -U 1")
		s.setIsolated("node2", true)
		s.expectScoreUpdates("node1")
		for _, c := range []struct{ line, want string }{
			{"attrd_updater -n lsn -U 7", ""},
			{"attrd_updater -n lsn -Q", `value="7"`},
			{"crm_attribute -l reboot -P ^old -D", ""},
			{"crm_attribute -l reboot -n old -G -q -d gone", "gone"},
			{"pcs property config", "Showing this node's copy"},
			{"pcs status", "This node does not hear from 'node2'"},
		} {
			s.expectPromptOutput("node1", c.line, c.want)
		}
		if r := s.tryWithin(2*time.Second, "node1", "attrd_updater -n lsn -U 8 --wait=cluster"); !r.timedOut {
			t.Errorf("update with --wait=cluster = %+v, want it to wait for node2", r)
		}
		s.setIsolated("node2", false)
		s.awaitOutput("node2", "crm_master -N node1 -r db -l reboot -G", "value=10\n")
		s.eventually(func() error {
			if events := s.must("node2", "pcs history --kind silence --node node2"); strings.Count(events, "node1 did not hear from node2 for") != 1 {
				return fmt.Errorf("history on node2:\n%s\nwant one record of the outage", events)
			}
			return nil
		})
	})
}

// An agent on a remote node can set its promotion score while the member that holds the connection is alone.
func TestOutage_DoesNotBlockAgentsOnRemoteNodes(t *testing.T) {
	runScenario(t, layout{members: 3, remote: true, token: time.Minute}, func(s *scenario) {
		s.must("node1", "pcs constraint location far prefers node2", "pcs status wait 30")
		s.expectOutput("node1", "crm_resource --locate --resource far", "running on: node2")
		s.setIsolated("node2", true)
		s.expectScoreUpdates(remoteNode)
	})
}
