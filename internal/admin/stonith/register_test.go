package stonith

import (
	"testing"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/fence"
)

func TestRegister_ChangesOnlyWhatItRegistered(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><resources>
		<primitive class="stonith" id="bmc" type="fence_ipmilan"/></resources><fencing-topology>
		<fencing-level id="fl" index="1" target="n1" devices="bmc"/></fencing-topology></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	expect := func(what string, out report.List, fails bool) {
		t.Helper()
		if out.Failed() != fails {
			t.Errorf("%s = %v, want failure: %t", what, out, fails)
		}
	}
	n1 := ParseRegisteredTarget("n1")
	expect("replace a configured device", RegisterDevice(doc, "bmc", "fence_x", nil), true)
	expect("deregister a configured device", DeregisterDevice(doc, "bmc"), true)
	expect("deregister a configured level", DeregisterLevel(doc, n1, 1), true)
	expect("register level 10", RegisterLevel(doc, n1, 10, []string{"bmc"}), true)
	expect("register", RegisterDevice(doc, "pdu", "fence_x", edit.Pairs{{Name: "plug", Value: "1"}}), false)
	expect("register again", RegisterDevice(doc, "pdu", "fence_y", edit.Pairs{{Name: "plug", Value: "2"}}), false)
	if d := fence.DevicesOf(doc, 0).On(""); len(d) != 2 || d[1].Agent != "fence_y" || d[1].Params["plug"] != "2" {
		t.Errorf("devices = %+v, want bmc and the replaced pdu", d)
	}
	expect("register a level", RegisterLevel(doc, n1, 2, []string{"pdu"}), false)
	expect("extend the level", RegisterLevel(doc, n1, 2, []string{"bmc"}), false)
	expect("deregister", DeregisterDevice(doc, "pdu"), false)
	if got := fence.Levels(doc, "n1"); len(got) != 2 || len(got[1]) != 2 {
		t.Errorf("levels = %q, want level 2 to keep both devices", got)
	}
	expect("deregister the level", DeregisterLevel(doc, n1, 2), false)
	if len(fence.Levels(doc, "n1")) != 1 || len(cib.Resources(doc)) != 1 {
		t.Errorf("CIB = %s, want only the configured device and level", doc.Bytes())
	}
}
