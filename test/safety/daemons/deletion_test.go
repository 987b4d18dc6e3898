package daemons

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/test/internal/simhost"
)

// shop is a cluster that runs web. Its change adds fs and db, on which web then depends. db takes 10 s to stop.
type shop struct {
	*scenario
	dir                   string
	isStopping, stopFails atomic.Bool
}

func runShop(t *testing.T, script func(*shop)) {
	dir := t.TempDir()
	runScenario(t, layout{members: 3}, func(base *scenario) {
		s := &shop{scenario: base, dir: dir}
		s.installAgent("shop", func(p *simhost.Process, cmd simhost.Command) (int, bool) {
			switch cmd.Args[0] + " " + cmd.Env["OCF_RESOURCE_INSTANCE"] {
			case "stop db":
				s.isStopping.Store(true)
				p.Sleep(10 * time.Second)
				return 1, s.stopFails.Load()
			case "stop fs":
				if on := s.activeOn("db"); len(on) > 0 {
					t.Errorf("fs stops while db runs on %v", on)
				}
			}
			return 0, false
		})
		s.must("node1", "pcs resource create web ocf:sim:service --group site",
			"pcs constraint location site prefers "+s.memberNames(s.currentDC())[0], "pcs status wait 60")
		check(os.WriteFile(filepath.Join(dir, "old.yaml"), []byte(s.must("node1", "pcs config export")), 0o600))
		s.must("node1", "pcs cluster cib "+dir+"/new.xml")
		s.draft("resource create fs ocf:sim:shop --group site --before web")
		s.draft("resource create db ocf:sim:shop --group site --before web")
		script(s)
	})
}

func (s *shop) draft(line string) { s.must("node1", "pcs -f "+s.dir+"/new.xml "+line) }

// push applies the change. prefix is "pcs " or withRollback.
func (s *shop) push(prefix string) {
	s.must("node1", prefix+"cluster cib-push "+s.dir+"/new.xml --config", "pcs status wait 60")
	s.takeCalls()
}

const withRollback = "pcs apply --confirm-within 20s -- "

func (s *shop) awaitStopping() {
	s.eventually(func() error {
		if !s.isStopping.Load() {
			return io.ErrNoProgress
		}
		return nil
	})
}

// expectDeleted waits for the deletion, and checks the agent calls. Each has the form "RESOURCE ACTION".
func (s *shop) expectDeleted(node string, want ...string) {
	s.t.Helper()
	s.awaitOmits(node, "pcs resource config", "shop", "Stopped")
	s.must(node, "pcs status wait 60")
	var got []string
	for _, c := range s.takeCalls() {
		got = append(got, c.rsc+" "+strings.Fields(c.action)[0])
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("agent calls = %q, want %q", got, want)
	}
}

func (s *shop) expectRunning() {
	s.t.Helper()
	s.awaitOmits("node1", "pcs resource config", "Stopped", "gpcs-deletion")
	s.must("node1", "pcs status wait 60")
	if len(s.activeOn("fs")) != 1 || len(s.activeOn("db")) != 1 || len(s.activeOn("web")) != 1 {
		s.t.Errorf("want fs, db and web to run:\n%s", s.must("node1", "pcs status"))
	}
	s.takeCalls()
}

func TestDeletion_StopsOnlyDeletedResourcesInOrder(t *testing.T) {
	runShop(t, func(s *shop) {
		s.push(withRollback)
		for _, line := range []string{"", "undo --yes", "config apply " + s.dir + "/old.yaml --prune --yes"} {
			if line != "" {
				s.expectOutput("node1", "pcs plan -- "+line, "1. stop db", "2. stop fs")
				s.expectOmits("node1", "pcs plan -- "+line, "web would", "gpcs-deletion")
				s.expectOmits("node1", "pcs "+line, "web would", "gpcs-deletion")
			}
			s.expectDeleted("node1", "db stop", "fs stop")
			s.expectOmits("node1", "pcs undo --yes", "Stopped")
			s.expectRunning()
		}
	})
}

