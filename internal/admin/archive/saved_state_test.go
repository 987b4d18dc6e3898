package archive

import (
	"reflect"
	"testing"
	"time"

	"gpcs/internal/api"
)

func TestParseSavedState_ReadsTheNamesOfAllReleases(t *testing.T) {
	want := api.State{Warnings: []string{"the disk is full"}, Quorum: api.Quorum{WaitsForAll: true},
		Device: &api.QuorumDevice{Error: "refused", Heuristics: 2,
			LastEcho: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), LastVote: time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC)}}
	for release, text := range map[string]string{
		"0.2.0": `{"troubles": ["the disk is full"], "quorum": {"waits": true}, "device": {"trouble": "refused", "checks": 2,
			"echoed": "2026-01-02T00:00:00Z", "told": "2026-01-03T00:00:00Z"}}`,
		"0.5.0": `{"warnings": ["the disk is full"], "troubles": ["the disk is full"],
			"quorum": {"waiting_for_all": true, "waits": true},
			"device": {"error": "refused", "heuristics": 2, "last_echo": "2026-01-02T00:00:00Z", "last_vote": "2026-01-03T00:00:00Z",
			"trouble": "refused", "checks": 2, "echoed": "2026-01-02T00:00:00Z", "told": "2026-01-03T00:00:00Z"}}`,
		"0.6.0": `{"warnings": ["the disk is full"], "quorum": {"waiting_for_all": true},
			"device": {"error": "refused", "heuristics": 2, "last_echo": "2026-01-02T00:00:00Z", "last_vote": "2026-01-03T00:00:00Z"}}`,
	} {
		if got, err := parseSavedState([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("state of %s = %+v with the device %+v, %v; want %+v with %+v", release, got, got.Device, err, want, want.Device)
		}
	}
}
