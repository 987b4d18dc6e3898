package resource

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
)

// The last fence device can be deleted or disabled without --force only if fencing is disabled or uses watchdogs.
func TestLastFenceDevice_RemovalRequiresForce(t *testing.T) {
	for properties, wantAllowed := range map[string]bool{
		"": false,
		`<nvpair id="1" name="stonith-enabled" value="true"/>`:                                                          false,
		`<nvpair id="1" name="stonith-enabled" value="false"/>`:                                                         true,
		`<nvpair id="1" name="fencing-enabled" value="off"/>`:                                                           true,
		`<nvpair id="1" name="have-watchdog" value="true"/>`:                                                            false,
		`<nvpair id="1" name="have-watchdog" value="true"/><nvpair id="2" name="stonith-watchdog-timeout" value="10"/>`: true,
	} {
		newDoc := func() *cib.Document {
			doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config>` +
				`<cluster_property_set id="o">` + properties + `</cluster_property_set></crm_config><nodes/><resources>` +
				`<primitive id="f" class="stonith" type="fence_x"/></resources><constraints/></configuration><status/></cib>`))
			if err != nil {
				t.Fatal(err)
			}
			return doc
		}
		for what, out := range map[string]bool{
			"deleted":  !Delete(newDoc(), []string{"f"}, Deletion{Stonith: true}).Failed(),
			"disabled": !DisableStonith(newDoc(), []string{"f"}, false).Failed(),
		} {
			if out != wantAllowed {
				t.Errorf("properties %q: device can be %s = %v, want %v", properties, what, out, wantAllowed)
			}
		}
	}
}

// Ansible playbooks match "does not exist" and treat the deletion as done.
func TestDeleteResources_ReportsMissingResource(t *testing.T) {
	for _, d := range []Deletion{{}, {Stonith: true}, {Offline: true}} {
		out := Delete(newTestCIB(t, "", ""), []string{"a"}, d)
		if !out.Failed() || strings.Contains(formatReports(out), "'a' does not exist") == d.Offline {
			t.Errorf("DeleteResources(%+v) = %s, want an error, with 'does not exist' unless offline", d, formatReports(out))
		}
	}
}
