package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gpcs/internal/base/atomicfile"
)

// Mover moves a database aside. The control file goes first, so that an interrupted move leaves nothing that can start.
type Mover struct {
	*installation
	data     *Data
	volumes  *Volumes
	journal  *journal
	rewinder *Rewinder
}

// CheckRoomForCopy returns an error unless the data can be moved aside, and the disk can hold it a second time.
func (m *Mover) CheckRoomForCopy() error {
	size, _ := m.data.Sizes()
	if free, err := freeSpace(m.DataDir); err == nil && free < size {
		return fmt.Errorf("the database has %d MB, and %s has %d MB free", size>>20, m.DataDir, free>>20)
	}
	return m.CheckRenamable()
}

// CheckRenamable returns the reason for which MoveAside would fail, or nil.
func (m *Mover) CheckRenamable() error {
	for _, name := range databaseDirs {
		if name != "pg_wal" && isMountPoint(m.inData(name)) {
			return fmt.Errorf("%s is a mount point", m.inData(name))
		}
	}
	locations := slices.Sorted(maps.Values(tablespacesIn(m.DataDir)))
	for _, dir := range locations {
		if m.isInData(dir) {
			return fmt.Errorf("the tablespace %s is inside the data directory", dir)
		}
	}
	for _, dir := range append(locations, m.DataDir, m.volumes.walVolume(m.volumes.WALDir())) {
		if isEmpty, _ := isEmptyDir(dir); !isEmpty && !isWritable(dir) {
			return fmt.Errorf("the user %s cannot write to %s", m.Owner.Name, dir)
		}
	}
	return nil
}

// asideNames returns the two places for the old content of a directory.
func asideNames(dir, stamp string) (nextTo, inside string) {
	return dir + ".replaced-" + stamp, filepath.Join(dir, asideDir, asidePrefix+stamp)
}

// movedTo returns the place that has the old content of a directory, or "".
func movedTo(dir, stamp string) string {
	nextTo, inside := asideNames(dir, stamp)
	for _, name := range []string{nextTo, inside} {
		if _, err := os.Lstat(name); err == nil {
			return name
		}
	}
	return ""
}

// newStamp returns a time that none of the directories has in the name of its old content.
func newStamp(dirs ...string) string {
	stamp := time.Now().UTC().Format(stampFormat)
	for slices.ContainsFunc(dirs, func(dir string) bool { return movedTo(dir, stamp) != "" }) {
		stamp += "+"
	}
	return stamp
}

// beginMove stores what MoveAside is about to move, together with what an interrupted move or copy has left.
func (m *Mover) beginMove(walDir string) (replacement, error) {
	r, err := m.journal.load()
	if err != nil {
		return r, err
	}
	for oid, location := range tablespacesIn(m.DataDir) {
		version := versionIn(m.DataDir)
		if version == "" && r.Owned[location] == "" { // an interrupted rewind can leave an empty file
			version, err = m.Version(context.Background())
			if err != nil {
				return r, err
			}
		}
		r.Links[oid], r.Owned[location] = location, cmp.Or(version, r.Owned[location])
	}
	// A directory that has its control file has not been touched, or has been replaced since the interruption.
	if r.Stamp == "" || exists(m.inData("global")) {
		r.Stamp = newStamp(append(slices.Collect(maps.Keys(r.Owned)), m.DataDir, cmp.Or(walDir, m.DataDir))...)
	}
	return r, m.journal.store(r)
}

// MoveAside moves the data of the stopped server aside, with its tablespaces, and with its separate WAL directory if
// walDir is not "". It returns the new name of the data directory, or "" if that was empty. The links in the old data
// point to its old WAL and tablespaces. After an interruption, another call completes the move.
func (m *Mover) MoveAside(walDir string) (name string, err error) {
	if err := errors.Join(m.CheckRenamable(), m.rewinder.endRewind(nil)); err != nil {
		return "", fmt.Errorf("cannot move %s aside: %w", m.DataDir, err)
	}
	walDir = m.volumes.walVolume(walDir)
	r, err := m.beginMove(walDir)
	if err == nil {
		err = moveAside(m.DataDir, r.Stamp)
	}
	if err == nil && walDir != "" {
		err = moveAside(walDir, r.Stamp)
	}
	for location, version := range r.Owned {
		if err == nil {
			err = errors.Join(moveInside(location, r.Stamp, versionEntries(location, version)),
				os.RemoveAll(filepath.Join(location, partialCopy)))
		}
	}
	if err != nil {
		return "", fmt.Errorf("move the old data aside: %w", err)
	}
	links := map[string]string{"pg_wal": walDir}
	for oid, location := range r.Links {
		links["pg_tblspc/"+oid] = location
	}
	name = movedTo(m.DataDir, r.Stamp)
	for link, dir := range links {
		hasMoved := dir != "" && movedTo(dir, r.Stamp) != ""
		if name != "" && hasMoved && exists(filepath.Dir(filepath.Join(name, link))) {
			err = errors.Join(err, relink(filepath.Join(name, link), movedTo(dir, r.Stamp)))
		}
	}
	if err != nil {
		return name, err
	}
	return name, m.journal.end()
}

// moveAside replaces a directory with an empty one that has the same SELinux label. That one is created first, so that
// the label survives a crash. A directory that cannot be renamed is emptied instead.
func moveAside(dir, stamp string) error {
	successor := dir + ".gpcs-new"
	if !exists(dir) && exists(successor) {
		return os.Rename(successor, dir)
	}
	if isEmpty, err := isEmptyDir(dir); isEmpty || err != nil {
		return err
	}
	nextTo, inside := asideNames(dir, stamp)
	hasMount := slices.ContainsFunc(listDir(dir), func(name string) bool {
		return isMountPoint(filepath.Join(dir, name))
	})
	canRename := !hasMount && !isMountPoint(dir) && isWritable(filepath.Dir(dir))
	if !canRename || exists(inside) { // an interrupted move continues in the way in which it began
		return moveInside(dir, stamp, movableEntries(dir))
	}
	err := os.MkdirAll(successor, 0o700)
	if err == nil {
		copyAttributes(dir, successor)
		err = atomicfile.SyncDir(successor)
	}
	if err == nil {
		err = os.Rename(dir, nextTo)
	}
	if err != nil {
		_ = os.Remove(successor) // it may not exist
		return err
	}
	return errors.Join(os.Rename(successor, dir), atomicfile.SyncDir(filepath.Dir(dir)))
}

// moveInside moves some entries of a directory into its asideDir.
func moveInside(dir, stamp string, names []string) error {
	if len(names) == 0 {
		return nil
	}
	_, inside := asideNames(dir, stamp)
	err := errors.Join(os.MkdirAll(inside, 0o700), atomicfile.SyncDir(filepath.Dir(inside)), atomicfile.SyncDir(dir))
	if err != nil {
		return err
	}
	return moveEntries(dir, inside, names, false)
}
