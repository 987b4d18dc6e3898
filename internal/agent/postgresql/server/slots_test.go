package server

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
)

// copySlots does one round on the standby.
func (p serverPair) copySlots(origins postgresql.SlotOrigins) (postgresql.SlotPlan, error) {
	p.t.Helper()
	local, err := p.b.Slots.Read(p.ctx, Peer{})
	primary, primaryErr := p.b.Slots.Read(p.ctx, socketOf(p.a))
	check(p.t, err, primaryErr)
	c := postgresql.SlotComparison{Local: local.Slots, Primary: primary.Slots, Origins: origins, Oldest: local.Oldest,
		Replayed: local.Replayed, HasRoom: true, UnusedLimit: 1024}
	c.Timeline.ID = primary.Timeline
	plan := c.Plan()
	return plan, p.b.Slots.ApplyPlan(p.ctx, plan)
}

func TestApplySlotPlan_CopiesPhysicalSlots(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "")
		p.sql(a, `select pg_create_physical_replication_slot('backup', true), pg_create_physical_replication_slot('later');
			create table public.t (); select pg_replication_slot_advance('backup', pg_current_wal_flush_lsn())`)
		const list = "select string_agg(concat(slot_name, ' ', restart_lsn), ', ' order by slot_name) from pg_replication_slots where slot_name !~ '^gpcs'"
		var plan postgresql.SlotPlan
		round := func() (err error) { plan, err = p.copySlots(plan.Origins); return err }
		check(t, Poll(p.ctx, func() (bool, error) { err := round(); return p.sql(p.b, list) == p.sql(a, list), err }))
		if check(t, round()); len(plan.Ready) != 2 {
			t.Errorf("the ready slots are %v, want both", plan.Ready)
		}

		p.sql(a, "select pg_drop_replication_slot('later')")
		if check(t, round()); p.sql(p.b, list) != p.sql(a, list) {
			t.Errorf("the standby has %q, want %q", p.sql(p.b, list), p.sql(a, list))
		}

		err := p.b.Slots.ApplyPlan(p.ctx, postgresql.SlotPlan{Drop: []string{"missing"}, Create: []postgresql.Slot{{Name: "next"}}})
		if err == nil || !strings.Contains(err.Error(), "slot missing: ") || len(p.b.Slots.ConsumerNames()) != 2 {
			t.Errorf("after a step with the error %v, the standby has %v, want the later step done", err, p.b.Slots.ConsumerNames())
		}

		check(t, p.b.Lifecycle.Promote(p.ctx), p.b.Slots.ApplyPlan(p.ctx, postgresql.SlotPlan{Drop: []string{"backup"}}))
		if len(p.b.Slots.ConsumerNames()) != 2 {
			t.Errorf("a late round has left the primary with %v", p.b.Slots.ConsumerNames())
		}
	})
}

func TestSynchronizeSlots(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "wal_level = logical\n")
		check(t, a.Settings.SynchronizeSlots(true), p.b.Settings.SynchronizeSlots(true))
		if version, _ := strconv.Atoi(versionIn(a.DataDir)); version < 17 {
			if state, err := a.SQL.ReadPrimary(p.ctx); err != nil || state.ConfigError != "" {
				t.Errorf("an older server has the errors %v and %q", err, state.ConfigError)
			}
			return
		}
		check(t, a.Settings.WaitFor([]string{"b", "absent"}))
		p.await(a, "select current_setting('synchronized_standby_slots') = 'gpcs_b'")
		p.sql(a, "select pg_create_logical_replication_slot('feed', 'test_decoding', failover => true)")
		check(t, Poll(p.ctx, func() (bool, error) {
			check(t, a.Slots.LogSnapshot(p.ctx))
			p.sql(a, "select pg_replication_slot_advance('feed', pg_current_wal_flush_lsn())")
			plan, err := p.copySlots(nil)
			return len(plan.Ready) == 1, err
		}))

		p.sql(a, "set synchronous_commit = on; create table public.t (n int); insert into public.t values (7)")
		check(t, p.b.Upstream.Detach(), a.Lifecycle.Stop(p.ctx, 0), p.b.Lifecycle.Promote(p.ctx))
		if changes := p.sql(p.b, "select data from pg_logical_slot_get_changes('feed', null, null)"); !strings.Contains(changes, "n[integer]:7") {
			t.Errorf("the new primary decodes %q, want the last row", changes)
		}

		check(t, p.b.Settings.SynchronizeSlots(false))
		p.await(p.b, "select current_setting('hot_standby_feedback') = 'off'")
		if _, err := os.Stat(p.b.Settings.slotSettingsFile()); err == nil {
			t.Error("the settings have remained")
		}
	})
}
