package doctor

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/finding"
)

func TestNewReport_DoesNotStartReplacedPrimary(t *testing.T) {
	in := setup{}.cluster(t)
	var err error
	in.CIB, err = cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="a">
<instance_attributes id="i"><nvpair id="p" name="replaced-master-db" value="1001"/></instance_attributes></node><node id="2" uname="b"/></nodes>
<resources><clone id="db-clone"><primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms"/></clone></resources>
<constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	got := NewReport(in, []finding.Finding{finding.NodeStopped.Warningf("stopped").OnNodes("a", "b").WithFix("pcs cluster start a b")}).Findings
	if len(got) != 2 || !strings.Contains(got[0].Fix, "replace its data") || got[1].Fix != "pcs cluster start b" {
		t.Errorf("findings = %+v, want a rebuild of a and a start of b", got)
	}
}
