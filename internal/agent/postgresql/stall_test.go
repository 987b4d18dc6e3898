package postgresql

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

func TestStall_IsReportedOnlyWithoutProgress(t *testing.T) {
	at := func(position wal.LSN) []Sender {
		return []Sender{{Counts: true, Flushed: position}, {Name: "pg_basebackup", Flushed: 1000}}
	}
	var stall Stall
	for _, step := range []struct {
		second     int64
		flushed    wal.LSN
		senders    []Sender
		wantSecond int64
	}{
		{10, 100, at(100), 0},
		{20, 100, at(100), 0}, // idle
		{22, 200, at(190), 0},
		{26, 300, at(290), 0}, // always a little behind
		{28, 310, at(290), 0},
		{30, 320, at(290), 26},
		{40, 320, nil, 26},
		{42, 320, at(0), 26}, // connected, but has not reported yet
		{5, 320, at(290), 0}, // the clock was set back
		{9, 320, at(290), 5},
		{11, 330, at(330), 0},
	} {
		now := time.Unix(step.second, 0)
		stall = stall.Next(step.flushed, step.senders, now)
		if got := stall.ReportedSinceMS(now); got != 1000*step.wantSecond {
			t.Errorf("at %d s: ReportedSinceMS() = %d, want %d", step.second, got, 1000*step.wantSecond)
		}
	}
}
