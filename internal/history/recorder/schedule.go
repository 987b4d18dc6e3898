package recorder

import (
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

const (
	// joinSyncDelay gives a new member time to start its resources before histories are compared.
	joinSyncDelay = 3 * time.Second
	// repairDelay is how long the view must be stable before all members compare their recent records.
	repairDelay = 30 * time.Second
	// dropCheckInterval is the maximum interval between checks for dropped records. It must be less than repairDelay,
	// which is also how far a repair round looks back.
	dropCheckInterval = repairDelay / 3

	// Each comparison makes the DC read a day of records. In a large cluster, it therefore compares with only waveSize
	// members per waveInterval.
	waveSize     = 4
	waveInterval = time.Second
)

// syncTask is a request for the records that a peer has and this node lacks.
type syncTask struct {
	peer uint32
	// since is the start of the period to compare. The zero time selects the whole history.
	since time.Time
	// delay is the time to wait before the request is sent.
	delay time.Duration
}

// syncSchedule decides when, and with which peers, this node compares its history. Members compare only with the DC,
// which forwards anything new. Soon after a member or the DC joins, the two compare their whole history.
//
// Messages are lost when membership changes, and a full disk drops records. Therefore, each of these events is
// followed by a repair round, in which all members compare the records of the affected period.
type syncSchedule struct {
	self uint32
	view *membership.View

	// joined holds the nodes that have joined since the last comparison, which is due at joinSyncAt.
	joined     map[uint32]bool
	joinSyncAt time.Time
	// repairAt is the time of the next repair round, or zero. The round covers the period from repairSince.
	repairAt, repairSince time.Time
}

// viewInstalled records a membership change.
func (s *syncSchedule) viewInstalled(v *membership.View, now time.Time) {
	s.view = v
	for _, id := range v.IDs() {
		if v.Since[id] != v.Ballot.Counter {
			continue
		}
		if len(s.joined) == 0 {
			s.joined, s.joinSyncAt = map[uint32]bool{}, now.Add(joinSyncDelay)
		}
		s.joined[id] = true
	}
	s.recordsDropped(now)
	s.repairAt = now.Add(repairDelay)
}

// recordsDropped records that this node may lack recent records.
func (s *syncSchedule) recordsDropped(now time.Time) {
	if s.repairAt.IsZero() {
		s.repairAt, s.repairSince = now.Add(repairDelay), now.Add(-repairDelay)
	}
}

// nextCheck returns when to look for dropped records and to call takeDue.
func (s *syncSchedule) nextCheck(now time.Time) time.Time {
	next := now.Add(dropCheckInterval)
	if s.view == nil {
		return next
	}
	if len(s.joined) > 0 && s.joinSyncAt.Before(next) {
		next = s.joinSyncAt
	}
	if !s.repairAt.IsZero() && s.repairAt.Before(next) {
		next = s.repairAt
	}
	return next
}

// takeDue returns the tasks that are due and removes them from the schedule.
func (s *syncSchedule) takeDue(now time.Time) (tasks []syncTask) {
	if s.view == nil {
		return nil
	}
	peers := []uint32{s.view.DC}
	if s.view.DC == s.self {
		peers = slices.DeleteFunc(s.view.IDs(), func(id uint32) bool { return id == s.self })
	}
	switch {
	case len(s.joined) > 0 && !now.Before(s.joinSyncAt):
		for _, id := range peers {
			if s.joined[id] || s.joined[s.self] {
				tasks = append(tasks, s.task(id, time.Time{}, s.isJoining))
			}
		}
		s.joined = nil
	case !s.repairAt.IsZero() && !now.Before(s.repairAt):
		for _, id := range peers {
			tasks = append(tasks, s.task(id, s.repairSince, func(uint32) bool { return true }))
		}
		s.repairAt = time.Time{}
	}
	return tasks
}

// isJoining reports whether a member is due for a full history comparison with the DC, because either has just joined.
func (s *syncSchedule) isJoining(id uint32) bool { return s.joined[id] || s.joined[s.view.DC] }

// task returns the task for a peer. Its delay depends on how many members with lower ids take part in the same round.
func (s *syncSchedule) task(peer uint32, since time.Time, takesPart func(id uint32) bool) syncTask {
	member, before := peer, 0
	if peer == s.view.DC {
		member = s.self
	}
	for _, m := range s.view.Members {
		if m.ID < member && m.ID != s.view.DC && takesPart(m.ID) {
			before++
		}
	}
	return syncTask{peer, since, time.Duration(before/waveSize) * waveInterval}
}
