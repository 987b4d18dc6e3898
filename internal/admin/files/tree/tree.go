// Package tree reads and replaces the files of a resource on this node. It reaches each file from an open directory, one component at a
// time, and follows no link inside the resource's paths. The owner of a directory therefore cannot redirect a read or a write.
package tree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"gpcs/internal/admin/files"
	"gpcs/internal/base/paths"
)

// Tree gives access to the files of one resource. It is not safe for concurrent use. The caller must call Close.
type Tree struct {
	Base     paths.Root
	Roots    []Root
	Excludes []string // patterns of path.Match
	// LeftOut maps the directories that must not be touched to the reason.
	LeftOut map[string]string
	// IsUnprivileged is true if the process runs as the service's user. Owners are then neither compared nor set.
	IsUnprivileged bool
	// Editor is nil unless some files have lines that belong to the node.
	Editor Editor
	// State is the directory for staged and replaced files, and for the cache of digests. Without it, the tree can only be read.
	State *os.Root
	// AtStep, if set, is called before each step that changes a disk. Tests use it to inject faults.
	AtStep func() error
	// OnProgress, if set, is called for each file and each block that is accessed.
	OnProgress func()

	accounts accounts
	lastDir  *os.Root // the result of the last call of parent
	lastPath string
}

// Root is a file or directory that belongs to the resource.
type Root struct {
	Path string
	// Admits, if set, selects the entries below the directory Path by their relative names. Directories are then not listed, and are
	// created as needed.
	Admits func(name string, isDirectory bool) bool
}

// Editor separates the lines that all nodes share from those that belong to one node.
type Editor interface {
	Applies(name string) bool
	// Shared returns the text by which copies of a file are compared. It is empty for a blank file.
	Shared(name, text string) string
	// Merge returns the text of source with the node's own lines from current.
	Merge(source, current string) string
}

// maxEditedSize limits the files that an Editor reads.
const maxEditedSize = 4 << 20

// temporaryPrefix begins the name of a file that is being written. The patterns with which servers include files skip it.
const temporaryPrefix = ".gpcs-sync-"

// leftovers match the files of editors, package managers and certbot, which are neither compared nor copied.
var leftovers = []string{temporaryPrefix + "*", "*~", ".*.sw?", "*.dpkg-*", "*.ucf-*", "*.rpmnew", "*.rpmorig", "*.rpmsave", ".certbot.lock"}

func isLeftover(base string) bool {
	mayMatch := base[0] == '.' || strings.HasSuffix(base, "~") || strings.Contains(base, ".dpkg-") || strings.Contains(base, ".ucf-") ||
		strings.Contains(base, ".rpm")
	return mayMatch && matchesAny(leftovers, base)
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // an invalid pattern matches nothing
		return matches || pattern == name
	})
}

// Close releases the open directories, except for State.
func (t *Tree) Close() {
	if t.lastDir != nil {
		_ = t.lastDir.Close()
	}
	t.lastDir, t.lastPath = nil, ""
}

func (t *Tree) noteProgress() {
	if t.OnProgress != nil {
		t.OnProgress()
	}
}

func (t *Tree) step() error {
	if t.noteProgress(); t.AtStep == nil {
		return nil
	}
	return t.AtStep()
}

// ownReason returns why a path is left out, without regard to its ancestors, or "".
func (t *Tree) ownReason(name string) string {
	if matchesAny(t.Excludes, name) {
		return "it is excluded"
	}
	return t.LeftOut[name]
}

// reason returns why a path or one of its ancestors is left out, or "".
func (t *Tree) reason(name string) string {
	for ; name != "/"; name = path.Dir(name) {
		if reason := t.ownReason(name); reason != "" {
			return reason
		}
	}
	return ""
}

// rootOf returns the root that has the file or directory with the given name, and an error if there is none.
func (t *Tree) rootOf(name string) (Root, error) {
	if path.IsAbs(name) && name == path.Clean(name) && t.reason(name) == "" {
		for _, r := range t.Roots {
			if files.Contains(r.Path, name) && r.admitsPath(name) {
				return r, nil
			}
		}
	}
	return Root{}, fmt.Errorf("%s is not one of the resource's files", name)
}

// Covers reports whether a path can be one of the resource's files.
func (t *Tree) Covers(name string) bool {
	_, err := t.rootOf(name)
	return err == nil
}

// LeavesOut reports whether a path is excluded, or is left out for another reason.
func (t *Tree) LeavesOut(name string) bool { return t.reason(name) != "" }

func (r Root) admitsPath(name string) bool {
	if r.Admits != nil && name == r.Path {
		return false
	}
	for isDirectory := false; name != r.Path; name, isDirectory = path.Dir(name), true {
		if isLeftover(path.Base(name)) || r.Admits != nil && !r.Admits(name[len(r.Path)+1:], isDirectory) {
			return false
		}
	}
	return true
}

// anchor returns the directory in which the walk to the root's files begins.
func (r Root) anchor() string {
	if r.Admits != nil {
		return r.Path
	}
	return path.Dir(r.Path)
}

// leftOutError means that a path leads to a place that must not be touched.
type leftOutError struct{ reason string }

func (e leftOutError) Error() string { return e.reason }

