package simulator

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// A lost remote node is fenced. Its resources start elsewhere at once, without waiting for reconnection attempts.
func TestRemote_LostNodeIsFenced(t *testing.T) {
	c := startWebOn(t, "far")
	c.switchOff("far")
	c.react()
	if !strings.HasPrefix(c.log(), "fence far") {
		t.Error("the first action is not the fencing of far")
	}
	c.wantOn("web", "n1")
	if state := cib.NodeState(c.cib(), "far"); !c.isRecent(state.SelectAttrValue("node_fenced", "")) ||
		len(cib.Histories(state)) > 0 {
		t.Errorf("node_state = %s, want the time in node_fenced and no history", cib.Print(state))
	}
}

// isRecent reports whether text is a time in Unix seconds within the last three seconds.
func (c *customCluster) isRecent(text string) bool {
	at, err := strconv.ParseInt(text, 10, 64)
	return err == nil && at <= c.wall().Unix() && at > c.wall().Unix()-3
}

func breakDevice(c *customCluster) { c.fences.device("f").refuses = true }

// An administrator requests or confirms the fencing of remote and guest nodes.
func TestRequestFencing_RemoteAndGuestNodes(t *testing.T) {
	withRemote := func(t *testing.T) *customCluster { return startWebOn(t, "far") }
	withGuest := func(t *testing.T) *customCluster { return startWebOn(t, "inner") }
	withBundle := func(t *testing.T) *customCluster {
		box, containers := bundle(3)
		c := startCluster(t, clusterSpec{resources: box, remotes: containers, constraints: prefers("f", "n3", 50)})
		c.wantOn("app", "box-0 box-1 box-2")
		return c
	}
	afterFailedFencing := func(t *testing.T) *customCluster {
		c := startWebOn(t, "far")
		breakDevice(c)
		c.switchOff("far")
		c.react()
		return c
	}
	for _, test := range []struct {
		name           string
		begin          func(*testing.T) *customCluster
		target, action string
		confirm        bool
		answer         string
		inOrder        []string
	}{
		{"a remote node", withRemote, "far", "reboot", false, "",
			[]string{"fence far", "n2 far_stop_0", "n2 far_start_0"}},
		{"confirming a connected node", withRemote, "far", "off", true,
			"node far is currently connected to the cluster, so it is not off", nil},
		{"confirming after failed fencing", afterFailedFencing, "far", "off", true, "",
			[]string{"fence far", "n2 far_stop_0"}},
		{"a guest node", withGuest, "inner", "reboot", false, "",
			[]string{"n2 inner_stop_0", "n2 vm_stop_0", "n2 vm_start_0"}},
		{"powering off a guest node", withGuest, "inner", "off", false,
			"guest node 'inner' can be powered off only by stopping resource 'vm'. Run 'pcs resource disable vm'", nil},
		{"a container", withBundle, "box-0", "reboot", false, "",
			[]string{"n1 box-0_stop_0", "n1 box-podman-0_stop_0", "n1 box-podman-0_start_0"}},
		{"powering off a container", withBundle, "box-0", "off", false,
			"guest node 'box-0' can be powered off only by stopping resource 'box'. Run 'pcs resource disable box'",
			nil},
		{"an unknown node", withRemote, "nobody", "off", true, "there is no node 'nobody'", nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := test.begin(t)
			request := controller.FenceRequest{Target: test.target, Action: test.action, Confirm: test.confirm}
			c.want("error in the response", c.requestFencing(request), test.answer)
			if test.inOrder == nil {
				c.wantActions()
				return
			}
			c.wantInOrder(test.inOrder...)
			c.wantNone("far web_stop_0", "inner web_stop_0", "app_stop_0") // the fencing implies these stops
			if test.target != "far" {
				return
			}
			c.wantInOrder("fence far", "n1 web_start_0")
			if records := fence.Records(c.cib()); len(records) == 0 || records[len(records)-1].State != fence.Success {
				t.Errorf("records = %+v, want a success last", records)
			}
		})
	}
}

