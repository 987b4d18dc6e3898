package fencer

import (
	"errors"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

var (
	monitoredBoard = strings.Replace(board, "</primitive>", `<operations><op id="bm" name="monitor" interval="60s"/></operations></primitive>`, 1)
	usualMonitor   = fence.MonitorRun{Interval: time.Minute, Timeout: 20 * time.Second, Duration: time.Second}
)

// monitor reports successful runs of the device's monitor on n1.
func (c *testCluster) monitor(times int, run fence.MonitorRun) {
	for range times {
		c.step(1, func(f *Core, now time.Time) []Effect { return f.Monitored(now, "board", run) })
	}
}

func TestDeviceTests_ReadConfigurationOfVersionZero(t *testing.T) {
	c := newTestCluster(t, 2, monitoredBoard, "")
	doc, tests := c.doc.Copy(), newDeviceTests("n1")
	doc.SetVersion(cib.Version{})
	if tests.configure(doc, c.now); len(tests.devices) != 1 {
		t.Errorf("devices = %+v, want board", tests.devices)
	}
}

func TestCore_MembersTakeTurnsToTestAfterMonitors(t *testing.T) {
	c := newTestCluster(t, 4, monitoredBoard, `<rsc_location id="l" rsc="board" node="n3" score="-INFINITY"/>`)
	c.monitor(1, fence.MonitorRun{})
	c.pass(time.Hour)
	c.wantLog() // neither a start nor time alone leads to a test
	c.monitor(1, usualMonitor)
	c.wantLog("n2 test board first=true within 20000/30000")
	c.monitor(retestMonitors-1, usualMonitor)
	c.wantLog("n4 test board first=true within 20000/30000")

	c.testErrors = map[uint32]error{2: errors.New("no route")}
	c.monitor(3, usualMonitor)
	const again = " test board first=false within 20000/30000"
	c.wantLog("n2"+again, "n4"+again, "n2"+again)
	for i, f := range c.cores {
		if got := f.Tests(c.now); len(got) != 2 || got[0].Node != "n2" || got[0].Error != "no route" || got[1].Error != "" {
			t.Errorf("n%d: Tests() = %+v, want a failure on n2 and a success on n4", i+1, got)
		}
	}
	c.monitor(1, fence.MonitorRun{})
	c.monitor(1, usualMonitor)
	c.wantLog("n2 test board first=true within 20000/30000")
	c.fence("n1", 0)
	c.wantLog("n4 off n1 with board") // the device passed its test on n4

	c.doc = c.modifiedCIB(`<configuration><constraints><rsc_location id="l2" rsc="board" node="n2" score="-INFINITY"/></constraints></configuration>`)
	c.tickAll()
	if got := c.cores[0].Tests(c.now); len(got) != 1 || got[0].Node != "n4" {
		t.Errorf("Tests() after a ban on n2 = %+v, want only the result of n4", got)
	}
	c.doc = c.modifiedCIB(`<configuration><resources><primitive id="board"><instance_attributes id="b"><nvpair id="bi" name="ip" value="192.0.2.1"/>` +
		`</instance_attributes></primitive></resources></configuration>`)
	c.tickAll()
	if got := c.cores[0].Tests(c.now); len(got) > 0 {
		t.Errorf("Tests() after a configuration change = %+v, want none", got)
	}
}

func TestCore_TestsDevicesBeforeFencingIsEnabled(t *testing.T) {
	c := newTestCluster(t, 2, monitoredBoard, "")
	c.doc = c.modifiedCIB(`<crm_config><cluster_property_set id="o"><nvpair id="p" name="stonith-enabled" value="false"/>` +
		`</cluster_property_set></crm_config>`)
	c.tickAll()
	c.monitor(1, usualMonitor)
	c.wantLog("n2 test board first=true within 20000/30000")
	c.wantReadings()
}

func TestCore_NoTestThatCouldDisturb(t *testing.T) {
	with := func(xml string) string { return strings.Replace(monitoredBoard, "<operations>", xml+"<operations>", 1) }
	meta := func(name, value string) string {
		return with(`<meta_attributes id="m"><nvpair id="mv" name="` + name + `" value="` + value + `"/></meta_attributes>`)
	}
	addressed := with(`<instance_attributes id="bA"><nvpair id="bB" name="ip" value="pdu"/></instance_attributes>`)
	for name, tc := range map[string]struct {
		devices string
		change  func(*testCluster, *fence.MonitorRun)
	}{
		"disabled":       {devices: meta("target-role", "Stopped")},
		"unmanaged":      {devices: meta("is-managed", "false")},
		"in maintenance": {devices: meta("maintenance", "true")},
		"cloned":         {devices: `<clone id="c">` + monitoredBoard + `</clone>`},
		"two monitors":   {devices: strings.Replace(monitoredBoard, "<op ", `<op id="bn" name="monitor" interval="70s"/><op `, 1)},
		"shared address": {devices: addressed + strings.ReplaceAll(addressed, `id="b`, `id="x`)},
		"slow monitor":   {monitoredBoard, func(_ *testCluster, run *fence.MonitorRun) { run.Duration = 16 * time.Second }},
		"short interval": {monitoredBoard, func(_ *testCluster, run *fence.MonitorRun) { run.Interval, run.Duration = 3*time.Second, 0 }},
		"view forming":   {monitoredBoard, func(c *testCluster, _ *fence.MonitorRun) { c.forming = 2 }},
		"maintenance mode": {monitoredBoard, func(c *testCluster, _ *fence.MonitorRun) {
			c.doc = c.modifiedCIB(`<configuration><crm_config><cluster_property_set id="p"><nvpair id="pm" name="maintenance-mode" value="true"/>` +
				`</cluster_property_set></crm_config></configuration>`)
		}},
		"fencing pending": {monitoredBoard, func(c *testCluster, _ *fence.MonitorRun) {
			var err error
			if c.doc, err = txn.Apply(c.doc, txn.Request{Ops: []cib.Op{fence.MarkPending(fence.Record{ID: "r", Target: "n3", Action: fence.Off})}}, ""); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		c, run := newTestCluster(t, 2, tc.devices, ""), usualMonitor
		if tc.change != nil {
			tc.change(c, &run)
		}
		if c.monitor(1, run); len(c.log) > 0 {
			t.Errorf("%s: got %q, want no test", name, c.log)
		}
	}
}
