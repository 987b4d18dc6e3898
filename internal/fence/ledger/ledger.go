// Package ledger stores the local node's fencing ledger. The ledger is an append-only file with every record of a
// fencing or a clean leave that the node has seen in the CIB. Package fence defines the records and their hash chain.
// Pacemaker has no equivalent: its fencing history is lost when the cluster stops.
package ledger

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"gpcs/internal/base/invariant"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// File returns the path of the ledger file.
func File(root paths.Root) string { return filepath.Join(root.StateDir(), "fencing-ledger") }

// Load returns the records of the ledger file, oldest first, and the number of invalid lines. A missing file is an
// empty ledger.
func Load(root paths.Root) ([]fence.Record, int, error) {
	data, err := os.ReadFile(File(root))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, 0, err
	}
	list, bad := fence.ParseLedger(data)
	return list, bad, nil
}

// Ledger is a node's ledger while cluster services run. Only Open and Flush access the disk.
type Ledger struct {
	root paths.Root

	mu sync.Mutex // guards the fields below
	// list holds all records, oldest first. Records returns it, so it is replaced and never modified.
	list []fence.Record
	// unsaved holds the records that have not been written to the file yet. Add appends to it, and Flush removes those
	// that it has written.
	unsaved []fence.Record
	// lastAdded describes the CIB that was last passed to Add.
	lastAdded cibSummary
}

// cibSummary changes whenever a CIB has a record that the previous CIB lacked, or an updated one. It is much cheaper to
// compute than the records.
type cibSummary struct {
	count  int // count and lastID are the results of fence.Count
	lastID string
	epoch  int64 // a change of the configuration can update the records; see updateDigests
}

// Open reads the ledger. If that fails, it returns an empty, usable ledger with the error.
func Open(root paths.Root) (*Ledger, error) {
	list, _, err := Load(root)
	return &Ledger{root: root, list: list}, err
}

// Records returns all records, oldest first.
func (l *Ledger) Records() []fence.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.list
}

// Add adds the new and the changed records of a CIB in memory, and reports whether there were any.
func (l *Ledger) Add(doc *cib.Document) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	summary := cibSummary{epoch: doc.Version().Epoch}
	summary.count, summary.lastID = fence.Count(doc)
	if summary == l.lastAdded {
		return false
	}
	l.lastAdded = summary
	records := fence.Records(doc)
	added := fence.Missing(records, l.list)
	l.list = fence.Merge(l.list, added)
	updated := l.updateDigests(records)
	l.unsaved = append(l.unsaved, slices.Concat(added, updated)...)
	return len(added) > 0 || len(updated) > 0
}

// updateDigests adopts the digests that fence.CarryOverDigests has changed in the given records of the CIB. It returns
// the updated records, whose new lines replace the old ones when the file is read. The caller must hold l.mu.
func (l *Ledger) updateDigests(records []fence.Record) (updated []fence.Record) {
	for _, r := range records {
		if r.Digest == "" {
			continue
		}
		isOutdated := func(old fence.Record) bool { return old.ID == r.ID && old.Digest != r.Digest }
		if i := slices.IndexFunc(l.list, isOutdated); i >= 0 {
			l.list = slices.Clone(l.list)
			l.list[i].Digest = r.Digest
			updated = append(updated, l.list[i])
		}
	}
	return updated
}

// Flush appends the unsaved records to the file. If it fails, the next call writes them again.
// Add and Records do not wait for it. It must not be called concurrently.
func (l *Ledger) Flush() error {
	l.mu.Lock()
	batch := l.unsaved
	l.mu.Unlock()
	if err := l.appendToFile(batch); err != nil {
		return fmt.Errorf("append to %s: %w", File(l.root), err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !invariant.Check(len(batch) <= len(l.unsaved), "only Flush removes unsaved records, one call at a time") {
		return errors.New(invariant.LogMessage) // the remaining records stay unsaved
	}
	l.unsaved = l.unsaved[len(batch):]
	return nil
}

// appendToFile writes records to the end of the file, and waits until they are on the disk.
func (l *Ledger) appendToFile(list []fence.Record) error {
	if len(list) == 0 {
		return nil
	}
	if err := os.MkdirAll(l.root.StateDir(), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(File(l.root), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	text := fence.PrintLedger(list)
	if endsMidLine(f) { // the first record would become part of that invalid line
		text = append([]byte{'\n'}, text...)
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Sync(), f.Close())
}

// endsMidLine reports whether the file lacks a final newline, which happens if the node crashed during a write.
func endsMidLine(f *os.File) bool {
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return false
	}
	last := make([]byte, 1)
	_, err = f.ReadAt(last, info.Size()-1)
	return err == nil && last[0] != '\n'
}
