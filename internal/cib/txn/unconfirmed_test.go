package txn

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/unconfirmed"
)

// Every update of the record of unconfirmed changes increments the epoch, so that it is saved to disk.
func TestUnconfirmed(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.2")
	u := &unconfirmed.Record{Changes: []string{"c7", "c8"}, Within: 5 * time.Minute, Until: time.Unix(1795441782, 0), Command: `pcs node standby "a b"`}
	if unconfirmed.Read(doc) != nil {
		t.Fatal("a new CIB has unconfirmed changes")
	}
	unconfirmed.Write(doc, u)
	unconfirmed.Write(doc, u)
	if got := unconfirmed.Read(doc); !reflect.DeepEqual(got, u) {
		t.Fatalf("Unconfirmed() = %+v, want %+v", got, u)
	}
	if got := u.String(); got != `Changes 7, 8 (pcs node standby "a b")` {
		t.Errorf("String() = %q, want both change numbers and the command", got)
	}
	failed, err := Apply(doc, Request{Ops: u.RollbackFailedOps("change 9 uses it")}, "")
	if err != nil || unconfirmed.Read(failed).Failed != "change 9 uses it" || failed.Version().Epoch != doc.Version().Epoch+1 {
		t.Errorf("after a failed rollback: error %v, record %+v, version %v; want the reason and a new epoch", err, unconfirmed.Read(failed), failed.Version())
	}
	cleared, err := Apply(failed, Request{Ops: unconfirmed.ClearOps()}, "")
	if err != nil || unconfirmed.Read(cleared) != nil || cleared.Version().Epoch != doc.Version().Epoch+2 {
		t.Errorf("after clearing: error %v, record %+v, version %v; want no record and a new epoch", err, unconfirmed.Read(cleared), cleared.Version())
	}
}

// Restoring a CIB that was saved with unconfirmed changes must not restore the record of those changes.
func TestApply_RestoreDoesNotReviveUnconfirmed(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.2")
	apply := func(ops ...cib.Op) {
		t.Helper()
		next, err := Apply(doc, Request{Ops: ops}, "")
		if err != nil {
			t.Fatal(err)
		}
		doc = next
	}
	change := func(value string) *cib.Document {
		edited := doc.Copy()
		edited.Section("crm_config").CreateAttr("description", value)
		unconfirmed.Write(edited, &unconfirmed.Record{Changes: []string{fmt.Sprintf("c%d", doc.Version().Epoch+1)}, Within: time.Minute,
			Until: time.Unix(1795441782, 0)})
		apply(cib.Op{Kind: cib.Patch, XML: string(cib.PrintPatch(cib.Diff(doc, edited)))})
		return doc
	}
	restore := func(saved *cib.Document) { // users raise the epoch, because an older one is rejected
		saved = saved.Copy()
		saved.SetVersion(doc.Version())
		apply(cib.Op{Kind: cib.Replace, XML: string(saved.Bytes())})
	}
	saved := change("1")
	if unconfirmed.Read(saved) == nil {
		t.Fatal("the change was not recorded as unconfirmed")
	}
	apply(unconfirmed.ClearOps()...)
	restore(saved)
	if u := unconfirmed.Read(doc); u != nil {
		t.Errorf("Unconfirmed() after the restore = %v, want nil", u)
	}
	pending := unconfirmed.Read(change("2"))
	restore(saved)
	if u := unconfirmed.Read(doc); !reflect.DeepEqual(u, pending) {
		t.Errorf("Unconfirmed() after the restore = %v, want %v", u, pending)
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
		doc, err := cib.Parse([]byte(`<cib epoch="7"><configuration><crm_config/><acls><acl_target id="amy"><role id="r"/></acl_target>
<acl_role id="r"><acl_permission id="p" kind="write" xpath="/cib/status | //crm_config"/></acl_role></acls></configuration>
<status>` + c.before + `</status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		ops := []cib.Op{{Kind: cib.Replace, XML: "<status>" + c.after + "</status>"}}
		if c.config != "" {
			ops = append(ops, cib.Op{Kind: cib.Modify, XML: c.config})
		}
		next, err := Apply(doc, Request{As: &cibacl.Caller{User: "amy"}, Ops: ops}, "")
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		got := "none"
		if u := unconfirmed.Read(next); u != nil {
			if got = strings.Join(u.Changes, " "); u.Failed != "" {
				got += " failed"
			}
		}
		if got != c.want {
			t.Errorf("%s: unconfirmed changes = %q, want %q", c.name, got, c.want)
		}
	}
}
