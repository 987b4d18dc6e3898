package simulator

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/controller"
)

// Recovery after the loss of a router, a guest or a guest's host matches Pacemaker's. The actions in "inOrder" depend
// on each other. The monitors run concurrently with them.
func TestRemote_RecoversFromRouterOrGuestLoss(t *testing.T) {
	loseRouter := func(c *customCluster) { c.lose("n2") }
	for _, test := range []struct {
		name, node        string
		options           []string
		fault             func(*customCluster)
		inOrder, monitors string
	}{
		{"the router", "far", nil, loseRouter,
			"fence n2, n1 far_start_0, far web_monitor_0, far web_monitor_10000", "n1 far_monitor_10000"},
		{"the router, without fencing", "far", []string{noFencing}, loseRouter,
			"n1 far_start_0, far web_monitor_0, far web_monitor_10000", "n1 far_monitor_10000"},
		{"the guest", "inner", nil, func(c *customCluster) { c.breakConnection("inner") },
			"n2 inner_stop_0, n2 vm_stop_0, n2 vm_start_0, n2 inner_start_0, inner web_monitor_0, inner web_start_0",
			"n2 vm_monitor_10000, n2 inner_monitor_30000, inner web_monitor_10000"},
		{"the member with the guest", "inner", nil, loseRouter,
			"fence n2, n1 vm_start_0, n1 inner_start_0, inner web_monitor_0, inner web_start_0",
			"n1 vm_monitor_10000, n1 inner_monitor_30000, inner web_monitor_10000"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startWebOn(t, test.node, test.options...)
			c.hostNamed(test.node).remoted.reportsIdentity = false // like pacemaker-remoted
			test.fault(c)
			c.awaitIdle()
			c.wantActions(strings.Split(test.inOrder+", "+test.monitors, ", ")...)
			c.wantInOrder(strings.Split(test.inOrder, ", ")...)
			c.wantOn("web", test.node)
		})
	}
}

// A remote node announces its shutdown with a node attribute. Its resources move away, and then the connection stops.
// The cluster tries to reconnect afterwards, because the host may only be restarting.
func TestRemote_Shutdown(t *testing.T) {
	c := startWebOn(t, "far")
	c.slow["far_start_0"] = true
	c.beginShutdown("far")
	c.wait(10 * time.Second)
	c.wantActions("far web_stop_0", "n2 far_stop_0", "n1 web_start_0", "n1 web_monitor_10000", "n2 far_start_0")
	c.wantInOrder("far web_stop_0", "n2 far_stop_0", "n2 far_start_0")
	c.want("router", c.routerOf("far"), "")
	if state := cib.NodeState(c.cib(), "far"); state.SelectAttrValue("in_ccm", "") != "false" ||
		len(cib.Transient(state)) > 0 {
		t.Errorf("node_state = %s, want far disconnected and without attributes", cib.Print(state))
	}
	c.releaseAll()
	c.wantOn("web", "far")
}

// A member that left before the connection's stop was recorded there would be fenced.
func TestRemote_RouterStaysUntilItsConnectionHasMoved(t *testing.T) {
	c := startWebOn(t, "far")
	c.slow["far_migrate_from_0"] = true
	c.beginShutdown("n2")
	c.react()
	c.reschedule()
	c.wantHeld("n1 far_migrate_from_0")
	c.wantNone("shutdown")
	c.releaseAll()
	if _, after, _ := strings.Cut(c.log(), "n2 far_stop_0"); !strings.Contains(after, "shutdown") {
		t.Errorf("actions after the stop on n2 = %q, want its shutdown", after)
	}
}

// The DC records a remote node's maintenance state in its node_state, where the router reads it.
func TestRemote_RecordsMaintenance(t *testing.T) {
	for _, node := range []string{"far", "inner"} {
		t.Run(node, func(t *testing.T) {
			c := startWebOn(t, node)
			for _, want := range []string{"1", "0"} {
				c.change(modification(maintenanceModeXML(want == "1")))
				version := c.cib().Version()
				c.waitForRechecks()
				c.want("node_in_maintenance", cib.NodeState(c.cib(), node).SelectAttrValue("node_in_maintenance", ""),
					want)
				if c.cib().Version() != version {
					t.Errorf("node_in_maintenance=%s is written repeatedly", want)
				}
			}
		})
	}
}

