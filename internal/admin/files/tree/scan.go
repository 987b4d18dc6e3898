package tree

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/gob"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"gpcs/internal/api"
)

// ErrTooLarge is the error for files beyond the limits.
var ErrTooLarge = fmt.Errorf("the resource has more than %d files, or more than %d GiB. Exclude its data, and put that on shared or replicated storage",
	api.MaxFiles, api.MaxFileBytes>>30)

const (
	maxPathLength = 2048
	// clockTick is the time within which two changes of a file may get the same time stamp.
	clockTick = time.Second
	cacheFile = "digests"
)

// version changes whenever a file does.
type version struct {
	Inode           uint64
	Size, ChangedNS int64
}

func versionOf(info fs.FileInfo) version {
	return version{statOf(info).Ino, info.Size(), statOf(info).Ctim.Nano()}
}

// Listing is the result of a walk that has read no file.
type Listing struct {
	tree     *Tree
	entries  []api.FileEntry
	versions []version // of entries
	began    time.Time
	bytes    int64
	stamp    hash.Hash
	// ChangedMS is the time of the last change, in Unix ms.
	ChangedMS int64
}

// List walks the roots.
func (t *Tree) List() (*Listing, error) {
	l := &Listing{tree: t, began: time.Now(), stamp: sha256.New()}
	for _, r := range t.Roots {
		l.stamp.Write([]byte(r.Path + "\x00"))
		if err := l.addRoot(r); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// Stamp returns a text that changes with the files, or "" if they are too new to tell.
func (l *Listing) Stamp() string {
	if l.isRecent(l.ChangedMS * 1e6) {
		return ""
	}
	return hex.EncodeToString(l.stamp.Sum(nil))
}

func (l *Listing) isRecent(changedNS int64) bool {
	return l.began.Sub(time.Unix(0, changedNS)).Abs() < clockTick
}

func (l *Listing) addRoot(r Root) error {
	if reason := l.tree.reason(r.Path); reason != "" {
		return l.leaveOut(r.Path, reason)
	}
	dir, err := l.tree.openAnchor(r.anchor())
	if err != nil {
		return l.addFailure(r.Path, err)
	}
	defer dir.Close()
	if r.Admits != nil {
		return l.addContent(r, dir, r.Path)
	}
	return l.addEntry(r, dir, r.Path)
}

// addFailure handles an error in reading a path. A path that has vanished is not listed.
func (l *Listing) addFailure(name string, err error) error {
	var leftOut leftOutError
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.As(err, &leftOut):
		return l.leaveOut(name, leftOut.reason)
	case errors.Is(err, fs.ErrPermission) && l.tree.IsUnprivileged:
		return l.leaveOut(name, reasonUnreadable)
	}
	return fmt.Errorf("read %s: %w", name, cause(err))
}

const reasonUnreadable = "the service's user cannot read it"

func (l *Listing) leaveOut(name, reason string) error {
	return l.add(api.FileEntry{Path: strings.ToValidUTF8(name, "?"), Kind: api.KindLeftOut, Content: reason}, version{})
}

func (l *Listing) add(e api.FileEntry, v version) error {
	l.tree.noteProgress()
	l.entries, l.versions = append(l.entries, e), append(l.versions, v)
	l.bytes, l.ChangedMS = l.bytes+e.Size, max(l.ChangedMS, v.ChangedNS/1e6)
	record := append(make([]byte, 0, 256), e.Path...)
	record = append(append(record, 0), e.Kind...)
	for _, n := range []uint64{v.Inode, uint64(v.Size), uint64(v.ChangedNS)} {
		record = binary.BigEndian.AppendUint64(record, n)
	}
	if l.stamp.Write(record); len(l.entries) > api.MaxFiles || l.bytes > api.MaxFileBytes {
		return ErrTooLarge
	}
	return nil
}

func (l *Listing) addContent(r Root, dir *os.Root, name string) error {
	f, err := dir.Open(".")
	if err != nil {
		return l.addFailure(name, err)
	}
	defer f.Close()
	var names []string
	for {
		batch, err := f.Readdirnames(1024)
		if names = append(names, batch...); len(names) > api.MaxFiles {
			return ErrTooLarge
		} else if err == io.EOF {
			break
		} else if err != nil {
			return l.addFailure(name, err)
		}
	}
	slices.Sort(names)
	for _, base := range names {
		child := name + "/" + base
		if relative := child[len(r.Path)+1:]; isLeftover(base) || r.Admits != nil && !r.Admits(relative, false) && !r.Admits(relative, true) {
			continue
		}
		if err := l.addEntry(r, dir, child); err != nil {
			return err
		}
	}
	return nil
}

func (l *Listing) addEntry(r Root, dir *os.Root, name string) error {
	if reason := l.tree.ownReason(name); reason != "" { // even lstat would wait for a file server
		return l.leaveOut(name, reason)
	} else if !utf8.ValidString(name) || len(name) > maxPathLength {
		return l.leaveOut(name, "its name is too long, or is not valid UTF-8")
	}
	e, info, err := l.tree.stat(dir, name)
	switch {
	case err != nil:
		return l.addFailure(name, err)
	case r.Admits != nil && !r.Admits(name[len(r.Path)+1:], info.IsDir()):
		return nil
	case !info.IsDir():
		return l.add(e, versionOf(info))
	}
	sub, err := descend(dir, path.Base(name))
	if err != nil {
		return l.addFailure(name, err)
	}
	defer sub.Close()
	if holdsDatabase(sub) {
		return l.leaveOut(name, reasonDatabase)
	}
	if r.Admits == nil {
		if err := l.add(e, versionOf(info)); err != nil {
			return err
		}
	}
	return l.addContent(r, sub, name)
}

// stat describes an entry of dir, without a digest and the extended attributes.
func (t *Tree) stat(dir *os.Root, name string) (e api.FileEntry, info fs.FileInfo, err error) {
	if info, err = dir.Lstat(path.Base(name)); err != nil {
		return e, nil, err
	}
	st := statOf(info)
	e = api.FileEntry{Path: name, Mode: st.Mode & 0o7777, ModifiedMS: info.ModTime().UnixMilli()}
	if !t.IsUnprivileged {
		e.Owner, e.Group = t.accounts.userName(st.Uid), t.accounts.groupName(st.Gid)
	}
	switch {
	case info.IsDir():
		e.Kind = api.KindDirectory
	case info.Mode().IsRegular() && t.isEdited(name) && info.Size() > maxEditedSize:
		e.Kind, e.Content = api.KindLeftOut, "it is too large for a configuration file"
	case info.Mode().IsRegular():
		e.Kind, e.Size = api.KindFile, info.Size()
	case info.Mode().Type() == fs.ModeSymlink:
		e.Kind = api.KindLink
		if e.Content, err = dir.Readlink(path.Base(name)); !utf8.ValidString(e.Content) {
			e.Kind, e.Content = api.KindLeftOut, "its target is not valid UTF-8"
		}
	default:
		e.Kind, e.Content = api.KindLeftOut, "it is a socket, a pipe or a device"
	}
	return e, info, err
}

func (t *Tree) isEdited(name string) bool { return t.Editor != nil && t.Editor.Applies(name) }

// digest returns the value of FileEntry.Content and IsBlank for a file's content.
func (t *Tree) digest(name string, content io.Reader) (digest string, isBlank bool, err error) {
	sum := sha256.New()
	if t.isEdited(name) {
		text, err := io.ReadAll(io.LimitReader(content, maxEditedSize))
		if err != nil {
			return "", false, err
		}
		shared := t.Editor.Shared(name, string(text))
		content, isBlank = strings.NewReader(shared), shared == ""
	}
	err = t.copyData(sum, content)
	return hex.EncodeToString(sum.Sum(nil)[:20]), isBlank, err
}

// buffer is shared by all copies, because only one goroutine copies.
var buffer = make([]byte, 128<<10)

func (t *Tree) copyData(to io.Writer, from io.Reader) error {
	_, err := io.CopyBuffer(progressWriter{to, t}, struct{ io.Reader }{from}, buffer) // ReadFrom and WriteTo would allocate their own
	return err
}

type progressWriter struct {
	io.Writer
	tree *Tree
}

func (w progressWriter) Write(p []byte) (int, error) {
	w.tree.noteProgress()
	return w.Writer.Write(p)
}

// complete adds the digest and the extended attributes to the entry of a file or directory.
func (t *Tree) complete(e *api.FileEntry) error {
	var f *os.File
	var err error
	switch e.Kind {
	case api.KindFile:
		if f, _, err = t.open(e.Path); err == nil {
			defer f.Close()
			e.Content, e.IsBlank, err = t.digest(e.Path, f)
		}
	case api.KindDirectory:
		if f, err = t.openDirectory(e.Path); err == nil {
			defer f.Close()
		}
	default:
		return nil
	}
	if err != nil {
		return err
	}
	e.Label = readLabel(f)
	e.FileGrants, err = t.readGrants(f, e.Kind)
	return err
}

func (t *Tree) openDirectory(name string) (*os.File, error) {
	parent, err := t.parent(name, false)
	if err != nil {
		return nil, err
	}
	dir, err := descend(parent, path.Base(name))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.Open(".")
}

// cachedDigest is what complete has found for one version of a file.
type cachedDigest struct {
	Version        version
	Content, Label string
	Grants         api.FileGrants
	HasGrants      bool // false in the cache of release 0.5.0
}

// Manifest reads the files that have changed since the last call, and returns all entries.
func (l *Listing) Manifest() (*api.FileManifest, error) {
	const minCachedFiles, minCachedBytes = 500, 8 << 20
	t, m := l.tree, &api.FileManifest{Entries: []api.FileEntry{}, HasGrants: true}
	usesCache := t.State != nil && (len(l.entries) > minCachedFiles || l.bytes > minCachedBytes)
	old, fresh, isChanged := map[string]cachedDigest{}, map[string]cachedDigest{}, false
	if usesCache {
		old = t.loadCache()
	}
	for _, r := range t.Roots {
		m.Roots = append(m.Roots, r.Path)
	}
	for i, e := range l.entries {
		isCacheable := e.Kind == api.KindFile && !t.isEdited(e.Path) && !l.isRecent(l.versions[i].ChangedNS)
		known, isKnown := old[e.Path]
		if isKnown = isKnown && isCacheable && known.HasGrants && known.Version == l.versions[i]; isKnown {
			e.Content, e.Label, e.FileGrants = known.Content, known.Label, known.Grants
		} else if err := t.complete(&e); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if errors.Is(err, fs.ErrPermission) && t.IsUnprivileged {
			e, isCacheable = api.FileEntry{Path: e.Path, Kind: api.KindLeftOut, Content: reasonUnreadable}, false
		} else if err != nil {
			return nil, fmt.Errorf("read %s: %w", e.Path, cause(err))
		}
		if m.Entries = append(m.Entries, e); isCacheable {
			fresh[e.Path], isChanged = cachedDigest{l.versions[i], e.Content, e.Label, e.FileGrants, true}, isChanged || !isKnown
		}
	}
	if usesCache && isChanged {
		t.saveCache(fresh)
	}
	return m, nil
}

func (t *Tree) loadCache() (cache map[string]cachedDigest) {
	f, err := t.State.Open(cacheFile)
	if err != nil {
		return nil
	}
	defer f.Close()
	if gob.NewDecoder(f).Decode(&cache) != nil {
		return nil
	}
	return cache
}

// saveCache ignores errors, because the cache only saves time.
func (t *Tree) saveCache(cache map[string]cachedDigest) {
	temporary := fmt.Sprintf("%s.%d", cacheFile, os.Getpid())
	f, err := t.State.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return
	}
	if errors.Join(gob.NewEncoder(f).Encode(cache), f.Sync(), f.Close()) != nil || t.State.Rename(temporary, cacheFile) != nil {
		_ = t.State.Remove(temporary)
	}
}

