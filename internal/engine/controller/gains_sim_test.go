package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/engine/controller"
)

// In TestGains, each slow action takes slowActionTime and each fencing takes slowFencingTime. Everything else is instant.
const (
	slowActionTime  = 15 * time.Second
	slowFencingTime = 30 * time.Second
)

// timeUntil advances the virtual clock until done reports true, and returns the time that has passed. If reportsWaiting is
// true, n1 reports all slow agents as waiting.
func (s *simCluster) timeUntil(done func() bool, reportsWaiting bool) time.Duration {
	s.t.Helper()
	start := s.now
	var due []time.Time // parallel to s.pending
	for !done() {
		if s.now.Sub(start) > 10*time.Minute {
			s.t.Fatalf("timed out; actions: %s", s.drainLog())
		}
		for reported := -1; reportsWaiting && reported != len(s.pending); {
			reported = len(s.pending)
			s.do(s.c.Capacity(s.now, 1, controller.Capacity{Processors: 1, Waiting: reported}))
		}
		for len(due) < len(s.pending) {
			due = append(due, s.now.Add(slowActionTime))
		}
		s.pass(time.Second)
		for len(due) > 0 && !s.now.Before(due[0]) {
			finish := s.pending[0]
			s.pending, due = s.pending[1:], due[1:]
			finish()
		}
		if s.fencingStalls && s.now.Sub(start) == slowFencingTime {
			s.completeFencing(s.fenceRequests[0])
		}
	}
	return s.now.Sub(start)
}

// gainScenario causes an event in a cluster of three nodes with one processor each, in which web runs on n1. The
// scenario ends when all resources in goal run on n1.
type gainScenario struct {
	name           string
	cause          func(s *simCluster)
	goal           []string
	reportsWaiting bool
	want           time.Duration
}

func (s *simCluster) add(resources, constraints string) {
	s.t.Helper()
	s.configure("<resources>" + resources + "</resources><constraints>" + constraints + "</constraints>")
}

// addSlow adds resources of one kind on n1, whose starts are slow.
func (s *simCluster) addSlow(kind string, ids ...string) {
	s.t.Helper()
	var resources, constraints strings.Builder
	for _, id := range ids {
		s.slow[id+"_start_0"] = true
		resources.WriteString(primitive(id, kind))
		constraints.WriteString(prefers(id, "n1", 100))
	}
	s.add(resources.String(), constraints.String())
}

func interleavedClone(id string) string {
	return fmt.Sprintf(`<clone id="%[1]s-clone"><meta_attributes id="%[1]s-c"><nvpair id="%[1]s-i" name="interleave" value="true"/>`+
		`</meta_attributes>%s</clone>`, id, primitive(id, "Dummy"))
}

var eightResources = strings.Fields("a b c d e f1 g h")

var gainScenarios = []gainScenario{
	{name: "slow-start", goal: []string{"web"}, cause: func(s *simCluster) {
		s.addSlow("Dummy", "db")
		s.crashResource("web", 1)
	}},
	{name: "slow-fencing", goal: []string{"web"}, cause: func(s *simCluster) {
		s.fencingStalls = true
		s.loseNodes(3)
		s.crashResource("web", 1)
	}},
	{name: "sleeping-agents", goal: eightResources, reportsWaiting: true, want: slowActionTime, cause: func(s *simCluster) {
		s.addSlow("Dummy", eightResources...)
	}},
	{name: "hung-agents", goal: []string{"web"}, want: 10 * time.Second, cause: func(s *simCluster) {
		s.addSlow("Dummy", "a", "b")
		s.crashResource("web", 1)
	}},
	{name: "virtual-ip", goal: []string{"vip"}, cause: func(s *simCluster) {
		s.addSlow("Dummy", "a", "b")
		s.add(`<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="vip-i">`+
			`<nvpair id="vip-ip" name="ip" value="192.0.2.1"/></instance_attributes></primitive>`, prefers("vip", "n1", 100))
	}},
	{name: "unreachable-remotes", goal: []string{"web"}, cause: func(s *simCluster) {
		s.addSlow("remote", "far1", "far2")
		s.pass(4 * time.Second)
		s.crashResource("web", 1)
	}},
	{name: "preferred-remote", goal: []string{"db"}, want: 3 * time.Second, cause: func(s *simCluster) {
		s.slow["far_start_0"] = true
		s.add(primitive("far", "remote")+primitive("db", "Dummy"), prefers("db", "far", 100)+prefers("db", "n1", 50))
	}},
	{name: "interleave", goal: []string{"reader"}, cause: func(s *simCluster) {
		s.slow["n3 store_start_0"] = true
		s.add(interleavedClone("store")+interleavedClone("reader"), `<rsc_order id="o" first="store-clone" then="reader-clone"/>`)
	}},
}

// With notify=true, the instances of the first clone may need the post-notification before they can be used.
func TestController_InterleavedCloneWaitsForNotifications(t *testing.T) {
	s := newSimCluster(t, 3, "", "", noFencing)
	s.view()
	s.slow["n3 store_start_0"] = true
	notifying := strings.Replace(interleavedClone("store"), "</meta_attributes>", `<nvpair id="n" name="notify" value="true"/></meta_attributes>`, 1)
	s.add(notifying+interleavedClone("reader"), `<rsc_order id="o" first="store-clone" then="reader-clone"/>`)
	if got := s.timeUntil(func() bool { return s.runs["n1"]["reader"] }, false); got != slowActionTime {
		t.Errorf("reader started on n1 after %v, want %v", got, slowActionTime)
	}
}

// TestGains measures, in virtual time, the gains that DESIGN.md lists. Each scenario fails with one of the mutants
// speed-*, and then prints the time without the departure.
func TestGains(t *testing.T) {
	for _, sc := range gainScenarios {
		t.Run(sc.name, func(t *testing.T) {
			s := newSimCluster(t, 3, fenceDevice+primitive("web", "Dummy"), prefers("f", "n2", 100)+prefers("web", "n1", 100))
			s.view()
			s.pass(time.Minute)
			sc.cause(s)
			done := func() bool {
				return !slices.ContainsFunc(sc.goal, func(rsc string) bool { return !s.runs["n1"][rsc] })
			}
			if got := s.timeUntil(done, sc.reportsWaiting); got != sc.want {
				t.Errorf("%v started after %v, want %v", sc.goal, got, sc.want)
			}
		})
	}
}
