package simulator

import (
	"bytes"
	"fmt"
	"testing"
	"time"
)

const failureTimeout = 30 * time.Second

// failResourceOnSkewedNode starts the resource "fragile" on a member whose clock differs from the DC's by offset, and
// then makes the resource fail.
func failResourceOnSkewedNode(t *testing.T, offset time.Duration) (scriptedCluster, *host) {
	t.Helper()
	c := newWorkloadCluster(t)
	h := c.hosts[(c.quorateDC().h.index+1)%3]
	h.clockOffset = offset
	c.modify(`<resources><primitive id="fragile" class="ocf" provider="heartbeat" type="Dummy">` +
		meta("fragile", "failure-timeout", failureTimeout.String()) +
		`<operations><op id="fragile-monitor" name="monitor" interval="1s" timeout="5s"/></operations>` +
		`</primitive></resources>`)
	c.modify(`<constraints><rsc_location id="pin" rsc="fragile" node="` + h.name + `" score="INFINITY"/></constraints>`)
	c.wait(3 * token)
	if !h.machine.active["fragile"] {
		t.Fatalf("the resource did not start on %s", h.name)
	}
	h.machine.setActive("fragile", false)
	return c, h
}

// The DC decides when a failure expires, so the clock of the node that reports the failure must not make it look old.
func TestFailureTimeout_ResourceRecoversOnNodeWithSlowClock(t *testing.T) {
	for _, behind := range []time.Duration{0, time.Hour} {
		t.Run(fmt.Sprint(behind), func(t *testing.T) {
			c, slow := failResourceOnSkewedNode(t, -behind)
			c.wait(5 * time.Second)
			if !slow.machine.active["fragile"] {
				t.Errorf("the resource was not restarted on %s within 5 s of its failure", slow.name)
			}
		})
	}
}

// If the reporting node's clock is ahead, the fail count expires before the failed operation does. The DC must schedule
// again when the operation expires, because only then does it clear the count.
func TestFailureTimeout_FailCountIsClearedOnNodeWithFastClock(t *testing.T) {
	for _, ahead := range []time.Duration{0, 3 * time.Second, 20 * time.Second} {
		t.Run(fmt.Sprint(ahead), func(t *testing.T) {
			c, _ := failResourceOnSkewedNode(t, ahead)
			hasFailCount := func() bool {
				return bytes.Contains(c.quorateDC().h.d.core.Document().Bytes(), []byte("fail-count-fragile"))
			}
			c.wait(failureTimeout - time.Second)
			if !hasFailCount() {
				t.Fatal("the resource has no fail count just before failure-timeout")
			}
			c.wait(ahead + 5*time.Second)
			if hasFailCount() {
				t.Errorf("the fail count is still set %v after failure-timeout", ahead+4*time.Second)
			}
		})
	}
}
