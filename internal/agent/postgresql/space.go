package postgresql

import (
	"math/bits"
	"slices"

	"gpcs/internal/agent/postgresql/wal"
)

// This file keeps the WAL that is meant for standbys from filling a disk. A standby that lacks WAL only needs a new
// copy.

// StandbySlot is the slot that the primary has for a standby.
type StandbySlot struct {
	Name     string
	IsActive bool
	// Restart is the oldest position that the slot keeps, or 0 if it keeps no WAL.
	Restart wal.LSN
}

// WALSpace describes the volume of the primary's WAL. The amounts are in bytes.
type WALSpace struct {
	Free int64
	// MaxWALSize is the setting max_wal_size, which is about what the server can need on its own.
	MaxWALSize int64
	End        wal.LSN
}

// MustGiveUp reports whether a slot endangers the primary. The space returns only with the next checkpoint, so an idle
// slot goes while a reserve is left, provided that it keeps more than is free. A connected standby may yet catch up,
// and gets three quarters of the reserve.
func (s WALSpace) MustGiveUp(slot StandbySlot, c Cluster) bool {
	const smallestReserve = 1 << 30
	if slot.Restart == 0 || slot.Restart > s.End {
		return false
	}
	kept := int64(s.End - slot.Restart)
	reserve := min(kept, max(s.MaxWALSize, smallestReserve))
	if slot.isConnected(c) {
		return kept > s.MaxWALSize && s.Free < reserve/4
	}
	return s.Free < reserve
}

// isConnected reports whether the slot's standby is still there. The slot of a node that has lost its power stays
// active until wal_sender_timeout has passed.
func (slot StandbySlot) isConnected(c Cluster) bool {
	return slot.IsActive && !slices.ContainsFunc(c.Nodes, func(n Node) bool {
		return StandbyName(n.Name) == slot.Name && !n.Online && !n.KeepsInstance
	})
}

// IsLeftOver reports whether the slot is unused, and belongs to no other node of the cluster.
func (slot StandbySlot) IsLeftOver(c Cluster, primary string) bool {
	return !slot.IsActive && !slices.ContainsFunc(c.Nodes, func(n Node) bool {
		return n.Name != primary && StandbyName(n.Name) == slot.Name
	})
}

// DefaultWALKeep returns the wal_keep_size for a volume on which the WAL could take capacity bytes. It is a power of
// two, so that it changes rarely.
func DefaultWALKeep(capacity int64) Size {
	const smallest = 16
	quarter := max(uint64(capacity)>>20/4, smallest)
	return min(Size(1)<<(bits.Len64(quarter)-1), DefaultMaxWALKeep()/4)
}
