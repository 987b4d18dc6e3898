package postgresql

import (
	"testing"

	"gpcs/internal/agent/postgresql/wal"
)

func TestRecord_Confirmable(t *testing.T) {
	const at = 8<<20 + 800
	senders := []Sender{{Name: StandbyName("b"), Flushed: at}, {Name: StandbyName("c"), Flushed: at - 8}}
	for _, tt := range []struct {
		name     string
		record   Record
		inserted wal.LSN
		maxLoss  Size
		want     wal.LSN // 0 if nothing is to be recorded
	}{
		{"a member has it", Record{Standbys: []string{"b", "c"}}, at, 0, at},
		{"only another standby has it", Record{Standbys: []string{"c"}}, at, 0, 0},
		{"the primary runs alone", Record{}, at, 0, at},
		{"it has not flushed", Record{}, at + 8, 0, 0},
		{"asynchronous", Record{Asynchronous: true}, at, 0, 0},
		{"with max_loss", Record{Asynchronous: true}, at, 1, at - 1<<20},
		{"max_loss exceeds the WAL", Record{Asynchronous: true}, at, 9, 0},
	} {
		got, isStored := tt.record.Confirmable(tt.inserted, at, senders, tt.maxLoss)
		if !isStored {
			got = 0
		}
		if got != tt.want {
			t.Errorf("%s: position %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestRecord_CheckRewind(t *testing.T) {
	for _, tt := range []struct {
		earlier   Record
		isRefused bool
	}{
		{Record{ID: "x", System: "7", Timeline: parent, Confirmed: 100}, false},
		{Record{ID: "x", System: "7", Timeline: parent, Confirmed: 108}, true},
		{Record{ID: "x", System: "7", Timeline: parent, Final: 100}, true},
		{Record{ID: "deleted", System: "7", Timeline: parent, Final: 100}, false},
	} {
		if err := failover().Record.CheckRewind(standbyAt(parent, 150), 100, []Record{tt.earlier}); (err != nil) != tt.isRefused {
			t.Errorf("after %s: error %v, want one: %t", tt.earlier, err, tt.isRefused)
		}
	}
}

func TestRecord_CheckFork(t *testing.T) {
	r := failover().Record
	if err := r.CheckFork(wal.History{parent, current}); err != nil {
		t.Error(err)
	}
	for _, history := range []wal.History{{parent, {ID: 3, Begin: 92}}, {{ID: 1}, current}, {parent}} {
		if r.CheckFork(history) == nil {
			t.Errorf("the history %v is accepted for %s", history, r)
		}
	}
}
