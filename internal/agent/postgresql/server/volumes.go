package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/atomicfile"
)

// Volumes locates and measures the directories over which a database is spread: the data directory, the WAL and the
// tablespaces.
type Volumes struct {
	*installation
}

// The subdirectories that the agent creates in any of those directories.
const (
	// partialCopy is the one in which a copy grows. It is the only data that the agent ever deletes.
	partialCopy = "gpcs-partial-copy"
	// asideDir has the old data of a directory that cannot be renamed, in subdirectories that begin with asidePrefix.
	// pg_basebackup and pgBackRest skip each name with the prefix of temporary files. pg_rewind does not copy those
	// either, unless they are at the top of the data directory. The server removes them only from its own temporary
	// directories.
	asideDir    = "gpcs-replaced"
	asidePrefix = "pgsql_tmp.replaced-"
	// rewindDir has the database while pg_rewind runs.
	rewindDir = "gpcs-rewind"
)

// lostAndFound is in the root directory of an empty file system.
const lostAndFound = "lost+found"

func isMountPoint(name string) bool {
	var info unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, 0, &info) == nil &&
		info.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}

func isWritable(dir string) bool {
	return unix.Faccessat(unix.AT_FDCWD, dir, unix.W_OK, unix.AT_EACCESS) == nil
}

// staysInPlace reports whether an entry of a directory remains when the database is moved.
func staysInPlace(dir, name string) bool {
	isReserved := name == lostAndFound || name == partialCopy || name == asideDir
	return isReserved || isMountPoint(filepath.Join(dir, name))
}

// isEmptyDir reports whether a directory holds no part of a database.
func isEmptyDir(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return true, nil
	}
	for _, entry := range entries {
		if name := filepath.Join(dir, entry.Name()); !staysInPlace(dir, entry.Name()) {
			return false, err
		} else if slices.Contains(databaseDirs, entry.Name()) {
			if isEmpty, err := isEmptyDir(name); !isEmpty {
				return false, err
			}
		}
	}
	return err == nil, err
}

// moveEntries renames some entries of a directory into another one, and replaces nothing. The control file leaves first
// or arrives last, so that no part of a database can be started.
func moveEntries(from, to string, names []string, isArrival bool) error {
	for _, isControl := range []bool{!isArrival, isArrival} {
		for _, name := range names {
			if (name == "global") != isControl {
				continue
			}
			if exists(filepath.Join(to, name)) {
				return fmt.Errorf("cannot move %s from %s, because %s already has it", name, from, to)
			}
			if err := os.Rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
				return err
			}
		}
		if err := errors.Join(atomicfile.SyncDir(to), atomicfile.SyncDir(from)); err != nil {
			return err
		}
	}
	return nil
}

// movableEntries returns the entries of a directory that belong to the database.
func movableEntries(dir string) []string {
	return slices.DeleteFunc(listDir(dir), func(name string) bool { return staysInPlace(dir, name) })
}

// moveUp moves the result of a transfer from a subdirectory into dir, and removes the subdirectory. It drops the
// primary's versions of the entries that stay in place.
func moveUp(dir, subdir string) error {
	from := filepath.Join(dir, subdir)
	for _, name := range listDir(from) {
		if staysInPlace(dir, name) {
			if err := os.RemoveAll(filepath.Join(from, name)); err != nil {
				return err
			}
		}
	}
	if err := moveEntries(from, dir, listDir(from), true); err != nil {
		return err
	}
	return errors.Join(os.Remove(from), atomicfile.SyncDir(dir))
}

// relink creates a symbolic link, or replaces it atomically.
func relink(link, target string) error {
	temporary := link + ".gpcs-new"
	err := errors.Join(removeIfExists(temporary), os.Symlink(target, temporary), os.Rename(temporary, link))
	if err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(link))
}

// tablespaces maps the OIDs of tablespaces to their locations.
type tablespaces map[string]string

// tablespacesIn reads the links of a data directory.
func tablespacesIn(dataDir string) tablespaces {
	found, links := tablespaces{}, filepath.Join(dataDir, "pg_tblspc")
	for _, oid := range listDir(links) {
		if target, err := os.Readlink(filepath.Join(links, oid)); err == nil && filepath.Ext(oid) == "" {
			if !filepath.IsAbs(target) {
				target = filepath.Join(links, target)
			}
			found[oid] = strings.TrimSuffix(filepath.Clean(target), "/"+rewindDir)
		}
	}
	return found
}

// versionEntries returns the entries of a tablespace's location that belong to a major version. A database of another
// version may use the same location.
func versionEntries(location, version string) []string {
	return slices.DeleteFunc(listDir(location), func(name string) bool {
		return !strings.HasPrefix(name, "PG_"+version+"_")
	})
}

// walVolume returns the directory of the WAL if that is separate from the data, and "" otherwise. walDir is as for
// Copy.
func (v *Volumes) walVolume(walDir string) string {
	if isMountPoint(v.inData("pg_wal")) {
		return v.inData("pg_wal")
	}
	return walDir
}

func (v *Volumes) walDirFile() string { return filepath.Join(v.Dir, "wal-directory") }

// WALDir returns the target of pg_wal if that is a symbolic link, and "" otherwise. If the data directory has been
// emptied, it returns the result of the last start.
func (v *Volumes) WALDir() string {
	link := v.inData("pg_wal")
	if !exists(link) {
		text, _ := os.ReadFile(v.walDirFile()) // it exists only if there was a link
		dataDir, dir, _ := strings.Cut(string(text), "\n")
		if dataDir != v.DataDir {
			return ""
		}
		return dir
	}
	target, err := os.Readlink(link)
	if err != nil {
		return ""
	}
	if dir, err := filepath.EvalSymlinks(link); err == nil {
		target = dir
	} else if !filepath.IsAbs(target) {
		target = v.inData(target)
	}
	return strings.TrimSuffix(target, "/"+rewindDir)
}

// rememberWALDir stores the result of WALDir outside the data directory.
func (v *Volumes) rememberWALDir() {
	text := v.WALDir()
	if text != "" {
		text = v.DataDir + "\n" + text
	}
	_, _ = editFile(v.walDirFile(), func(string) string { return text }) // a full disk must not prevent a start
}

// databaseDirs are the directories that initdb creates. They are never kept, even if a setting points into them.
var databaseDirs = strings.Fields(`base global pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify pg_replslot
	pg_serial pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase pg_wal pg_xact`)
