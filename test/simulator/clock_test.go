package simulator

import (
	"fmt"
	"testing"
	"time"
)

// The DC decides when a failure expires, so the clock of the node that reports the failure must not make it look old.
func TestFailureTimeout_ResourceRecoversOnNodeWithSlowClock(t *testing.T) {
	for _, behind := range []time.Duration{0, time.Hour} {
		t.Run(fmt.Sprint(behind), func(t *testing.T) {
			c := newWorkloadCluster(t)
			slow := c.hosts[(c.quorateDC().h.index+1)%3]
			slow.clockOffset = -behind
			c.modify(`<resources><primitive id="fragile" class="ocf" provider="heartbeat" type="Dummy">` +
				meta("fragile", "failure-timeout", "60s") +
				`<operations><op id="fragile-monitor" name="monitor" interval="1s" timeout="5s"/></operations></primitive></resources>`)
			c.modify(fmt.Sprintf(`<constraints><rsc_location id="pin" rsc="fragile" node="%s" score="INFINITY"/></constraints>`, slow.name))
			c.wait(3 * token)
			if !slow.machine.active["fragile"] {
				t.Fatalf("the resource did not start on %s", slow.name)
			}

			slow.machine.setActive("fragile", false)
			c.wait(5 * time.Second)
			if !slow.machine.active["fragile"] {
				t.Errorf("the resource was not restarted on %s within 5 s of its failure", slow.name)
			}
		})
	}
}
