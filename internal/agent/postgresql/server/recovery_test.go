package server

import (
	"fmt"
	"testing"
	"time"
)

func TestBeginRecovery_KeepsLogicalSlot(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		p := serverPair{t: t, ctx: t.Context()}
		becomeOwner(t, s)
		appendLine(t, s.configFile(), "wal_level = logical")
		check(t, s.Lifecycle.Start(p.ctx, time.Minute))
		p.sql(s, "create table public.t as select 1")
		p.sql(s, "select pg_create_logical_replication_slot('warehouse', 'pgoutput')")
		check(t, s.Lifecycle.Stop(p.ctx, time.Minute), s.Data.MarkStandby(), s.Recovery.Begin(p.ctx, 0))
		if s.Data.IsRestored() {
			t.Error("IsRestored() = true during the recovery of the server's own WAL")
		}
		isDone, err := s.Recovery.Finish(p.ctx, time.Minute, time.Minute)
		check(t, err, s.Lifecycle.Start(p.ctx, time.Minute))
		got := fmt.Sprint(isDone, " ", p.timelineOf(s), " ", s.Slots.ConsumerNames(), " ", p.sql(s, "select count(*) from public.t"))
		if want := "true 2 [warehouse] 1"; got != want {
			t.Errorf("the result, the timeline, the slots and the rows are %q, want %q", got, want)
		}
	})
}