func TestRequestFencing_UnmanagedConnectionDoesNotFail(t *testing.T) {
	c := startWebOn(t, "far")
	c.change(modification(maintenanceModeXML(true)))
	c.clearLog()
	c.want("error in the response", c.requestFencing(controller.FenceRequest{Target: "far", Action: fence.Reboot}), "")
	c.waitForRechecks()
	c.wantActions("fence far")
	if count := c.cib().Root().FindElement("status//nvpair[@name='fail-count-far#asyncmon_0']"); count != nil {
		t.Errorf("fail count of the connection = %s, want none", cib.PairValue(count))
	}
	c.clearLog()
	c.change(modification(maintenanceModeXML(false)))
	c.awaitIdle()
	c.wantOn("web", "far")
	c.wantNone("fence")
}

// A partition without quorum fences remote nodes only if fence-remote-without-quorum is set.
func TestRemote_FencingWithoutQuorum(t *testing.T) {
	for option, want := range map[string]bool{
		"no-quorum-policy=freeze": false, "fence-remote-without-quorum=true": true,
	} {
		t.Run(option, func(t *testing.T) {
			c := startWebOn(t, "far", "no-quorum-policy=freeze", option)
			c.slow["off"] = true // the simulator's invariants do not know this option
			c.lose("n1", "n3")
			c.react()
			c.switchOff("far")
			c.waitForRechecks()
			if fenced := slices.Contains(c.actions, "fence far"); fenced != want {
				t.Errorf("far is fenced = %t, want %t", fenced, want)
			}
		})
	}
}

// A remote node is fenced after a failed stop, like a cluster node.
func TestRemote_FailedStopFencesNode(t *testing.T) {
	c := startWebOn(t, "far")
	c.hostNamed("far").machine.faults["web"] = stopFails
	c.change(constraint(bans("web", "far")))
	c.wantInOrder("far web_stop_0", "fence far", "n1 web_start_0", "n1 web_monitor_10000")
	c.wantOn("web", "n1")
}

// A failed connection attempt must not cause fencing, which would power the host on. This applies to a host that was
// shut down, and to one that was fenced and has not returned.
func TestRemote_PoweredOffHostIsNotFencedAgain(t *testing.T) {
	for name, test := range map[string]struct {
		goes     func(c *customCluster, node string)
		fencings int
	}{"shut down": {(*customCluster).shutDown, 0}, "fenced": {(*customCluster).switchOff, 1}} {
		t.Run(name, func(t *testing.T) {
			c := startWebOn(t, "far")
			test.goes(c, "far")
			c.waitForRechecks()
			if n := strings.Count(c.log(), "fence far"); n != test.fencings {
				t.Errorf("far was fenced %d times, want %d", n, test.fencings)
			}
			c.wantOn("web", "n1")
			c.makeReachable("far")
			c.awaitIdle()
			c.wantOn("web", "far")
		})
	}
}

// If the DC changes during the reboot of a remote node, the next DC powers the node on.
func TestRemote_NextDCCompletesReboot(t *testing.T) {
	c := startWebOn(t, "far", "stonith-action=reboot")
	c.slow["on"] = true
	c.switchOff("far")
	c.react()
	c.wantHeld("on far")
	c.wantOn("web", "n1")
	c.held = nil // the agent never reaches the device
	clear(c.slow)
	c.clearLog()
	c.replaceDC()
	c.waitForRechecks()
	if n := strings.Count(c.log(), "power on far"); n != 1 || !c.hostNamed("far").power {
		t.Errorf("far was told to power on %d times and has power = %t, want 1 and true", n, c.hostNamed("far").power)
	}
	c.wantNone("fence far")
	c.want("switch-on", cib.NodeState(c.cib(), "far").SelectAttrValue("switch-on", ""), "")
}

// A remote node that cannot be fenced blocks only the recovery of its own resources.
func TestRemote_FailedFencingBlocksOnlyItsResources(t *testing.T) {
	spec := webOn("far")
	spec.resources += resource("db")
	spec.constraints += prefers("db", "n3", 100)
	c := startCluster(t, spec)
	breakDevice(c)
	c.switchOff("far")
	c.waitForRechecks()
	c.crash("db", "n3")
	c.wait(time.Second)
	c.wantOn("db", "n3")
	c.wantOn("web", "")
}

