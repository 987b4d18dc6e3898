package store

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/history"
)

// Limits on the write queue. They cover a few seconds of the startup of a large cluster.
const (
	maxQueuedRecords = 20_000
	maxQueuedCIBs    = 32
)

// maxFileBytes is the file size at which a new file is started for the same day.
const maxFileBytes = 4 << 20

// Writer writes a node's history while cluster services are running. Its embedded Archive reads the history.
type Writer struct {
	Archive
	// Added, if set before the first use, is called with the records that are passed to Add. It must not block.
	Added func([]history.Record)
	// Loaded, if set before Run, is the CIB with which cluster services have started. After a power loss or a crash, Run records
	// the changes by which it is ahead of the history. Private helps to mask their secrets, and may be nil.
	Loaded  *cib.Document
	Private redact.PrivateParameters

	limit history.Limit
	queue *queue.Queue[entry]
	write func(name string, data []byte) error // appends to a file; replaced in tests
	space func(dir string) (size, free int64)  // returns the disk's size and free space; replaced in tests
	fsync func(name string)                    // flushes a file to disk; replaced in tests
	syncs *queue.Queue[string]                 // files that wait for runSyncs

	mu            sync.Mutex  // guards the fields in this block
	queuedRecords int         // number of queued records
	queuedCIBs    int         // number of queued CIBs
	latestCIB     *entry      // the CIB from the last SaveLatestCIB call; Run writes and clears it once a second
	gap           history.Gap // dropped records that no gap line in a file reports yet
	dropped       int         // number of records dropped since Open
	// flushed is shared by the callers of Flush that are waiting for the next batch. Run closes it after that batch.
	flushed chan struct{}

	// Only Run uses the fields in this block.
	lastKey        string          // key of the last snapshot of this node's own CIB
	written        int64           // bytes written since the last cleanUp
	lastLimitBytes int64           // the size limit that the disk allowed at the last cleanUp
	dirty          map[string]bool // files that need an fsync
	isInterrupted  atomic.Bool     // set by Interrupt and never cleared
	isUrgent       bool            // a user's change or command was written in the current second
	examined       map[string]bool // record files that thinRecords has read
	unchecked      []string        // record files that may lack an index; see addIndexes
	// compressor is reused, because it takes more than 1 MiB. The pointer is weak, so that an idle daemon does not keep it.
	compressor weak.Pointer[gzip.Writer]

	stream stream
}

// entry is a record or a CIB in the write queue. An empty entry only wakes Run.
type entry struct {
	record   *history.Record
	doc      *cib.Document
	at       int64
	imported bool   // the CIB is an older snapshot received from another member
	digest   string // CIBCopy.Digest of an imported CIB
}

// snapshot returns the Snapshot under which the entry's CIB is stored.
func (e entry) snapshot() Snapshot {
	m := snapshotOf(e.doc, e.at)
	// Accept only a well-formed digest, because it becomes part of a file name.
	if len(e.digest) == len(m.Digest) && strings.Trim(e.digest, "0123456789abcdef") == "" {
		m.Digest = e.digest
	}
	return m
}

// Open returns the Writer for a node's history. It does not access the disk; Run does.
func Open(root paths.Root, limit history.Limit) *Writer {
	b := &Writer{Archive: OpenArchive(root), limit: limit, queue: queue.New[entry](), dirty: map[string]bool{},
		examined: map[string]bool{}, fsync: syncFile, syncs: queue.New[string]()}
	b.write, b.space = b.appendToFile, measureDisk
	return b
}

// Disabled reports whether the history is disabled, so that nothing is stored.
func (b *Writer) Disabled() bool { return b.limit.Disabled() }

// Add publishes records to readers and queues them for writing. It never blocks. If the queue is full, the records are
// dropped and counted as a gap.
func (b *Writer) Add(list ...history.Record) {
	events := list
	if slices.ContainsFunc(list, isIncident) { // an incident has no place in the order of the events
		events = slices.DeleteFunc(slices.Clone(list), isIncident)
	}
	if b.stream.publish(events); b.Added != nil {
		b.Added(list)
	}
	if b.limit.Disabled() {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range list {
		if b.queuedRecords >= maxQueuedRecords {
			b.recordDropped("the disk is too slow", list[i:]...)
			return
		}
		b.queuedRecords++
		b.queue.Put(entry{record: &list[i]})
	}
}

func isIncident(r history.Record) bool { return r.Kind == history.Incident }

// SaveCIB queues a CIB to be stored with the given time in Unix milliseconds. The caller must not modify doc
// afterwards. SaveCIB never blocks. If the queue is full, the CIB is dropped.
func (b *Writer) SaveCIB(doc *cib.Document, at int64) { b.enqueueCIB(entry{doc: doc, at: at}) }

// SaveLatestCIB is like SaveCIB, but stores only the last CIB that is passed within each second. It is intended for
// automated changes, which can happen many times per second.
func (b *Writer) SaveLatestCIB(doc *cib.Document, at int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.latestCIB == nil {
		b.queue.Put(entry{}) // makes Run start its timer
	}
	b.latestCIB = &entry{doc: doc, at: at}
}

// flushLatestCIB writes the CIB from the last call to SaveLatestCIB, if there is one.
func (b *Writer) flushLatestCIB() {
	b.mu.Lock()
	e := b.latestCIB
	b.latestCIB = nil
	b.mu.Unlock()
	if e != nil && !b.limit.Disabled() {
		b.writeCIBs(*e)
	}
}

func (b *Writer) enqueueCIB(e entry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.queuedCIBs < maxQueuedCIBs && !b.limit.Disabled() {
		b.queuedCIBs++
		b.queue.Put(e)
	}
}

// recordDropped adds records that could not be stored to the pending gap. The caller must hold b.mu.
func (b *Writer) recordDropped(why string, list ...history.Record) {
	for _, r := range list {
		if b.gap.Lost == 0 {
			b.gap = history.Gap{From: r.At, To: r.At}
		}
		b.gap.Lost++
		b.dropped++
		b.gap.From, b.gap.To, b.gap.Why = min(b.gap.From, r.At), max(b.gap.To, r.At), why
	}
}

// PendingGap returns the gap that has not been written to a file yet. Its Lost field is 0 if there is no such gap.
func (b *Writer) PendingGap() history.Gap {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.gap
}

// Dropped returns the number of records that could not be stored since Open.
func (b *Writer) Dropped() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.dropped
}

