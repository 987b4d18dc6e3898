package actions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file makes the slots of consumers follow the primary. A standby compares its slots with the primary's in rounds,
// which run in the background like those of the archive.

var slotProcess = background{"run-slot-round", "slots"}

// slotOriginsFile holds the postgresql.SlotOrigins. It outlives a reboot.
const slotOriginsFile = "slots.json"

// slotInterval is the time between two rounds while the standby has all slots.
const slotInterval = 10 * time.Second

// frozenTime is how long PostgreSQL may leave a copy behind. It pauses for up to 30 s.
const frozenTime = 2 * time.Minute

// slotRound is the current or last round. A round that cannot query the primary keeps the result of the previous one.
type slotRound struct {
	Record      postgresql.Record
	IsReporting bool
	Followers   []string // the nodes that would follow this one after its promotion
	Began       time.Time

	Status postgresql.SlotStatus
	// Synchronizes is nil until a round has compared the slots.
	Synchronizes *bool
	// IsFull is true if the standby has no slot left for one of Followers.
	IsFull bool
	// Frozen measures for how long PostgreSQL has not advanced the first copy that is behind.
	Frozen observation
	// Failing measures for how long no round has been able to compare the slots.
	Failing observation
}

// lastSlotRound returns the zero round unless the last one concerned the current primary.
func (i *instance) lastSlotRound(v *view) (r slotRound) {
	i.runDir.load(slotProcess.file, &r)
	if r.Record.Timeline != v.Record.Timeline {
		return slotRound{}
	}
	return r
}

// next returns the input of the round after r.
func (r slotRound) next(v *view) slotRound {
	r.Record = v.Record
	r.IsReporting = v.me.IsReporting
	r.Began = time.Now()
	r.Followers = nil
	for _, n := range v.Nodes {
		wouldFollow := n.Started || v.Record.Names(n.Name)
		if n.Name != v.me.Name && !r.IsReporting && wouldFollow {
			r.Followers = append(r.Followers, n.Name)
		}
	}
	return r
}

// afterFailedComparison returns the result of a round that could not read the slots. The copies then do not advance, so
// a lasting failure is reported.
func (r slotRound) afterFailedComparison(err error) slotRound {
	if r.Failing.observe("failing") > frozenTime {
		r.Status.Error = fmt.Sprintf("the standby cannot compare its slots with the primary's: %.300s", err)
	}
	return r
}

// updateSlotsNow does a round before a planned demotion, which may closely follow the creation or removal of a slot.
func (i *instance) updateSlotsNow(ctx context.Context, v *view) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	r := i.lastSlotRound(v).next(v)
	if !v.HasRunningPrimary() || v.me.Status.State != postgresql.Streaming || i.kill(ctx, slotProcess) != nil {
		return
	}
	if c, err := i.compareSlots(ctx, r.Record); err == nil && len(c.Local)+len(c.Primary) > 0 {
		s := postgresql.DescribeSlots(c.Primary, 0, 0)
		err := errors.Join(i.updateSlots(ctx, r, c), i.updateSession(func(session *session) {
			session.PrimarySlots = s.Following.With(s.Bound)
		}))
		if err != nil {
			i.logf("%v", err)
		}
	}
}

// tendPrimarySlots returns the status of the primary's slots.
func (i *instance) tendPrimarySlots(ctx context.Context, v *view,
	state server.PrimaryState) (postgresql.SlotStatus, error) {
	status := postgresql.DescribeSlots(state.Slots, state.Flushed, i.params.UsualWALKeep())
	err := i.updateSession(func(s *session) {
		s.AwaitedSlots = postgresql.AwaitedConsumers(s.AwaitedSlots, state.Slots, v.Record.Timeline.Begin)
		s.PrimarySlots = s.PrimarySlots.Without(postgresql.NamesOf(i.server.Slots.ConsumerNames()))
		if isDue(s.PromotedAt, postgresql.LostSlotTime) {
			s.PrimarySlots = ""
		}
	})
	if err != nil {
		return status, err
	}
	status.Lost = i.session.PrimarySlots
	if isDue(i.session.PromotedAt, postgresql.ConsumerTime) {
		status.Stalled = i.session.AwaitedSlots
	}
	if v.NeedsSnapshot(state.Slots) {
		_ = i.server.Slots.LogSnapshot(ctx) // it only shortens the wait
	}
	return status, i.server.Settings.SynchronizeSlots(postgresql.HasFailoverSlot(state.Slots))
}

