package simulator

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/engine/controller"
)

// In TestGains, each slow action takes slowActionTime and each fencing takes slowFencingTime. Other actions take a
// fraction of a second.
const (
	slowActionTime  = 15 * time.Second
	slowFencingTime = 30 * time.Second
)

// timeUntilActive returns the whole seconds that pass until all given resources are active on n1. If reportsWaiting is
// true, n1 reports all slow agents as waiting.
func (c *customCluster) timeUntilActive(resources []string, reportsWaiting bool) time.Duration {
	c.t.Helper()
	start, n1 := c.now, c.hostNamed("n1")
	for slices.ContainsFunc(resources, func(rsc string) bool { return !n1.machine.active[rsc] }) {
		if c.now-start > 5*time.Minute || c.violation != nil {
			c.t.Fatalf("%v did not start", resources)
		}
		if reportsWaiting {
			c.reportCapacity(n1, len(c.held))
		}
		c.wait(20 * time.Millisecond)
		c.held = slices.DeleteFunc(c.held, func(op heldOperation) bool {
			takes := slowActionTime
			if strings.HasPrefix(op.name, "off ") {
				takes = slowFencingTime
			}
			isDue := c.now-op.since >= takes
			if isDue {
				c.after(0, op.begin)
			}
			return isDue
		})
	}
	return (c.now - start).Truncate(time.Second)
}

// reportCapacity tells the DC that h has one processor and the given number of agents that use no CPU.
func (c *customCluster) reportCapacity(h *host, waiting int) {
	e := c.dc().engine
	e.step(e.ctl.Capacity(c.wall(), h.id, controller.Capacity{Processors: 1, Waiting: waiting}))
}

// addSlow adds resources on n1, and returns when the first of their slow starts is in flight.
func (c *customCluster) addSlow(xmlOf func(id string) string, ids ...string) {
	c.t.Helper()
	var resources, constraints strings.Builder
	for _, id := range ids {
		c.slow[id+"_start_0"] = true
		resources.WriteString(xmlOf(id))
		constraints.WriteString(prefers(id, "n1", 100))
	}
	c.submit(addition(resources.String(), constraints.String()))
	c.waitUntil("the starts are in flight", func() bool { return len(c.held) >= min(len(ids), 2) })
}

func plainResource(id string) string { return resource(id) }

var eightResources = strings.Fields("a b c d e f1 g h")

// gainScenarios cause an event in a cluster of three nodes with one processor each, in which web runs on n1. A scenario
// ends when all resources in goal run on n1.
var gainScenarios = []struct {
	name           string
	cause          func(c *customCluster)
	goal           []string
	reportsWaiting bool
	want           time.Duration
}{
	{name: "slow-start", goal: []string{"web"}, cause: func(c *customCluster) {
		c.addSlow(plainResource, "db")
		c.crash("web", "n1")
	}},
	{name: "slow-fencing", goal: []string{"web"}, cause: func(c *customCluster) {
		c.slow["off"] = true
		c.lose("n3")
		c.waitUntil("n3 is being fenced", func() bool { return len(c.held) > 0 })
		c.crash("web", "n1")
	}},
	{name: "sleeping-agents", goal: eightResources, reportsWaiting: true, want: slowActionTime,
		cause: func(c *customCluster) { c.addSlow(plainResource, eightResources...) }},
	{name: "hung-agents", goal: []string{"web"}, want: 10 * time.Second, cause: func(c *customCluster) {
		c.addSlow(plainResource, "a", "b")
		c.crash("web", "n1")
	}},
	{name: "virtual-ip", goal: []string{"vip"}, cause: func(c *customCluster) {
		c.addSlow(plainResource, "a", "b")
		c.submit(addition(`<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">`+
			parameters("vip", "ip", "192.0.2.1")+`</primitive>`, prefers("vip", "n1", 100)))
	}},
	{name: "unreachable-remotes", goal: []string{"web"}, cause: func(c *customCluster) {
		c.addSlow(remoteConnection, "far1", "far2")
		c.wait(4 * time.Second)
		c.crash("web", "n1")
	}},
	{name: "preferred-remote", goal: []string{"db"}, want: 3 * time.Second, cause: func(c *customCluster) {
		c.slow["far_start_0"] = true
		c.submit(addition(remoteConnection("far")+resource("db"), prefers("db", "far", 100)+prefers("db", "n1", 50)))
	}},
	{name: "interleave", goal: []string{"reader"}, cause: func(c *customCluster) {
		c.slow["n3 store_start_0"] = true
		c.submit(addition(cloneOf("store", "interleave", "true")+cloneOf("reader", "interleave", "true"),
			ordered("store-clone", "reader-clone")))
	}},
}

// TestGains measures, in virtual time, the gains that the controller's DESIGN.md lists. Each scenario fails with one of
// the mutants speed-*, and then prints the time without the departure.
func TestGains(t *testing.T) {
	for _, sc := range gainScenarios {
		t.Run(sc.name, func(t *testing.T) {
			spec := webOn("n1")
			spec.constraints += prefers("f", "n2", 100)
			c := startCluster(t, spec)
			for _, h := range c.hosts {
				c.reportCapacity(h, 0)
			}
			c.runUntil((c.now + time.Second).Truncate(time.Second), nil) // the scheduler counts in whole seconds
			sc.cause(c)
			if got := c.timeUntilActive(sc.goal, sc.reportsWaiting); got != sc.want {
				t.Errorf("%v started after %v, want %v", sc.goal, got, sc.want)
			}
		})
	}
}

// With notify=true, the instances of the first clone may need the post-notification before they can be used.
func TestController_InterleavedCloneWaitsForNotifications(t *testing.T) {
	c := startCluster(t, clusterSpec{options: []string{noFencing}})
	c.slow["n3 store_start_0"] = true
	c.submit(addition(cloneOf("store", "interleave", "true", "notify", "true")+cloneOf("reader", "interleave", "true"),
		ordered("store-clone", "reader-clone")))
	if got := c.timeUntilActive([]string{"reader"}, false); got != slowActionTime {
		t.Errorf("reader started on n1 after %v, want %v", got, slowActionTime)
	}
}

// A missing agent aborts the transition only if the resource was going to run on that node.
func TestController_MissingAgentAbortsOnlyIfItMatters(t *testing.T) {
	for lacking, want := range map[string]struct {
		node    string
		aborted bool
	}{"n3": {"n2", false}, "n2": {"n3", true}} {
		t.Run(lacking, func(t *testing.T) {
			c := startCluster(t, clusterSpec{})
			c.plan.stressors.agents["web"] = agentBehavior{absent: true,
				on: func(h *host) bool { return h.name == lacking }}
			c.aborts = 0
			c.submit(addition(resource("web"), prefers("web", "n2", 100)+prefers("web", "n3", 50)))
			c.awaitIdle()
			c.wantOn("web", want.node)
			c.wantNone(lacking + " web_start_0")
			if (c.aborts > 0) != want.aborted {
				t.Errorf("%d transitions were aborted, want an abort: %t", c.aborts, want.aborted)
			}
		})
	}
}