// current returns the complete entry at a path and its version. The entry is nil if there is none.
func (t *Tree) current(name string) (*api.FileEntry, version, error) {
	dir, err := t.parent(name, false)
	var e api.FileEntry
	var info fs.FileInfo
	if err == nil {
		e, info, err = t.stat(dir, name)
	}
	if err == nil {
		err = t.complete(&e)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, version{}, nil
	} else if err != nil {
		return nil, version{}, fmt.Errorf("read %s: %w", name, cause(err))
	}
	return &e, versionOf(info), nil
}

// Read returns the concatenated content of pieces.
func (t *Tree) Read(pieces []api.FilePiece) ([]byte, error) {
	var data []byte
	for _, p := range pieces {
		if p.Offset < 0 || p.Length < 0 || p.Length > int64(api.MaxFileChunk-len(data)) {
			return nil, fmt.Errorf("a request can read at most %d bytes", api.MaxFileChunk)
		}
		f, _, err := t.open(p.Path)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", p.Path, cause(err))
		}
		data = append(data, make([]byte, p.Length)...)
		_, err = f.ReadAt(data[len(data)-int(p.Length):], p.Offset)
		if _ = f.Close(); err == io.EOF {
			return nil, fmt.Errorf("%s has changed while it was being read. Run the command again", p.Path)
		} else if err != nil {
			return nil, fmt.Errorf("read %s: %w", p.Path, cause(err))
		}
	}
	return data, nil
}
