package hang

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestSuspicion_Observe(t *testing.T) {
	peerPasses, peerFails, alone := Comparison{PassesOn: "n2"}, Comparison{}, Comparison{IsAlone: true}
	type monitor struct {
		atS, passedAtS int64
		Comparison
	}
	const startedAtS = 100
	for name, tc := range map[string]struct {
		monitors []monitor
		want     Finding
	}{
		"hung":                         {[]monitor{{200, 190, peerPasses}, {210, 190, peerPasses}}, Hung},
		"not confirmed yet":            {[]monitor{{200, 190, peerPasses}, {209, 190, peerPasses}}, NotHung},
		"shared fault":                 {[]monitor{{200, 190, peerFails}, {900, 190, peerFails}}, NotHung},
		"peer has just recovered":      {[]monitor{{200, 190, peerPasses}, {205, 190, peerFails}, {900, 190, peerPasses}}, NotHung},
		"passed in between":            {[]monitor{{200, 190, peerPasses}, {210, 205, peerPasses}}, NotHung},
		"never passed since its start": {[]monitor{{200, 90, peerPasses}, {900, 90, peerPasses}}, NotHung},
		"alone":                        {[]monitor{{200, 190, alone}, {210, 190, alone}}, HungIfSilent},
		"peer has just joined":         {[]monitor{{200, 190, alone}, {210, 190, peerPasses}}, NotHung},
	} {
		s, got := Suspicion{StartedAt: time.Unix(startedAtS, 0)}, NotHung
		for _, m := range tc.monitors {
			got = s.Observe(time.Unix(m.atS, 0), time.Unix(m.passedAtS, 0), m.Comparison)
		}
		if got != tc.want {
			t.Errorf("%s: Observe() = %d, want %d", name, got, tc.want)
		}
	}
}

const checkedCIB = `<cib crm_feature_set="3.20.0" validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<clone id="a"><primitive id="shop" class="systemd" type="shop"><meta_attributes id="m"><nvpair id="p" name="health-check" value="probe"/>
</meta_attributes></primitive></clone><clone id="b"><primitive id="probe" class="ocf" provider="gpcs" type="check"/></clone>
</resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="n2" in_ccm="%s" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources>
<lrm_resource id="probe" class="ocf" provider="gpcs" type="check"><lrm_rsc_op id="probe_last_0" operation="start" call-id="1" rc-code="0"
op-status="0" interval="0" transition-key="1:1:0:dc"/></lrm_resource></lrm_resources></lrm><transient_attributes id="2">
<instance_attributes id="s"><nvpair id="v" name="gpcs-check-probe" value="%s"/></instance_attributes></transient_attributes></node_state></status></cib>`

func TestCompare(t *testing.T) {
	for _, tc := range []struct {
		instance, isPeerMember, verdict string
		want                            Comparison
	}{
		{"shop:0", "true", "1", Comparison{Check: "probe", PassesOn: "n2"}},
		{"shop", "true", "0", Comparison{Check: "probe"}},
		{"shop", "false", "1", Comparison{Check: "probe", IsAlone: true}},
		{"probe", "true", "1", Comparison{IsAlone: true}},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, checkedCIB, tc.isPeerMember, tc.verdict))
		if err != nil {
			t.Fatal(err)
		}
		if got := Compare(doc, 0, "n1", tc.instance); got != tc.want {
			t.Errorf("Compare(%+v) = %+v", tc, got)
		}
	}
}
