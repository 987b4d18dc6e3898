package server

import (
	"context"
	"syscall"

	"gpcs/internal/agent/postgresql"
)

// This file measures the space for the WAL, and frees it.

func freeSpace(dir string) (int64, error) {
	var disk syscall.Statfs_t
	err := syscall.Statfs(dir, &disk)
	return int64(disk.Bavail) * int64(disk.Bsize), err
}

// FreeWALSpace returns the free bytes on the volume of the WAL.
func (s *Server) FreeWALSpace() (int64, error) { return freeSpace(s.inData("pg_wal")) }

// defaultWALKeep returns the wal_keep_size that applies unless the administrator has set a limit.
func (s *Server) defaultWALKeep() postgresql.Size {
	largest := postgresql.DefaultMaxWALKeep() / 4
	capacity, err := s.FreeWALSpace()
	if err != nil || postgresql.DefaultWALKeep(capacity) == largest {
		return largest
	}
	for _, name := range listDir(s.inData("pg_wal")) {
		capacity += fileSize(s.inData("pg_wal", name))
	}
	return postgresql.DefaultWALKeep(capacity)
}

// usualWALKeep returns the WAL that this node keeps, whatever its slots and the archive need.
func (s *Server) usualWALKeep(p postgresql.Params) postgresql.Size {
	if p.MaxWALKeep != 0 {
		return p.UsualWALKeep()
	}
	return s.defaultWALKeep()
}

// standbySlotsColumn lists the postgresql.StandbySlot values.
const standbySlotsColumn = `(select json_agg(t) from (select slot_name as "Name", active as "IsActive", restart_lsn - '0/0' as "Restart"
	from pg_replication_slots where slot_type = 'physical' and starts_with(slot_name, '` + postgresql.NamePrefix + `')) t) as "StandbySlots"`

// DropSlot removes a standby's slot from the primary. It ends the connection of an active one.
func (s *Server) DropSlot(ctx context.Context, slot postgresql.StandbySlot) error {
	statements := "select pg_drop_replication_slot(" + literal(slot.Name) + ")"
	if slot.IsActive {
		// A sender whose socket is full blocks while it reports the first signal to its standby. The second one ends it.
		terminate := "select pg_terminate_backend(active_pid, 300) from pg_replication_slots where slot_name = " + literal(slot.Name) + ";"
		statements = terminate + terminate + statements
	}
	_, err := s.query(ctx, statements)
	return err
}
