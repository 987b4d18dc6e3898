package connection

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestCore_MaintenanceFollowsCIBAndTime(t *testing.T) {
	unmanaged := func(rule string) *cib.Document {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><resources>
			<primitive id="r1" class="ocf" provider="pacemaker" type="remote"><meta_attributes id="m">%s
			<nvpair id="n" name="is-managed" value="false"/></meta_attributes></primitive>
			<primitive id="r2" class="ocf" provider="pacemaker" type="remote"/></resources></configuration><status/></cib>`, rule))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	always, after2000 := unmanaged(""), unmanaged(`<rule id="r"><date_expression id="d" operation="gt" start="2000-01-01"/></rule>`)
	core := New()
	for i, step := range []struct {
		doc  *cib.Document
		now  time.Time
		want bool
	}{{nil, begin, false}, {always, begin, true}, {after2000, begin, false}, {after2000, begin.AddDate(50, 0, 0), true}} {
		core.Document(step.now, step.doc)
		if r1, r2 := core.inMaintenance(step.now, "r1"), core.inMaintenance(step.now, "r2"); r1 != step.want || r2 {
			t.Errorf("step %d: inMaintenance(r1, r2) = %t, %t, want %t, false", i, r1, r2, step.want)
		}
	}
}

func TestHangUpManaged_KeepsUnmanagedConnection(t *testing.T) {
	for managed, want := range map[bool][]string{true: {"hang up 1"}, false: nil} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><resources>
			<primitive id="r1" class="ocf" provider="pacemaker" type="remote"><meta_attributes id="m">
			<nvpair id="n" name="is-managed" value="%t"/></meta_attributes></primitive></resources></configuration><status/></cib>`, managed))
		if err != nil {
			t.Fatal(err)
		}
		k := newFixture(t)
		k.up(1)
		k.expect(k.core.Document(k.now, doc))
		k.expect(k.core.HangUpManaged(k.now), want...)
	}
}