// openAnchor opens a directory above the resource's files. It follows a link only if no other user could have made it.
func (t *Tree) openAnchor(name string) (*os.Root, error) {
	if t.IsUnprivileged {
		return os.OpenRoot(t.Base.Join(name))
	}
	const maxLinks = 16
	for range maxLinks {
		if reason := t.reason(name); reason != "" {
			return nil, leftOutError{reason}
		}
		dir, target, err := t.openUpToLink(name)
		if target == "" {
			return dir, err
		}
		name = target
	}
	return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.ELOOP}
}

// openUpToLink opens a directory. If its path has a trusted link, it returns the path with that link resolved instead.
func (t *Tree) openUpToLink(name string) (dir *os.Root, resolved string, err error) {
	if dir, err = os.OpenRoot(t.Base.Join("/")); err != nil {
		return nil, "", err
	}
	parts := strings.FieldsFunc(name, func(r rune) bool { return r == '/' })
	for i, part := range parts {
		next, err := descend(dir, part)
		if errors.Is(err, errNotDirectory) && isTrusted(dir, part) {
			if resolved, err = dir.Readlink(part); err == nil && !path.IsAbs(resolved) {
				resolved = path.Join("/", path.Join(parts[:i]...), resolved)
			}
		}
		switch _ = dir.Close(); {
		case resolved != "":
			return nil, path.Join(resolved, path.Join(parts[i+1:]...)), nil
		case err != nil:
			return nil, "", fmt.Errorf("open /%s: %w", path.Join(parts[:i+1]...), cause(err))
		}
		if dir = next; holdsDatabase(dir) {
			return nil, "", errors.Join(leftOutError{reasonDatabase}, dir.Close())
		}
	}
	return dir, "", nil
}

// isTrusted reports whether only this user can have created an entry of dir.
func isTrusted(dir *os.Root, name string) bool {
	parent, errParent := dir.Stat(".")
	link, errLink := dir.Lstat(name)
	uid := uint32(os.Geteuid())
	return errParent == nil && errLink == nil && parent.Mode().Perm()&0o022 == 0 && statOf(parent).Uid == uid && statOf(link).Uid == uid
}

var errNotDirectory = errors.New("it is not a directory, and gpcs does not follow this link")

var errReplaced = errors.New("it was replaced while it was being read")

// descend opens a subdirectory, and fails if it is a link.
func descend(dir *os.Root, name string) (*os.Root, error) {
	info, err := dir.Lstat(name)
	if err != nil {
		return nil, err
	} else if !info.IsDir() {
		return nil, errNotDirectory
	}
	sub, err := dir.OpenRoot(name)
	if err != nil {
		return nil, err
	}
	if opened, err := sub.Stat("."); err != nil || !os.SameFile(info, opened) {
		return nil, errors.Join(errReplaced, sub.Close())
	}
	return sub, nil
}

// holdsDatabase reports whether a directory is a data directory of PostgreSQL or MySQL.
func holdsDatabase(dir *os.Root) bool {
	return slices.ContainsFunc([]string{"PG_VERSION", "ibdata1"}, func(name string) bool {
		_, err := dir.Lstat(name)
		return err == nil
	})
}

const reasonDatabase = "it holds a database"

// parent returns the directory of one of the resource's files. The result is valid until the next call. If creates is true, it creates
// the directories that the root does not list.
func (t *Tree) parent(name string, creates bool) (*os.Root, error) {
	t.noteProgress()
	r, err := t.rootOf(name)
	if err != nil {
		return nil, err
	}
	if path.Dir(name) == t.lastPath {
		return t.lastDir, nil
	}
	t.Close()
	at := r.anchor()
	dir, err := t.openAnchor(at)
	if err != nil {
		return nil, err
	}
	for part := range strings.FieldsFuncSeq(strings.TrimPrefix(path.Dir(name), at), func(r rune) bool { return r == '/' }) {
		if at = path.Join(at, part); creates && r.Admits != nil && dir.Mkdir(part, 0o700) == nil {
			_ = syncDirectory(dir) // a directory that is lost takes only new files with it
		}
		next, err := descend(dir, part)
		if _ = dir.Close(); err == nil && holdsDatabase(next) {
			err = errors.Join(leftOutError{reasonDatabase}, next.Close())
		}
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", at, cause(err))
		}
		dir = next
	}
	t.lastDir, t.lastPath = dir, path.Dir(name)
	return dir, nil
}

// open opens one of the resource's regular files for reading.
func (t *Tree) open(name string) (*os.File, fs.FileInfo, error) {
	dir, err := t.parent(name, false)
	if err != nil {
		return nil, nil, err
	}
	info, err := dir.Lstat(path.Base(name))
	if err != nil {
		return nil, nil, err
	} else if !info.Mode().IsRegular() {
		return nil, nil, errReplaced
	}
	f, err := dir.OpenFile(path.Base(name), os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO that has taken its place must not block
	if err != nil {
		return nil, nil, err
	}
	if opened, err := f.Stat(); err != nil || !os.SameFile(info, opened) {
		return nil, nil, errors.Join(errReplaced, f.Close())
	}
	return f, info, nil
}

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// cause removes the relative or temporary name from an error of package os.
func cause(err error) error {
	switch e := err.(type) {
	case *fs.PathError:
		return e.Err
	case *os.LinkError:
		return e.Err
	}
	return err
}

func syncDirectory(dir *os.Root) error {
	f, err := dir.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
