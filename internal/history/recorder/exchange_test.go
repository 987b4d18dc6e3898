package recorder

import (
	"encoding/json"
	"testing"

	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// Nodes of different releases exchange these messages during a rolling upgrade.
func TestSyncMessages_KeepReleasedFieldNames(t *testing.T) {
	for _, tc := range []struct {
		message any
		want    string
	}{
		{syncRequest{Day: "d", Checksums: map[string]string{"c1": "x"}, Documents: []string{}, FreeBytes: 7},
			`{"day":"d","sums":{"c1":"x"},"held":[],"room":7}`},
		{syncRequest{Day: "d"}, `{"day":"d","sums":null,"held":null,"room":0}`},
		{syncResponse{Records: []history.Record{}, Documents: []store.CIBCopy{}, NextDay: "d"}, `{"next":"d"}`},
	} {
		if got, err := json.Marshal(tc.message); err != nil || string(got) != tc.want {
			t.Errorf("Marshal(%+v) = %s, %v, want %s", tc.message, got, err, tc.want)
		}
	}
}
