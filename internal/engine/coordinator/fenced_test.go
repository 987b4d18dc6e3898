package coordinator

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/lrm"
)

func TestJudgeOwnFencing(t *testing.T) {
	view := controller.View{Self: 1, Nodes: []controller.Node{{ID: 1, Name: "n1", Online: true, Incarnation: 20, Since: 3}}}
	const cutOff = `<fence_event id="a" target="n1" action="off" state="success" device="san" completed="1"/>`
	const unfenced = `<fence_event id="b" target="n1" action="on" state="success" device="san" completed="2"/>`
	const waited = `<fence_event id="c" target="n1" action="reboot" state="success" proof="watchdog time over" completed="1"/>`
	joined, inherited := lrm.RecordState{MembershipID: "20-3", HasActive: true}, lrm.RecordState{HasActive: true}
	for name, tc := range map[string]struct {
		fenced, events string
		record         lrm.RecordState
		want           OwnFencing
	}{
		"an earlier daemon was powered off": {"10-1", "", lrm.RecordState{}, NotFenced},
		"booted before the agent returned":  {"20-3", "", lrm.RecordState{}, BootedDuringFencing},
		"restarted before a false success":  {"20-3", "", inherited, Survived},
		"a member got a false success":      {"20-3", "", joined, Survived},
		"its watchdog did not fire":         {"20-3", waited, joined, MissedReset},
		"the same without resources":        {"20-3", waited, lrm.RecordState{MembershipID: "20-3"}, Survived},
		"the same after a release":          {"20-3", waited, lrm.RecordState{MembershipID: "20-3", HasKilled: true}, MissedReset},
		"its watchdog has reset it":         {"10-1", waited, joined, NotFenced},
		"a member was cut off":              {"20-3", cutOff, joined, CutOff},
		"an earlier daemon was cut off":     {"10-1", cutOff, inherited, CutOff},
		"cut off and rebooted":              {"10-1", cutOff, lrm.RecordState{}, NotFenced},
		"cut off, unfenced, restarted":      {"10-1", cutOff + unfenced, inherited, NotFenced},
		"the record arrives after the join": {"", cutOff, lrm.RecordState{MembershipID: "20-3"}, CutOff},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>` +
			`<primitive id="san" class="stonith" type="fence_scsi"><meta_attributes id="m"><nvpair id="p" name="provides" value="unfencing"/>` +
			`</meta_attributes></primitive></resources><constraints/></configuration><status><node_state id="1" uname="n1" fenced="` + tc.fenced +
			`"/><fence_history>` + tc.events + `</fence_history></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := JudgeOwnFencing(doc, view, func() lrm.RecordState { return tc.record }); got != tc.want {
			t.Errorf("%s: JudgeOwnFencing() = %d, want %d", name, got, tc.want)
		}
	}
}
