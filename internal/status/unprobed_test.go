package status

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

func TestUnprobed_MarkOnRemoteNode(t *testing.T) {
	const text = `<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/><primitive id="db" class="ocf" provider="test" type="db"/></resources>
<constraints/></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
<lrm_rsc_op id="far_last_0" operation="start" rc-code="0" op-status="0" interval="0" call-id="1" transition-key="1:1:0:dc"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="far" uname="far" remote_node="true" in_ccm="true"><lrm><lrm_resources>
<lrm_resource id="db" class="ocf" provider="test" type="db">%s</lrm_resource></lrm_resources></lrm></node_state></status></cib>`
	const mark, probe = `<possibly_active role="Started"/>`, `<lrm_rsc_op id="db_last_0" operation="monitor" interval="0" call-id="2" transition-key="2:1:7:dc" `
	for history, want := range map[string][]string{
		"": nil, mark: {"db"}, mark + probe + `rc-code="193" op-status="-1"/>`: {"db"},
		mark + probe + `rc-code="7" op-status="0"/>`: nil, mark + probe + `rc-code="0" op-status="0"/>`: nil,
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, text, history))
		if err != nil {
			t.Fatal(err)
		}
		c, err := model.Unpack(doc, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := unprobed(c); !slices.Equal(got, want) {
			t.Errorf("unprobed() with the history %q = %q, want %q", history, got, want)
		}
	}
}
