package nodefacts

import (
	"golang.org/x/sys/unix"

	"gpcs/internal/api"
)

// minRunBytes is the free space in /run below which gpcsd may be unable to record an operation. It then refuses each start
// and promotion. A healthy /run is often smaller than the space that the other directories should have.
const minRunBytes = 1 << 20

// disks describes the file systems that hold the CIB, the daemon's state and the logs, without duplicates. It includes /run
// only if that is full.
func (n Node) disks() []api.DiskFact {
	dirs := []string{n.Root.CIBDir(), n.Root.StateDir(), n.Root.Join("/var/log")}
	if n.IsRunDirFull() {
		dirs = append(dirs, n.Root.RunDir())
	}
	var disks []api.DiskFact
	seen := map[uint64]bool{}
	for _, dir := range dirs {
		var file unix.Stat_t
		if disk, isKnown := describeDisk(dir); isKnown && unix.Stat(dir, &file) == nil && !seen[uint64(file.Dev)] {
			seen[uint64(file.Dev)] = true
			disks = append(disks, disk)
		}
	}
	return disks
}

// IsRunDirFull reports whether gpcsd lacks the room for its records of operations.
func (n Node) IsRunDirFull() bool {
	disk, isKnown := describeDisk(n.Root.RunDir())
	return isKnown && (disk.NoInodes || disk.FreeBytes < minRunBytes)
}

func describeDisk(dir string) (disk api.DiskFact, isKnown bool) {
	var system unix.Statfs_t
	if unix.Statfs(dir, &system) != nil || system.Blocks == 0 {
		return api.DiskFact{}, false
	}
	return api.DiskFact{Path: dir, FreeBytes: int64(system.Bavail) * int64(system.Bsize),
		NoInodes: system.Files > 0 && system.Ffree == 0, ReadOnly: system.Flags&unix.ST_RDONLY != 0}, true
}
