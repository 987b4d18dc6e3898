package store

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/history"
)

// openMarker is the name of an empty file that exists from the start of Run until Run has flushed its last writes. If Run
// finds the file, the previous run has ended in a power loss or a crash. Without that evidence, a CIB that is ahead of the
// history was changed in some other way, and "pcs history --verify" must report the gap.
const openMarker = "open"

// markOpen creates the marker, and recovers the lost changes if it already exists.
func (b *Writer) markOpen() {
	if b.limit.Disabled() {
		return
	}
	name := filepath.Join(b.dir, openMarker)
	if _, err := os.Stat(name); err == nil {
		b.recoverChanges(time.Now())
	} else if b.makeDir("") != nil || os.WriteFile(name, nil, 0o600) != nil {
		return // a later gap is then reported instead of recovered
	}
	b.markDirty(name)
	b.requestSync()
}

// markClosed removes the marker, unless Interrupt may have kept files from being flushed. It must follow the last flush.
func (b *Writer) markClosed() {
	if !b.isInterrupted.Load() && os.Remove(filepath.Join(b.dir, openMarker)) == nil {
		b.fsync(b.dir)
	}
}

// recoverChanges stores the record and the CIB of the change that produced b.Loaded, if they are missing.
func (b *Writer) recoverChanges(now time.Time) {
	if b.Loaded == nil {
		return
	}
	q := b.Query(time.UnixMilli(0), now.AddDate(1, 0, 0)) // the clock may have been set back by the boot
	change, isCurrent := history.LastRecorded(b.Loaded, q.Changes())
	snapshots, err := b.Snapshots()
	if change == nil || err != nil || q.Err() != nil {
		return
	}
	if !isCurrent {
		before := b.newestCIB(snapshots, func(m Snapshot) bool { return m.Digest == change.After })
		recorder := history.Recorder{Private: b.Private}
		change = new(recorder.Recovered(change, before, b.Loaded, now))
		b.Add(*change)
	}
	if b.newestCIB(snapshots, func(m Snapshot) bool { return m.Digest == change.After && m.Version == change.Version }) == nil {
		saved := b.newestCIB(snapshots, func(m Snapshot) bool { return m.At.UnixMilli() <= change.At })
		b.writeCIBs(entry{doc: history.RecoveredCIB(b.Loaded, saved), at: change.At})
	}
	b.writeQueued()
}

// newestCIB returns the last readable CIB whose snapshot satisfies match, or nil.
func (s Archive) newestCIB(snapshots []Snapshot, match func(Snapshot) bool) *cib.Document {
	for _, m := range slices.Backward(snapshots) {
		if !match(m) {
			continue
		}
		if doc, err := s.Document(m); err == nil {
			return doc
		}
	}
	return nil
}
