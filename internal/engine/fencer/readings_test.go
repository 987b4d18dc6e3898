package fencer

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence"
)

func (c *testCluster) wantReadings(want ...string) {
	c.t.Helper()
	if !slices.Equal(c.readings, want) {
		c.t.Errorf("readings = %q, want %q", c.readings, want)
	}
	c.readings = nil
}

func TestCore_DeviceIsAskedOnceAboutEachDaemon(t *testing.T) {
	c := newTestCluster(t, 2, monitoredBoard, "")
	c.monitor(3, usualMonitor)
	c.wantReadings("board n1", "board n2")
	c.alive[1]++
	c.tickAll()
	c.monitor(3, usualMonitor)
	c.wantReadings("board n2")
	c.doc = c.modifiedCIB(`<configuration><resources><primitive id="board"><instance_attributes id="b"><nvpair id="bi" name="ip" value="192.0.2.1"/>` +
		`</instance_attributes></primitive></resources></configuration>`)
	c.monitor(3, usualMonitor)
	c.wantReadings("board n1", "board n2")
}

func TestCore_DeviceIsAskedWhenFencingIsEnabled(t *testing.T) {
	c := newTestCluster(t, 2, monitoredBoard, "")
	c.doc = c.modifiedCIB(`<status><node_state id="1" uname="n1"><lrm id="1"><lrm_resources><lrm_resource id="board">` +
		`<lrm_rsc_op id="o" operation="start" rc-code="0" call-id="1"/></lrm_resource></lrm_resources></lrm></node_state></status>`)
	for enabled, want := range [][]string{nil, {"board n1", "board n2"}} {
		c.doc = c.modifiedCIB(fmt.Sprintf(`<crm_config><cluster_property_set id="o"><nvpair id="p" name="stonith-enabled" value="%d"/>`+
			`</cluster_property_set></crm_config>`, enabled))
		c.tickAll()
		c.wantReadings(want...)
	}
}

func TestCore_FailingReadingIsGivenUp(t *testing.T) {
	c := newTestCluster(t, 2, monitoredBoard, "")
	c.statusReplies = map[string]fence.Reply{"n1": {Reason: "no such plug"}}
	c.monitor(10, usualMonitor)
	c.wantReadings("board n1", "board n1", "board n1", "board n2")
}

func TestCore_LiveNodeThatReadsAsOffIsReportedUntilCorrected(t *testing.T) {
	c := newTestCluster(t, 2, monitoredBoard, "")
	for _, tc := range []struct {
		off  bool
		want []string
	}{{true, []string{"n2"}}, {false, nil}} {
		c.statusReplies = map[string]fence.Reply{"n2": {OK: true, PoweredOff: tc.off}}
		c.monitor(1, usualMonitor)
		for i, f := range c.cores {
			if got := f.Tests(c.now); len(got) == 0 || !slices.Equal(got[0].ReportsOff, tc.want) {
				t.Errorf("off=%t: Tests() on n%d = %+v, want ReportsOff %q", tc.off, i+1, got, tc.want)
			}
		}
	}
}

// The device runs on n1, which is the node that dies.
func TestCore_JoiningNodeLearnsReadings(t *testing.T) {
	c := newTestCluster(t, 2, bmc, "")
	c.lose(2)
	c.step(1, func(f *Core, now time.Time) []Effect { return f.Monitored(now, "board", fence.MonitorRun{}) })
	c.alive[1] = 20
	c.tickAll()
	c.suspect(1)
	c.wantLog("n2 status n1 with board")
}

// The device names another machine, which is running at first.
func TestCore_TrustedDeviceIsAskedAgainAfterEachMonitor(t *testing.T) {
	c := newTestCluster(t, 3, strings.Replace(monitoredBoard, "fence_x", "fence_ipmilan", 1), "")
	c.monitor(1, usualMonitor)
	c.wantReadings("board n1", "board n2", "board n3")
	c.statusReplies = map[string]fence.Reply{"n3": {OK: true, PoweredOff: true}}
	c.monitor(3, usualMonitor)
	c.wantReadings("board n1", "board n2", "board n3")
	c.pass(doubtTime)
	if got := c.cores[0].Tests(c.now); len(got) == 0 || !slices.Equal(got[0].ReportsOff, []string{"n3"}) {
		t.Errorf("Tests() = %+v, want n3 reported as off", got)
	}
	c.log = nil
	c.suspect(3)
	c.wantLog() // the device is no longer trusted for n3
}

