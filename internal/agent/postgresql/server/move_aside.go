package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
)

// This file moves a database aside. The control file goes first, so that an interrupted move leaves nothing that can start.

// replacement is the journal of an unfinished move or copy. Without it, the tablespaces could not be found after a crash.
type replacement struct {
	// Stamp is the time in the names of the moved directories. It is "" unless a move is in progress.
	Stamp string `json:"stamp,omitempty"`
	// Links has the tablespaces of the data that is being moved.
	Links tablespaces `json:"links,omitempty"`
	// Owned maps the locations of tablespaces to the major version whose files there belong to this node.
	Owned map[string]string `json:"owned,omitempty"`
}

func (s *Server) replacementFile() string { return filepath.Join(s.Dir, "replacement.json") }

func (s *Server) loadReplacement() (r replacement, err error) {
	r = replacement{Links: tablespaces{}, Owned: map[string]string{}}
	text, err := os.ReadFile(s.replacementFile())
	if errors.Is(err, os.ErrNotExist) {
		return r, nil
	} else if err = errors.Join(err, json.Unmarshal(text, &r)); err != nil {
		return r, fmt.Errorf("read %s: %w", s.replacementFile(), err)
	}
	return r, nil
}

func (s *Server) storeReplacement(r replacement) error {
	text, err := json.Marshal(r)
	if err = errors.Join(err, os.MkdirAll(s.Dir, 0o700)); err != nil {
		return err
	}
	return atomicfile.Write(s.replacementFile(), text, 0o600)
}

// endReplacement must be called only if the data directory is complete, or has been moved with its tablespaces.
func (s *Server) endReplacement() error {
	if !exists(s.replacementFile()) {
		return nil
	}
	return errors.Join(os.Remove(s.replacementFile()), atomicfile.SyncDir(s.Dir))
}

// CheckRoomForCopy returns an error unless the data can be moved aside, and the disk can hold it a second time.
func (s *Server) CheckRoomForCopy() error {
	size, _ := s.Sizes()
	if free, err := freeSpace(s.DataDir); err == nil && free < size {
		return fmt.Errorf("the database has %d MB, and %s has %d MB free", size>>20, s.DataDir, free>>20)
	}
	return s.CheckRenamable()
}

// CheckRenamable returns the reason for which MoveAside would fail, or nil.
func (s *Server) CheckRenamable() error {
	for _, name := range databaseDirs {
		if name != "pg_wal" && isMountPoint(s.inData(name)) {
			return fmt.Errorf("%s is a mount point", s.inData(name))
		}
	}
	locations := slices.Sorted(maps.Values(tablespacesIn(s.DataDir)))
	for _, dir := range locations {
		if s.isInData(dir) {
			return fmt.Errorf("the tablespace %s is inside the data directory", dir)
		}
	}
	for _, dir := range append(locations, s.DataDir, s.walVolume(s.WALDir())) {
		if isEmpty, _ := isEmptyDir(dir); !isEmpty && !isWritable(dir) {
			return fmt.Errorf("the user %s cannot write to %s", s.Owner.Name, dir)
		}
	}
	return nil
}

func (s *Server) isInData(dir string) bool {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	return strings.HasPrefix(dir+"/", s.DataDir+"/")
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
func (s *Server) beginMove(walDir string) (replacement, error) {
	r, err := s.loadReplacement()
	if err != nil {
		return r, err
	}
	for oid, location := range tablespacesIn(s.DataDir) {
		version := versionIn(s.DataDir)
		if version == "" && r.Owned[location] == "" { // an interrupted rewind can leave an empty file
			if version, err = s.Version(context.Background()); err != nil {
				return r, err
			}
		}
		r.Links[oid], r.Owned[location] = location, cmp.Or(version, r.Owned[location])
	}
	// A directory that has its control file has not been touched, or has been replaced since the interruption.
	if r.Stamp == "" || exists(s.inData("global")) {
		r.Stamp = newStamp(append(slices.Collect(maps.Keys(r.Owned)), s.DataDir, cmp.Or(walDir, s.DataDir))...)
	}
	return r, s.storeReplacement(r)
}

// MoveAside moves the data of the stopped server aside, with its tablespaces, and with its separate WAL directory if walDir
// is not "". It returns the new name of the data directory, or "" if that was empty. The links in the old data point to its
// old WAL and tablespaces. After an interruption, another call completes the move.
func (s *Server) MoveAside(walDir string) (name string, err error) {
	if err := errors.Join(s.CheckRenamable(), s.endRewind(nil)); err != nil {
		return "", fmt.Errorf("cannot move %s aside: %w", s.DataDir, err)
	}
	walDir = s.walVolume(walDir)
	r, err := s.beginMove(walDir)
	if err == nil {
		err = moveAside(s.DataDir, r.Stamp)
	}
	if err == nil && walDir != "" {
		err = moveAside(walDir, r.Stamp)
	}
	for location, version := range r.Owned {
		if err == nil {
			err = errors.Join(moveInside(location, r.Stamp, versionEntries(location, version)), os.RemoveAll(filepath.Join(location, partialCopy)))
		}
	}
	if err != nil {
		return "", fmt.Errorf("move the old data aside: %w", err)
	}
	links := map[string]string{"pg_wal": walDir}
	for oid, location := range r.Links {
		links["pg_tblspc/"+oid] = location
	}
	name = movedTo(s.DataDir, r.Stamp)
	for link, dir := range links {
		if name != "" && dir != "" && movedTo(dir, r.Stamp) != "" && exists(filepath.Dir(filepath.Join(name, link))) {
			err = errors.Join(err, relink(filepath.Join(name, link), movedTo(dir, r.Stamp)))
		}
	}
	if err != nil {
		return name, err
	}
	return name, s.endReplacement()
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
	hasMount := slices.ContainsFunc(listDir(dir), func(name string) bool { return isMountPoint(filepath.Join(dir, name)) })
	if hasMount || isMountPoint(dir) || !isWritable(filepath.Dir(dir)) || exists(inside) {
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
	if err := errors.Join(os.MkdirAll(inside, 0o700), atomicfile.SyncDir(filepath.Dir(inside)), atomicfile.SyncDir(dir)); err != nil {
		return err
	}
	return moveEntries(dir, inside, names, false)
}
