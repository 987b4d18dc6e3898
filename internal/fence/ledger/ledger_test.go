package ledger

import (
	"os"
	"strconv"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

func add(t *testing.T, doc *cib.Document, id string) *cib.Document {
	t.Helper()
	r := fence.Chain(fence.Record{ID: id, Target: "n1", Action: fence.Off, State: fence.Success}, fence.LastHash(fence.Records(doc)))
	next, err := txn.Apply(doc, txn.Request{Ops: fence.Append(doc, r)}, "")
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func open(t *testing.T, root paths.Root) *Ledger {
	t.Helper()
	l, err := Open(root)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestLedger_SurvivesPartialWrite(t *testing.T) {
	root := paths.Root(t.TempDir())
	doc := cib.New("pacemaker-3.9", "3.16.1")
	l := open(t, root)
	for _, id := range []string{"a", "b"} {
		doc = add(t, doc, id)
		for range 2 { // adding the same CIB again has no effect
			l.Add(doc)
			if err := l.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
	// Simulate a crash during a write.
	f, err := os.OpenFile(File(root), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString(`{"id":"c`); err != nil {
		t.Fatal(err)
	}
	f.Close()
	l = open(t, root)
	l.Add(add(t, doc, "c"))
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	list, bad, err := Load(root)
	if err != nil || bad != 1 || len(list) != 3 || list[2].ID != "c" || fence.Verify(list) != nil {
		t.Errorf("Load() = %v, %d, %v, want the valid records a, b and c, and 1 bad line", list, bad, err)
	}
}

func TestLedger_FlushRetriesWithoutDuplicates(t *testing.T) {
	root := paths.Root(t.TempDir())
	doc := add(t, cib.New("pacemaker-3.9", "3.16.1"), "a")
	first, second := open(t, root), open(t, root)
	first.Add(doc)
	second.Add(doc)
	if err := os.MkdirAll(File(root), 0o755); err != nil {
		t.Fatal(err)
	}
	if first.Flush() == nil {
		t.Fatal("Flush() = nil with a directory in place of the file, want an error")
	}
	if err := os.Remove(File(root)); err != nil {
		t.Fatal(err)
	}
	for _, l := range []*Ledger{first, second} {
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		if list, bad, err := Load(root); len(list) != 1 || bad != 0 || err != nil {
			t.Errorf("Load() = %v, %d, %v, want one record", list, bad, err)
		}
	}
}

func TestLedger_KeepsLatestDigestOfRecord(t *testing.T) {
	root := paths.Root(t.TempDir())
	l := open(t, root)
	for epoch, digest := range []string{"old", "new"} {
		r := fence.Chain(fence.Record{ID: "a", Target: "n1", Action: fence.On, State: fence.Success, Digest: digest, Cause: &cause.Cause{Kind: cause.Requested}}, "")
		doc := cib.New("pacemaker-3.9", "3.16.1")
		doc.Root().CreateAttr("epoch", strconv.Itoa(epoch+1))
		doc, err := txn.Apply(doc, txn.Request{Ops: fence.Append(doc, r)}, "")
		if err != nil {
			t.Fatal(err)
		}
		if l.Add(doc); l.Flush() != nil {
			t.Fatal("Flush() failed")
		}
	}
	if got := open(t, root).Records(); len(got) != 1 || got[0].Digest != "new" {
		t.Errorf("Records() = %+v, want one record with the new digest", got)
	}
}
