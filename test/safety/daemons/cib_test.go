package daemons

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
)

// awaitSameCIB waits until all members have the same CIB, and checks that it has a value of cluster-recheck-interval.
func (s *scenario) awaitSameCIB(recheckInterval string) {
	s.t.Helper()
	s.awaitSettled()
	s.eventually(func() error {
		want := s.must("node1", "pcs cluster cib")
		for _, name := range s.memberNames("node1") {
			if got := s.must(name, "pcs cluster cib"); got != want {
				return fmt.Errorf("CIB of %s:\n%s\nwant that of node1:\n%s", name, got, want)
			}
		}
		return nil
	})
	for _, name := range s.memberNames() {
		s.expectOutput(name, "pcs property config", "cluster-recheck-interval="+recheckInterval)
	}
}

// A node that was down receives the changes that it missed.
func TestCIB_ReturningNodeCatchesUp(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.powerOff(s.node("node1"))
		s.awaitPartition(true, "node2", "node3")
		s.must("node2", "pcs property set cluster-recheck-interval=7min")
		s.boot(s.node("node1"))
		s.awaitSameCIB("7min")
	})
}

// After a partition heals, all nodes have the CIB of the majority.
func TestCIB_ConvergesAfterPartition(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		for i, isolated := range s.memberNames() {
			majority, value := s.memberNames(isolated), fmt.Sprintf("%dmin", 20+i)
			s.setIsolated(isolated, true)
			s.awaitPartition(false, isolated)
			s.awaitPartition(true, majority...)
			s.must(majority[0], "pcs property set cluster-recheck-interval="+value)
			s.setIsolated(isolated, false)
			s.awaitSameCIB(value)
		}
	})
}

// A damaged cib.xml must not keep the node from joining, and must not be replicated.
func TestCIB_DamagedFileIsReplaced(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs property set cluster-recheck-interval=7min")
		s.awaitOutput("node3", "pcs property config", "7min")
		n := s.node("node3")
		s.powerOff(n)
		check(os.WriteFile(n.Root().CIB(), []byte("<cib><half"), 0o600))
		s.boot(n)
		s.awaitSameCIB("7min")
		s.trace.mu.Lock()
		defer s.trace.mu.Unlock()
		if !regexp.MustCompile(`\| node3 level=(WARN|ERROR) .*cib\.xml`).Match(s.trace.text.Bytes()) {
			t.Error("the log of node3 does not report the damaged cib.xml")
		}
	})
}

// No update is lost when all nodes read, modify and patch the CIB concurrently.
func TestCIB_ConcurrentPatchesLoseNothing(t *testing.T) {
	const increments, exitOldVersion = 10, 103
	countPattern := regexp.MustCompile(`name="count" value="(\d+)"`)
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "crm_attribute -n count -v 0")
		increment := func(name string) result {
			before, after, patch := filepath.Join(s.dir, name+".before"), filepath.Join(s.dir, name+".after"), filepath.Join(s.dir, name+".patch")
			text := s.must(name, "cibadmin -Q")
			check(os.WriteFile(before, []byte(text), 0o600))
			check(os.WriteFile(after, []byte(text), 0o600))
			count, err := strconv.Atoi(countPattern.FindStringSubmatch(text)[1])
			check(err)
			s.must(name, fmt.Sprintf("pcs -f %s property set count=%d --force", after, count+1))
			check(os.WriteFile(patch, []byte(s.try(name, "crm_diff -o "+before+" -n "+after).stdout), 0o600))
			return s.try(name, "cibadmin --patch -x "+patch)
		}
		var writers sync.WaitGroup
		var conflicts atomic.Int64
		for _, name := range s.memberNames() {
			writers.Go(func() {
				for done := 0; done < increments; {
					switch r := increment(name); {
					case r.code == 0:
						done++
					case r.code != exitOldVersion || conflicts.Add(1) > 100*increments:
						s.fatalf("patch on %s = %+v after %d conflicts, want status 0", name, r, conflicts.Load())
					}
				}
			})
		}
		writers.Wait()
		if got, want := s.must("node1", "crm_attribute -n count -G -q"), strconv.Itoa(s.members*increments); got != want || conflicts.Load() == 0 {
			t.Errorf("count = %s after %d conflicts, want %s after at least one", got, conflicts.Load(), want)
		}
	})
}
