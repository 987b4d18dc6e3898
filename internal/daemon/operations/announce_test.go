package operations

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

func TestAnnouncer_WithdrawsAnOperationThatDoesNotBegin(t *testing.T) {
	const pending = "//node_state[@id='r1']//lrm_rsc_op[@op-status='-1']"
	for name, test := range map[string]struct {
		err              error // returned by the submit, although the announcement is applied
		sameView, begins bool
	}{
		"announced":                     {nil, true, true},
		"the view changes afterwards":   {nil, false, false},
		"a repeated announcement fails": {txn.ErrViewChanged, true, false},
	} {
		doc, began := cib.New("pacemaker-3.9", "3.19.0"), false
		a := announcer{node: ophistory.Node{ID: "1", Name: "alone"}, document: func() *cib.Document { return doc },
			isCurrent: func(announcedOp) bool { return test.sameView }, run: func(ophistory.Op) { began = true },
			submit: func(_ context.Context, r txn.Request) (err error) {
				doc, err = txn.Apply(doc, r, "")
				must(t, err)
				if r.View == "" {
					return nil
				}
				if doc.Root().FindElement(pending) == nil {
					t.Errorf("%s: the operation was not announced", name)
				}
				return test.err
			}}
		op := ophistory.Op{Node: "r1", Operation: ophistory.Start, TransitionKey: "1:2:0:uuid"}
		op.Rsc.ID = "app"
		skipped := a.begin(t.Context(), "id", []announcedOp{{Op: op}})
		if isPending := doc.Root().FindElement(pending) != nil; began != test.begins || isPending != test.begins || (len(skipped) == 0) != test.begins {
			t.Errorf("%s: began = %t, pending = %t, skipped = %d, want the operation to begin = %t", name, began, isPending, len(skipped), test.begins)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnnouncer_WaitsForTheResultThatTheDCHas(t *testing.T) {
	node, op := ophistory.Node{ID: "1", Name: "alone"}, ophistory.Op{Node: "r1", Operation: ophistory.Stop, TransitionKey: "1:2:0:uuid"}
	op.Rsc.ID = "app"
	current := cib.New("pacemaker-3.9", "3.19.0")
	behind, err := txn.Apply(current, txn.Request{Ops: ophistory.PendingChanges(current, node, []ophistory.Op{op}, 1)}, "")
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		for lag, want := range map[time.Duration]*cib.Document{catchUpTimeout / 2: current, time.Hour: behind} {
			arrival := time.Now().Add(lag)
			a := announcer{node: node, document: func() *cib.Document {
				if time.Now().Before(arrival) {
					return behind
				}
				return current
			}}
			if a.currentDocument([]announcedOp{{Op: op}}) != want {
				t.Errorf("with a lag of %v, currentDocument() returned the wrong CIB", lag)
			}
		}
	})
}
