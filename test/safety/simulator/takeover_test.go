package simulator

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// The DC dies just after a member has accepted its start command. That member's results reach the next DC late.
func TestNewDC_WaitsForQueuedResults(t *testing.T) {
	for _, downtime := range []time.Duration{token / 10, 10 * token} {
		t.Run(fmt.Sprint(downtime), func(t *testing.T) {
			opt := Options{Engine: true}
			for w := newWorld(opt); len(w.hosts) != 5; w = newWorld(opt) {
				opt.Seed += 8 // every eighth seed has neither fencing nor special quorum options
			}
			c := startScripted(t, newWorld(opt))
			dc, slow := c.quorateDC().h, c.hosts[4]
			if c.hostOf("db") == slow {
				slow = c.hosts[3]
			}
			slow.d.engine.recording = true // as if an earlier batch were waiting for its response
			c.modify(fmt.Sprintf(`<constraints><rsc_location id="prefer" rsc="db" node="%s" score="1000"/></constraints>`, slow.name))
			c.runUntil(c.now+token, func() bool { return slow.machine.active["db"] })
			c.restart(dc, downtime)
			c.submitChangeVia(slow.d, "the preference ends", cib.Op{Kind: cib.Delete, Path: "/cib/configuration/constraints/rsc_location[@id='prefer']"})
			c.wait(grace + 2*token)
			slow.d.engine.recorded(nil)
			c.settle("the change of the DC")
		})
	}
}

// The DC hands over because its disk hangs, and stays a member. It has just started db on its own node.
func TestNewDC_WaitsForQueuedResultsOfFormerDC(t *testing.T) {
	opt := Options{Engine: true}
	for w := newWorld(opt); len(w.hosts) != 5; w = newWorld(opt) {
		opt.Seed += 8
	}
	c := startScripted(t, newWorld(opt))
	former, other := c.quorateDC().h, c.hosts[4]
	c.preferForDB(other, "100")
	c.settle("the first preference")
	former.d.engine.recording = true // as if an earlier batch were waiting for its response
	c.preferForDB(former, "1000")
	c.await("db runs on the DC", func() bool { return former.machine.active["db"] })
	former.diskHungUntil = c.now + 20*token
	c.modify(`<op_defaults>` + meta("defaults", "timeout", "21s") + `</op_defaults>`)
	c.await("the DC has changed", func() bool { d := c.quorateDC(); return d != nil && d.h != former && d.h.hasMember(former) })
	c.submitChangeVia(other.d, "the preference ends", cib.Op{Kind: cib.Delete,
		Path: "/cib/configuration/constraints/rsc_location[@id='at-" + former.name + "']"})
	c.wait(2 * token)
	former.d.engine.recorded(nil)
	c.settle("the change of the DC")
}

// In a large cluster, the DC delays its hellos. That must not delay the view that admits a restarted daemon, whose lease is running.
func TestRestartedDaemon_RejoinsWithoutWaitingForHello(t *testing.T) {
	opt := Options{Engine: true}
	for w := newWorld(opt); len(w.hosts) != 3 || w.largeCluster != 1; w = newWorld(opt) {
		opt.Seed++
	}
	c := startScripted(t, newWorld(opt))
	for i := range time.Duration(20) {
		h := c.hosts[0]
		c.wait(i * token / 5) // some restarts end just after a periodic hello
		c.restart(h, token/10)
		c.await("the daemon runs", func() bool { return h.d != nil })
		if !c.runUntil(c.now+token/5, func() bool { return h.d.core.View() != nil }) {
			t.Fatalf("at %v, the restarted daemon is not yet a member", c.now)
		}
		c.settle("the restart")
	}
}
