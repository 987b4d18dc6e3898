package resource

import (
	"strings"
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/edit"
)

func TestReplaceOperation(t *testing.T) {
	const resources = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations>
		<op id="first" name="monitor" interval="10s"/><op id="second" name="monitor" interval="20s"/>
		<op id="nested" name="start" interval="0s"><meta_attributes id="m"><nvpair id="n" name="x" value="1"/></meta_attributes></op>
		</operations></primitive>`
	agents := func(metadata.Name) metadata.Agent { return metadata.Agent{Void: true} }
	for _, c := range []struct{ resource, operation, interval, wantError string }{
		{"a", "second", "30s", ""},
		{"a", "second", "10s", "already specified"},
		{"a", "nested", "30s", "would be lost"},
		{"b", "second", "30s", "does not have an operation"},
	} {
		doc := newTestCIB(t, resources+dummy("b"), "")
		op := edit.Pairs{{Name: "name", Value: "monitor"}, {Name: "interval", Value: c.interval}}
		reports := ReplaceOperation(doc, c.resource, c.operation, op, agents, false, false)
		if got := formatReports(reports); reports.Failed() != (c.wantError != "") || !strings.Contains(got, c.wantError) {
			t.Errorf("ReplaceOperation(%v) reports %q, want %q", c, got, c.wantError)
		}
		xml := xmlOf(doc, "resources")
		if c.wantError == "" && (!strings.Contains(xml, `"10s"`) || strings.Contains(xml, `"20s"`) || !strings.Contains(xml, `"30s"`)) {
			t.Errorf("ReplaceOperation(%v) did not replace only the second monitor:\n%s", c, xml)
		}
	}
}
