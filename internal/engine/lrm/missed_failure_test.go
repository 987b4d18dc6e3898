package lrm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

func TestCore_ProbeAfterRestartFindsNothing(t *testing.T) {
	const failed, stopped = "db_start_0 rc=0, db_monitor_10000 rc=7, db_monitor_0 rc=0", "db_monitor_0 rc=7"
	nothing := func(*testNode) {}
	cancel := dbOp(ophistory.Cancel)
	cancel.IntervalMS, cancel.Attrs = 10000, []value.Attr{{Name: "CRM_meta_operation", Value: ophistory.Monitor}}
	second := dbOp(ophistory.Monitor)
	second.IntervalMS = 20000
	for _, c := range []struct {
		name          string
		before, after func(*testNode) // the restart
		want          string
	}{
		{"monitored", nothing, nothing, failed},
		{"after SIGTERM", func(n *testNode) { n.apply(n.core.Close()) }, nothing, failed},
		{"after two restarts", (*testNode).restart, nothing, failed},
		{"monitor cancelled for maintenance", func(n *testNode) { n.request(cancel) }, nothing, stopped},
		{"clean departure", func(n *testNode) { n.apply(n.core.Left(n.now)) }, nothing, stopped},
		{"stopped", func(n *testNode) { n.run("stop", 0) }, nothing, stopped},
		{"the remaining one of two monitors", func(n *testNode) {
			n.request(second)
			n.end(ophistory.Outcome{})
			n.request(cancel)
			n.wait(20 * time.Second)
			n.end(ophistory.Outcome{})
		}, nothing, strings.Replace(failed, "10000", "20000", 1)},
		{"lease lost", nothing, func(n *testNode) { n.core.LeaseLost() }, stopped},
		{"virtual IPs withdrawn", nothing, func(n *testNode) { n.now.Epoch++ }, stopped},
		{"an earlier probe has found it", nothing, func(n *testNode) { n.run("probe", 0) }, stopped},
		{"not monitored since an earlier restart", func(n *testNode) { n.restart(); n.run("probe", 0) }, nothing, stopped},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newTestNode(t)
			n.run("start", 0)
			n.run("monitor", 0)
			c.before(n)
			n.restart()
			n.join()
			c.after(n)
			n.results = nil
			n.run("probe", ophistory.RCNotRunning)
			for len(n.runs) > 0 {
				n.end(ophistory.Outcome{RC: ophistory.RCNotRunning})
			}
			var got []string
			for _, r := range n.results {
				got = append(got, fmt.Sprint(r.Op.Key(), " rc=", r.RC))
			}
			if text := strings.Join(got, ", "); text != c.want {
				t.Errorf("results = %s, want %s", text, c.want)
			}
			if isRecorded := n.saved.Failure != nil && n.saved.Active; isRecorded != (c.want != stopped) {
				t.Errorf("entry = %+v, want a failure: %t", n.saved, c.want != stopped)
			}
		})
	}
}

// The agent dnsupdate reports "not running" to every probe.
func TestCore_MonitorOverrulesProbeAfterRestart(t *testing.T) {
	n := newTestNode(t)
	n.run("start", 0)
	n.run("monitor", 0)
	n.restart()
	n.join()
	n.run("probe", ophistory.RCNotRunning)
	if len(n.runs) != 1 || n.runs[0].Op.IntervalMS == 0 {
		t.Fatalf("runs = %+v, want the monitor", n.runs)
	}
	n.end(ophistory.Outcome{})
	if len(n.results) != 1 || !n.results[0].Op.Probe() || n.results[0].RC != ophistory.RCOK || n.saved.Failure != nil {
		t.Errorf("results = %+v and failure = %+v, want only a probe that has found the resource", n.results, n.saved.Failure)
	}
}
