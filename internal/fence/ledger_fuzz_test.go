package fence

import (
	"slices"
	"testing"

	"gpcs/test/testutil/fuzztest"
)

// FuzzLedger checks that a ledger round-trips through PrintLedger and ParseLedger, and that Verify rejects altered
// records.
func FuzzLedger(f *testing.F) {
	first := Record{ID: "a", Target: "node1", Action: Reboot, State: Success, Proof: "off", CompletedMS: 1000}
	first.Hash = first.computeHash()
	second := Record{ID: "b", Target: "node2", Action: Off, State: Failed, Reason: "\"é\"\n", CompletedMS: 2000, Prev: first.Hash}
	second.Hash = second.computeHash()
	file := PrintLedger([]Record{first, second})
	f.Add(file)
	f.Add(slices.Concat(file[:40], []byte("\n\x00\x00\n"), file, file))
	f.Add([]byte(`{"id":"\ud800","completed_ms":-9223372036854775808}` + "\nnull\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var list []Record
		fuzztest.LimitAllocation(t, len(data), func() { list, _ = ParseLedger(data) })
		if again, bad := ParseLedger(PrintLedger(list)); bad > 0 || !slices.Equal(again, list) {
			t.Errorf("the printed ledger is parsed as %+v with %d bad lines, want %+v", again, bad, list)
		}
		if Verify(list) == nil && slices.ContainsFunc(list, func(r Record) bool { return r != first && r != second }) {
			t.Errorf("Verify(%+v) = nil, want an error for the altered record", list)
		}
		// A crash can leave garbage at the end of the file. It must not hide a record that is appended later.
		if after, _ := ParseLedger(slices.Concat(data, []byte("\n"), file)); !slices.Contains(after, second) {
			t.Error("a record after the input is lost")
		}
	})
}
