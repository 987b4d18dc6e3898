package attr

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
)

func change(node, v string, as *cibacl.Caller) txn.Request {
	r := txn.Request{ID: node + "=" + v, As: as, Ops: []cib.Op{{Path: node + "=" + v}},
		Dampen: &txn.Dampen{Attribute: "pingd", Node: node, Value: &v, Milliseconds: 5000}}
	if v == "" {
		r.Dampen.Value = nil
	}
	return r
}

func TestHeld_AppliesChangesOfAllNodesTogether(t *testing.T) {
	var h Held
	start := time.Unix(1000, 0)
	at := func(s int) time.Time { return start.Add(time.Duration(s) * time.Second) }
	old := "100"
	allMembers := func(string) bool { return true }
	ops := func(now time.Time, member func(string) bool) (done []string) {
		for _, r := range h.Due(now, member) {
			for _, op := range r.Ops {
				done = append(done, op.Path)
			}
			if r.Dampen != nil {
				t.Error("Due() returned a request with Dampen set, which would be delayed again")
			}
		}
		slices.Sort(done)
		return done
	}
	if _, ok := h.Next(); ok {
		t.Error("Next() reports a pending change before any was added")
	}
	h.Add(at(0), change("1", "100", nil), &old) // unchanged value
	if _, ok := h.Next(); ok {
		t.Error("Next() reports a pending change after an unchanged value was added")
	}
	h.Add(at(0), change("1", "0", nil), &old)
	h.Add(at(3), change("2", "0", nil), &old)
	h.Add(at(4), change("2", "0", nil), &old) // repeated value
	if next, ok := h.Next(); !ok || !next.Equal(at(8)) {
		t.Errorf("due at %v, want 8s (5s after the last change)", next.Sub(start))
	}
	if got := ops(at(7), allMembers); len(got) > 0 {
		t.Errorf("changes due at 7s = %q, want none", got)
	}
	if got := ops(at(8), allMembers); !slices.Equal(got, []string{"1=0", "2=0"}) {
		t.Errorf("changes due at 8s = %q, want 1=0 and 2=0", got)
	}

	// A change back to the old value is also submitted, because the first change may already be in flight.
	h.Add(at(20), change("1", "0", nil), &old)
	h.Add(at(21), change("1", "100", nil), &old)
	h.Add(at(22), change("3", "", nil), &old)
	h.Add(at(22), change("4", "7", &cibacl.Caller{User: "joe"}), nil)
	h.Add(at(22), change("5", "", nil), nil) // removal of an attribute that is not set
	if got := ops(at(30), func(node string) bool { return node != "3" }); !slices.Equal(got, []string{"1=100", "4=7"}) {
		t.Errorf("changes due at 30s = %q, want 1=100 and 4=7", got)
	}

	// A pending change must not overwrite a later change that had no delay.
	h.Add(at(40), change("1", "0", nil), &old)
	h.Add(at(40), change("2", "0", nil), &old)
	later := change("1", "100", nil)
	later.Dampen.Milliseconds = 0
	h.Add(at(41), later, &old)
	if got := ops(at(50), allMembers); !slices.Equal(got, []string{"2=0"}) {
		t.Errorf("changes due at 50s = %q, want 2=0", got)
	}
}
