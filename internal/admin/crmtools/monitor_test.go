package crmtools

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestNotifier_ReportsEachNewResultOnce(t *testing.T) {
	var n Notifier
	for _, step := range []struct {
		callID, rc, execStatus int
		want                   string // an environment variable of the single expected result, or "" if none is expected
	}{
		{1, 0, 0, ""}, // existed before crm_mon started
		{-1, 193, -1, ""},
		{2, 7, 0, "CRM_notify_desc=Not running"},
		{2, 7, 0, ""},
		{3, 0, 0, "CRM_notify_rc=0"},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><status><node_state id="1" uname="n1"><lrm><lrm_resources><lrm_resource id="web">
			<lrm_rsc_op id="web_monitor_10000" operation="monitor" interval="10000" call-id="%d" rc-code="%d" op-status="%d"/>
			</lrm_resource></lrm_resources></lrm></node_state></status></cib>`, step.callID, step.rc, step.execStatus))
		if err != nil {
			t.Fatal(err)
		}
		got := n.NewResults(doc)
		if step.want == "" && got != nil || step.want != "" && (len(got) != 1 || !slices.Contains(got[0], step.want)) {
			t.Errorf("NewResults(call %d) = %q, want %q", step.callID, got, step.want)
		}
	}
}

func TestMaskAttributes_MasksCIBAndLogs(t *testing.T) {
	files := map[string][]byte{
		"cib.xml":   []byte(`<cib><nvpair name="customer" value="acme-corp"/><nvpair name="port" value="8080"/></cib>`),
		"gpcsd.log": []byte("started for acme-corp on 8080\n"),
	}
	MaskAttributes(files, regexp.MustCompile("cust.*"))
	for name, text := range files {
		if strings.Contains(string(text), "acme-corp") || !strings.Contains(string(text), "8080") {
			t.Errorf("MaskAttributes left %s as %q, want only the customer masked", name, text)
		}
	}
}
