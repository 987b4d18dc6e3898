package resourcecmd

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/cib"
)

func TestCheckNodesEmpty_RemoteNodeWithUnknownState(t *testing.T) {
	const registered = `<node id="far" uname="far" type="remote"/>`
	for _, tc := range []struct {
		name         string
		option       string // a cluster property that is set to false
		node, status string
		wantRefusal  bool
	}{
		{"the status was lost", "", registered, "", true},
		{"only an attribute was set since", "", registered, `<node_state id="far" uname="far" remote_node="true"/>`, true},
		{"disconnected or fenced", "", registered, `<node_state id="far" uname="far" remote_node="true" in_ccm="false"/>`, false},
		{"never connected", "", "", "", false},
		{"fencing is disabled", "stonith-enabled", registered, "", false},
		{"startup fencing is disabled", "startup-fencing", registered, "", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			option := ""
			if tc.option != "" {
				option = fmt.Sprintf(`<nvpair id="o1" name="%s" value="false"/>`, tc.option)
			}
			doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o">%s</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/>%s</nodes>
<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>%s</status></cib>`, option, tc.node, tc.status))
			if err != nil {
				t.Fatal(err)
			}
			err = CheckNodesEmpty(t.Context(), &commandtest.Cluster{Doc: doc}, []string{"far"})
			if (err != nil) != tc.wantRefusal || err != nil && !strings.Contains(err.Error(), "pcs stonith confirm far") {
				t.Errorf("CheckNodesEmpty() = %v, want refusal = %t", err, tc.wantRefusal)
			}
		})
	}
}
