package daemons

import (
	"strings"
	"testing"
	"time"
)

// Each script is a fault that TestHistories has found. It runs with SIGTERM and with SIGKILL.
func TestRestart(t *testing.T) {
	const settled = "no call matches, so the restart follows the last one"
	pair, first, second := layout{members: 2}, []string{"node1"}, []string{"node2"}
	withRemote := layout{members: 2, remote: true}
	afterwards := func(nodes []string) step { return step{event: func(*session) {}, restart: restart{nodes: nodes}} }
	for name, c := range map[string]struct {
		layout
		steps []step
	}{
		"clients do not delay the exit": {layout{members: 2, token: time.Second},
			[]step{{event: setDisabled("web", true), restart: restart{nodes: first, at: "web stop"}}}},
		"a changed parameter takes effect": {pair,
			[]step{{event: setMode("fs", "m1"), restart: restart{nodes: first, at: "web stop"}}}},
		"a change in maintenance takes effect": {pair,
			[]step{{event: setMaintenance(true), restart: restart{nodes: first}}, {event: setMode("solo", "m1")},
				{event: setMaintenance(false), restart: restart{nodes: first, at: settled}}}},
		"parameters of the start are no change": {pair,
			[]step{{event: command("resource update solo op start OCF_CHECK_LEVEL=10"), restart: restart{at: settled}},
				{event: setDisabled("solo", true), restart: restart{at: settled}}, {event: setDisabled("solo", false), restart: restart{at: settled}}}},
		"a change outlasts the demotion": {pair,
			[]step{{event: setMode("db", "m1"), restart: restart{nodes: second, at: settled}}}},
		"a recovered failure stays until a cleanup": {pair,
			[]step{{event: crashService("solo", false), restart: restart{at: settled}}, afterwards(second),
				{event: command("resource cleanup"), restart: restart{at: settled}}}},
		"a crash that no monitor has seen counts": {pair,
			[]step{{event: crashService("solo", false), restart: restart{atOnce: true}}, {event: crashService("db", false), restart: restart{atOnce: true}}}},
		"a crash on a remote node counts": {withRemote, []step{{event: crashService("solo", false), restart: restart{atOnce: true}}}},
		"a failed start counts": {pair,
			[]step{{event: crashService("solo", true), restart: restart{at: "solo start", atEnd: true}}}},
		"a stop continues and stays": {pair,
			[]step{{event: stopServices("node2", ""), shell: 1, restart: restart{nodes: second, at: "solo stop"}}, afterwards(second)}},
		"replicas are notified of a promotion": {pair,
			[]step{{event: banPrimary("node1"), restart: restart{at: "db promote"}}}},
		"a failed primary is stopped after its demotion": {pair,
			[]step{{event: crashService("db", false), restart: restart{at: "db demote"}}}},
		"a restarted resource is started again": {pair,
			[]step{{event: temporarily("resource restart solo"), restart: restart{at: "solo stop"}}}},
		"an unfencing is not repeated": {layout{members: 2, fabric: true}, []step{afterwards(second)}},
		"a remote node gets a changed parameter": {withRemote,
			[]step{{event: setMaintenance(true), restart: restart{at: settled}}, {event: setMode("db", "m1"), restart: restart{at: settled}},
				{event: setMaintenance(false), restart: restart{at: settled}}}},
		"a guest is not fenced while its host goes into standby": {layout{members: 2, guest: true},
			[]step{{event: setStandby("node1", true), restart: restart{at: "solo stop"}}, {event: setStandby("node1", false), restart: restart{at: settled}},
				{event: setStandby("node2", true), restart: restart{at: "solo stop"}}}},
		"a guest's resources stop before its machine": {layout{members: 2, guest: true},
			[]step{{event: setDisabled("vm", true), restart: restart{at: "solo stop"}}, {event: setDisabled("vm", false), restart: restart{at: "solo stop"}},
				{event: setDisabled("vm", true), restart: restart{atOnce: true}}, {event: setDisabled("vm", false), restart: restart{at: settled}},
				{event: setStandby("node2", true), restart: restart{atOnce: true}}}},
		"the others keep their state after a node's removal": {layout{members: 3, remote: true},
			[]step{{event: stopServices("node3", ""), restart: restart{nodes: second, at: settled}}, {event: setNodeIDs(1, 2), shell: 1, restart: restart{nodes: first, at: settled}}}},
		"an interrupted unfencing is no failure": {layout{members: 3, fabric: true},
			[]step{{event: stopServices("node3", ""), restart: restart{nodes: first, at: settled}},
				{event: startServices("node3"), restart: restart{nodes: []string{"node3"}, at: "solo stop", delay: time.Millisecond}}}},
		"a primary keeps its score after a stop in maintenance": {pair,
			[]step{{event: setMaintenance(true), restart: restart{nodes: second}}, {event: stopServices("node1", ""), restart: restart{nodes: second}},
				{event: startServices("node1"), restart: restart{nodes: first, atOnce: true}}, {event: setMaintenance(false), restart: restart{at: settled}}}},
		"a remote primary keeps its score": {withRemote,
			[]step{{event: command("constraint location db-clone rule role=Promoted score=5000 #uname eq far"),
				restart: restart{at: settled}}}},
	} {
		for signal, kill := range map[string]bool{"SIGTERM": false, "SIGKILL": true} {
			t.Run(name+"/"+signal, func(t *testing.T) {
				for i := range c.steps {
					c.steps[i].restart.kill = kill
				}
				c.layout.isSlow = kill
				checkRestarts(t, c.layout, 1, c.steps...)
			})
		}
	}
}

