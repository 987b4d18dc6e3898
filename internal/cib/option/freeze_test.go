package option

import (
	"testing"

	"gpcs/internal/cib"
)

func TestFrozen(t *testing.T) {
	for _, tc := range []struct{ quorum, policy, want string }{
		{"1", "", "freeze"}, {"1", "stop", "freeze"}, {"0", "ignore", "freeze"},
		{"0", "", "stop"}, {"0", "demote", "demote"}, {"0", "suicide", "stop"},
	} {
		pair := ""
		if tc.policy != "" {
			pair = `<nvpair id="p" name="no-quorum-policy" value="` + tc.policy + `"/>`
		}
		doc, err := cib.Parse([]byte(`<cib have-quorum="` + tc.quorum + `"><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">` +
			pair + `</cluster_property_set></crm_config><rsc_defaults><meta_attributes id="m"><nvpair id="r" name="requires" value="nothing"/>` +
			`</meta_attributes></rsc_defaults></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		frozen := Frozen(doc, 0)
		got, requires := Read(frozen, 0).Choice("no-quorum-policy"), cib.Value(frozen.Root().FindElement("//nvpair[@id='r']"), "value")
		if got != tc.want || cib.HasQuorum(frozen) || requires != "quorum" {
			t.Errorf("%+v: policy = %s, quorum = %t, requires = %s; want no quorum, which the resources require", tc, got, cib.HasQuorum(frozen), requires)
		}
	}
}
