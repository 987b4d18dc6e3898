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

	mu      sync.Mutex // guards the fields below
	list    []fence.Record
	unsaved []fence.Record // records that have not been written to the file yet
	count   int            // count and last cache the results of fence.Count for the CIB that was last passed to Add
	last    string
	epoch   int64 // of that CIB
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
	count, last := fence.Count(doc)
	if count == l.count && last == l.last && doc.Version().Epoch == l.epoch {
		return false
	}
	records := fence.Records(doc)
	fresh := fence.Missing(records, l.list)
	l.count, l.last, l.epoch, l.list = count, last, doc.Version().Epoch, fence.Merge(l.list, fresh)
	for _, r := range records { // a change of the configuration may update a digest; see fence.CarryOverDigests
		if r.Digest == "" {
			continue
		}
		if i := slices.IndexFunc(l.list, func(old fence.Record) bool { return old.ID == r.ID && old.Digest != r.Digest }); i >= 0 {
			l.list = slices.Clone(l.list) // Records has returned the old slice
			l.list[i].Digest = r.Digest
			fresh = append(fresh, l.list[i])
		}
	}
	l.unsaved = append(l.unsaved, fresh...)
	return len(fresh) > 0
}

// Flush appends the unsaved records to the file. If it fails, the next call writes them again.
// Add and Records do not wait for it. It must not be called concurrently.
func (l *Ledger) Flush() error {
	l.mu.Lock()
	batch := l.unsaved
	l.mu.Unlock()
	if err := l.append(batch); err != nil {
		return fmt.Errorf("append to %s: %w", File(l.root), err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unsaved = l.unsaved[len(batch):]
	return nil
}

func (l *Ledger) append(list []fence.Record) error {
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
	if endsMidLine(f) {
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