// Without fencing, an unreachable remote node may still run its resources. They are not started elsewhere until an
// administrator confirms that the node is off, or the node is reachable again.
func TestRemote_UnreachableNodeBlocksRecoveryWithoutFencing(t *testing.T) {
	for name, test := range map[string]struct {
		ends func(c *customCluster, node string)
		want string
	}{"confirmed": {(*customCluster).confirmOff, "n1"}, "reached again": {(*customCluster).makeReachable, "far"}} {
		t.Run(name, func(t *testing.T) {
			c := startWebOn(t, "far", noFencing)
			c.disconnect("far")
			c.waitForRechecks()
			c.wantOn("web", "far")
			test.ends(c, "far")
			c.awaitIdle()
			c.wantOn("web", test.want)
		})
	}
}

// Without fencing, a resource whose operation was in flight when its remote node was partitioned may still be active
// there. The order of the three events that follow must not matter.
func TestController_OperationLostOnRemoteNodeBlocksRecovery(t *testing.T) {
	for _, inFlight := range []string{"web_start_0", "web_monitor_10000"} {
		for _, order := range []string{
			"disable abandon disconnect", "disable disconnect abandon", "abandon disable disconnect",
			"abandon disconnect disable", "disconnect disable abandon", "disconnect abandon disable",
		} {
			t.Run(inFlight+" "+order, func(t *testing.T) {
				c := startCluster(t, clusterSpec{options: []string{noFencing}, resources: resource("web"),
					constraints: prefers("web", "n2", 50)}.withRemote())
				c.slow["far "+inFlight] = true
				c.change(constraint(prefers("web", "far", 100)))
				c.setBlocked("far", true)
				c.held[0].begin() // the operation takes effect, but its result is lost
				clear(c.slow)
				op := c.ordered["far "+inFlight]
				events := map[string]func(){
					"disable": func() { c.submit(metaChange("primitive", "far", "target-role", "Stopped")) },
					"abandon": func() {
						c.submit(c.resultOps("n2", ophistory.Result{Op: op,
							Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecNotConnected}})...)
					},
					"disconnect": func() { c.breakConnection("far") },
				}
				for event := range strings.FieldsSeq(order) {
					events[event]()
					c.wait(time.Second)
				}
				c.waitForRechecks()
				c.wantOn("web", "far")

				c.change(deletion("//nvpair[@name='target-role']"))
				c.waitForRechecks()
				c.wantOn("web", "far")

				c.makeReachable("far")
				c.awaitIdle()
				if c.routerOf("far") == "" || c.countActive("web") != 1 {
					t.Errorf("after the partition: router = %q, web is on %q, want a router and one node",
						c.routerOf("far"), c.where("web"))
				}
			})
		}
	}
}

// The cluster nodes lose their status while web keeps running on a remote node that they cannot reach.
func TestRemote_UnreachableNodeStaysUnknownAfterStatusLoss(t *testing.T) {
	nothing := func(*customCluster) {}
	toggleMaintenance := func(c *customCluster) {
		c.change(modification(maintenanceModeXML(true)))
		c.change(modification(maintenanceModeXML(false)))
	}
	for _, test := range []struct {
		name              string
		options           []string
		before, meanwhile func(*customCluster)
		wantStarted       bool
	}{
		{"fencing succeeds", nil, nothing, nothing, true},
		{"fencing is in progress", nil, func(c *customCluster) { c.slow["off"] = true }, nothing, false},
		{"fencing fails", nil, breakDevice, nothing, false},
		{"an attribute is set", nil, breakDevice, func(c *customCluster) { c.setAttribute("far", "site", "a") }, false},
		{"maintenance begins and ends", nil, breakDevice, toggleMaintenance, false},
		{"the node is confirmed to be off", nil, breakDevice, func(c *customCluster) { c.confirmOff("far") }, true},
		// Without fencing, the cluster cannot know better. The resource has died, so that the start is not a violation.
		{"fencing is disabled", []string{noFencing}, func(c *customCluster) { c.hostNamed("far").machine.crash("web") },
			nothing, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startWebOn(t, "far", test.options...)
			test.before(c)
			c.setBlocked("far", true)
			c.loseStatus()
			c.wait(15 * time.Second)
			test.meanwhile(c)
			c.reschedule()
			c.waitForRechecks()
			if started := c.hostOf("web") != nil; started != test.wantStarted {
				t.Errorf("web runs on a member = %t, want %t", started, test.wantStarted)
			}
		})
	}
}

// loseStatus power-cycles all members, so that neither the CIB's status nor an operation record remains.
func (c *customCluster) loseStatus() {
	for _, on := range []bool{false, true} {
		for _, h := range c.hosts {
			h.setMains(on)
		}
	}
}
