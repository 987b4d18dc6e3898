package simulator

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/engine/attr"
)

const drainTime = 30 * time.Second

func withEndpoint(id string) string {
	return resource(id, "health-port", "8008", "health-drain-time", drainTime.String())
}

// startDrainCluster runs a group on n2, of which only the first member has an endpoint. The group depends on "db" on
// n3.
func startDrainCluster(t *testing.T, options ...string) *customCluster {
	t.Helper()
	c := startCluster(t, clusterSpec{options: options,
		resources: resource("db") + resource("other") + group("g", withEndpoint("web"), resource("ip")),
		constraints: prefers("g", "n2", 100) + prefers("g", "n1", 50) + prefers("db", "n3", 100) +
			prefers("other", "n2", 100) + ordered("db", "g") +
			`<rsc_location id="net" rsc="g"><rule id="r" score="-INFINITY">` +
			`<expression id="e" attribute="pingd" operation="eq" value="0"/></rule></rsc_location>`})
	c.wantOn("web", "n2")
	return c
}

func moveGroup(c *customCluster) { c.change(constraint(prefers("g", "n1", 200))) }

// awaitDrain returns the time at which the drain that the DC is about to order must end.
func (c *customCluster) awaitDrain(order string) (end time.Duration) {
	c.t.Helper()
	c.waitUntil(order, func() bool { return slices.Contains(c.actions, order) })
	return c.now + drainTime
}

func TestDrain_DelaysPlannedStopOnce(t *testing.T) {
	for name, plan := range map[string]func(*customCluster){
		"constraint":      func(c *customCluster) { c.submit(constraint(prefers("g", "n1", 200))) },
		"standby":         func(c *customCluster) { c.submit(attr.Set("2", "standby", "on")) },
		"shutdown":        func(c *customCluster) { c.beginShutdown("n2") },
		"dependency move": func(c *customCluster) { c.submit(constraint(prefers("db", "n1", 200))) },
	} {
		t.Run(name, func(t *testing.T) {
			c := startDrainCluster(t)
			plan(c)
			end := c.awaitDrain("n2 drains [web]")
			c.wait(drainTime / 2)
			c.setAttribute("n2", "load", "3") // restarts the transition, but not the drain
			c.runUntil(end-50*time.Millisecond, nil)
			c.wantNone("ip_stop")
			c.wait(time.Second)
			c.wantInOrder("n2 drains []")
			if !strings.Contains(c.log(), "ip_start") {
				t.Error("ip has not started after the drain, want the whole move")
			}
		})
	}
}

func TestDrain_ShorterTimeAppliesAtOnce(t *testing.T) {
	c := startDrainCluster(t)
	c.submit(constraint(prefers("g", "n1", 200)))
	c.awaitDrain("n2 drains [web]")
	c.submit(modification("<resources>" + group("g", resource("web", "health-drain-time", "5s")) + "</resources>"))
	c.wait(3 * time.Second)
	c.wantNone("ip_stop")
	if c.wait(3 * time.Second); !strings.Contains(c.log(), "ip_start") {
		t.Error("ip has not moved after the new drain time, want the whole move")
	}
}

func TestDrain_EndsWhenStopIsCancelled(t *testing.T) {
	c := startDrainCluster(t)
	moveGroup(c)
	c.change(constraint(prefers("g", "n1", 50)))
	c.wait(2 * drainTime)
	c.want("actions", c.log(), "n2 drains [web], n2 drains []")
}

func TestDrain_IsRepeatedInNewView(t *testing.T) {
	c := startDrainCluster(t)
	moveGroup(c)
	c.wantActions("n2 drains [web]")
	c.clearLog()
	c.restart(c.hostNamed("n3"), 0)
	c.react()
	c.wantInOrder("n2 drains [web]")
}

// Until it is probed, a resource of a restarted node seems to be stopped.
func TestDrain_OutlastsRestartOfDependencysNode(t *testing.T) {
	c := startDrainCluster(t)
	moveGroup(c)
	c.restart(c.hostNamed("n3"), 0)
	c.wait(drainTime / 2)
	c.wantNone("ip_stop")
}

func TestDrain_IsNotCausedByRestart(t *testing.T) {
	for _, node := range []string{"n1", "n2", "n3"} {
		t.Run(node, func(t *testing.T) {
			c := startDrainCluster(t)
			c.restart(c.hostNamed(node), 0)
			c.wait(drainTime / 2)
			c.wantNone("drains [web]")
		})
	}
}

func TestDrain_LeavesTimeForShutdown(t *testing.T) {
	c := startDrainCluster(t, "shutdown-escalation=20s")
	c.beginShutdown("n2")
	c.wait(11 * time.Second)
	c.wantOn("web", "n1")
}

