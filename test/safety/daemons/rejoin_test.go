package daemons

import (
	"strings"
	"testing"

	"gpcs/test/internal/simhost"
)

// The DC is isolated and rejoins several times. The other nodes see no probe, start or stop. They are notified of each start,
// even when two clones start at the same time.
func TestRejoin_DoesNotDisturbOtherNodes(t *testing.T) {
	clones := []string{"one", "two"}
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.installAgent(databaseAgent, func(p *simhost.Process, cmd simhost.Command) (int, bool) {
			if isProbe(cmd) {
				s.record(call{p.Host.Name, cmd.Env["OCF_RESOURCE_INSTANCE"], "probe"})()
			}
			return 0, false
		})
		for _, rsc := range clones {
			s.must("node1", "pcs resource create "+rsc+" ocf:sim:database clone notify=true")
		}
		s.awaitSettled()
		for range 3 {
			dc := s.currentDC()
			others := s.memberNames(dc)
			s.setIsolated(dc, true)
			s.awaitPartition(true, others...)
			s.must(others[0], "pcs status wait 30")
			for _, rsc := range clones { // the isolated node has no quorum, so it stops its instances
				s.awaitActive(rsc, others...)
			}
			s.takeCalls()
			s.setIsolated(dc, false)
			for _, rsc := range clones {
				s.awaitActive(rsc, s.memberNames()...)
			}
			s.awaitSettled()

			notifications := map[string]int{}
			for _, c := range s.takeCalls() {
				switch {
				case c.node == dc:
				case strings.HasPrefix(c.action, "pre-start"):
					notifications[c.node+" "+c.rsc]++
				case !strings.HasPrefix(c.action, "pre-") && !strings.HasPrefix(c.action, "post-"):
					t.Errorf("the rejoin of %s caused %q, want only notifications", dc, c)
				}
			}
			for _, name := range others {
				for _, rsc := range clones {
					// A concurrent change can cause a notification to be repeated.
					if n := notifications[name+" "+rsc]; n < 1 || n > 3 {
						t.Errorf("%s on %s got %d pre-start notifications for the rejoin of %s, want 1 to 3", rsc, name, n, dc)
					}
				}
			}
		}
	})
}
