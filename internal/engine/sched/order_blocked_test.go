package sched_test

import (
	"strings"
	"testing"
)

func TestSchedule_StopWaitsForManagedMembersOfGroup(t *testing.T) {
	const (
		dummy     = `class="ocf" provider="heartbeat" type="Dummy"`
		resources = `<primitive id="db" ` + dummy + `><meta_attributes id="d"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive>
			<group id="app"><primitive id="fs" ` + dummy + `><meta_attributes id="m"><nvpair id="u" name="is-managed" value="false"/></meta_attributes>
			</primitive><primitive id="web" ` + dummy + `><meta_attributes id="w"><nvpair id="s" name="target-role" value="Stopped"/></meta_attributes>
			</primitive></group>`
		order   = `<rsc_order id="o" first="db" then="app"/>`
		started = "start 0 2 0 0"
	)
	doc := document(t, "RESOURCES", resources, "CONSTRAINTS", order,
		"HISTORY1", history("db", started)+history("fs", started)+history("web", started),
		"HISTORY2", history("db", probedStopped)+history("fs", probedStopped)+history("web", probedStopped))
	if steps := formatSteps(schedule(t, doc).Graph); !strings.Contains(steps, "stop db on n1, after stop web on n1") {
		t.Errorf("want the stop of db after that of web:\n%s", steps)
	}
}
