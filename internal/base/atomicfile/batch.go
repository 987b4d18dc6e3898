package atomicfile

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Change replaces or removes one file of a Batch.
type Change struct {
	Path   string
	Remove bool // if true, the other fields are not used
	Data   []byte
	Mode   os.FileMode
	Owner  *Owner // nil for the user of this process
}

// Owner is the user and group of a file.
type Owner struct{ UID, GID int }

// Batch changes several files, which may be on different file systems, so that either all changes take effect or none.
// Its value is the path of the undo log, without a suffix. A program that depends on the files must call Recover before
// it reads them.
//
// Apply keeps a hard link to each old file until all files have been changed. A rollback only renames those links, so
// it works on a full disk.
type Batch string

// The undo log has the first name while the links are created or removed, and the second while files are changed.
// Renaming it back commits the batch.
func (b Batch) idleLog() string   { return string(b) + ".links" }
func (b Batch) activeLog() string { return string(b) + ".undo" }

// undoEntry describes one change in the undo log.
type undoEntry struct {
	Path    string `json:"path"`
	Existed bool   `json:"existed"`
	Digest  string `json:"digest"` // of the new content; empty if the file is removed
}

// scratchPrefix returns the beginning of the names of the link and of the temporary files that Write creates.
func (e undoEntry) scratchPrefix() string { return "." + filepath.Base(e.Path) + "." }

func (e undoEntry) link() string {
	return filepath.Join(filepath.Dir(e.Path), e.scratchPrefix()+"undo")
}

// Apply makes the changes. If it returns an error or the process dies, the files have their old content, at the latest
// after the next successful call of Recover.
func (b Batch) Apply(changes []Change) error {
	if err := os.MkdirAll(filepath.Dir(string(b)), 0o755); err != nil {
		return err
	}
	return b.withLock(func() error {
		if err := b.recoverLocked(); err != nil {
			return err
		}
		for _, step := range b.steps(changes) {
			if err := step(); err != nil {
				return errors.Join(err, b.recoverLocked())
			}
		}
		_ = b.recoverLocked() // the batch is committed, so this only removes the links
		return nil
	})
}

// steps returns the steps that make and commit the changes, in order.
func (b Batch) steps(changes []Change) []func() error {
	var entries []undoEntry
	var links, writes []func() error
	for _, c := range changes {
		e := undoEntry{Path: c.Path, Existed: exists(c.Path)}
		if !c.Remove {
			e.Digest = digest(c.Data)
		}
		if entries = append(entries, e); e.Existed {
			links = append(links, e.createLink)
		}
		writes = append(writes, c.apply)
	}
	log, _ := json.Marshal(entries) // strings and booleans can always be encoded
	steps := append([]func() error{func() error { return Write(b.idleLog(), log, 0o600) }}, links...)
	steps = append(append(steps, func() error { return rename(b.idleLog(), b.activeLog()) }), writes...)
	return append(steps, func() error { return rename(b.activeLog(), b.idleLog()) })
}

func (c Change) apply() error {
	if c.Remove {
		return remove(c.Path)
	}
	if err := Write(c.Path, c.Data, c.Mode); err != nil || c.Owner == nil {
		return err
	}
	return os.Chown(c.Path, c.Owner.UID, c.Owner.GID)
}

func (e undoEntry) createLink() error {
	if err := remove(e.link()); err != nil {
		return err
	}
	if err := os.Link(e.Path, e.link()); err != nil {
		return &fs.PathError{Op: "replace", Path: e.Path, Err: errors.Unwrap(err)}
	}
	return SyncDir(filepath.Dir(e.Path))
}

// Recover rolls back an Apply that was interrupted, and waits for one that is in progress. It writes nothing if there is
// neither.
func (b Batch) Recover() error {
	if !exists(b.activeLog()) && !exists(b.idleLog()) && !exists(b.activeLog()) { // Apply may rename the log meanwhile
		return nil
	}
	return b.withLock(b.recoverLocked)
}

func (b Batch) recoverLocked() error {
	if exists(b.activeLog()) {
		if err := forEachEntry(b.activeLog(), undoEntry.rollBack); err != nil {
			return fmt.Errorf("roll back: %w", err)
		}
		if err := rename(b.activeLog(), b.idleLog()); err != nil {
			return err
		}
	}
	if !exists(b.idleLog()) {
		return nil
	}
	// The files are consistent now. If a link cannot be removed, the log stays, and the next call tries again.
	if forEachEntry(b.idleLog(), undoEntry.removeScratchFiles) == nil {
		_ = remove(b.idleLog())
	}
	return nil
}

// rollBack reverts the change of one file. It keeps a file that somebody else has changed since.
func (e undoEntry) rollBack() error {
	var current string
	switch data, err := os.ReadFile(e.Path); {
	case err == nil:
		current = digest(data)
	case !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ENOTDIR):
		return err
	}
	switch {
	case current != e.Digest:
	case !e.Existed:
		return remove(e.Path)
	case exists(e.link()): // otherwise an earlier rollback has used the link
		return rename(e.link(), e.Path)
	}
	return nil
}

func (e undoEntry) removeScratchFiles() error {
	dir := filepath.Dir(e.Path)
	files, _ := os.ReadDir(dir) // a directory that is missing has no files to remove
	for _, f := range files {
		suffix, found := strings.CutPrefix(f.Name(), e.scratchPrefix())
		if found && (suffix == "undo" || strings.Trim(suffix, "0123456789") == "") {
			if err := remove(filepath.Join(dir, f.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}

func forEachEntry(log string, do func(undoEntry) error) error {
	data, err := os.ReadFile(log)
	if err != nil {
		return err
	}
	var entries []undoEntry
	if err := json.Unmarshal(data, &entries); err != nil {
		return fmt.Errorf("parse %s: %w", log, err)
	}
	for _, e := range entries {
		err = errors.Join(err, do(e))
	}
	return err
}

// withLock calls do while no other process applies or recovers a batch whose log is in the same directory.
func (b Batch) withLock(do func() error) error {
	dir, err := os.Open(filepath.Dir(string(b)))
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil {
		return &fs.PathError{Op: "lock", Path: dir.Name(), Err: err}
	}
	defer func() { _ = unix.Flock(int(dir.Fd()), unix.LOCK_UN) }() // a forked child may share the descriptor
	return do()
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}

// rename renames a file durably within its directory.
func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}

// remove removes a file durably, if it exists.
func remove(name string) error {
	if !exists(name) {
		return nil
	}
	if err := os.Remove(name); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(name))
}
