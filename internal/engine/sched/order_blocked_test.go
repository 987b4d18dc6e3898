package sched_test

import (
	"strings"
	"testing"
)

func TestSchedule_StopWaitsForBlockedGroup(t *testing.T) {
	const (
		dummy     = `class="ocf" provider="heartbeat" type="Dummy"`
		resources = `<primitive id="db" ` + dummy + `><meta_attributes id="d"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive>
			<group id="app"><primitive id="fs" ` + dummy + `><meta_attributes id="m"><nvpair id="u" name="is-managed" value="false"/></meta_attributes>
			</primitive><primitive id="web" ` + dummy + `><meta_attributes id="w"><nvpair id="s" name="target-role" value="Stopped"/></meta_attributes>
			</primitive></group>`
		order   = `<rsc_order id="o" first="db" then="app"/>`
		started = "start 0 2 0 0"
	)
	for _, c := range []struct {
		name, constraints, quorum, dbMonitor string
		wantStop                             bool
	}{
		{"healthy", order, "1", "monitor 10000 3 0 0", false},
		{"failed", order, "1", "monitor 10000 3 1 0 0", true},
		{"tickets", order + `<rsc_ticket id="t" rsc="db" ticket="site"/>`, "1", "monitor 10000 3 0 0", true},
		{"no quorum", order, "0", "monitor 10000 3 0 0", true},
	} {
		doc := document(t, "RESOURCES", resources, "CONSTRAINTS", c.constraints,
			"HISTORY1", history("db", started, c.dbMonitor)+history("fs", started)+history("web", started),
			"HISTORY2", history("db", probedStopped)+history("fs", probedStopped)+history("web", probedStopped))
		doc.Root().CreateAttr("have-quorum", c.quorum)
		steps := formatSteps(schedule(t, doc).Graph)
		if strings.Contains(steps, "stop db on n1") != c.wantStop || c.wantStop && !strings.Contains(steps, "stop db on n1, after stop web on n1") {
			t.Errorf("%s: want a stop of db = %t, and only after that of web:\n%s", c.name, c.wantStop, steps)
		}
	}
}
