package simulator

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// A database, alone or as the first member of a group, is slow to start. The cluster handles unrelated events at once.
func TestController_UnrelatedEventsDoNotWaitForSlowStart(t *testing.T) {
	add := func(xml string) func(*customCluster) { return func(c *customCluster) { c.submit(addition(xml, "")) } }
	crashWeb := func(c *customCluster) { c.crash("web", "n1") }
	loseNode := func(c *customCluster) { c.lose("n3") }
	db, dbGroup := resource("db"), group("g", resource("db"), resource("app"))
	for _, test := range []struct {
		name       string
		slow       string // XML of the slow resource
		happens    func(*customCluster)
		rsc, nodes string // expected placement
	}{
		{"another one crashes on the same node", db, crashWeb, "web", "n1"},
		{"another one crashes elsewhere", db, func(c *customCluster) { c.crash("job", "n3") }, "job", "n3"},
		{"one is created", db, add(resource("new") + resource("newer")), "new", "n2"},
		{"a group is created", db, add(group("h", resource("new"), resource("newer"))), "newer", "n2"},
		{"a clone is created", db, add(cloneOf("new")), "new", "n1 n2 n3"},
		{"one is disabled", db, func(c *customCluster) {
			c.submit(metaChange("primitive", "web", "target-role", "Stopped"))
		}, "web", ""},
		{"a node is lost", db, loseNode, "job", "n2"},
		{"a node shuts down", db, func(c *customCluster) { c.beginShutdown("n3") }, "job", "n2"},
		{"a crash during a slow group start", dbGroup, crashWeb, "web", "n1"},
		{"a new resource during a slow group start", dbGroup, add(resource("new")), "new", "n2"},
		{"a lost node during a slow group start", dbGroup, loseNode, "job", "n2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startCluster(t, clusterSpec{options: []string{noFencing}, resources: resource("web") + resource("job"),
				constraints: prefers("web", "n1", 100) + prefers("job", "n3", 100) + prefers("db", "n1", 100) +
					prefers("g", "n1", 100) + prefers("new", "n2", 10) + prefers("newer", "n2", 10) +
					prefers("job", "n2", 10)})
			c.slow["db_start_0"] = true
			c.change(addition(test.slow, ""))
			test.happens(c)
			c.wait(1250 * time.Millisecond)
			c.wantOn(test.rsc, test.nodes)
			c.wantHeld("n1 db_start_0")
			c.releaseAll()
			c.awaitIdle()
			c.wantOn("db", "n1")
		})
	}
}

func TestController_ChangeDuringMigrationCleanupDoesNotRestartResource(t *testing.T) {
	c := startCluster(t, clusterSpec{members: 2, options: []string{noFencing},
		resources: resource(migratable, "allow-migrate", "true"), constraints: prefers(migratable, "n1", 100)})
	c.slow["domain_stop_0"] = true
	c.change(constraint(prefers(migratable, "n2", 200)))
	c.reschedule()
	c.releaseAll()
	c.want("actions", c.log(),
		"n1 domain_migrate_to_0, n2 domain_migrate_from_0, n1 domain_stop_0, n2 domain_monitor_10000")
}

// startingClone returns a cluster in which both instances of the promotable clone of db are starting.
func startingClone(t *testing.T, resources, constraints string) *customCluster {
	t.Helper()
	c := newCustomCluster(t, clusterSpec{members: 2, options: []string{noFencing}, constraints: constraints,
		resources: `<clone id="c">` + meta("c", "promotable", "true") +
			`<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone>` + resources})
	c.slow["db_start_0"] = true
	c.waitUntil("both starts are in flight", func() bool { return len(c.held) == 2 })
	c.react()
	c.clearLog()
	return c
}

func TestController_PromotesOnlyAfterPendingStarts(t *testing.T) {
	c := startingClone(t, "", "")
	c.release("n1 db_start_0")
	c.setAttribute("n1", "master-db", "5")
	c.setAttribute("n2", "master-db", "10")
	c.wantActions()
	c.releaseAll()
	c.wantActions("n2 db_promote_0")
}

// vm has no constraint with the clone, but its rule would move it off n2 while the promotion score there is briefly 5.
func TestController_IncompletePromotionScoresMoveNothing(t *testing.T) {
	c := startingClone(t, resource("vm"), prefers("vm", "n2",
		1)+`<rsc_location id="b" rsc="vm"><rule id="b-r" score="-100">`+
		`<expression id="b-e" attribute="master-db" operation="eq" value="5"/></rule></rsc_location>`)
	c.setAttribute("n2", "master-db", "5")
	c.setAttribute("n2", "master-db", "6")
	c.setAttribute("n1", "master-db", "10")
	c.releaseAll()
	c.wantActions("n1 db_promote_0")
}

func TestController_ScoreOfRunningInstanceAppliesAtOnce(t *testing.T) {
	c := startingClone(t, "", "")
	c.releaseAll()
	c.setAttribute("n2", "master-db", "5")
	c.wantActions("n2 db_promote_0")
}

func TestController_CancellingMonitorKeepsItsFailure(t *testing.T) {
	c := startWebOn(t, "n1", noFencing)
	c.crash("web", "n1")
	c.react()
	c.change(modification(nodeMaintenanceXML(c.hostNamed("n1"))))
	c.reschedule()
	var ids []string
	for _, op := range cib.Operations(cib.History(c.cib(), "1", "web")) {
		ids = append(ids, cib.ID(op))
	}
	c.want("history in maintenance", strings.Join(ids, " "), "web_last_0 web_last_failure_0")
	c.clearLog()
	c.waitForRechecks()
	c.awaitIdle()
	c.wantActions()
}