func TestDrain_ContinuesDuringUnrelatedRecovery(t *testing.T) {
	c := startDrainCluster(t)
	moveGroup(c)
	c.crash("other", "n2")
	c.react()
	c.wantOn("other", "n2")
	c.wantOn("web", "n2")
}

func TestDrain_NeverDelaysRecovery(t *testing.T) {
	loseDB := func(c *customCluster) { c.lose("n3") }
	for name, test := range map[string]struct {
		failure func(*customCluster)
		options []string
	}{
		"the resource fails":        {failure: func(c *customCluster) { c.crash("web", "n2") }},
		"a dependency fails":        {failure: func(c *customCluster) { c.crash("db", "n3") }},
		"a failure during a drain":  {failure: func(c *customCluster) { moveGroup(c); c.crash("ip", "n2") }},
		"a node is fenced":          {failure: loseDB},
		"a node is lost":            {failure: loseDB, options: []string{noFencing}},
		"the network is lost":       {failure: func(c *customCluster) { c.setAttribute("n2", "pingd", "0") }},
		"quorum is lost":            {failure: func(c *customCluster) { c.lose("n1", "n3") }},
		"the resource is run twice": {failure: func(c *customCluster) { c.runTwice("web") }},
		"a ticket is missing": {failure: func(c *customCluster) {
			c.submit(constraint(`<rsc_ticket id="t" rsc="g" ticket="site" loss-policy="stop"/>`))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := startDrainCluster(t, test.options...)
			test.failure(c)
			c.wait(drainTime / 3)
			c.wantInOrder("n2 web_stop_0")
		})
	}
}

func TestDrain_PrecedesNotificationsAndCoversDemoteAndStop(t *testing.T) {
	c := startCluster(t, clusterSpec{members: 2, options: []string{noFencing},
		resources: `<clone id="c">` + meta("c", "promotable", "true", "notify", "true") + withEndpoint("db") +
			`</clone>`})
	c.setAttribute("n2", "master-db", "10")
	c.setAttribute("n1", "master-db", "5")
	c.clearLog()
	c.submit(attr.Set("2", "standby", "on"))
	c.runUntil(c.awaitDrain("n2 drains [db/promoted db]")-50*time.Millisecond, nil)
	c.wantActions("n2 drains [db/promoted db]")
	c.wait(time.Second)
	c.wantInOrder("n2 db_stop_0", "n1 db_promote_0")
}

// In each case, the start of "slow" keeps the cluster busy throughout. "app" is ordered after "db".
func TestController_Settled(t *testing.T) {
	all := []string{"db", "app", "web", "slow"}
	runTwice := func(c *customCluster) { c.runTwice("web") }
	for name, test := range map[string]struct {
		slow    string // a second operation that stays in flight
		happens func(*customCluster)
		want    string
	}{
		"nothing else happens":     {want: "db app web", happens: func(*customCluster) {}},
		"a recovery has ended":     {want: "db app web", happens: func(c *customCluster) { c.crash("web", "n2") }},
		"a surplus instance stops": {slow: "web_stop_0", want: "db app", happens: runTwice},
		"a probe is in flight":     {slow: "web_monitor_0", want: "db app", happens: runTwice},
		"a related resource stops": {slow: "app_stop_0", want: "web",
			happens: func(c *customCluster) { c.crash("app", "n2") }},
		"a stop waits for its drain": {want: "db app",
			happens: func(c *customCluster) { c.submit(constraint(prefers("web", "n1", 200))) }},
		"a node is being fenced": {slow: "off", happens: func(c *customCluster) { c.lose("n3") }},
		"the scheduler has not run yet": {happens: func(c *customCluster) {
			c.submit(optionChange("transition-delay", "1h"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, clusterSpec{resources: resource("db") + resource("app") + withEndpoint("web"),
				constraints: prefers("db", "n2", 100) + prefers("app", "n2", 100) + prefers("web", "n2", 100) +
					prefers("slow", "n1", 100) + ordered("db", "app")})
			settled := func() string { return strings.Join(c.dc().engine.ctl.Settled(all), " ") }
			c.want("settled in an idle cluster", settled(), strings.Join(all, " "))
			c.slow["slow_start_0"], c.slow[test.slow] = true, true
			c.change(addition(resource("slow"), ""))
			test.happens(c)
			c.wait(5 * time.Second)
			if c.dc().engine.ctl.Idle() {
				t.Fatal("the cluster is idle, want a start in flight")
			}
			c.want("settled", settled(), test.want)
		})
	}
}