// History is like Archive.History, but also includes the pending gap.
func (b *Writer) History(from, to time.Time, kinds ...history.Kind) (history.History, error) {
	h, err := b.Archive.History(from, to, kinds...)
	if gap := b.PendingGap(); gap.Lost > 0 && gap.To >= from.UnixMilli() && gap.From <= to.UnixMilli() {
		h.Gaps = append(h.Gaps, gap)
	}
	return h, err
}

// After each write, Run pauses so that the following entries are written as one batch. The pause is short if there is
// little activity, because a user may query an event immediately. It is longer after a large batch.
const (
	batchDelay     = 5 * time.Millisecond
	busyBatchDelay = 100 * time.Millisecond
	largeBatch     = 12 // a batch with more entries than this is large
)

// Run writes queued entries until ctx ends. It then writes the remaining entries and returns.
//
// Files are synced once per second. A user's change and its CIBs are synced at once, because an undo needs them.
func (b *Writer) Run(ctx context.Context) {
	syncCtx, stopSyncs := context.WithCancel(context.WithoutCancel(ctx))
	var syncer sync.WaitGroup
	syncer.Go(func() { b.runSyncs(syncCtx) })
	defer b.markClosed()
	defer syncer.Wait()
	defer stopSyncs()
	b.removeDamagedCIBs()
	second := time.After(time.Second) // nil while no periodic work is pending, so that an idle daemon does not wake up
	b.cleanUp(time.Now())
	b.markOpen()
	ready, next := b.queue.Ready(), (<-chan time.Time)(nil)
	for {
		select {
		case <-ctx.Done():
			b.stream.end()
			b.writeQueued()
			b.flushLatestCIB()
			b.requestSync()
			return
		case <-ready:
			pause := batchDelay
			if b.writeQueued() > largeBatch {
				pause = busyBatchDelay
			}
			if b.isUrgent {
				b.requestSync()
			}
			ready, next = nil, time.After(pause)
			if second == nil {
				second = time.After(time.Second)
			}
		case <-next:
			ready, next = b.queue.Ready(), nil
		case <-second:
			b.flushLatestCIB()
			b.requestSync()
			b.isUrgent = false
			b.addIndexes()
			if b.written > min(maxFileBytes, b.limit.Bytes, b.lastLimitBytes)/4 {
				b.cleanUp(time.Now())
			}
			if second = nil; len(b.unchecked) > 0 {
				second = time.After(time.Second)
			}
		}
	}
}

// writeBatch writes a batch of entries, with one write for each record file.
func (b *Writer) writeBatch(list []entry) {
	days := map[string][]history.Record{}
	for _, e := range list {
		if e.record != nil {
			b.isUrgent = b.isUrgent || e.record.Kind == history.Command || e.record.Edit != nil && e.record.Undoable()
			day := dayOf(e.record.At)
			days[day] = append(days[day], *e.record)
		}
	}
	for day, records := range days {
		for len(records) > 0 {
			records = b.writeRecords(day, records)
		}
	}
	if kept := slices.DeleteFunc(list, func(e entry) bool { return e.doc == nil }); len(kept) > 0 {
		b.writeCIBs(kept...)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.queuedCIBs -= len(kept)
	}
}

// writeRecords appends records to the day's current file until that file is full, and returns the remaining records. If
// the write fails, the records count as a gap.
func (b *Writer) writeRecords(day string, records []history.Record) (rest []history.Record) {
	name, room, err := b.recordFile(day)
	var text bytes.Buffer
	gap := b.PendingGap()
	if gap.Lost > 0 {
		encoded, err := json.Marshal(gapLine{&gap})
		if err != nil {
			panic(err) // numbers and strings can always be encoded
		}
		text.Write(append(encoded, '\n'))
	}
	for i := range records {
		if text.Write(records[i].Line()); err == nil && int64(text.Len()) >= room {
			records, rest = records[:i+1], records[i+1:]
			break
		}
	}
	if b.diskNearlyFull() {
		err = errDiskNearlyFull
	} else if err == nil {
		err = b.write(name, text.Bytes())
	}
	b.written += int64(text.Len())
	b.mu.Lock()
	defer b.mu.Unlock()
	b.queuedRecords -= len(records)
	if err != nil {
		b.recordDropped(writeErrorText(err), records...)
		return rest
	}
	if b.gap == gap {
		b.gap = history.Gap{}
	} else { // more records were dropped during the write
		b.gap.Lost -= gap.Lost
	}
	return rest
}

// errDiskNearlyFull means that a write was skipped to leave the remaining disk space for other files.
var errDiskNearlyFull = errors.New("the disk is nearly full")

// writeErrorText returns a short description of a write error for Gap.Why.
func writeErrorText(err error) string {
	var path *fs.PathError
	if errors.As(err, &path) {
		err = path.Err
	}
	return strings.TrimSuffix(strings.Replace(err.Error(), "no space left on device", "disk full", 1), "\n")
}
