package fence

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// cibWithRecords returns a CIB with n chained records for the target n2.
func cibWithRecords(t *testing.T, n int) *cib.Document {
	t.Helper()
	doc := cib.New("pacemaker-3.9", "3.16.1")
	for i := range n {
		r := Chain(Record{ID: fmt.Sprint("r", i), Target: "n2", Action: Reboot, State: Success, Proof: "p", CompletedMS: int64(i)},
			LastHash(Records(doc)))
		doc = mustApply(t, doc, Append(doc, r))
	}
	return doc
}

func mustApply(t *testing.T, doc *cib.Document, ops []cib.Op) *cib.Document {
	t.Helper()
	next, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func TestVerify_ChecksHashChain(t *testing.T) {
	doc := cibWithRecords(t, 3)
	list := Records(doc)
	if err := Verify(list); err != nil || len(list) != 3 {
		t.Fatalf("got %d records and Verify() = %v, want 3 valid records", len(list), err)
	}
	forged := append([]Record{}, list...)
	forged[1].Target = "n3"
	if Verify(forged) == nil {
		t.Error("Verify accepted a modified record")
	}
	if Verify([]Record{list[0], list[2]}) == nil {
		t.Error("Verify accepted a gap in the chain")
	}
	if Verify(list[1:]) != nil {
		t.Error("Verify rejected a chain without its oldest record")
	}
	forked := Chain(Record{ID: "other", Target: "n1", Action: Off, State: Failed, CompletedMS: 9}, list[0].Hash)
	if err := Verify(append(list, forked)); err != nil {
		t.Error("Verify rejected a fork written by another partition:", err)
	}
}

func TestForget_KeepsLedgerRecords(t *testing.T) {
	doc := cibWithRecords(t, 3)
	doc = mustApply(t, doc, Forget(doc, "N2"))
	if list := Records(doc); len(History(doc)) != 0 || len(list) != 3 || Verify(list) != nil {
		t.Errorf("history = %v and records = %v, want an empty history and 3 valid records", History(doc), list)
	}
}

func TestOffer_RestoresRecordsToNewCIB(t *testing.T) {
	list, bad := ParseLedger(append(PrintLedger(Records(cibWithRecords(t, 3))), "{torn"...))
	if bad != 1 || len(list) != 3 || Verify(list) != nil {
		t.Fatalf("ParseLedger() = %v, %d, want 3 valid records and 1 bad line", list, bad)
	}
	doc := cib.New("pacemaker-3.9", "3.16.1")
	doc = mustApply(t, doc, Offer(doc, list))
	if again := Records(doc); len(again) != 3 || Verify(again) != nil || len(History(doc)) != 0 {
		t.Errorf("records after Offer = %+v, want 3 valid records outside the history", again)
	}
	if ops := Offer(doc, list); ops != nil {
		t.Errorf("second Offer() = %v, want nil", ops)
	}
	long := Records(cibWithRecords(t, maxRecords+5))
	if len(long) != maxRecords {
		t.Errorf("the CIB holds %d records, want %d", len(long), maxRecords)
	}
	doc = mustApply(t, doc, Offer(doc, long))
	if got := Records(doc); len(got) != maxRecords || len(Missing(long, got)) > 0 {
		t.Errorf("after Offer(), the CIB holds %d records, want the newest %d", len(got), maxRecords)
	}
	cutOff := Chain(Record{ID: "cut-off", Target: "n1", Action: Off, State: Success, Fabric: true}, LastHash(long))
	doc = mustApply(t, doc, Offer(doc, append(long, cutOff)))
	if got := Records(doc); len(got) != maxRecords || LastHash(got) != cutOff.Hash {
		t.Errorf("a full CIB holds %d records and ends with %+v, want %d and the offered record", len(got), got[len(got)-1], maxRecords)
	}
	if ops := Offer(doc, slices.Concat(list, long)); ops != nil {
		t.Errorf("Offer() of older records = %v, want nil", ops)
	}
}

func TestDiffer_DetectsForgedRecord(t *testing.T) {
	a := Records(cibWithRecords(t, 2))
	b := append([]Record{}, a...)
	if _, differ := Differ(a, b); differ {
		t.Error("Differ reported a difference between equal lists")
	}
	b[1].Proof = "none"
	b[1] = Chain(b[1], b[1].Prev) // simulate tampering that also recomputes the hash
	if r, differ := Differ(a, b); !differ || r.ID != "r1" || Verify(b) != nil {
		t.Error("want Differ, but not Verify, to detect the forged record r1")
	}
}
