package postgresql

import (
	"testing"

	"gpcs/internal/agent/postgresql/wal"
)

func TestPlanRejoin(t *testing.T) {
	first := wal.Timeline{ID: 1}
	primary := Upstream{History: wal.History{first, parent, current}, Oldest: 60, End: 500}
	forced := standbyAt(parent, 150)
	forced.Overrides = 1
	for _, tt := range []struct {
		name     string
		data     Data
		want     RejoinMethod
		isAtOnce bool
	}{
		{"on the timeline", standbyAt(current, 200), Follow, true},
		{"at the fork", standbyAt(parent, 100), Follow, true},
		{"after the fork", standbyAt(parent, 101), Rewind, false},
		{"before the oldest WAL", standbyAt(parent, 55), Copy, true},
		{"forked before the oldest WAL", standbyAt(first, 80), Copy, false},
		{"ahead of the primary", standbyAt(current, 501), Copy, true},
		{"on a timeline with only the same ID", standbyAt(wal.Timeline{ID: 3, Begin: 90}, 200), Copy, false},
		{"on the other side of a forced promotion", forced, Copy, false},
		{"empty", Data{Kind: Empty}, Copy, false},
		{"never used", Data{Kind: Unused, System: "7", Timeline: parent, End: 70}, Copy, false},
		{"interrupted", Data{Kind: Incomplete}, Copy, false},
	} {
		r := failover().Record
		if got := r.PlanRejoin(tt.data, primary); got.Method != tt.want || got.Method == Rewind && got.Fork != current.Begin {
			t.Errorf("%s: plan %+v, want method %d", tt.name, got, tt.want)
		}
		if r.CanFollowAtOnce(tt.data) != tt.isAtOnce {
			t.Errorf("%s: CanFollowAtOnce = %t", tt.name, !tt.isAtOnce)
		}
	}
}

func TestPlanRejoin_AfterTwoPromotionsInOneFile(t *testing.T) {
	first := wal.Timeline{ID: 1}
	primary := Upstream{History: wal.History{first, parent, current}, End: 500, Partial: []wal.Timeline{parent}}
	for data, want := range map[Data]RejoinMethod{
		standbyAt(first, 40): Copy, standbyAt(first, 60): Rewind, standbyAt(parent, 60): Follow,
	} {
		if got := failover().Record.PlanRejoin(data, primary); got.Method != want {
			t.Errorf("%+v: plan %+v, want method %d", data, got, want)
		}
	}
}

func TestIsForeign(t *testing.T) {
	for data, want := range map[Data]bool{
		{Kind: OfPrimary, System: "8"}: true, {Kind: Incomplete, System: "8"}: true,
		{Kind: OfPrimary, System: "7"}: false, {Kind: Unused, System: "8"}: false, {Kind: Empty}: false,
	} {
		if failover().Record.IsForeign(data) != want {
			t.Errorf("IsForeign(%+v) = %t", data, !want)
		}
	}
}
