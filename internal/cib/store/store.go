package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// Keep is the number of earlier versions that are kept on disk.
const Keep = 100

// Store is the CIB directory of one node. It is not safe for concurrent use.
type Store struct {
	dir  string
	last int // number of the newest earlier version, from the file cib.last

	owner     Owner
	journal   journal
	base      string // digest of the current cib.xml; valid if baseKnown is true
	baseKnown bool
	current   *checkpointed // nil unless this Store has written cib.xml
	isSettled bool          // nothing was written to the journal since the last checkpoint
	chowned   bool          // the existing files have been assigned to owner
	// stale is true if another Store was in the middle of a write when this one read the directory. That happens
	// if cluster services are restarted while the disk hangs.
	stale bool

	lastWrite atomic.Pointer[time.Time]
	// isInterrupted is set by Interrupt and never cleared.
	isInterrupted atomic.Bool
}

// Loaded is the result of Load.
type Loaded struct {
	Doc     *cib.Document // nil if no usable CIB was found
	Lineage []byte        // as passed to Save, or nil
	// Warning tells the administrator that cib.xml was damaged and which version was used instead. It is empty if
	// cib.xml was intact.
	Warning string
}

// Owner is the user and group that should own the directory and its files. If Pacemaker replaces gpcs on the node, it
// reads them as hacluster.
type Owner struct{ UID, GID int }

// KeepOwner is the Owner that leaves the ownership of files unchanged.
var KeepOwner = Owner{-1, -1}

// Open prepares a store in dir. It only reads, so that it works on a read-only, full or frozen file system.
// The first Save creates a missing directory with mode 0750.
func Open(dir string, owner Owner) (*Store, error) {
	s := &Store{dir: dir, owner: owner}
	unlock, err := lockDir(dir)
	if s.stale = errors.Is(err, errWriteInProgress); err == nil {
		defer unlock()
	}
	if err := s.scan(); err != nil {
		return nil, err
	}
	return s, nil
}