// A start is in flight on a remote node when the router is lost or something else changes. The resource must not start
// on another node before the outcome is known.
func TestRemote_StartInFlightIsNotDuplicated(t *testing.T) {
	begin := func(t *testing.T) *customCluster {
		c := startCluster(t, clusterSpec{}.withRemote())
		c.slow["far web_start_0"] = true
		c.change(addition(resource("web"), prefers("web", "far", 100)))
		c.wantHeld("far web_start_0")
		c.clearLog()
		return c
	}
	t.Run("the router is lost", func(t *testing.T) {
		c := begin(t)
		c.switchOff("n2")
		c.releaseAll() // the start succeeds, but its result is lost
		c.awaitLoss("n2")
		c.awaitIdle()
		c.wantOn("web", "far")
	})
	t.Run("the connection must move", func(t *testing.T) {
		c := begin(t)
		c.change(constraint(bans("far", "n2")))
		c.wantActions()
		c.releaseAll()
		c.wantOn("web", "far")
		c.want("router", c.routerOf("far"), "n1")
	})
	t.Run("the router is lost, and the remote node is unreachable", func(t *testing.T) {
		c := begin(t)
		c.setBlocked("far", true)
		c.switchOff("n2")
		c.release("far web_start_0")
		c.slow["off far"] = true
		c.waitForRechecks()
		c.wantInOrder("fence n2", "fence far")
		c.wantOn("web", "far")
	})
	t.Run("another DC follows", func(t *testing.T) {
		c := begin(t)
		c.replaceDC()
		c.wantNone("web_start_0", "web_stop_0", "far web_")
	})
}

// Starts on other nodes do not wait for a probe on a host that was shut down. If that host starts a resource at boot,
// the probe after the reconnection finds the second copy.
func TestRemote_ResourceStartedAtBootIsFound(t *testing.T) {
	c := startWebOn(t, "far")
	c.shutDown("far")
	c.waitForRechecks()
	c.wantOn("web", "n1")
	c.hostNamed("far").machine.active["web"] = true
	c.clearLog()
	c.makeReachable("far")
	c.awaitIdle()
	c.wantInOrder("far web_stop_0", "far web_start_0")
	c.wantOn("web", "far")
}

// The actions of a live migration on a remote node use the old connection, so they must end before the connection
// moves.
func TestRemote_LiveMigrationSurvivesMoveOfConnection(t *testing.T) {
	for _, test := range []struct {
		from, to string
		slow     string // an operation that is in flight when the connection is told to move
		together bool   // one change moves both
	}{
		{from: "far", to: "n1", together: true},
		{from: "far", to: "n1", together: true, slow: "migrate_from"},
		{from: "far", to: "n1", slow: "migrate_to"},
		{from: "far", to: "n1", slow: "migrate_from"},
		{from: "far", to: "n1", slow: "stop"},
		{from: "n1", to: "far", together: true},
		{from: "n1", to: "far", slow: "migrate_to"},
		{from: "n1", to: "far", slow: "migrate_from"},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			c := startCluster(t, clusterSpec{resources: resource(migratable, "allow-migrate", "true"),
				constraints: prefers(migratable, test.from, 100)}.withRemote())
			moveResource, moveConnection := constraint(prefers(migratable, test.to, 1000)),
				constraint(prefers("far", "n3", 1000))
			c.slow[migratable+"_"+test.slow+"_0"] = true
			if test.together {
				c.change(moveResource, moveConnection)
			} else {
				c.change(moveResource)
				c.change(moveConnection)
			}
			c.releaseAll()
			c.awaitIdle()
			c.wantNone("fence", migratable+"_start")
			c.wantOn(migratable, test.to)
			c.wantInOrder("n3 far_monitor_10000")
		})
	}
}

