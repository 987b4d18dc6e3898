package daemons

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/simhost"
)

// createSite creates the resources fs and web, which depends on fs. It returns the node that runs them.
func (s *scenario) createSite() string {
	s.t.Helper()
	s.must("node1", "pcs resource create fs ocf:sim:service", "pcs resource create web ocf:sim:service --disabled",
		"pcs constraint colocation add web with fs INFINITY", "pcs constraint order fs then web", "pcs resource enable web")
	return s.siteNode()
}

// siteNode waits until the cluster is idle, and returns the node that runs fs and web. It checks the status against the agents.
func (s *scenario) siteNode() string {
	s.t.Helper()
	s.must("node1", "pcs status wait 120")
	s.checkStatus(s.node("node1"))
	fs, web := s.activeOn("fs"), s.activeOn("web")
	if len(web) != 1 || !slices.Equal(fs, web) {
		s.fatalf("fs runs on %v and web on %v, want both on one node", fs, web)
	}
	s.expectOmits("node1", "pcs status", "Failed Resource Actions")
	return web[0]
}

// expectCalls checks the agent calls since the last call of takeCalls. Each has the form "NODE RESOURCE ACTION".
func (s *scenario) expectCalls(want ...string) {
	s.t.Helper()
	var got []string
	for _, c := range s.takeCalls() {
		action, _, _ := strings.Cut(c.action, " ")
		got = append(got, c.node+" "+c.rsc+" "+action)
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("agent calls = %q, want %q", got, want)
	}
}

// Resources are moved, banned, disabled, enabled, restarted and deleted in a running cluster. Dependent resources follow.
func TestResource_MoveBanRestartDelete(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		before := s.createSite()
		other := s.memberNames(before)[0]

		s.expectOutput("node1", "pcs resource move fs", fmt.Sprintf(`Location constraint to move resource 'fs' has been created
Waiting for the cluster to apply configuration changes...
Location constraint created to move resource 'fs' has been removed
Waiting for the cluster to apply configuration changes...
resource 'fs' is running on node '%s'
`, other))
		if now := s.siteNode(); now != other {
			t.Errorf("the site is on %s after the move, want %s", now, other)
		}
		s.expectOmits("node1", "pcs constraint location", "fs")
		s.expectRefusal("node1", "pcs resource move fs "+other, "Error: cannot move resource 'fs'\n")

		s.expectOutput("node1", "pcs resource ban fs --wait=30", "resource 'fs' is running on node '"+before+"'")
		s.expectOutput("node1", "pcs resource clear fs", "Removing constraint: cli-ban-fs-on-"+other)

		s.takeCalls()
		s.expectOutput("node1", "pcs resource disable web --wait=30", "resource 'web' is not running on any node")
		s.expectCalls(before + " web stop")
		s.expectOutput("node1", "pcs resource enable web --wait=30", "resource 'web' is running on node '"+before+"'")
		s.expectCalls(before + " web start")
		s.expectOutput("node1", "pcs resource restart web", "web successfully restarted")
		s.expectCalls(before+" web stop", before+" web start")

		s.must("node1", "pcs resource create all ocf:sim:database clone --wait=30")
		s.takeCalls()
		s.expectOutput("node1", "pcs resource restart all node2", "using all-clone... (if a resource is a clone")
		s.expectCalls("node2 all stop", "node2 all start")
		if events := s.must("node1", "pcs history --resource all"); !strings.HasSuffix(events, "all restarted on node2") {
			t.Errorf("history of the clone:\n%s\nwant a restart on node2 at the end", events)
		}
		s.expectOmits("node1", "pcs constraint location", "all-clone")
		s.expectRefusal("node1", "pcs resource restart web node2", "can only restart on a specific node for a clone or bundle resource")

		s.expectOutput("node1", "pcs resource delete web", "Stopping resource 'web' before deletion\n")
		s.expectCalls(before + " web stop")
		s.expectOmits("node1", "pcs status resources", "web", "ORPHANED")
		s.expectOmits("node1", "pcs constraint", "web")
	})
}

// "relocate show" lists the move that only stickiness prevents, and "relocate run" performs it.
func TestResource_RelocateShowsAndRunsMove(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		before := s.createSite()
		other := s.memberNames(before)[0]
		s.must("node1", "pcs resource meta fs resource-stickiness=1000", "pcs constraint location fs prefers "+other+"=500")

		s.expectOutput("node1", "pcs resource relocate show", fmt.Sprintf("( %s -> %s )", before, other))
		s.must("node1", "pcs resource relocate run")
		if now := s.siteNode(); now != other {
			t.Errorf("the site is on %s after 'relocate run', want %s", now, other)
		}
	})
}

func TestResourceDelete_ForceStopsPgsqlmsFirst(t *testing.T) {
	runScenario(t, layout{members: 2, isSlow: true}, func(s *scenario) {
		s.installAgent("pgsqlms", func(*simhost.Process, simhost.Command) (int, bool) { return 0, false })
		s.must("node1", "pcs resource create pg ocf:sim:pgsqlms --wait", "pcs resource create other ocf:sim:service --wait")
		s.expectOutput("node1", "pcs resource delete pg --force", "before deletion")
		s.expectOmits("node1", "pcs resource delete other --force", "before deletion")
		s.must("node1", "pcs resource create stuck ocf:sim:pgsqlms --wait", "pcs resource unmanage stuck", "pcs resource delete stuck --force")
	})
}

func TestResourceDelete_RemovedCloneIsDemotedWithItsParameters(t *testing.T) {
	runScenario(t, layout{members: 2, isSlow: true}, func(s *scenario) {
		s.must("node1", "pcs resource create db ocf:sim:database mode=own promotable", "pcs status wait 60")
		s.awaitOutput("node1", "pcs resource status", "Promoted")
		s.must("node1", "pcs status wait 60")
		s.takeCalls()
		s.must("node1", "pcs resource delete db-clone --no-stop", "pcs status wait 60")
		if calls := fmt.Sprint(s.takeCalls()); !strings.Contains(calls, "db demote mode=own") || strings.Count(calls, "db stop mode=own") != 2 {
			t.Errorf("calls = %s, want a demotion and two stops with mode=own", calls)
		}
	})
}
