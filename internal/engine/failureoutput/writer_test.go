package failureoutput

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
	"gpcs/internal/cluster/node"
)

func TestMayStoreOutput(t *testing.T) {
	stashed := []value.Attr{{Name: "phrase", Value: redact.StashedValue}}
	for _, test := range []struct {
		name, acls, remote string
		level              int
		attrs              []value.Attr
		want               bool
	}{
		{"member with a stashed secret", "true", "", node.LeaseLevel, stashed, true},
		{"remote node without one", "true", "far", node.LeaseLevel, nil, true},
		{"remote node with one", "false", "far", node.LeaseLevel, stashed, false},
		{"older member without ACLs", "false", "", node.LeaseLevel - 1, nil, true},
		{"older member with ACLs", "true", "", node.LeaseLevel - 1, nil, false},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="p"><nvpair id="a" name="enable-acl" value="` +
			test.acls + `"/></cluster_property_set></crm_config></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		op := ophistory.Op{Node: test.remote, Attrs: test.attrs}
		if got := mayStoreOutput(doc, test.level, op, time.Unix(1, 0)); got != test.want {
			t.Errorf("%s: mayStoreOutput() = %t, want %t", test.name, got, test.want)
		}
	}
}
