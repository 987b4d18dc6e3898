package lrm

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A history that the DC has kept must stay the same in every attribute. Otherwise the restart could cause a transition.
func TestCore_RestartLeavesKeptHistoryUnchanged(t *testing.T) {
	for _, steps := range []string{
		"do start db ok\ndo monitor db ok",
		"do probe db ok\ndo monitor db ok",
		"do start db ok\ndo promote db ok",
		"do start db ok\ndo stop db error",
		"do start db ok\ndo monitor db error",
		"do start db ok\ndo monitor db ok\nwait 10s\nend db error",
		"do start db ok\ndo monitor db error\ndo stop db ok",
		"do start db ok\ndo monitor db error\ndo stop db ok\ndo start db ok",
		"do start db ok\ndo monitor db error\ndo stop db ok\ndo start db ok\ndo stop db ok",
	} {
		n := &scriptNode{}
		n.run(t, "node\n"+steps)
		before := string(cib.Print(cib.History(n.doc, "1", "db")))
		n.run(t, "restart\njoin\nrestart\njoin")
		if after := string(cib.Print(cib.History(n.doc, "1", "db"))); after != before {
			t.Errorf("after %q and two restarts, the history has changed from\n%s\nto\n%s", steps, before, after)
		}
	}
}

func TestCore_RestartKeepsReloadDigests(t *testing.T) {
	n := &scriptNode{}
	n.run(t, "node\ndo start db ok\nrestart\ncib erase\njoin")
	last := cib.FindEntry(n.doc, "1", "db", "db_last_0")
	if last == nil || cib.Value(last, "op-restart-digest") == "" {
		t.Errorf("history after the restart = %s, want the digests for a reload", cib.Print(n.doc.Root()))
	}
}

func TestCore_CallIDsExceedKeptHistory(t *testing.T) {
	n := &scriptNode{}
	n.run(t, "node\ndo start db ok\ndo monitor db ok\ndo stop db ok\nrestart\njoin")
	if id, _ := n.core.Do(n.now, dbOp("start")); id <= ophistory.LastCallID(n.doc, "1") {
		t.Errorf("call ID = %d, want more than %d", id, ophistory.LastCallID(n.doc, "1"))
	}
}

// Parameters may include secrets, which must not stay in the record after the resource has stopped.
func TestCore_RecoveredFailureHasNoParameters(t *testing.T) {
	n := &scriptNode{}
	n.run(t, "node\ndo start db error password=x\ndo stop db ok password=x")
	e := n.record["db"]
	if e.Recovered == nil || e.Stop == nil {
		t.Fatalf("entry after the stop = %+v, want the failure and the stop", e)
	}
	if len(e.Attrs)+len(e.Recovered.Op.Attrs)+len(e.Stop.Op.Attrs) > 0 || e.Recovered.Digest == "" {
		t.Errorf("entry after the stop = %+v with %+v, want a digest and no parameters", e, e.Recovered)
	}
}