// scan reads the number of the newest earlier version, and the journal.
func (s *Store) scan() error {
	if text, err := os.ReadFile(s.path("cib.last")); err == nil {
		s.last, _ = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	s.journal = journal{name: s.path("cib.journal")}
	if err := s.journal.recover(); err != nil {
		return fmt.Errorf("read CIB journal: %w", err)
	}
	return nil
}

var errWriteInProgress = errors.New("an earlier write of the CIB has not finished; the disk may be unresponsive")

// lockDir takes the lock that keeps two Stores from writing to a directory at once. It does not wait.
func lockDir(dir string) (unlock func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(d.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		_ = d.Close()
		return nil, errWriteInProgress
	}
	return func() {
		_ = unix.Flock(int(d.Fd()), unix.LOCK_UN) // unlock explicitly, because a forked child may share the descriptor
		_ = d.Close()
	}, nil
}

// withWriteLock runs write while no other Store writes to the directory.
func (s *Store) withWriteLock(write func() error) error {
	if err := os.MkdirAll(s.dir, 0o750); err != nil {
		return fmt.Errorf("cannot create the CIB directory: %w", err)
	}
	unlock, err := lockDir(s.dir)
	if err != nil {
		return err
	}
	defer unlock()
	if s.stale {
		if err := s.scan(); err != nil {
			return err
		}
		if _, _, err := s.fromJournal(false); err != nil { // drops a record that cib.xml has superseded
			return err
		}
		s.stale = false
	}
	return write()
}

// LineageFile returns the path of the file that holds the lineage.
func (s *Store) LineageFile() string { return s.path("cib.lineage") }

func (s *Store) path(name string) string { return filepath.Join(s.dir, name) }

// Load reads the newest intact version of the CIB. If cib.xml is damaged, Load renames it to cib.damaged and falls back
// to the journal or an earlier version. A directory without a CIB is not an error.
func (s *Store) Load() (Loaded, error) {
	var l Loaded
	l.Lineage, _ = os.ReadFile(s.LineageFile())
	doc, damage, err := s.read("cib.xml")
	if err != nil {
		return l, err
	}
	newer, lineage, err := s.fromJournal(damage != nil)
	if err != nil {
		return l, err
	}
	if newer != nil {
		l.Doc, l.Lineage = newer, lineage
	}
	if damage == nil {
		if newer == nil {
			l.Doc = doc
		}
		return l, nil
	}
	damagedPath := s.path("cib.damaged")
	if err := os.Rename(s.path("cib.xml"), damagedPath); err != nil {
		damagedPath = s.path("cib.xml") // the disk is read-only or full; Checkpoint archives the file before replacing it
	}
	if newer != nil {
		l.Warning = fmt.Sprintf("cib.xml was damaged (%v). Version %s from cib.journal is used until the other nodes "+
			"send the current version. The damaged file is kept as %s", damage, newer.Version(), damagedPath)
		return l, nil
	}
	for n := s.last; n > s.last-Keep && n > 0; n-- {
		if doc, bad, err := s.read(archiveName(n)); err == nil && bad == nil && doc != nil {
			l.Doc = doc
			l.Warning = fmt.Sprintf("cib.xml was damaged (%v). Version %s from %s is used until the other nodes "+
				"send the current version. The damaged file is kept as %s", damage, doc.Version(), archiveName(n), damagedPath)
			return l, nil
		}
	}
	l.Warning = fmt.Sprintf("cib.xml was damaged (%v) and there is no usable earlier version. The configuration is loaded "+
		"from the other nodes. The damaged file is kept as %s", damage, damagedPath)
	return l, nil
}

// Newest returns the most recently saved CIB in dir. It only reads, and may be called while a Store is using dir. It
// returns an error that matches fs.ErrNotExist if there is no CIB.
func Newest(dir string) ([]byte, error) {
	s := &Store{dir: dir, owner: KeepOwner}
	s.journal.name = s.path("cib.journal")
	if err := s.journal.recover(); err != nil {
		return nil, err
	}
	data, err := os.ReadFile(s.path("cib.xml"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if r := s.journal.last; r != nil && r.matches(data) {
		return r.text, nil
	}
	return data, err
}

// read parses the named file. doc is nil if the file does not exist. damage is non-nil if its content is invalid, and
// err is non-nil if it cannot be read.
func (s *Store) read(name string) (doc *cib.Document, damage, err error) {
	data, err := os.ReadFile(s.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	if doc, damage = cib.Parse(data); damage != nil {
		return nil, damage, nil
	}
	// The .sig file is optional, so that an administrator can install a CIB manually.
	if sig, err := os.ReadFile(s.path(name + ".sig")); err == nil {
		// Early versions of gpcs stored the digest of the raw bytes.
		if want := strings.TrimSpace(string(sig)); want != cib.FileDigest(doc.Root()) && want != cib.DigestBytes(data) {
			return nil, errors.New("its digest does not match cib.xml.sig"), nil
		}
	}
	return doc, nil, nil
}

// Save durably appends doc to the journal. The next Checkpoint writes it to cib.xml. The caller must not modify doc
// afterwards. If Save returns an error, the previous version is still intact. If doc differs from cib.xml only in status
// that a restart discards, Save writes only the lineage.
func (s *Store) Save(doc *cib.Document, lineage []byte) error {
	return s.withWriteLock(func() error { return s.save(doc, lineage) })
}

func (s *Store) save(doc *cib.Document, lineage []byte) error {
	// If the disk is full, the journal may still have room in its allocated blocks.
	if s.isCurrent(doc) && s.saveLineage(lineage) == nil {
		return nil
	}
	if s.journal.end > journalSize {
		if err := s.checkpoint(func() bool { return false }); err != nil {
			return err
		}
	}
	s.isSettled = false
	if !s.baseKnown {
		data, err := os.ReadFile(s.path("cib.xml"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if s.baseKnown = true; len(data) > 0 {
			s.base = cib.DigestBytes(data)
		}
	}
	if err := s.journal.add(record{s.base, lineage, doc.Final(), doc}); err != nil {
		return fmt.Errorf("cannot save the configuration: %w", err)
	}
	return nil
}

// Checkpoint durably writes the most recently saved version to cib.xml, and archives the previous file as cib-N.raw.
// Call it when there has been no Save for a while, and at shutdown.
func (s *Store) Checkpoint() error {
	if s.journal.last == nil {
		return nil
	}
	return s.withWriteLock(func() error { return s.checkpoint(s.isInterrupted.Load) })
}

// Interrupt makes the current and all later calls of Checkpoint return before their next file. The newest version then stays in
// the journal, as after a crash. Interrupt may be called concurrently with the other methods.
func (s *Store) Interrupt() { s.isInterrupted.Store(true) }

func (s *Store) checkpoint(isInterrupted func() bool) error {
	r := s.journal.last
	if r == nil || isInterrupted() {
		return nil
	}
	data, lineage := r.text, r.lineage
	doc := r.doc
	if doc == nil {
		var err error
		if doc, err = cib.Parse(data); err != nil {
			return fmt.Errorf("parse the CIB in cib.journal: %w", err)
		}
	}
	if !s.differsOnlyInPositions(doc) && !s.differsOnlyInTimerRuns(doc) { // periodic updates must not displace the earlier configurations
		if err := s.archive(); err != nil {
			return err
		}
	}
	// Remove the old digest first and write the new one last. A crash in between then leaves a CIB without a digest,
	// never one with a wrong digest.
	if err := os.Remove(s.path("cib.xml.sig")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.baseKnown = false // if the checkpoint ends early, later records must still match cib.xml
	for _, f := range []struct {
		name string
		data []byte
	}{{"cib.xml", data}, {"cib.lineage", lineage}, {"cib.xml.sig", []byte(cib.FileDigest(doc.Root()))}} {
		if isInterrupted() {
			return nil
		}
		if err := s.write(f.name, f.data); err != nil {
			return fmt.Errorf("cannot save the configuration: %w", err)
		}
	}
	s.base, s.baseKnown = cib.DigestBytes(data), true
	err := s.journal.reset(bytes.Contains(data, []byte(`"`+redact.StashedValue+`"`)))
	if err == nil {
		s.rememberCheckpoint(r.doc)
	}
	return errors.Join(err, s.chownAll())
}

// write replaces a file durably.
func (s *Store) write(name string, data []byte) error {
	if err := atomicfile.Write(s.path(name), data, 0o600); err != nil {
		return err
	}
	s.lastWrite.Store(new(time.Now()))
	return os.Chown(s.path(name), s.owner.UID, s.owner.GID)
}

// LastWrite returns when a file was last replaced, or the zero time. It tells a slow checkpoint from a hung one, and may
// be called concurrently with the other methods.
func (s *Store) LastWrite() time.Time {
	if at := s.lastWrite.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// chownAll assigns the directory and its files to s.owner. It does nothing once it has succeeded.
func (s *Store) chownAll() error {
	if s.owner == KeepOwner || s.chowned {
		return nil
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Lchown(s.path(e.Name()), s.owner.UID, s.owner.GID); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	err = os.Chown(s.dir, s.owner.UID, s.owner.GID)
	s.chowned = err == nil
	return err
}

func archiveName(n int) string { return fmt.Sprintf("cib-%d.raw", n) }

// archive hard-links the current cib.xml as cib-N.raw, so that it survives being replaced. It then deletes the oldest
// archived version.
func (s *Store) archive() error {
	if _, err := os.Lstat(s.path("cib.xml")); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	n := s.last + 1
	for _, suffix := range []string{"", ".sig"} {
		to := s.path(archiveName(n) + suffix)
		_ = os.Remove(to)
		if err := os.Link(s.path("cib.xml"+suffix), to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("archive cib.xml as %s: %w", archiveName(n), err)
		}
	}
	if err := s.write("cib.last", []byte(strconv.Itoa(n))); err != nil {
		return fmt.Errorf("archive cib.xml as %s: %w", archiveName(n), err)
	}
	s.last = n
	for _, suffix := range []string{"", ".sig"} {
		_ = os.Remove(s.path(archiveName(n-Keep) + suffix))
	}
	return nil
}
