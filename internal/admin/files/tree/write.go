package tree

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
)

// write applies the changes of a bundle, which are sorted by path.
type write struct {
	*Tree
	bundle
	// seen has the version of each path at the time of its check. It is nil if the paths are replaced regardless.
	seen map[string]version
	// isExact is true if the data already has the node's own lines.
	isExact bool

	touched  map[string]bool // the paths that may have changed
	prepared map[string]bool // the paths that have a temporary file
	unlinked map[uint64]bool // the inodes that have lost a name
	flushes  *errgroup.Group // see flush
	warnings []string
}

// maxFlushes is the number of files that are flushed at the same time. A file system commits them together.
const maxFlushes = 64

func temporaryName(name string) string {
	sum := sha256.Sum256([]byte(path.Base(name)))
	return fmt.Sprintf("%s%x", temporaryPrefix, sum[:10])
}

func (t *Tree) removeTemporaries(changes []storedChange) {
	for _, c := range changes {
		if dir, err := t.parent(c.Path, false); err == nil {
			_ = dir.Remove(temporaryName(c.Path)) // most do not exist
		}
	}
}

// apply writes all new files under temporary names before it replaces the first old one. A full disk therefore replaces nothing, and a
// server sees a mixture only briefly.
func (w *write) apply() (err error) {
	w.prepared, w.unlinked, w.flushes = map[string]bool{}, map[uint64]bool{}, &errgroup.Group{}
	w.flushes.SetLimit(maxFlushes)
	defer func() {
		if err != nil {
			_ = w.flushes.Wait() // the first error is reported
			w.removeTemporaries(w.changes)
		}
	}()
	if err := w.checkSpace(); err != nil {
		return err
	}
	reversed := slices.Clone(w.changes)
	slices.Reverse(reversed)
	for _, phase := range []struct {
		changes []storedChange
		do      func(storedChange) error
	}{{w.changes, w.prepare}, {w.changes, w.replace}, {reversed, w.remove}} {
		w.Close() // a directory may have been replaced
		for _, c := range phase.changes {
			if err := phase.do(c); w.IsUnprivileged && errors.Is(err, fs.ErrPermission) {
				return fmt.Errorf("cannot %s: %w", files.Describe(c.FileChange), notWritable(c.Path))
			} else if err != nil {
				return fmt.Errorf("cannot %s: %w", files.Describe(c.FileChange), cause(err))
			}
		}
		if err := w.flushes.Wait(); err != nil {
			return err
		}
	}
	return w.syncDirectories()
}

// flush writes a file to the disk in the background, and closes it. Each phase of apply ends only when its files are durable.
func (w *write) flush(f *os.File, name string) {
	w.flushes.Go(func() error {
		if err := errors.Join(cause(f.Sync()), cause(f.Close())); err != nil {
			return fmt.Errorf("write %s to the disk: %w", name, err)
		}
		return nil
	})
}

func (w *write) checkSpace() error {
	for _, r := range w.Roots {
		var size int64
		for _, c := range w.changes {
			if files.Contains(r.Path, c.Path) {
				size += c.DataSize()
			}
		}
		dir, err := w.openAnchor(r.anchor())
		if err != nil {
			continue // a change below the root reports that
		}
		if sub, err := descend(dir, path.Base(r.Path)); r.Admits == nil && err == nil { // it may be a mount point
			_, dir = dir.Close(), sub
		} else if err == nil {
			_ = sub.Close()
		}
		if size > 0 && !w.isExact {
			err = requireSpace(dir, r.Path, size)
		}
		if _ = dir.Close(); err != nil {
			return err
		}
	}
	return nil
}

// prepare creates a missing directory, or the temporary copy of a file or link.
func (w *write) prepare(c storedChange) error {
	e, content := c.New, w.content(c)
	if w.isEdited(c.Path) && !w.isExact && (e == nil && c.Old.Kind == api.KindFile || e != nil && e.Kind == api.KindFile) {
		text, err := w.merged(c)
		if err != nil {
			return err
		}
		if content = strings.NewReader(text); e == nil && text != "" { // the node's own lines outlive the file
			e = c.Old
		}
	}
	if e == nil || e.Kind == api.KindDirectory && c.Old != nil {
		return nil
	}
	dir, err := w.parent(c.Path, true)
	if err = errors.Join(err, w.step()); err != nil {
		return err
	}
	if e.Kind == api.KindDirectory {
		if err := dir.Mkdir(path.Base(c.Path), 0o700); err != nil && !(w.isExact && errors.Is(err, fs.ErrExist)) {
			return err
		}
		w.touched[c.Path] = true
		return w.setDirectoryAttributes(e)
	}
	temporary := temporaryName(c.Path)
	_ = dir.Remove(temporary) // an interrupted run may have left it
	if w.prepared[c.Path] = true; e.Kind == api.KindLink {
		return w.writeLink(dir, temporary, e)
	}
	return w.writeFile(dir, temporary, e, content)
}

var errCorrupt = errors.New("its content is not what was planned, so the source has changed in the meantime. Run the command again")

// merged returns the new text of a file with the node's own lines.
func (w *write) merged(c storedChange) (string, error) {
	source, err := io.ReadAll(io.LimitReader(w.content(c), maxEditedSize))
	if err != nil {
		return "", err
	}
	if digest, _, _ := w.digest(c.Path, strings.NewReader(string(source))); c.New != nil && digest != c.New.Content {
		return "", errCorrupt
	}
	var current []byte
	if c.Old != nil && c.Old.Kind == api.KindFile {
		f, _, err := w.open(c.Path)
		if err != nil {
			return "", err
		}
		defer f.Close()
		if current, err = io.ReadAll(io.LimitReader(f, maxEditedSize)); err != nil {
			return "", err
		}
	}
	return w.Editor.Merge(string(source), string(current)), nil
}

