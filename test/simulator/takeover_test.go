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
