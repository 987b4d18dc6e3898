package member

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

func TestService_TimeoutNeverOutgrowsClusterWait(t *testing.T) {
	for wait, want := range map[string]string{"16s": "would not wait", "-1": "would not wait", "30s": "no watchdog is armed"} {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="a" name="have-watchdog" value="true"/>
			<nvpair id="b" name="stonith-watchdog-timeout" value="` + wait + `"/></cluster_property_set></crm_config></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		err = New(Options{Cluster: &fakeCluster{doc: doc}}).Arm(t.Context(), api.ArmRequest{TimeoutS: 15, SetTimeout: true})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("a timeout of 15s with a wait of %s: %v, want %q", wait, err, want)
		}
	}
}
