package gossip

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func newLoneRoster() *Roster {
	return New(Options{Self: 1, Nodes: []uint32{1}, Network: silentNetwork{}, Log: slog.New(slog.DiscardHandler), Changed: func() {}})
}

func TestRun_PublishesReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newLoneRoster()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		want := []uint32{2}
		time.AfterFunc(time.Second, func() { r.SetUnreachable(want) })
		if err := r.Run(ctx); err != nil {
			t.Fatal(err)
		}
		if reports, _ := r.Unreachable(); !slices.Equal(reports[1], want) {
			t.Errorf("the published report of node 1 is %v, want %v", reports[1], want)
		}
	})
}

// A node can wait for a whole tolerance after it has announced its departure, and its peers disappear meanwhile.
func TestRun_SurvivesReportLongAfterLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newLoneRoster()
		const lifetime = 2 * time.Minute
		ctx, cancel := context.WithTimeout(t.Context(), lifetime)
		defer cancel()
		time.AfterFunc(time.Second, func() { r.Leave(100 * time.Millisecond) })
		time.AfterFunc(time.Minute, func() { r.SetUnreachable([]uint32{2}) })
		begin := time.Now()
		if err := r.Run(ctx); err != nil || time.Since(begin) != lifetime {
			t.Errorf("Run() = %v after %v of simulated time, want nil after %v", err, time.Since(begin), lifetime)
		}
	})
}

func TestAddressOf_RoundTrip(t *testing.T) {
	for _, id := range []uint32{1, 7, 65536, 4294967295} {
		got, err := idOf(addressOf(id).String())
		if err != nil || got != id {
			t.Errorf("node %d: idOf(%s) = %d, %v, want the same id", id, addressOf(id), got, err)
		}
	}
	for _, bad := range []string{"", "192.168.1.10:5405", "node1:5405"} {
		if id, err := idOf(bad); err == nil {
			t.Errorf("idOf(%q) = %d, want an error", bad, id)
		}
	}
}
