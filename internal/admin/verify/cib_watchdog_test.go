package verify

import (
	"fmt"
	"testing"

	"gpcs/internal/cib"
)

func TestVerifyCIB_WatchdogCountsAsFenceDevice(t *testing.T) {
	for _, haveWatchdog := range []bool{true, false} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><crm_config><cluster_property_set id="s">
			<nvpair id="w" name="have-watchdog" value="%t"/><nvpair id="t" name="stonith-watchdog-timeout" value="10s"/>
			</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`, haveWatchdog))
		if err != nil {
			t.Fatal(err)
		}
		if problems := CIB(doc); (problems == nil) != haveWatchdog {
			t.Errorf("VerifyCIB(have-watchdog=%t) = %q, want valid = %t", haveWatchdog, problems, haveWatchdog)
		}
	}
}