func (w *write) writeFile(dir *os.Root, name string, e *api.FileEntry, content io.Reader) error {
	f, err := dir.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := w.fill(f, e, content); err != nil {
		return errors.Join(cause(err), f.Close())
	}
	w.flush(f, e.Path)
	return nil
}

// fill gives a new file its content and its attributes.
func (w *write) fill(f *os.File, e *api.FileEntry, content io.Reader) (err error) {
	digest := e.Content
	if w.isEdited(e.Path) || w.isExact {
		err = w.copyData(f, content)
	} else {
		digest, _, err = w.digest(e.Path, io.TeeReader(content, f))
	}
	switch {
	case err != nil:
		return err
	case digest != e.Content:
		return errCorrupt
	}
	if err := errors.Join(w.step(), w.keepUserAttributes(f, e.Path), w.setAttributes(f, e)); err != nil {
		return err
	}
	modified := unix.NsecToTimeval(time.UnixMilli(e.ModifiedMS).UnixNano())
	return unix.Futimes(int(f.Fd()), []unix.Timeval{modified, modified})
}

func (w *write) writeLink(dir *os.Root, name string, e *api.FileEntry) error {
	if err := dir.Symlink(e.Content, name); err != nil || w.IsUnprivileged {
		return err
	}
	uid, gid, err := w.accounts.ids(e.Owner, e.Group)
	if err != nil {
		return err
	}
	// The owner of the directory could put another file in the link's place, so the change of the owner must not go by name.
	link, err := dir.OpenFile(name, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer link.Close()
	if info, err := link.Stat(); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return errReplaced
	}
	return unix.Fchownat(int(link.Fd()), "", uid, gid, unix.AT_EMPTY_PATH)
}

func (w *write) setAttributes(f *os.File, e *api.FileEntry) error {
	fd := int(f.Fd())
	if !w.IsUnprivileged {
		uid, gid, err := w.accounts.ids(e.Owner, e.Group)
		if err != nil {
			return err
		} else if err := unix.Fchown(fd, uid, gid); err != nil { // it clears the setuid bit, so it must precede the mode
			return err
		}
	}
	if label := readLabel(f); label != "" && e.Label != "" && label != e.Label {
		if err := unix.Fsetxattr(fd, labelAttribute, append([]byte(e.Label), 0), 0); err != nil {
			return fmt.Errorf("set the SELinux label %s: %w", e.Label, err)
		}
	}
	if err := w.writeGrants(f, e); err != nil {
		return err
	}
	return unix.Fchmod(fd, e.Mode&0o7777)
}

func (w *write) setDirectoryAttributes(e *api.FileEntry) error {
	f, err := w.openDirectory(e.Path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := w.setAttributes(f, e); err != nil {
		return err
	}
	return f.Sync() // a flush of the parent need not cover the attributes
}

// requireUnchanged fails if a file has changed since its copy was kept.
func (w *write) requireUnchanged(dir *os.Root, c storedChange) error {
	if w.seen == nil || c.Old != nil && c.Old.Kind == api.KindDirectory {
		return nil
	}
	var present version
	if info, err := dir.Lstat(path.Base(c.Path)); err == nil {
		present = versionOf(info)
		if seen := w.seen[c.Path]; w.unlinked[seen.Inode] { // the replacement of another hard link has changed the time
			present.ChangedNS = seen.ChangedNS
		}
	}
	if present != w.seen[c.Path] {
		return errors.New("it has changed since the command began. Run the command again")
	}
	w.unlinked[present.Inode] = true
	return nil
}

// replace gives a temporary file its final name, or changes the attributes of a directory.
func (w *write) replace(c storedChange) error {
	if c.New != nil && c.Old != nil && c.New.Kind == api.KindDirectory {
		if err := w.step(); err != nil {
			return err
		}
		w.touched[c.Path] = true
		return w.setDirectoryAttributes(c.New)
	} else if !w.prepared[c.Path] {
		return nil
	}
	dir, err := w.parent(c.Path, false)
	if err != nil {
		return err
	}
	if err := errors.Join(w.step(), w.requireUnchanged(dir, c)); err != nil {
		return err
	}
	w.touched[c.Path] = true
	return dir.Rename(temporaryName(c.Path), path.Base(c.Path))
}

func (w *write) remove(c storedChange) error {
	if c.New != nil || w.prepared[c.Path] {
		return nil
	}
	dir, err := w.parent(c.Path, false)
	if err != nil {
		return err
	}
	if err := errors.Join(w.step(), w.requireUnchanged(dir, c)); err != nil {
		return err
	}
	switch err := dir.Remove(path.Base(c.Path)); {
	case errors.Is(err, syscall.ENOTEMPTY):
		w.warnings = append(w.warnings, c.Path+" was not deleted, because it has files that gpcs does not copy")
	case err == nil:
		w.touched[c.Path] = true
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return nil
}

// syncDirectories makes the new names durable.
func (w *write) syncDirectories() error {
	children := map[string]string{} // one for each directory
	for name := range w.touched {
		children[path.Dir(name)] = name
	}
	w.Close()
	for _, name := range slices.Sorted(maps.Keys(children)) {
		dir, err := w.parent(children[name], false)
		if err == nil {
			err = errors.Join(w.step(), syncDirectory(dir))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("write %s to the disk: %w", name, err)
		}
	}
	return nil
}
