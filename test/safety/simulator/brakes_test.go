package simulator

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/fence"
	"gpcs/test/safety/oracle"
)

// newStandbyCluster returns a settled cluster of three nodes, in which a node rejoins in standby after one fencing.
func newStandbyCluster(t *testing.T) scriptedCluster {
	opt := Options{Fencing: true, Seed: 1}
	for w := newWorld(opt); len(w.hosts) != 3 || w.fences.off || w.fences.delay != noDelay; w = newWorld(opt) {
		opt.Seed += 2 // even seeds have two nodes
	}
	c := startScripted(t, newWorld(opt))
	c.forbidFencing = false
	c.modify(`<crm_config><cluster_property_set id="brake">` +
		`<nvpair id="brake-n" name="fencing-standby-threshold" value="1"/></cluster_property_set></crm_config>`)
	return c
}

func (c scriptedCluster) await(what string, done func() bool) {
	c.t.Helper()
	if !c.runUntil(c.now+2*settleLimit, done) {
		c.t.Fatalf("timed out waiting until %s (violation: %v)", what, c.violation)
	}
}

func (c scriptedCluster) inFencingStandby(h *host) bool {
	for _, entry := range cib.Nodes(c.quorateDC().core.Document()) {
		if cib.ID(entry) == h.idText() {
			return fencingstandby.Stored(entry).InStandby()
		}
	}
	return false
}

func (c scriptedCluster) preferForDB(h *host, score string) {
	c.modify(fmt.Sprintf(`<constraints><rsc_location id="at-%[1]s" rsc="db" node="%[1]s" score="%s"/></constraints>`, h.name, score))
}

// The DC's daemon restarts at different times during the join of the fenced node, which db prefers.
func TestFencingStandby_SurvivesChangeOfDC(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond, token} {
		t.Run(fmt.Sprint(delay), func(t *testing.T) {
			c := newStandbyCluster(t)
			victim := c.hosts[(c.quorateDC().h.index+2)%len(c.hosts)]
			c.preferForDB(victim, "1000")
			c.settle("the preference")
			c.fault(oracle.Loss, untilRest, c.lossOf(victim))
			victim.chassis = false // the fencing powers the node on again
			victim.applyPower()
			c.await("the node is lost", func() bool { d := c.quorateDC(); return d != nil && !d.h.hasMember(victim) })
			c.await("the node has joined", func() bool { d := c.quorateDC(); return d != nil && d.h.hasMember(victim) })
			c.wait(delay)
			c.restart(c.quorateDC().h, token/10)
			if c.runUntil(c.now+10*token, func() bool { return victim.machine.active["db"] }) {
				t.Fatal("db was started on the fenced node")
			}
			c.settle("the join")
			if !c.inFencingStandby(victim) {
				t.Fatal("the fenced node is not in standby")
			}

			for _, h := range c.hosts {
				if h != victim {
					c.preferForDB(h, "-INFINITY")
				}
			}
			c.settle("the bans")
			if c.hostOf("db") != victim || c.inFencingStandby(victim) {
				t.Error("the standby did not end although db can run nowhere else")
			}
		})
	}
}

// If the target is the DC, the next DC completes the fencing.
func TestFencingStandby_IgnoresRequestedFencing(t *testing.T) {
	for _, offset := range []int{0, 1} {
		c := newStandbyCluster(t)
		c.settle("the property")
		victim := c.hosts[(c.quorateDC().h.index+offset)%len(c.hosts)]
		boots := victim.boots
		c.requestFencingVia(c.hosts[c.rnd.IntN(len(c.hosts))].d, victim)
		c.await("the node was fenced", func() bool { return victim.boots > boots })
		c.settle("the fencing")
		if c.inFencingStandby(victim) {
			t.Errorf("node %d after the DC is in standby after a requested fencing", offset)
		}
	}
}

// The node boots faster than its fencing can be proven, and the probe and the stop of db fail after each boot.
func TestFencingStandby_EndsLoopOfUnprovenResets(t *testing.T) {
	for _, opt := range []Options{{Watchdogs: true}, {Disks: true}} {
		for w := newWorld(opt); len(w.hosts) != 3 || w.fences.off || w.fences.delay != noDelay || w.fences.sbd.delayed; w = newWorld(opt) {
			opt.Seed++
		}
		for _, bootTime := range []time.Duration{0, 2 * token} {
			for offset := range 2 { // the first target is the DC, or another node
				t.Run(fmt.Sprintf("%s,%v,%d", opt.Kind(), bootTime, offset), func(t *testing.T) {
					c := startScripted(t, newWorld(opt))
					c.checkLoopEnds(c.hosts[(c.quorateDC().h.index+offset)%len(c.hosts)], bootTime)
				})
			}
		}
	}
}

func (c scriptedCluster) checkLoopEnds(victim *host, bootTime time.Duration) {
	const threshold = 2
	c.forbidFencing = false
	c.modify(fmt.Sprintf(`<crm_config><cluster_property_set id="brake">`+
		`<nvpair id="brake-n" name="fencing-standby-threshold" value="%d"/></cluster_property_set></crm_config>`, threshold))
	c.preferForDB(victim, "1000")
	c.settle("the preference")

	before, seen := victim.boots, victim.boots
	victim.machine.crashed = "db"
	c.runUntil(c.now+200*token, func() bool {
		if victim.boots != seen && victim.boots <= before+threshold {
			seen, victim.mains = victim.boots, false
			c.after(bootTime, func() { victim.resetPowerSwitches(); victim.applyPower() })
		}
		return false
	})
	if c.violation != nil {
		c.t.Fatal(c.violation)
	}
	records := fence.Records(c.quorateDC().core.Document())
	if got := victim.boots - before; got != threshold+1 {
		c.t.Errorf("the node went down %d times, want %d times and once more for a proof", got, threshold)
	}
	if h := c.hostOf("db"); h == nil || h == victim {
		c.t.Error("db was not recovered")
	}
	if err := fence.Verify(records); err != nil {
		c.t.Error(err)
	}
}

func TestFailureThreshold_DelaysRecovery(t *testing.T) {
	c := newStandbyCluster(t)
	c.modify(`<op_defaults>` + meta("defaults", "failure-threshold", "3") + `</op_defaults>`)
	c.settle("the default")
	before := c.stats
	c.hostOf("db").machine.setActive("db", false)
	c.await("db is recovered", func() bool { return c.stats.Starts > before.Starts })
	if got := c.stats.Failures - before.Failures; got != 3 {
		t.Errorf("db was recovered after %d failed monitors, want 3", got)
	}
}
