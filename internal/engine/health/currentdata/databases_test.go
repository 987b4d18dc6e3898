package currentdata

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/health"
)

func TestDatabases_HasCurrentData(t *testing.T) {
	for _, c := range []struct{ status, want string }{
		{"state=primary", "db-clone db"},
		{"state=streaming", "db-clone db"},
		{"state=streaming lag-mb=32", "db-clone db"},
		{"state=streaming lag-mb=64", ""},
		{"state=connecting", ""},
		{"state=copying progress=40", ""},
		{"state=stuck note=no space", ""},
		{"", ""},
	} {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/></nodes><resources>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="w">
<nvpair id="w1" name="health-port" value="8008"/></meta_attributes></primitive>
<clone id="db-clone"><meta_attributes id="m">
<nvpair id="m1" name="health-port" value="8008"/><nvpair id="m2" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="gpcs" type="postgresql"><instance_attributes id="p">
<nvpair id="p1" name="max_lag" value="64MB"/></instance_attributes></primitive></clone></resources><constraints/></configuration>
<status><node_state id="1" uname="n1"><transient_attributes id="1"><instance_attributes id="status-1">
<nvpair id="s" name="gpcs-postgresql-db" value="` + c.status + `"/></instance_attributes></transient_attributes></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		cluster, err := model.UnpackConfiguration(doc, 1)
		if err != nil {
			t.Fatal(err)
		}
		var current []string
		databases := ReadDatabases(cluster, "n1")
		for _, e := range health.Endpoints(cluster) {
			if databases.HasCurrentData(e, cib.NodeState(doc, "1")) {
				current = append(current, e.Resource)
			}
			if databases.HasCurrentData(e, nil) {
				t.Errorf("%s has current data on a node without a state", e.Resource)
			}
		}
		if got := strings.Join(current, " "); got != c.want {
			t.Errorf("with the status %q, the endpoints with current data are %q, want %q", c.status, got, c.want)
		}
	}
}
