package history

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestWithoutRepeatedFailures(t *testing.T) {
	var records []Record
	for i := range int64(100) {
		records = append(records, Record{ID: fmt.Sprint("f", i), At: 10 * i, Kind: Action, Result: &Result{Resource: "app", Operation: "monitor", Interval: 1, RC: 7}},
			Record{ID: fmt.Sprint("t", i), At: 10*i + 1, Kind: Transition, Decision: &Decision{Moves: []Move{{Resource: "app", Change: "recover"}}}})
	}
	records = append(records, Record{ID: "change", At: 500, Kind: Change, Edit: &Edit{}},
		Record{ID: "fencing", At: 502, Kind: Fencing, Cause: []string{"f50"}, Fence: &Fence{}},
		Record{ID: "other", At: 503, Kind: Action, Result: &Result{Resource: "db", Operation: "start", RC: 1}})
	kept, gap := WithoutRepeatedFailures(records)
	for _, id := range []string{"f0", "t4", "f95", "t99", "f50", "change", "fencing", "other"} {
		if !slices.ContainsFunc(kept, func(r Record) bool { return r.ID == id }) {
			t.Errorf("record %s was removed, want it kept", id)
		}
	}
	if gap.Lost != 179 || gap.From != 50 || gap.To != 941 || len(kept)+gap.Lost != len(records) {
		t.Errorf("gap = %+v with %d kept records, want 179 records from 50 to 941", gap, len(kept))
	}
}

func TestFilesToDrop_StatusGoesBeforeOlderChanges(t *testing.T) {
	now := time.Unix(1e9, 0)
	files := []StoredFile{{Name: "records", Day: now.AddDate(0, 0, -9), Bytes: 100}, {Name: "change", Day: now.AddDate(0, 0, -9), Bytes: 100, Document: true}}
	for i := range 10 {
		files = append(files, StoredFile{Name: fmt.Sprint("status", i), Day: now, Bytes: 100, Document: true, StatusOnly: true})
	}
	if gone := FilesToDrop(files, Limit{Bytes: 1000, Days: 400}, now); len(gone) != 2 || gone[0].Name != "status0" || gone[1].Name != "status1" {
		t.Errorf("FilesToDrop() = %v, want the two oldest status files", gone)
	}
}
