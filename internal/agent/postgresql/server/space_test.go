package server

import (
	"strconv"
	"syscall"
	"testing"
)

func TestDropSlot_EndsConnectionOfSilentStandby(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		p := newServerPair(t, s, "")
		state, err := p.a.SQL.ReadPrimary(p.ctx)
		if slots := state.StandbySlots; err != nil || len(slots) != 1 || !slots[0].IsActive || slots[0].Restart == 0 || state.MaxWALSize == 0 {
			t.Fatalf("got %+v, %v, want one active slot", state, err)
		}
		text, err := p.b.Sessions.query(p.ctx, "select pid from pg_stat_wal_receiver")
		receiver, parseErr := strconv.Atoi(text)
		check(t, err, parseErr)
		check(t, syscall.Kill(receiver, syscall.SIGSTOP))
		t.Cleanup(func() { _ = syscall.Kill(receiver, syscall.SIGCONT) }) // it has exited, unless the test has failed
		_, err = p.a.Sessions.query(p.ctx, "set synchronous_commit = local; select pg_logical_emit_message(true, '', repeat('x', 8000000))")
		check(t, err)
		p.await(p.a, "select wait_event = 'WalSenderMain' and sent_lsn < pg_current_wal_flush_lsn()"+
			" from pg_stat_activity join pg_stat_replication using (pid)")
		check(t, p.a.Slots.DropStandbySlot(p.ctx, state.StandbySlots[0]), syscall.Kill(receiver, syscall.SIGCONT))
		p.await(p.a, "select not exists (select from pg_replication_slots)")
		_, err = p.b.Peers.Register(p.ctx, socketOf(p.a), "b")
		check(t, err)
		p.await(p.a, "select exists (select from pg_replication_slots where active)")
	})
}
