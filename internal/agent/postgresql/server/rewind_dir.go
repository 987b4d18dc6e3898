package server

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// This file hides files from pg_rewind. That program deletes whatever the primary lacks in the data directory, the WAL
// directory and the tablespaces, and fails on an unreadable lost+found. If one of them has such files, the database
// moves into its rewindDir for the duration of the rewind.

func hasOtherFiles(dir string) bool {
	return len(listDir(filepath.Join(dir, asideDir))) > 0 || exists(filepath.Join(dir, lostAndFound))
}

// beginRewind returns the directory on which pg_rewind must run. Each link changes before its files move, so that
// endRewind finds them after a crash.
func (r *Rewinder) beginRewind() (dataDir string, err error) {
	r.volumes.rememberWALDir()
	walDir := r.volumes.walVolume(r.volumes.WALDir())
	isWALMounted := walDir == r.inData("pg_wal")
	hidesData := hasOtherFiles(r.DataDir) || (isWALMounted && hasOtherFiles(walDir))
	hide := func(dir, link string, names []string, isNeeded bool) {
		target := dir
		if isNeeded {
			target = filepath.Join(dir, rewindDir)
		}
		if err == nil {
			err = os.MkdirAll(target, 0o700)
		}
		needsNewLink := link != "" && (isNeeded || hidesData) // a relative link would break
		if err == nil && needsNewLink {
			err = relink(link, target)
		}
		if err == nil && isNeeded {
			err = moveEntries(dir, target, names, false)
		}
	}
	for oid, location := range tablespacesIn(r.DataDir) {
		names := versionEntries(location, versionIn(r.DataDir))
		hide(location, r.inData("pg_tblspc", oid), names, len(listDir(location)) > len(names))
	}
	if walDir != "" && !isWALMounted {
		hide(walDir, r.inData("pg_wal"), movableEntries(walDir), hasOtherFiles(walDir))
	}
	if !hidesData {
		return r.DataDir, err
	}
	hide(r.DataDir, "", movableEntries(r.DataDir), true)
	if isWALMounted {
		hide(walDir, r.inData(rewindDir, "pg_wal"), movableEntries(walDir), true)
	}
	return r.inData(rewindDir), err
}

// endRewind undoes beginRewind, also after an interruption. before has the tablespaces that pg_rewind may have dropped.
func (r *Rewinder) endRewind(before tablespaces) error {
	if err := reveal(r.DataDir); err != nil {
		return err
	}
	links := map[string]string{r.inData("pg_wal"): r.volumes.walVolume(r.volumes.WALDir())}
	locations := tablespacesIn(r.DataDir)
	maps.Copy(locations, before)
	for oid, location := range locations {
		links[r.inData("pg_tblspc", oid)] = location
	}
	for link, dir := range links {
		if dir == "" {
			continue
		}
		err := reveal(dir)
		if target, _ := os.Readlink(link); err == nil && filepath.Base(target) == rewindDir {
			err = relink(link, dir)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reveal moves the content of a directory's rewindDir back. An entry whose name is taken is moved aside.
func reveal(dir string) error {
	hidden := filepath.Join(dir, rewindDir)
	if !exists(hidden) {
		return nil
	}
	taken := slices.DeleteFunc(listDir(hidden), func(name string) bool {
		return staysInPlace(dir, name) || !exists(filepath.Join(dir, name))
	})
	if len(taken) > 0 {
		_, aside := asideNames(dir, newStamp(dir))
		if err := errors.Join(os.MkdirAll(aside, 0o700), moveEntries(hidden, aside, taken, false)); err != nil {
			return err
		}
	}
	return moveUp(dir, rewindDir)
}
