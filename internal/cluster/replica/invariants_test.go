package replica

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

func TestCore_RefusesChangeBeforeViewIsOpen(t *testing.T) {
	defer invariant.LogTo(slog.New(slog.DiscardHandler))()
	violations := invariant.Violations()
	votes := quorum.Config{Votes: map[uint32]int{1: 1}}
	c := New(Config{Self: 1, Retry: 1, Quorum: votes}, cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
	view := &membership.View{Ballot: membership.Ballot{Counter: 1, Node: 1}, DC: 1, Members: []membership.Peer{{ID: 1}},
		Quorum: votes.Evaluate([]uint32{1}, quorum.Memory{}, false, quorum.Override{})}
	c.Step(Enter{View: view}, time.Time{})
	change := txn.Request{ID: "a", Ops: []cib.Op{{Kind: cib.Create, Path: "/cib/configuration/resources",
		XML: `<primitive id="r" class="ocf" provider="pacemaker" type="Dummy"/>`}}}
	c.Step(Submit{Request: change}, time.Time{})
	before := c.doc

	c.serve(1, change.ID, &change, time.Time{}) // as if a bug had skipped the wait for the view to open
	if got := invariant.Violations() - violations; c.doc != before || len(c.out) > 0 || got != 1 {
		t.Errorf("version %v, effects %v and %d violations, want version %v, no effects and 1 violation",
			c.doc.Version(), c.out, got, before.Version())
	}
	isChange := func(e Effect) bool { _, ok := e.(Changed); return ok }
	if effects := c.Step(Open{}, time.Time{}); !slices.ContainsFunc(effects, isChange) {
		t.Errorf("effects of opening the view = %+v, want the refused change to be applied", effects)
	}
}