// As in pcs, the configured order also applies to the dependents that remain.
func TestDeletion_DeleteStopsDependentsFirst(t *testing.T) {
	runShop(t, func(s *shop) {
		s.push("pcs ")
		s.must("node1", "pcs resource delete fs db")
		s.expectDeleted("node1", "web stop", "db stop", "fs stop", "web start")
	})
}

func TestDeletion_DependentThatRestartsAnywayStopsFirst(t *testing.T) {
	runShop(t, func(s *shop) {
		s.draft("resource update web mode=shop")
		s.push("pcs ")
		s.expectOutput("node1", "pcs undo --yes", "web would stop", "web would start")
		s.expectDeleted("node1", "web stop", "db stop", "fs stop", "web start")
	})
}

func TestDeletion_RollbackSurvivesLossOfDC(t *testing.T) {
	runShop(t, func(s *shop) {
		dc := s.currentDC()
		s.push(withRollback)
		s.awaitStopping()
		s.expectOutput(dc, "pcs status", "is not rolled back until the cluster has stopped 'db', 'fs'")
		s.powerOff(s.node(dc))
		s.expectDeleted(s.memberNames(dc)[0], "db stop", "fs stop")
	})
}

func TestDeletion_CancelledStopIsReverted(t *testing.T) {
	runShop(t, func(s *shop) {
		s.push(withRollback)
		s.awaitStopping()
		s.must("node1", "pcs apply --confirm")
		s.expectRunning()

		s.isStopping.Store(false)
		p, _ := s.launch("node1", "pcs undo --yes", io.Discard, io.Discard)
		s.awaitStopping()
		s.node("node1").Crash(p)
		s.expectRunning()
	})
}

func TestDeletion_FailedStopRevertsNothing(t *testing.T) {
	runShop(t, func(s *shop) {
		expectEnabled := func() { // web now stops, like any dependent of a failed resource
			s.awaitOmits("node1", "pcs resource config", "Stopped")
			s.must("node1", "pcs status wait 60")
			s.awaitActive("fs", s.activeOn("db")...)
		}
		s.stopFails.Store(true)
		s.push(withRollback)
		s.awaitOutput("node1", "pcs status", "could not roll it back: db failed to stop on")
		expectEnabled()
		_, advice, _ := strings.Cut(s.must("node1", "pcs status"), "cleanup' and '")
		undo, _, _ := strings.Cut(advice, "'")

		s.must("node1", "pcs resource cleanup", "pcs status wait 60")
		s.expectRefusal("node1", undo+" --yes", "Cannot stop resources 'db', 'fs'", "Nothing was deleted", undo)
		expectEnabled()

		s.stopFails.Store(false)
		s.must("node1", "pcs resource cleanup")
		s.expectRunning()
		s.must("node1", undo+" --yes")
		s.expectDeleted("node1", "db stop", "fs stop")
		s.expectOmits("node1", "pcs status", "not confirmed")
	})
}

func TestDeletion_UnmanagedResourcesAreNotStopped(t *testing.T) {
	runShop(t, func(s *shop) {
		s.push(withRollback)
		s.must("node1", "pcs property set maintenance-mode=true")
		s.expectRefusal("node1", "pcs config apply "+s.dir+"/old.yaml --prune --yes", "use --force", "Nothing was changed")
		s.expectDeleted("node1")
	})
}

func TestDeletion_ConfigApplyKeepsChangesMadeDuringStop(t *testing.T) {
	runShop(t, func(s *shop) {
		s.push("pcs ")
		s.launch("node1", "pcs config apply "+s.dir+"/old.yaml --prune --yes", io.Discard, io.Discard)
		s.awaitStopping()
		s.must("node2", "pcs node attribute node2 rack=7")
		s.expectDeleted("node1", "db stop", "fs stop")
		s.expectOutput("node1", "pcs node attribute", "rack=7")
	})
}