// The node loses power just before a reading, and is not suspected yet.
func TestCore_ReadingOfDyingNodeKeepsTrust(t *testing.T) {
	c := newTestCluster(t, 3, strings.Replace(monitoredBoard, "fence_x", "fence_ipmilan", 1), "")
	c.monitor(3, usualMonitor)
	c.statusReplies = map[string]fence.Reply{"n3": {OK: true, PoweredOff: true}}
	c.monitor(1, usualMonitor)
	c.wantReadings("board n1", "board n2", "board n3", "board n1", "board n2", "board n3")
	c.pass(doubtTime / 2)
	c.log = nil
	c.suspect(3)
	c.wantLog("n2 status n3 with board")
}

func TestCore_FailedReadingEndsTrustUntilOneSucceeds(t *testing.T) {
	for name, isRepaired := range map[string]bool{"failing": false, "repaired": true} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, 3, strings.Replace(monitoredBoard, "fence_x", "fence_ipmilan", 1), "")
			c.monitor(1, usualMonitor)
			c.statusReplies = map[string]fence.Reply{"n3": {Reason: "timed out"}}
			c.monitor(3*maxReadingFailures, usualMonitor)
			c.pass(doubtTime)
			if isRepaired {
				c.statusReplies = nil
				c.monitor(3, usualMonitor)
			}
			c.log = nil
			c.suspect(3)
			if isAsked := len(c.log) > 0; isAsked != isRepaired {
				t.Errorf("queries about the silent node = %q", c.log)
			}
		})
	}
}

// A PDU may allow only one session, which the start or monitor of the other device needs.
func TestCore_UntrustedDeviceThatSharesItsAddressIsNotAsked(t *testing.T) {
	addressed := strings.Replace(monitoredBoard, "<operations>",
		`<instance_attributes id="ba"><nvpair id="bip" name="ip" value="192.0.2.1"/></instance_attributes><operations>`, 1)
	c := newTestCluster(t, 2, addressed+strings.ReplaceAll(addressed, `id="b`, `id="x`), "")
	c.monitor(3, usualMonitor)
	c.wantReadings()
}

// n4 is partitioned while the device begins to report the live node n3 as off.
func TestCore_ReturningNodeDoesNotRestoreTrust(t *testing.T) {
	c := newTestCluster(t, 4, strings.Replace(monitoredBoard, "fence_x", "fence_ipmilan", 1), "")
	c.monitor(1, usualMonitor)
	alone, incarnation := c.cluster(4), c.alive[3]
	alone.DC, alone.View.DC, alone.View.Quorate = 4, true, false
	for i := range 3 {
		alone.View.Nodes[i].Online, alone.View.Nodes[i].Incarnation = false, 0
	}
	c.cores[3].Cluster(c.now, alone)
	c.lose(4)
	c.statusReplies = map[string]fence.Reply{"n3": {OK: true, PoweredOff: true}}
	c.monitor(3, usualMonitor)
	c.pass(doubtTime)
	if got := c.cores[0].Tests(c.now); len(got) == 0 || !slices.Equal(got[0].ReportsOff, []string{"n3"}) {
		t.Fatalf("before the merge: Tests() = %+v, want n3 reported as off", got)
	}
	// All nodes install the merged view, and then the messages are delivered.
	c.alive[3] = incarnation
	var deliveries []func()
	for i, f := range c.cores {
		from := uint32(i + 1)
		for _, e := range f.Cluster(c.now, c.cluster(from)) {
			if s, ok := e.(Send); ok {
				deliveries = append(deliveries, func() { c.cores[s.To-1].Receive(c.now, from, s.Kind, s.Payload) })
			}
		}
	}
	for _, deliver := range deliveries {
		deliver()
	}
	c.tickAll()
	if got := c.cores[0].Tests(c.now); len(got) == 0 || len(got[0].ReportsOff) == 0 {
		t.Errorf("after the merge: Tests() = %+v, want n3 reported as off", got)
	}
	c.log = nil
	c.suspect(3)
	c.wantLog() // the device is not trusted for n3
}

// The reading of "off" is doubted, and another node's fencing is pending 2 s later.
func TestCore_DoubtedReadingOutlastsOtherFencing(t *testing.T) {
	c := newTestCluster(t, 3, strings.Replace(monitoredBoard, "fence_x", "fence_ipmilan", 1), "")
	c.monitor(3, usualMonitor)
	c.statusReplies = map[string]fence.Reply{"n3": {OK: true, PoweredOff: true}}
	c.monitor(1, usualMonitor)
	before := c.doc
	c.doc = c.modifiedCIB(`<status><fence_history id="h"><fence_pending id="pending-x" target="far" action="reboot"/></fence_history></status>`)
	c.pass(doubtTime)
	c.doc, c.readings = before, nil
	c.monitor(2, usualMonitor)
	c.pass(doubtTime)
	c.log = nil
	c.suspect(3)
	c.wantLog() // the device is not trusted for n3
}