// No member remembers the connection, and the remote node has not begun to restart db.
func TestPowerLoss_RemoteNodeGetsChangedParameter(t *testing.T) {
	for _, downtime := range []time.Duration{0, 2 * monitorInterval} { // the remote node's monitors continue meanwhile
		simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
			c.settle()
			setMode("db", "m1")(&session{cluster: c, on: c.nodes[0]})
			time.Sleep(time.Second) // until both members have stored the change
			c.powerOff(c.nodes[0])
			c.powerOff(c.nodes[1])
			time.Sleep(downtime)
			c.boot(c.nodes[0])
			c.boot(c.nodes[1])
			c.settle()
		})
	}
}

// The remote node reports the failure to a router that is unreachable, and that is gone when the cut ends.
func TestRestart_FailureOnRemoteNodeOutlastsMoveOfConnection(t *testing.T) {
	simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
		s, far := &session{cluster: c, on: c.nodes[1]}, c.node(remoteNode)
		c.settle()
		go c.cut(far, c.nodes, monitorInterval*3/2)
		crashService("solo", false)(s)
		command("resource ban far node1")(s)
		time.Sleep(100 * time.Millisecond) // until the move has begun
		c.restart(c.nodes[0], false)
		c.settle()
	})
}

// The remote node repeats its failures to each new router.
func TestRemoteNode_MoveOfConnectionCountsNoFailureAgain(t *testing.T) {
	simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
		s := &session{cluster: c, on: c.nodes[1]}
		for _, e := range []event{command("resource update solo op monitor interval=4s on-fail=ignore"), crashService("solo", false),
			command("resource ban far node1")} {
			time.Sleep(3 * monitorInterval)
			e(s)
		}
		time.Sleep(3 * monitorInterval)
		if output, _ := c.pcs(s.on, "resource failcount show solo"); !strings.HasSuffix(output, "far: 1") {
			c.violate("fail counts = %q, want 1 on far", output)
		}
	})
}

func TestRemoteNode_MoveOfConnectionReportsNoToleratedFailure(t *testing.T) {
	simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
		s := &session{cluster: c, on: c.nodes[1]}
		c.settle()
		command("resource update solo op monitor interval=20s failure-threshold=3 --wait")(s)
		var service *instance
		c.locked(func() { service = c.node(remoteNode).instances["solo"] })
		crashService("solo", false)(s)
		time.Sleep(25 * time.Second) // one monitor fails
		command("resource ban far node1 --wait")(s)
		c.locked(func() { c.node(remoteNode).instances["solo"] = service })
		time.Sleep(3 * monitorInterval)
		if output, _ := c.pcs(s.on, "resource failcount show solo"); strings.Contains(output, remoteNode) {
			c.violate("fail counts = %q, want none", output)
		}
	})
}

func TestRemoteNode_MoveOfConnectionRepeatsNoClearedFailure(t *testing.T) {
	simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
		s := &session{cluster: c, on: c.nodes[1]}
		for _, e := range []event{command("resource update solo op monitor interval=4s on-fail=block"), crashService("solo", false),
			setDisabled("solo", true), command("resource cleanup solo"), command("resource ban far node1")} {
			time.Sleep(3 * monitorInterval)
			e(s)
		}
		time.Sleep(3 * monitorInterval)
		if output, _ := c.pcs(s.on, "resource failcount show solo"); strings.Contains(output, remoteNode) {
			c.violate("fail counts = %q, want none", output)
		}
	})
}

// An administrator stops a service on a remote node in maintenance. Its connection has moved since its last monitor.
func TestRestart_StopInMaintenanceIsNoFailure(t *testing.T) {
	pause := func(*session) { time.Sleep(monitorInterval) }
	simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
		c.settle()
		for _, e := range []event{command("resource update solo op monitor interval=60s on-fail=block"), pause, command("resource ban far node1"),
			pause, setMaintenance(true), pause, crashService("solo", false)} {
			e(&session{cluster: c, on: c.nodes[0]})
		}
		c.restartMembers()
		setMaintenance(false)(&session{cluster: c, on: c.nodes[0]})
		c.settle()
	})
}

func TestRestart_BlockedResourceOnRemoteNodeStaysBlocked(t *testing.T) {
	simulate(t, newTrace(t), layout{members: 2, remote: true}, 1, func(c *cluster) {
		s := &session{cluster: c, on: c.nodes[0]}
		c.settle()
		command("resource update solo op monitor interval=60s on-fail=block")(s)
		c.settle()
		crashService("solo", false)(s)
		c.locked(func() { c.calls = nil })
		c.restartMembers()
		c.restartMembers()
		c.locked(func() {
			if len(c.calls) > 0 {
				c.violateLocked("calls = %v, want none", c.calls)
			}
		})
	})
}

func TestRestart_PeerLearnsOfDeparture(t *testing.T) {
	for _, members := range []int{2, 3} {
		simulate(t, newTrace(t), layout{members: members}, 1, func(c *cluster) {
			s := &session{cluster: c, on: c.nodes[0]}
			c.settle()
			stopServices("node1", "--pacemaker")(s)
			c.settle()
			c.locked(func() { c.calls = nil })
			for _, n := range c.nodes[1:] {
				c.restart(n, false)
			}
			stopServices("node1", "--corosync")(s)
			time.Sleep(time.Minute) // longer than dc-deadtime
			c.locked(func() {
				if len(c.calls) > 0 {
					c.violateLocked("calls = %v, want none", c.calls)
				}
			})
		})
	}
}

// restartMembers restarts all daemons, and gives the cluster time to react.
func (c *cluster) restartMembers() {
	for _, n := range c.nodes[:c.members] {
		c.restart(n, false)
	}
	time.Sleep(2 * monitorInterval)
}
