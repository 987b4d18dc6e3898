package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

var notifyingClone = cloneOf("db", "notify", "true")

// startNotifyingClone returns a cluster in which three members and the remote node "far" each run an instance of db.
func startNotifyingClone(t *testing.T, options ...string) *customCluster {
	t.Helper()
	c := startCluster(t, clusterSpec{resources: notifyingClone, options: options}.withRemote())
	c.wantOn("db", "far n1 n2 n3")
	return c
}

func (c *customCluster) wantNotNotified(node, text string) {
	c.t.Helper()
	if got := strings.Join(c.notified[node], ", "); strings.Contains(got, text) {
		c.t.Errorf("notifications on %s = %q, want none with %q", node, got, text)
	}
}

// announcedStops returns the sorted names in the post-stop notifications on a node.
func (c *customCluster) announcedStops(node string) string {
	var stopped []string
	for _, notification := range c.notified[node] {
		if nodes, ok := strings.CutPrefix(notification, "post-stop "); ok {
			stopped = append(stopped, strings.Fields(nodes)...)
		}
	}
	slices.Sort(stopped)
	return strings.Join(stopped, " ")
}

func TestController_NotifiesRemoteInstanceWhileConnectionMoves(t *testing.T) {
	t.Run("standby", func(t *testing.T) {
		c := startNotifyingClone(t)
		c.slow["db_notify_0"] = true
		c.standby("n2", "on")
		c.releaseAll()
		c.wantNotified("far", "pre-stop n2, post-stop n2")
	})
	t.Run("fencing", func(t *testing.T) {
		c := startNotifyingClone(t)
		c.hostNamed("far").remoted.reportsIdentity = false // far is then probed after the reconnection
		c.lose("n2")
		c.awaitIdle()
		// No start is announced, because the probe finds db running. Each aborted transition repeats the pre-stop.
		c.notified["n1"] = slices.Compact(c.notified["n1"])
		c.wantNotified("n1", "pre-stop n2, post-stop n2")
	})
}

// Without fencing, the instance on a remote node keeps running when the node that holds the connection fails.
func TestController_DoesNotAnnounceStopOnStrandedRemoteNode(t *testing.T) {
	c := startNotifyingClone(t, noFencing)
	c.slow["web_start_0"] = true
	c.change(addition(resource("web"), prefers("web", "far", 100)))
	c.wantHeld("far web_start_0")
	c.replaceDC()
	c.lose("n2")
	c.react()
	c.releaseAll()
	c.awaitIdle()
	c.wantOn("db", "far n1 n3")
	c.wantNotNotified("n1", "stop far")
}

// Fencing removes the history from which the scheduler derives the notifications about the fenced node. They must be
// sent even though the clone's other actions wait for an action in flight.
func TestController_AnnouncesFencingWhileCloneIsBusy(t *testing.T) {
	loseDuring := func(c *customCluster, operation, standby string) {
		c.slow[operation] = true
		c.standby("n1", standby)
		c.clearLog()
		c.lose("n3")
		c.wait(5 * time.Second)
	}
	t.Run("start in flight", func(t *testing.T) {
		c := startNotifyingClone(t)
		c.standby("n1", "on")
		loseDuring(c, "db_start_0", "off")
		c.wantOn("db", "far n2")
		c.wantNotified("far", "")
		c.releaseAll()
		for _, node := range []string{"n1", "n2", "far"} {
			c.wantNotified(node, "post-start n1, pre-stop n3, post-stop n3")
		}
	})
	t.Run("stop in flight", func(t *testing.T) {
		c := startNotifyingClone(t)
		loseDuring(c, "db_stop_0", "on")
		c.releaseAll()
		c.wantNotified("n1", "")
		c.wantNotified("n2", "post-stop n1, pre-stop n3, post-stop n3")
	})
	t.Run("fencing fails", func(t *testing.T) {
		c := startNotifyingClone(t)
		c.fences.device("f").refuses = true
		loseDuring(c, "db_stop_0", "on")
		c.releaseAll()
		c.waitForRechecks()
		c.wantNotNotified("n2", "post-stop n3")
	})
}