// These constraints make the live migration wait for the connection, so the connection must not wait for the migration.
func TestRemote_StandbyWithMigrationAfterConnectionEnds(t *testing.T) {
	for _, order := range [][2]string{{"far", migratable}, {migratable, "app"}} {
		t.Run(order[0]+" then "+order[1], func(t *testing.T) {
			c := startCluster(t, clusterSpec{resources: resource(migratable, "allow-migrate", "true") + resource("app"),
				constraints: prefers(migratable, "n2", 100) + prefers("app", "n2", 100) +
					prefers(migratable, "far", 50) +
					prefers("app", "far", 50) + ordered(order[0], order[1])}.withRemote())
			c.standby("n2", "on")
			c.awaitIdle()
			c.wantOn(migratable, "far")
			c.wantOn("app", "far")
			c.wantNone("fence")
		})
	}
}

// The connection must restart after web has stopped, and the stop of web waits for a probe of app on the same node.
func TestController_ProbeDoesNotDeadlockConnectionRestart(t *testing.T) {
	spec := webOn("far")
	spec.resources += resource("app")
	spec.constraints += prefers("app", "n3", 100) + ordered("web", "app")
	c := startCluster(t, spec)
	c.submit(append(c.failure("far", ophistory.Monitor, cib.ExecNotConnected),
		deletion(cib.HistoryPath("far", "app")))...)
	c.awaitIdle()
	c.wantInOrder("far web_stop_0")
	c.wantOn("app", "n3")
}

// historyDeletions returns the operations that delete the history of all resources on the given nodes.
func (c *customCluster) historyDeletions(nodes ...string) (ops []cib.Op) {
	for _, node := range nodes {
		ops = append(ops, deletion(cib.NodeStatePath(c.nodeID(node))+"/lrm/lrm_resources/lrm_resource"))
	}
	return ops
}

// A guest counts as fenced only after its container was probed on the remote node, which is not connected yet.
func TestController_GuestRecoveryDoesNotDeadlockConnectionStart(t *testing.T) {
	c := startCluster(t, webOn("inner").withRemote())
	c.submit(append(c.failure("inner", ophistory.Stop, cib.ExecNotConnected),
		c.historyDeletions("n1", "n2", "n3", "far")...)...)
	c.hostNamed("n2").machine.setActive("vm", false)
	c.breakConnection("far")
	c.breakConnection("inner")
	c.awaitIdle()
	c.wantOn("web", "inner")
}

// A bundle's connection is probed after the container has moved, and the container moves after app has stopped in it.
func TestController_ConnectionProbeDoesNotDeadlockContainerMove(t *testing.T) {
	box, containers := bundle(1)
	c := startCluster(t, clusterSpec{resources: box, remotes: containers, constraints: prefers("box", "n2", 50)})
	c.wantOn("box-podman-0", "n2")
	c.submit(deletion(cib.HistoryPath("1", "box-0")), constraint(prefers("box", "n3", 1000)))
	c.awaitIdle()
	c.wantOn("box-podman-0", "n3")
	c.wantOn("app", "box-0")
}

// All daemons restart without their operation records, so the status is lost, while web keeps running in a guest on n2.
// A second start of web is a violation.
func TestController_StartWaitsUntilGuestContainerIsFound(t *testing.T) {
	for _, role := range []string{"Started", "Stopped"} {
		t.Run("target-role="+role, func(t *testing.T) {
			c := startWebOn(t, "inner")
			c.slow["web_stop_0"] = true // the daemons die before this change has an effect
			c.change(metaChange("primitive", "vm", "target-role", role),
				constraint(prefers("vm", "n1", 500)+prefers("web", "n3", 500)))
			c.slow, c.held = map[string]bool{"vm_monitor_0": true, "vm_stop_0": true}, nil
			c.restart(c.hostNamed("inner"), 0)
			for _, h := range c.hosts {
				c.restart(h, 0)
				clear(h.machine.record)
			}
			c.waitUntil("vm is being probed", func() bool { return len(c.held) == len(c.hosts) })
			c.react()
			for len(c.held) > 0 {
				c.release(c.held[0].name)
				c.reschedule()
			}
			c.awaitIdle()
			c.wantOn("web", "n3")
		})
	}
}

