package status

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

// A pending fencing action has no delegate and no completion time. crm_mon lists it in a separate section, unless the
// whole fencing history is shown.
func TestText_PendingFencing(t *testing.T) {
	doc, err := txn.Apply(cib.New("pacemaker-3.9", "3.16.1"), txn.Request{Ops: []cib.Op{
		fence.MarkPending(fence.Record{ID: "u-1", Target: "n2", Action: fence.Reboot, Origin: "n1", Client: "pacemaker-controld"})}}, "")
	if err != nil {
		t.Fatal(err)
	}
	view, err := New(doc, time.Unix(0, 0).UTC())
	if err != nil {
		t.Fatal(err)
	}
	if got := view.Text(Show{Sections: Default}); !strings.Contains(got,
		"Pending Fencing Actions:\n  * reboot of n2 for pacemaker-controld@n1 last pending\n") {
		t.Errorf("default output lacks the pending action:\n%s", got)
	}
	if got := view.Text(Show{Sections: Default | Fencing}); !strings.Contains(got,
		"Fencing History:\n  * reboot of n2 for pacemaker-controld@n1 pending\n") || strings.Contains(got, "Pending Fencing") {
		t.Errorf("want the pending action only in the fencing history, got:\n%s", got)
	}
	if got := FencingLine(view.PendingFencing[0], time.UTC); got != "reboot of n2 pending: client=pacemaker-controld, origin=n1" {
		t.Errorf("FencingLine = %q, want a pending reboot without delegate and time", got)
	}
}
