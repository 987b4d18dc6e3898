package executor

import (
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/runner"
)

// A resource's parameters change, and its history is cleaned up before it has been restarted with the new ones.
func TestExecutor_ProbeRetriesWithFormerParameters(t *testing.T) {
	for _, c := range []struct {
		name, there    string // there is the IP address that is active on the node
		result, probed string
	}{
		{"the old address is up", "10.0.0.1", "vip_monitor_0 0", "10.0.0.1"},
		{"the new address is up", "10.0.0.2", "vip_monitor_0 0", "10.0.0.2"},
		{"no address is up", "", "vip_monitor_0 7", "10.0.0.2"},
	} {
		for _, forget := range []bool{false, true} { // whether the executor is told about the cleanup
			withTestBed(t, func(b *testBed) {
				b.Do(op("vip", "start", 0, "ip", "10.0.0.1"))
				if forget {
					b.Do(op("vip", "delete", 0))
				}
				time.Sleep(5 * time.Second)
				b.drainResults()
				b.setOutcome(func(req runner.Request) ophistory.Outcome {
					if graph.Value(req.Attrs, "ip") == c.there || req.Action == ophistory.Stop {
						return ophistory.Outcome{}
					}
					return ophistory.Outcome{RC: ophistory.RCNotRunning}
				})
				b.Do(op("vip", "monitor", 0, "ip", "10.0.0.2"))
				time.Sleep(5 * time.Second)
				synctest.Wait()
				if ip := b.results[0].Op.Attr("ip"); ip != c.probed {
					b.t.Errorf("%s: the probe result has ip=%s, want %s", c.name, ip, c.probed)
				}
				if got := b.drainResults(); got != c.result {
					b.t.Errorf("%s: result = %s, want %s", c.name, got, c.result)
				}
			})
		}
	}
}
