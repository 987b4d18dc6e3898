package doctor

import (
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
)

// The constraint of a switchover tests a fail count, which must not be set by hand.
func TestCheckRules_MissingAttribute(t *testing.T) {
	for attribute, want := range map[string]int{"rack": 1, "fail-count-x#start_0": 0} {
		in := setup{constraints: `<rsc_location id="l" rsc="x"><rule id="r" score="INFINITY">
			<expression id="e" attribute="` + attribute + `" operation="not_defined"/></rule></rsc_location>`}.cluster(t)
		in.State = &api.State{}
		c, err := model.Unpack(in.CIB, testNow.Unix())
		if err != nil {
			t.Fatal(err)
		}
		if got := checkRules(in, layout{c: c}); len(got) != want {
			t.Errorf("checkRules() for %s = %+v, want %d findings", attribute, got, want)
		}
	}
}