// The DC's instance stops, and another one starts on n3. The DC must not leave before it has announced that start.
func TestController_DCSendsNotificationsBeforeShutdown(t *testing.T) {
	for _, isInterrupted := range []bool{false, true} {
		t.Run(fmt.Sprint("interrupted=", isInterrupted), func(t *testing.T) {
			c := startCluster(t, clusterSpec{options: []string{noFencing},
				resources:   cloneOf("db", "notify", "true", "clone-max", "2"),
				constraints: prefers("db-clone", "n1", 50) + prefers("db-clone", "n2", 50)})
			c.want("DC", c.dc().h.name, "n1")
			c.slow["db_start_0"], c.slow["db_stop_0"] = true, isInterrupted
			c.beginShutdown("n1")
			c.react()
			if isInterrupted {
				c.standby("n1", "on")
				c.release("n1 db_stop_0")
			}
			c.wantHeld("n3 db_start_0")
			c.wantNone("do_shutdown")
			c.releaseAll()
			c.wantNotified("n2", "pre-stop n1, post-stop n1, pre-start n3, post-start n3")
			if c.hostNamed("n1").d != nil {
				t.Error("n1 has not left after the start")
			}
		})
	}
}

// The fencing of a member also ends its guest nodes.
func TestController_AnnouncesStopOnGuestOfFencedNode(t *testing.T) {
	c := startCluster(t, clusterSpec{resources: notifyingClone, constraints: bans("vm", "n1") +
		bans("vm", "n3")}.withGuest())
	c.setAttribute("inner", "master-db", "5")
	c.lose("n2")
	c.awaitIdle()
	got := strings.ReplaceAll(strings.Join(c.notified["n1"], ", "), "n2 inner", "inner n2")
	c.want("notifications on n1", got, "pre-stop inner n2, post-stop inner n2")
	if attributes := cib.Transient(cib.NodeState(c.cib(), "inner")); len(attributes) > 0 {
		t.Errorf("the stopped guest node has %d transient attributes, want none", len(attributes))
	}
}

// The connection to far is on n2, which also runs the promoted instance and fails.
func TestController_PromotesAfterRemoteInstanceIsReconnected(t *testing.T) {
	for _, isReachable := range []bool{true, false} {
		t.Run(fmt.Sprint("reachable=", isReachable), func(t *testing.T) {
			c := startCluster(t, clusterSpec{options: []string{noFencing},
				resources: cloneOf("db", "notify", "true", "promotable", "true")}.withRemote())
			c.setAttribute("n2", "master-db", "9")
			c.setAttribute("n3", "master-db", "5")
			c.clearLog()
			c.slow["far_start_0"] = !isReachable
			c.lose("n2")
			c.react()
			if isReachable {
				c.wantNotified("far", "pre-promote n3, post-promote n3")
			} else {
				c.wantNone("db_promote_0")
				c.wait(5 * time.Second)
			}
			c.wantInOrder("n3 db_promote_0")
		})
	}
}

func TestController_AnnouncesEachFencedNode(t *testing.T) {
	for name, test := range map[string]struct {
		options []string
		faults  func(*customCluster)
		stopped string // the nodes that the post-stop notifications on n1 name, sorted
	}{
		"batch-limit=1": {[]string{"batch-limit=1"}, func(c *customCluster) { c.lose("n5") }, "n5"},
		"two nodes": {nil, func(c *customCluster) {
			c.slow["off"] = true
			c.lose("n4", "n5")
			c.react()
			for range 2 {
				c.release(c.held[0].name)
			}
		}, "n4 n5"},
		"standby during the fencing": {nil, func(c *customCluster) {
			c.slow["off"] = true
			c.lose("n5")
			c.standby("n2", "on")
			c.release("off n5")
		}, "n2 n5"},
		"no quorum and no fencing": {[]string{"no-quorum-policy=freeze"},
			func(c *customCluster) { c.lose("n3", "n4", "n5") }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, clusterSpec{members: 5, options: test.options, resources: notifyingClone,
				constraints: prefers("f", "n1", 50)})
			test.faults(c)
			c.wait(10 * time.Second)
			c.want("nodes announced as stopped", c.announcedStops("n1"), test.stopped)
		})
	}
}

// The guest node is in maintenance when its host resource moves, so its instance is neither stopped nor started.
func TestController_DoesNotAnnounceStartOfUnmanagedInstance(t *testing.T) {
	c := startCluster(t, clusterSpec{resources: notifyingClone, options: []string{noFencing}}.withGuest())
	c.change(modification(remoteMaintenanceXML("inner", true)))
	c.standby("n2", "on")
	c.waitForRechecks()
	c.wantNotified("n1", "pre-stop n2, post-stop n2")
}
