package cib

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

// What has to be confirmed comes with the change, and is on the disks like it: whatever
// becomes of it has an epoch of its own.
func TestUnconfirmed(t *testing.T) {
	doc := New("pacemaker-3.9", "3.16.2")
	u := &Unconfirmed{Changes: []string{"c7", "c8"}, Within: 5 * time.Minute, Until: time.Unix(1795441782, 0), Command: `pcs node standby "a b"`}
	if doc.Unconfirmed() != nil {
		t.Fatal("something has to be confirmed in a new document")
	}
	doc.SetUnconfirmed(u)
	doc.SetUnconfirmed(u)
	if got := doc.Unconfirmed(); !reflect.DeepEqual(got, u) {
		t.Fatalf("%+v", got)
	}
	if got := u.String(); got != `Changes 7, 8 (pcs node standby "a b")` {
		t.Error(got)
	}
	failed, err := Apply(doc, Request{Ops: u.Stays("change 9 uses it")}, "")
	if err != nil || failed.Unconfirmed().Failed != "change 9 uses it" || failed.Version().Epoch != doc.Version().Epoch+1 {
		t.Errorf("%v %+v %v", err, failed.Unconfirmed(), failed.Version())
	}
	settled, err := Apply(failed, Request{Ops: Settled()}, "")
	if err != nil || settled.Unconfirmed() != nil || settled.Version().Epoch != doc.Version().Epoch+2 {
		t.Errorf("%v %+v %v", err, settled.Unconfirmed(), settled.Version())
	}
}

// A document that was saved while something had to be confirmed does not bring that back.
func TestConfirmedStaysConfirmed(t *testing.T) {
	doc := New("pacemaker-3.9", "3.16.2")
	apply := func(ops ...Op) {
		t.Helper()
		next, err := Apply(doc, Request{Ops: ops}, "")
		if err != nil {
			t.Fatal(err)
		}
		doc = next
	}
	change := func(value string) *Document {
		edited := doc.Copy()
		edited.Section("crm_config").CreateAttr("description", value)
		edited.SetUnconfirmed(&Unconfirmed{Changes: []string{fmt.Sprintf("c%d", doc.Version().Epoch+1)}, Within: time.Minute, Until: time.Unix(1795441782, 0)})
		apply(Op{Kind: Patch, XML: string(PrintPatch(Diff(doc, edited)))})
		return doc
	}
	restore := func(saved *Document) { // an older one is refused: people raise its epoch
		saved = saved.Copy()
		saved.SetVersion(doc.Version())
		apply(Op{Kind: Replace, XML: string(saved.Bytes())})
	}
	saved := change("1")
	if saved.Unconfirmed() == nil {
		t.Fatal("a change with a time limit has none")
	}
	apply(Settled()...)
	restore(saved)
	if u := doc.Unconfirmed(); u != nil {
		t.Errorf("%v has to be confirmed again", u)
	}
	waits := change("2").Unconfirmed()
	restore(saved)
	if u := doc.Unconfirmed(); !reflect.DeepEqual(u, waits) {
		t.Errorf("%v has to be confirmed, not %v", u, waits)
	}
}

func TestApply_RequestCanScheduleOnlyItsOwnRollback(t *testing.T) {
	const edit = `<crm_config description="changed"/>`
	record := func(attributes string) string { return `<unconfirmed id="unconfirmed" ` + attributes + `/>` }
	for _, c := range []struct{ name, before, config, after, want string }{
		{"own change", "", edit, record(`changes="c8"`), "c8"},
		{"own change after a pending one", record(`changes="c7"`), edit, record(`changes="c7 c8"`), "c7 c8"},
		{"earlier change", "", edit, record(`changes="c5"`), "none"},
		{"earlier change next to its own", "", edit, record(`changes="c5 c8"`), "none"},
		{"next change of somebody else", "", "", record(`changes="c8"`), "none"},
		{"second record", "", "", record(`changes="c4"`) + `<unconfirmed id="b" changes="c5"/>`, "none"},
		{"retry of a failed rollback", record(`changes="c7" failed="x"`), "", record(`changes="c7"`), "c7 failed"},
		{"own change after a failed rollback", record(`changes="c7" failed="x"`), edit, record(`changes="c7 c8"`), "c7 failed"},
	} {
		doc, err := Parse([]byte(`<cib epoch="7"><configuration><crm_config/><acls><acl_target id="amy"><role id="r"/></acl_target>
<acl_role id="r"><acl_permission id="p" kind="write" xpath="/cib/status | //crm_config"/></acl_role></acls></configuration>
<status>` + c.before + `</status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		ops := []Op{{Kind: Replace, XML: "<status>" + c.after + "</status>"}}
		if c.config != "" {
			ops = append(ops, Op{Kind: Modify, XML: c.config})
		}
		next, err := Apply(doc, Request{As: &Caller{User: "amy"}, Ops: ops}, "")
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		got := "none"
		if u := next.Unconfirmed(); u != nil {
			if got = strings.Join(u.Changes, " "); u.Failed != "" {
				got += " failed"
			}
		}
		if got != c.want {
			t.Errorf("%s: unconfirmed changes = %q, want %q", c.name, got, c.want)
		}
	}
}
