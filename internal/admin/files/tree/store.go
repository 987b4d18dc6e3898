package tree

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/api"
)

// This file manages Tree.State. A bundle is a directory with a list of changes and one file with their data. The staged files are a
// bundle, and so is each kept version, whose changes revert one installation.

const (
	stagedPrefix = "staged-"
	keptDir      = "kept"
	changesFile  = "changes.json"
	dataFile     = "files.tar" // only a kept version has the format of tar
	// unfinishedFile marks a version whose installation may have left temporary files.
	unfinishedFile = "unfinished"
	partialSuffix  = ".partial"
)

// The limits for the kept versions of a resource. The newest version is always kept.
const (
	maxVersions  = 10
	maxKeptBytes = 1 << 30
)

// storedChange is a change with the position of its data.
type storedChange struct {
	api.FileChange
	Offset int64 `json:"offset,omitempty"`
}

type bundle struct {
	changes []storedChange
	data    *os.File
}

func (b bundle) content(c storedChange) io.Reader {
	return io.NewSectionReader(b.data, c.Offset, c.DataSize())
}

func (t *Tree) readChanges(dir string) (changes []storedChange, err error) {
	f, err := t.State.Open(path.Join(dir, changesFile))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for decoder := json.NewDecoder(f); decoder.More(); {
		var c storedChange
		if err := decoder.Decode(&c); err != nil {
			return nil, fmt.Errorf("read %s: %w", f.Name(), err)
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// openBundle returns a bundle whose data the caller must close.
func (t *Tree) openBundle(dir string) (b bundle, err error) {
	if b.changes, err = t.readChanges(dir); err == nil {
		b.data, err = t.State.Open(path.Join(dir, dataFile))
	}
	return b, err
}

func (t *Tree) stateNames(dir string) (names []string) {
	entries, _ := fs.ReadDir(t.State.FS(), dir) // it may not exist yet
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// requireSpace fails unless a file system has room for size bytes, and a reserve for the services and the cluster.
func requireSpace(dir *os.Root, name string, size int64) error {
	const maxReserve = 256 << 20
	f, err := dir.Open(".")
	if err != nil {
		return err
	}
	defer f.Close()
	var system unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil || system.Blocks == 0 {
		return nil // the write will tell
	}
	if free, needed := int64(system.Bavail)*int64(system.Bsize), size+min(size, maxReserve); free < needed {
		return fmt.Errorf("the disk of %s has %d KiB free, and %d KiB are needed", name, free>>10, needed>>10+1)
	}
	return nil
}

// Begin discards all staged files, and prepares for size bytes of a run.
func (t *Tree) Begin(run string, size int64) error {
	err := t.DiscardStaged()
	if err == nil {
		err = requireSpace(t.State, t.State.Name(), size)
	}
	if err == nil {
		err = t.State.Mkdir(stagedPrefix+run, 0o700)
	}
	if err == nil {
		err = t.Stage(run, nil, nil)
	}
	return err
}

// DiscardStaged removes the staged files.
func (t *Tree) DiscardStaged() (err error) {
	for _, name := range t.stateNames(".") {
		if strings.HasPrefix(name, stagedPrefix) {
			err = errors.Join(err, t.State.RemoveAll(name))
		}
	}
	return err
}

// Stage appends changes and data to those of a run.
func (t *Tree) Stage(run string, changes []api.FileChange, data []byte) error {
	var lines []byte
	for _, c := range changes {
		line, _ := json.Marshal(c) // plain data
		lines = append(append(lines, line...), '\n')
	}
	for name, content := range map[string][]byte{changesFile: lines, dataFile: data} {
		f, err := t.State.OpenFile(path.Join(stagedPrefix+run, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err != nil {
			return fmt.Errorf("store the new files in %s: %w", t.State.Name(), cause(err))
		}
		if info, statErr := f.Stat(); statErr != nil || info.Size()+int64(len(content)) > api.MaxFileBytes {
			err = ErrTooLarge
		} else {
			_, err = f.Write(content)
		}
		if err = errors.Join(cause(err), f.Close()); err != nil {
			return fmt.Errorf("store the new files in %s: %w", t.State.Name(), err)
		}
	}
	return nil
}

// countingWriter tells the position in an archive.
type countingWriter struct {
	io.Writer
	count int64
}

func (w *countingWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	w.count += int64(n)
	return n, err
}

// keep durably stores the version that reverts changes. A version exists completely or not at all.
func (t *Tree) keep(name string, changes []storedChange) (err error) {
	final := path.Join(keptDir, name)
	dir := final + partialSuffix
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("keep the replaced files in %s: %w", t.State.Name(), cause(err)), t.State.RemoveAll(dir))
		}
	}()
	var size int64
	reverse := make([]storedChange, len(changes))
	for i, c := range changes {
		reverse[i].FileChange = api.FileChange{Path: c.Path, Old: c.New, New: c.Old}
		size += reverse[i].DataSize()
	}
	if err := errors.Join(t.step(), requireSpace(t.State, t.State.Name(), size), t.State.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	for _, file := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{dataFile, func(w io.Writer) error { return t.writeArchive(w, reverse) }}, // sets the offsets
		{changesFile, func(w io.Writer) (err error) {
			for encoder, i := json.NewEncoder(w), 0; i < len(reverse) && err == nil; i++ {
				err = encoder.Encode(reverse[i])
			}
			return err
		}},
		{unfinishedFile, func(io.Writer) error { return nil }},
	} {
		if err := t.writeState(path.Join(dir, file.name), file.write); err != nil {
			return err
		}
	}
	if err := errors.Join(t.step(), t.syncState(dir)); err != nil {
		return err
	}
	if err := t.State.Rename(dir, final); err != nil {
		return err
	}
	return errors.Join(t.syncState(keptDir), t.syncState("."))
}

func (t *Tree) writeState(name string, write func(io.Writer) error) error {
	if err := t.step(); err != nil {
		return err
	}
	f, err := t.State.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	w := bufio.NewWriterSize(f, len(buffer))
	if err := write(w); err != nil {
		return err
	} else if err := w.Flush(); err != nil {
		return err
	}
	return f.Sync()
}

func (t *Tree) syncState(dir string) error {
	f, err := t.State.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// writeArchive writes the present files that the changes would bring back, and sets the offsets of the changes.
func (t *Tree) writeArchive(to io.Writer, changes []storedChange) error {
	position := &countingWriter{Writer: to}
	archive := tar.NewWriter(position)
	for i := range changes {
		e := changes[i].New
		if e == nil || e.Kind == api.KindDirectory {
			continue
		}
		header := &tar.Header{Name: e.Path[1:], Size: changes[i].DataSize(), Mode: int64(e.Mode), Uname: e.Owner, Gname: e.Group,
			ModTime: time.UnixMilli(e.ModifiedMS)}
		if e.Kind == api.KindLink {
			header.Typeflag, header.Linkname = tar.TypeSymlink, e.Content
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if changes[i].Offset = position.count; e.Kind == api.KindFile {
			f, _, err := t.open(e.Path)
			if err == nil {
				err = errors.Join(t.copyData(archive, f), f.Close(), archive.Flush())
			}
			if err != nil {
				return fmt.Errorf("%s: %w", e.Path, cause(err))
			}
		}
	}
	return archive.Close()
}

func (t *Tree) versionNames() []string {
	return slices.DeleteFunc(t.stateNames(keptDir), func(name string) bool { return strings.HasSuffix(name, partialSuffix) })
}

// Versions returns the kept versions, the oldest first.
func (t *Tree) Versions() (versions []api.FileVersion) {
	for _, name := range t.versionNames() {
		if lines, err := t.State.ReadFile(path.Join(keptDir, name, changesFile)); err == nil { // one for each change
			versions = append(versions, api.FileVersion{Name: name, Changes: bytes.Count(lines, []byte("\n")),
				Archive: path.Join(t.State.Name(), keptDir, name, dataFile)})
		}
	}
	return versions
}

// prune removes the oldest versions beyond the limits, but not the one with the given name.
func (t *Tree) prune(current string) {
	names := append(slices.DeleteFunc(t.versionNames(), func(name string) bool { return name == current }), current)
	var size int64
	for i, name := range slices.Backward(names) {
		if info, err := t.State.Stat(path.Join(keptDir, name, dataFile)); err == nil {
			size += info.Size()
		}
		if name != current && (len(names)-i > maxVersions || size > maxKeptBytes) {
			_ = t.discard(name) // the next run tries again
		}
	}
}

func (t *Tree) discard(version string) error {
	dir := path.Join(keptDir, version)
	if err := t.State.Rename(dir, dir+partialSuffix); err != nil {
		return err
	}
	return t.State.RemoveAll(dir + partialSuffix)
}

// RemoveLeftovers removes the staged and temporary files of interrupted runs.
func (t *Tree) RemoveLeftovers() {
	_ = t.DiscardStaged() // the next run tries again
	for _, name := range t.stateNames(keptDir) {
		dir := path.Join(keptDir, name)
		if strings.HasSuffix(name, partialSuffix) {
			_ = t.State.RemoveAll(dir) // the next run tries again
		} else if _, err := t.State.Lstat(path.Join(dir, unfinishedFile)); err == nil {
			changes, _ := t.readChanges(dir) // a damaged list names no files
			t.removeTemporaries(changes)
			_ = t.State.Remove(path.Join(dir, unfinishedFile))
		}
	}
}
