package postgresql

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// This file decides how the replication slots of consumers follow the primary. A consumer is any reader of the WAL
// other than the agent's standbys, such as a backup server or a logical subscriber.

// Slot is a permanent replication slot of a consumer.
type Slot struct {
	Name      string
	IsLogical bool
	// HasFailover is true if PostgreSQL can synchronize the logical slot. On a standby, IsSynced is true if it does.
	HasFailover, IsSynced bool
	IsActive, IsInvalid   bool
	// HoldsRows is true if the slot keeps vacuum from removing rows.
	HoldsRows bool
	// Restart is the oldest position that the slot keeps, or 0 if it keeps no WAL.
	Restart wal.LSN
	// Confirmed is the position up to which the consumer of a logical slot has all changes.
	Confirmed wal.LSN
	// Sent is the position up to which its consumer has been sent the WAL, or 0 if none is streaming.
	Sent wal.LSN
}

func (s Slot) keepsWAL() bool { return s.Restart != 0 && !s.IsInvalid }

// isAbandoned reports whether the slot is unused, and either keeps at least limit of the WAL before end, or has lost
// its WAL.
func (s Slot) isAbandoned(end wal.LSN, limit Size) bool {
	keepsTooMuch := s.Restart != 0 && s.Restart+wal.LSN(limit.Bytes()) <= end
	return !s.IsActive && (s.IsInvalid || keepsTooMuch)
}

// tableCopySlot matches the slots that a subscription uses briefly to copy a table.
var tableCopySlot = regexp.MustCompile(`^pg_\d+_sync_\d+_\d+$`)

// Names is a list of slot names, separated by spaces. It is text, so that a Status stays comparable.
type Names string

// NamesOf returns the sorted list of some names.
func NamesOf(names []string) Names {
	return Names(strings.Join(slices.Sorted(slices.Values(names)), " "))
}

// List returns the names.
func (n Names) List() []string { return strings.Fields(string(n)) }

// Has reports whether the list has a name.
func (n Names) Has(name string) bool { return slices.Contains(n.List(), name) }

// With returns the names that are in either list.
func (n Names) With(other Names) Names {
	return NamesOf(append(n.Without(other).List(), other.List()...))
}

// Without returns the names that are not in other.
func (n Names) Without(other Names) Names { return NamesOf(slices.DeleteFunc(n.List(), other.Has)) }

// SlotStatus is the part of a Status that concerns the slots of consumers.
type SlotStatus struct {
	// Following has the primary's slots that the standbys copy. On a standby, it has the copies from which a consumer
	// could continue.
	Following Names
	// Bound has the primary's logical slots that PostgreSQL cannot copy.
	Bound Names
	// Stalled has the primary's physical slots whose consumers have not continued since its promotion.
	Stalled Names
	// Lost has the slots that the last primary had, and that this one lacks. They are reported for LostSlotTime.
	Lost Names
	// Unused has the slots that keep WAL or rows for no consumer.
	Unused Names
	// Invalid has the primary's slots that have lost WAL or rows that their consumers need.
	Invalid Names
	// IsIncomplete is true if the standby lacked some of the last primary's Following.
	IsIncomplete bool
	// IsCatchingUp is true during the first SlotCopyTime of that. Planned changes of the primary wait until it is
	// false.
	IsCatchingUp bool
	// Error says why the standby cannot update its copies.
	Error string
}

// LostOn returns the slots of a primary that the promotion of a standby would lose.
func (s SlotStatus) LostOn(standby SlotStatus) Names {
	return s.Following.Without(standby.Following).With(s.Bound)
}

func (s *SlotStatus) fields() []field {
	return []field{
		{"slots", (*string)(&s.Following)},
		{"bound-slots", (*string)(&s.Bound)},
		{"stalled-slots", (*string)(&s.Stalled)},
		{"unused-slots", (*string)(&s.Unused)},
		{"lacks-slots", &s.IsIncomplete},
		{"copies-slots", &s.IsCatchingUp},
		{"slot-error", &s.Error},
		{"lost-slots", (*string)(&s.Lost)},
		{"invalid-slots", (*string)(&s.Invalid)},
	}
}

// SlotCopyTime is how long a standby may take to get a usable copy of a slot.
const SlotCopyTime = time.Minute

// LostSlotTime is how long a primary reports a slot that its promotion has lost, unless that is created again.
const LostSlotTime = 24 * time.Hour

// ConsumerTime is how long a consumer may take to continue on a new primary.
const ConsumerTime = 30 * time.Second

// AwaitedConsumers returns those of the named physical slots whose consumers have yet to stream the timeline that
// begins at fork. The primary cannot see the position of a consumer that has WAL beyond the fork. It only sees that it
// does not continue.
func AwaitedConsumers(awaited Names, slots []Slot, fork wal.LSN) Names {
	var names []string
	for _, s := range slots {
		isUsablePhysical := !s.IsLogical && s.keepsWAL()
		if awaited.Has(s.Name) && isUsablePhysical && s.Sent <= fork {
			names = append(names, s.Name)
		}
	}
	return NamesOf(names)
}

// DescribeSlots returns the status of a primary's slots, without Stalled. limit is the WAL that an unused slot may
// keep.
func DescribeSlots(slots []Slot, end wal.LSN, limit Size) SlotStatus {
	var following, bound, unused, invalid []string
	for _, s := range slots {
		if s.IsInvalid {
			invalid = append(invalid, s.Name)
		} else if s.isAbandoned(end, limit) {
			unused = append(unused, s.Name)
		}
		switch {
		case s.IsInvalid || tableCopySlot.MatchString(s.Name):
		case s.IsLogical && !s.HasFailover:
			bound = append(bound, s.Name)
		default:
			following = append(following, s.Name)
		}
	}
	return SlotStatus{
		Following: NamesOf(following),
		Bound:     NamesOf(bound),
		Unused:    NamesOf(unused),
		Invalid:   NamesOf(invalid),
	}
}

// HasFailoverSlot reports whether a server needs the settings with which PostgreSQL synchronizes logical slots.
func HasFailoverSlot(slots []Slot) bool {
	return slices.ContainsFunc(slots, func(s Slot) bool { return s.HasFailover })
}

// NeedsSnapshot reports whether a standby waits for the consumer of a failover slot to advance. A new copy becomes
// valid only once the consumer has passed a later list of the running transactions, which PostgreSQL writes at most
// every 15 s.
func (c Cluster) NeedsSnapshot(slots []Slot) bool {
	return slices.ContainsFunc(slots, func(s Slot) bool {
		return s.HasFailover && s.IsActive && slices.ContainsFunc(c.Nodes, func(n Node) bool {
			return n.Status.State == Streaming && n.Status.Slots.IsIncomplete && !n.Status.Slots.Following.Has(s.Name)
		})
	})
}

// SlotsAtRisk returns the primary's slots that a standby cannot continue yet.
func (c Cluster) SlotsAtRisk(node string) Names {
	return c.Node(c.Record.Primary).Status.Slots.Following.Without(c.Node(node).Status.Slots.Following)
}