// tendStandbySlots applies the result of the last round, starts the next one if it is due, and returns the status of
// the copies. isStreaming is false if no round may start.
func (i *instance) tendStandbySlots(v *view, isStreaming bool) postgresql.SlotStatus {
	primary := v.Node(v.Record.Primary).Status.Slots
	wanted, r := primary.Following, i.lastSlotRound(v)
	local := postgresql.NamesOf(i.server.Slots.ConsumerNames())
	r.Status.Following = r.Status.Following.Without(r.Status.Following.Without(local)) // a copy or rewind removes them
	hasWork := wanted != "" || local != ""
	if !hasWork {
		r = slotRound{Synchronizes: new(false)}
	}
	var missing postgresql.Names
	if !v.me.IsReporting {
		missing = wanted.Without(r.Status.Following)
	}
	r.Status.IsIncomplete = missing != ""
	if !isStreaming || v.me.IsUnmanaged {
		// After an error, a switchover only waits less.
		_ = i.updateSession(func(s *session) { s.MissingSlots = observation{} })
		return r.Status
	}
	_ = i.updateSession(func(s *session) { // the same applies
		r.Status.IsCatchingUp = s.MissingSlots.observe(string(missing)) < postgresql.SlotCopyTime && missing != ""
		s.PrimarySlots = wanted.With(primary.Bound)
	})
	// Only an action may change the settings, because a round could undo a seal.
	if r.Synchronizes != nil {
		if err := i.server.Settings.SynchronizeSlots(*r.Synchronizes); err != nil {
			r.Status.Error = err.Error()
		}
	}
	isUrgent := r.Status.IsIncomplete || r.Status.Following.Without(wanted) != ""
	isRoundDue := isUrgent || isDue(r.Began, slotInterval)
	if hasWork && isRoundDue && !i.isActive(slotProcess) {
		if err := i.host.spawn(i, slotProcess, r.next(v)); err != nil {
			i.logf("%v", err)
		}
	}
	return r.Status
}

// runSlotRound is the main function of a round's process.
func (i *instance) runSlotRound(ctx context.Context) error {
	var r slotRound
	i.runDir.load(slotProcess.file, &r)
	if i.session == nil || !r.Record.HasPrimary() {
		return fmt.Errorf("the action %s is only for the agent's own use", slotProcess.action)
	}
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	c, err := i.compareSlots(ctx, r.Record)
	if err != nil {
		return i.runDir.store(slotProcess.file, r.afterFailedComparison(err))
	}
	return i.updateSlots(ctx, r, c)
}

// updateSlots changes the standby's slots, and stores the result of the round.
func (i *instance) updateSlots(ctx context.Context, r slotRound, c postgresql.SlotComparison) (err error) {
	r.Failing = observation{}
	reserveErr := i.server.Slots.Reserve(ctx, r.Followers)
	r.IsFull = reserveErr != nil && len(c.Local)+len(r.Followers) > c.Capacity
	plan := c.Plan()
	if !maps.Equal(plan.Origins, c.Origins) {
		err = i.storeFile(slotOriginsFile, plan.Origins)
	}
	if err == nil {
		err = i.server.Slots.ApplyPlan(ctx, plan)
	}
	if primary, peerErr := i.peer(r.Record, r.Record.Primary); peerErr == nil && len(plan.AdvanceOriginals) > 0 {
		// It fails if the consumer has just returned.
		_ = i.server.Slots.AdvanceOriginals(ctx, primary, plan.AdvanceOriginals)
	}
	var frozen string
	if len(plan.Behind) > 0 {
		frozen = fmt.Sprint(plan.Behind[0].Name, " beyond ", plan.Behind[0].Confirmed)
	}
	if r.Frozen.observe(frozen) > frozenTime && err == nil {
		err = fmt.Errorf("PostgreSQL does not advance the slot %s. Its log says why", frozen)
	}
	if len(plan.Drop)+len(plan.Create) > 0 {
		if local, readErr := i.server.Slots.Read(ctx, server.Peer{}); readErr == nil {
			c.Local, c.Origins = local.Slots, plan.Origins
			plan = c.Plan()
		}
	}
	r.Status = postgresql.SlotStatus{Following: postgresql.NamesOf(plan.Ready), Unused: postgresql.NamesOf(plan.Unused)}
	r.Synchronizes = new(c.NeedsSynchronization(r.IsReporting))
	if err != nil {
		r.Status.Error = fmt.Sprintf("%.300s", err)
	}
	return i.runDir.store(slotProcess.file, r)
}

// compareSlots reads the local slots before the primary's, so that a slot that both have just got does not look like a
// leftover.
func (i *instance) compareSlots(ctx context.Context, r postgresql.Record) (c postgresql.SlotComparison, err error) {
	local, err := i.server.Slots.Read(ctx, server.Peer{})
	if err != nil {
		return c, err
	}
	peer, err := i.peer(r, r.Primary)
	if err != nil {
		return c, err
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	primary, err := i.server.Slots.Read(ctx, peer)
	if err != nil {
		return c, err
	}
	if primary.Timeline != r.Timeline.ID {
		return c, fmt.Errorf("%s is no longer the primary", r.Primary)
	}
	c = postgresql.SlotComparison{
		Local:       local.Slots,
		Primary:     primary.Slots,
		Timeline:    r.Timeline,
		Oldest:      local.Oldest,
		Replayed:    local.Replayed,
		Capacity:    local.Capacity,
		HasRoom:     i.server.Volumes.HasRoomForBacklog(i.params),
		UnusedLimit: i.params.UsualWALKeep(),
	}
	_ = loadJSON(i.host, filepath.Join(i.server.Dir, slotOriginsFile), &c.Origins) // a new node has none
	return c, nil
}
