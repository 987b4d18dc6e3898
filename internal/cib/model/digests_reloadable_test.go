package model

import (
	"fmt"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/value"
)

func TestCompareDigest_SynchronousNeedsNoRestartWithOldHistory(t *testing.T) {
	for _, tt := range []struct {
		provider string
		former   []value.Attr
		want     DigestResult
	}{
		{"gpcs", nil, digestAll},
		{"gpcs", []value.Attr{{Name: "synchronous", Value: "always"}}, digestAll},
		{"gpcs", []value.Attr{{Name: "synchronous", Value: "if-possible"}}, DigestMatch},
		{"gpcs", []value.Attr{{Name: "pgdata", Value: "/old"}}, DigestRestart},
		{"gpcs", []value.Attr{{Name: "synchronous", Value: "never"}}, DigestRestart},
		{"other", nil, DigestRestart},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/></nodes><resources><primitive id="db" class="ocf" provider="%s" type="postgresql">
<instance_attributes id="a"><nvpair id="b" name="synchronous" value="if-possible"/></instance_attributes>
</primitive></resources><constraints/></configuration><status/></cib>`, tt.provider))
		if err != nil {
			t.Fatal(err)
		}
		c, err := Unpack(doc, 0)
		if err != nil {
			t.Fatal(err)
		}
		const names = "synchronous pgdata"
		h := &cib.HistoryEntry{Task: "promote", XML: cib.NewElement("lrm_rsc_op", "op-digest", digest.Operation(tt.former, 0),
			"op-force-restart", names, "op-restart-digest", digest.Restart(tt.former, digest.ParseNames(names)))}
		if got := c.CompareDigest(c.All[0], c.Node("n1"), nil, h); got != tt.want {
			t.Errorf("provider %s, started with %v: CompareDigest = %d, want %d", tt.provider, tt.former, got, tt.want)
		}
	}
}