// Regardless of how a connection resource is deleted, the remote node's entries are removed from the CIB once no
// resource can be running on that node.
func TestController_ForgetsRemovedRemoteNodes(t *testing.T) {
	const connectionPath = "//resources/primitive[@id='far']"
	for name, test := range map[string]struct {
		begin      func(*testing.T) *customCluster
		node, path string
		forgotten  bool
	}{
		"connected": {func(t *testing.T) *customCluster { return startWebOn(t, "far") }, "far", connectionPath, true},
		"never answered": {func(t *testing.T) *customCluster {
			return startCluster(t, clusterSpec{resources: remoteConnection("far") + resource("web")})
		}, "far", connectionPath, true},
		"guest": {func(t *testing.T) *customCluster { return startWebOn(t, "inner") },
			"inner", "//nvpair[@name='remote-node']", true},
		"partitioned with a resource": {func(t *testing.T) *customCluster {
			c := startWebOn(t, "far", noFencing)
			c.disconnect("far")
			c.waitForRechecks()
			return c
		}, "far", connectionPath, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := test.begin(t)
			c.submit(deletion("//rsc_location[@rsc='"+test.node+"' or @node='"+test.node+"']"), deletion(test.path))
			c.waitForRechecks()
			c.awaitIdle()
			text := string(c.cib().Bytes())
			if forgotten := !strings.Contains(text, `id="`+test.node+`"`); forgotten != test.forgotten {
				t.Errorf("forgotten = %t, want %t:\n%s", forgotten, test.forgotten, text)
			}
			if web := c.where("web"); len(strings.Fields(web)) != 1 || (web != test.node) != test.forgotten {
				t.Errorf("web is on %q, want it on one member only if %s is forgotten", web, test.node)
			}
		})
	}
}

// An unmanaged resource keeps the connection to its remote node open, but not on one particular member.
func TestController_ConnectionMovesWithUnmanagedResource(t *testing.T) {
	c := startCluster(t, clusterSpec{options: []string{noFencing},
		resources:   group("g", resource("disk"), resource("web")) + resource("job"),
		constraints: prefers("g", "far", 100) + prefers("job", "far", 100)}.withRemote())
	c.change(metaChange("group", "g", "maintenance", "true"))
	c.standby("n2", "on")
	c.awaitIdle()
	c.want("router", c.routerOf("far"), "n1")
	c.wantNone("job_stop_0")
}

// With shutdown-lock, a resource waits for its node to return from a shutdown until shutdown-lock-limit expires.
func TestController_ShutdownLock(t *testing.T) {
	for _, node := range []string{"n2", "far"} {
		for lock, want := range map[string]string{"true": "", "false": "n1"} {
			t.Run(node+"/shutdown-lock="+lock, func(t *testing.T) {
				c := startWebOn(t, node, "shutdown-lock="+lock, "shutdown-lock-limit=30s",
					"cluster-recheck-interval=1h")
				c.shutDown(node)
				c.wait(25 * time.Second)
				c.wantOn("web", want)
				c.wait(10 * time.Second)
				c.wantOn("web", "n1")
			})
		}
		t.Run(node+"/returns", func(t *testing.T) {
			c := startWebOn(t, node, "shutdown-lock=true")
			c.shutDown(node)
			c.waitForRechecks()
			if node == "far" {
				c.makeReachable(node)
			} else {
				c.rejoin(node)
			}
			c.awaitIdle()
			c.wantOn("web", node)
			if node == "n2" { // the return has released the lock
				c.lose("n2")
				c.awaitIdle()
				c.wantOn("web", "n1")
			}
		})
	}
}

// A node that leaves while it is in maintenance does not stop its resources.
func TestController_NodeLeftInMaintenanceKeepsItsResources(t *testing.T) {
	for _, fencing := range []string{noFencing, "stonith-enabled=true"} {
		t.Run(fencing, func(t *testing.T) {
			c := startCluster(t, clusterSpec{options: []string{fencing},
				resources:   group("g", resource("ip"), resource("web")),
				constraints: prefers("g", "n2", 50)})
			n2 := c.hostNamed("n2")
			leave := func() {
				n2.d.leave()
				n2.conf = nil
				c.waitForRechecks()
			}
			c.change(modification(nodeMaintenanceXML(n2)))
			c.clearLog()
			leave()
			c.wantActions()

			c.refresh(controller.Refresh{})
			c.awaitIdle()
			c.wantOn("web", "n2")

			c.rejoin("n2")
			c.awaitIdle()
			c.wantOn("web", "n2")

			leave()
			c.confirmOff("n2")
			c.wantOn("web", "n1")
		})
	}
}
