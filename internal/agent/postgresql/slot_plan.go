package postgresql

import (
	"slices"

	"gpcs/internal/agent/postgresql/wal"
)

// SlotOrigins says where the slots of a standby come from. It maps a name to the ID of the timeline whose primary was
// last seen with that slot, or to ownSlot.
type SlotOrigins map[string]uint32

// ownSlot is the origin of a slot that a consumer has used on the standby itself. The agent never changes it.
const ownSlot = 0

// SlotComparison holds the slots of a standby and of its primary.
type SlotComparison struct {
	Local, Primary []Slot
	Origins        SlotOrigins
	Timeline       wal.Timeline // of the primary
	// Oldest and Replayed are the first and the last position of the standby's WAL.
	Oldest, Replayed wal.LSN
	// Capacity is the standby's max_replication_slots.
	Capacity int
	// HasRoom is false if the standby must not keep more WAL than it would without the copies.
	HasRoom bool
	// UnusedLimit is the WAL that an own slot may keep while no consumer uses it.
	UnusedLimit Size
}

// SlotPlan is the next step for a standby. The first three fields are in the order in which they must take effect.
type SlotPlan struct {
	Drop []string
	// Create has physical slots. They reserve WAL unless Restart is 0.
	Create []Slot
	// Advance has physical slots with their new Restart.
	Advance []Slot
	// AdvanceOriginals has logical slots of the primary with their new Confirmed.
	AdvanceOriginals []Slot
	Origins          SlotOrigins
	// Behind has the synchronized slots that PostgreSQL has yet to advance.
	Behind []Slot
	// Ready and Unused describe the slots before the step; see SlotStatus.Following and SlotStatus.Unused.
	Ready, Unused []string
}

// Plan returns the next step. It drops a slot only if the primary has a successor, or has dropped the original.
func (c SlotComparison) Plan() SlotPlan {
	p := SlotPlan{Origins: SlotOrigins{}}
	for _, local := range c.Local {
		original, hasOriginal := findSlot(c.Primary, local.Name)
		hasOriginal = hasOriginal && original.IsLogical == local.IsLogical
		origin, isKnown := c.Origins[local.Name]
		// The server itself holds a slot while it synchronizes or invalidates it.
		hasOwnConsumer := local.IsActive && !local.IsSynced && !local.IsInvalid
		isOwn := hasOwnConsumer || (isKnown && origin == ownSlot)
		isReplaced := original.HasFailover || local.Restart <= c.Timeline.Begin
		if hasOriginal && c.canContinue(local, original) {
			p.Ready = append(p.Ready, local.Name)
		}
		switch {
		case local.IsSynced: // PostgreSQL advances and drops it
			if hasOriginal && !local.IsInvalid && !original.IsInvalid {
				p.compareSynced(local, original)
			}
		case isOwn:
			p.Origins[local.Name] = ownSlot
			if local.isAbandoned(c.Replayed, c.UnusedLimit) {
				p.Unused = append(p.Unused, local.Name)
			}
		case hasOriginal && !local.IsLogical:
			c.updateCopy(&p, local, original)
		case hasOriginal && !original.IsInvalid && isReplaced:
			// It is from this node's time as the primary, and would block the synchronization.
			p.Drop = append(p.Drop, local.Name)
		case origin == c.Timeline.ID: // this primary had the original, and has dropped it
			p.Drop = append(p.Drop, local.Name)
			p.Origins[local.Name] = origin
		default:
			p.Unused = append(p.Unused, local.Name)
		}
	}
	for _, original := range c.Primary {
		if _, isTaken := findSlot(c.Local, original.Name); !isTaken && !original.IsLogical {
			c.createCopy(&p, original)
		}
	}
	return p
}

// compareSynced handles a slot that PostgreSQL synchronizes. A former primary's slot keeps that mark, and can be ahead
// of its successor. So can any copy after a crash of the primary. PostgreSQL then synchronizes no slot until the
// consumer returns. The consumer has confirmed the higher position on the same history, so the original may take it.
func (p *SlotPlan) compareSynced(local, original Slot) {
	if local.Confirmed > original.Confirmed && !original.IsActive {
		p.AdvanceOriginals = append(p.AdvanceOriginals, local)
	} else if local.Confirmed < original.Confirmed {
		p.Behind = append(p.Behind, local)
	}
}

func findSlot(slots []Slot, name string) (Slot, bool) {
	if at := slices.IndexFunc(slots, func(s Slot) bool { return s.Name == name }); at >= 0 {
		return slots[at], true
	}
	return Slot{}, false
}

// canContinue reports whether the consumer of original could continue with local after a promotion of the standby.
func (c SlotComparison) canContinue(local, original Slot) bool {
	if local.IsLogical {
		return local.IsSynced && original.HasFailover && !local.IsInvalid
	}
	return !original.keepsWAL() || original.Restart >= c.Oldest
}

func (c SlotComparison) createCopy(p *SlotPlan, original Slot) {
	if !original.keepsWAL() {
		original.Restart = 0
	}
	p.Create = append(p.Create, original)
	p.Origins[original.Name] = c.Timeline.ID
}

// updateCopy makes a physical slot keep what the original keeps. No function clears the rows that a former primary's
// slot holds.
func (c SlotComparison) updateCopy(p *SlotPlan, local, original Slot) {
	if local.HoldsRows || local.IsInvalid || local.keepsWAL() != original.keepsWAL() {
		p.Drop = append(p.Drop, local.Name)
		c.createCopy(p, original)
		return
	}
	p.Origins[local.Name] = c.Timeline.ID
	target := c.Replayed
	if c.HasRoom {
		target = min(target, original.Restart)
	}
	if local.keepsWAL() && target > local.Restart {
		p.Advance = append(p.Advance, Slot{Name: local.Name, Restart: target})
	}
}

// NeedsSynchronization reports whether PostgreSQL must synchronize the logical slots. Only it can drop a copy that it
// has made.
func (c SlotComparison) NeedsSynchronization(isReporting bool) bool {
	needsCopy := HasFailoverSlot(c.Primary) && !isReporting
	return needsCopy || slices.ContainsFunc(c.Local, func(s Slot) bool { return s.IsSynced })
}
