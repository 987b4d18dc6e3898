package server

import "testing"

func TestDropSlot_EndsConnectionOfStandby(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		p := newServerPair(t, s, "")
		state, err := p.a.ReadPrimary(p.ctx)
		if slots := state.StandbySlots; err != nil || len(slots) != 1 || !slots[0].IsActive || slots[0].Restart == 0 || state.MaxWALSize == 0 {
			t.Fatalf("got %+v, %v, want one active slot", state, err)
		}
		check(t, Poll(p.ctx, func() (bool, error) { return p.a.DropSlot(p.ctx, state.StandbySlots[0]) == nil, nil })) // it can reconnect first
		p.await(p.a, "select not exists (select from pg_replication_slots)")
		_, err = p.b.Register(p.ctx, socketOf(p.a), "b")
		check(t, err)
		p.await(p.a, "select exists (select from pg_replication_slots where active)")
	})
}
