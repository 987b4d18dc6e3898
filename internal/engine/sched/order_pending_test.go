package sched_test

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
)

// The start of mail is pending, and job is ordered after the resource that contains mail.
func TestSchedule_DependentWaitsForPendingStart(t *testing.T) {
	const (
		mail = `<primitive id="mail" class="ocf" provider="heartbeat" type="Dummy"/>`
		job  = `<primitive id="job" class="ocf" provider="heartbeat" type="Dummy"/>`
		one  = `<meta_attributes id="m"><nvpair id="max" name="clone-max" value="1"/></meta_attributes>`
	)
	for name, first := range map[string]string{
		"group":        `<group id="first">` + mail + `</group>`,
		"clone":        `<clone id="first">` + one + mail + `</clone>`,
		"cloned group": `<clone id="first">` + one + `<group id="g">` + mail + `</group></clone>`,
	} {
		doc := document(t, "RESOURCES", first+job, "CONSTRAINTS", `<rsc_order id="o" first="first" then="job"/>`,
			"HISTORY1", history("mail", probedStopped, "start 0 2 193 -1 0")+history("job", probedStopped),
			"HISTORY2", history("mail", probedStopped)+history("job", probedStopped))
		if steps := formatSteps(schedule(t, doc).Graph); !strings.Contains(steps, "start job on n2, after start mail on n1") {
			t.Errorf("%s: want the start of job to wait for the start of mail:\n%s", name, steps)
		}
	}
}

// The pending start has replaced the entry of the stop that recovered the failure.
func TestSchedule_PendingStartEndsEarlierFailure(t *testing.T) {
	doc := document(t, "RESOURCES", `<primitive id="mail" class="ocf" provider="heartbeat" type="Dummy"/>`, "CONSTRAINTS", "",
		"HISTORY1", history("mail", "monitor 10000 2 7 0 0", "start 0 4 193 -1 0"), "HISTORY2", history("mail", probedStopped))
	cib.NodeState(doc, "1").CreateAttr("incarnation", "1")
	if steps := formatSteps(schedule(t, doc).Graph); strings.Contains(steps, "stop mail") {
		t.Errorf("want no stop of mail:\n%s", steps)
	}
}

func TestSchedule_PendingPromotionEndsEarlierFailure(t *testing.T) {
	doc := document(t, "RESOURCES", `<clone id="db-clone"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
		<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></clone>`, "CONSTRAINTS", "",
		"HISTORY1", history("db", "monitor 10000 2 9 0 8", "promote 0 6 193 -1 0"), "HISTORY2", history("db", probedStopped))
	cib.NodeState(doc, "1").CreateAttr("incarnation", "1")
	if steps := formatSteps(schedule(t, doc).Graph); strings.Contains(steps, "stop db") {
		t.Errorf("want no stop of db:\n%s", steps)
	}
}
