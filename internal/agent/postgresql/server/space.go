package server

import (
	"slices"
	"syscall"

	"gpcs/internal/agent/postgresql"
)

// This file measures the space for the WAL.

func freeSpace(dir string) (int64, error) {
	var disk syscall.Statfs_t
	err := syscall.Statfs(dir, &disk)
	return int64(disk.Bavail) * int64(disk.Bsize), err
}

// FreeWALSpace returns the free bytes on the volume of the WAL.
func (v *Volumes) FreeWALSpace() (int64, error) { return freeSpace(v.inData("pg_wal")) }

// defaultWALKeep returns the wal_keep_size that applies unless the administrator has set a limit.
func (v *Volumes) defaultWALKeep() postgresql.Size {
	largest := postgresql.DefaultMaxWALKeep() / 4
	capacity, err := v.FreeWALSpace()
	if err != nil || postgresql.DefaultWALKeep(capacity) == largest {
		return largest
	}
	for _, name := range listDir(v.inData("pg_wal")) {
		capacity += fileSize(v.inData("pg_wal", name))
	}
	return postgresql.DefaultWALKeep(capacity)
}

// usualWALKeep returns the WAL that this node keeps, whatever its slots and the archive need.
func (v *Volumes) usualWALKeep(p postgresql.Params) postgresql.Size {
	if p.MaxWALKeep != 0 {
		return p.UsualWALKeep()
	}
	return v.defaultWALKeep()
}

// HasRoomForBacklog reports whether the disk can take more unarchived WAL. A failing archive must not fill it on all
// nodes.
func (v *Volumes) HasRoomForBacklog(p postgresql.Params) bool {
	free, err := v.FreeWALSpace()
	return err == nil && free > v.usualWALKeep(p).Bytes()
}

// IsLowOnSpace reports whether the disk of the data or of the WAL has less room than a few WAL files need.
func (v *Volumes) IsLowOnSpace() bool {
	const needed = 64 << 20
	return slices.ContainsFunc([]string{v.DataDir, v.inData("pg_wal")}, func(dir string) bool {
		free, err := freeSpace(dir)
		return err == nil && free < needed
	})
}
