package postgresql

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// The old primary b has a later timeline and a forced promotion that the adopted node a has never heard of.
func TestRecord_AdoptOutranksOldRecordsAndData(t *testing.T) {
	known := Record{ID: "x", Generation: 4, System: "7", Primary: "b", Timeline: wal.Timeline{ID: 2, Begin: 10}, Standbys: []string{"a"}}
	unknown := Record{ID: "x", Generation: 90, Overrides: 3, System: "7", Primary: "b", Timeline: wal.Timeline{ID: 9, Begin: 500}}
	chosen := Data{Kind: OfPrimary, System: "7", Timeline: wal.Timeline{ID: 3, Begin: 20}, End: 40}
	r := known.Adopt("a", chosen, 30, time.Unix(1e9, 0))
	for _, old := range []Record{known, unknown} {
		if old.Supersedes(r) || !r.Supersedes(old) {
			t.Errorf("the record %q does not supersede %q", r, old)
		}
	}
	if again := r.Adopt("b", chosen, 30, time.Unix(0, 0)); !again.Supersedes(r) {
		t.Errorf("after the clock has gone back, %q does not supersede %q", again, r)
	}

	chosen.Overrides = r.Overrides
	old := Data{Kind: OfPrimary, System: "7", Timeline: unknown.Timeline, End: 900, Overrides: unknown.Overrides}
	a := Node{Name: "a", Online: true, Started: true, Status: Status{State: Waiting, Data: chosen}}
	b := Node{Name: "b", Online: true, Started: true, Status: Status{State: Waiting, Data: old, HasCurrentRecord: true}}
	for _, tt := range []struct {
		candidate string
		nodes     []Node
		want      Outcome
	}{
		{"a", []Node{a, b}, Allowed},
		{"a", []Node{a, {Name: "b"}}, Allowed},
		{"b", []Node{a, b}, Refused},
		{"b", []Node{{Name: "a"}, b}, Refused},
	} {
		e := Election{Cluster: Cluster{Record: r, Nodes: tt.nodes, Quorate: true, Fencing: true}, Candidate: tt.candidate, Quorum: Half,
			HasSoleClaim: tt.candidate == "a"}
		if got := e.Decide(); got.Outcome != tt.want {
			t.Errorf("Decide() for %s among %+v = %+v, want the outcome %d", tt.candidate, tt.nodes, got, tt.want)
		}
	}
	if plan := r.PlanRejoin(old, Upstream{History: wal.History{old.Timeline}, End: old.End}); plan.Method != Copy {
		t.Errorf("PlanRejoin(old data) = %+v, want a copy", plan)
	}
}

// A restored last primary keeps the standbys from being promoted. A restored standby blocks no failover.
func TestElection_RestoredBackup(t *testing.T) {
	r := Record{System: "7", Primary: "a", Timeline: wal.Timeline{ID: 2}, Standbys: []string{"b", "c"}, Final: 30}
	for restored, want := range map[string]Outcome{"a": Refused, "b": Refused, "c": Allowed} {
		e := Election{Cluster: Cluster{Record: r, Quorate: true, Fencing: true}, Candidate: "b"}
		for _, name := range []string{"a", "b", "c"} {
			data := Data{Kind: OfStandby, System: "7", Timeline: r.Timeline, End: 40}
			if name == restored {
				data = Data{Kind: Restored}
			}
			e.Nodes = append(e.Nodes, Node{Name: name, Online: true, Started: true, Status: Status{State: Waiting, Data: data}})
		}
		if got := e.Decide(); got.Outcome != want {
			t.Errorf("with a backup on %s, Decide() for b = %+v, want the outcome %d", restored, got, want)
		}
	}
}
