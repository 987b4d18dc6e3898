package store

import (
	"compress/flate"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A file is readable as soon as it is written, and a separate goroutine flushes it to disk later. Neither the cluster nor
// further writes wait for that flush. A power loss can therefore leave the newest files empty or incomplete.

// markDirty notes that a file and the directories that lead to it need an fsync.
func (b *Writer) markDirty(name string) {
	for _, name := range []string{name, filepath.Dir(name), b.dir, filepath.Dir(b.dir)} {
		b.dirty[name] = true
	}
}

// requestSync passes the modified files to runSyncs. It does not block.
func (b *Writer) requestSync() {
	for name := range b.dirty {
		b.syncs.Put(name)
	}
	clear(b.dirty)
}

// runSyncs flushes the files from requestSync until ctx ends, and then flushes the remaining ones.
func (b *Writer) runSyncs(ctx context.Context) {
	for ctx.Err() == nil {
		b.syncAll(b.syncs.Wait(ctx))
	}
	b.syncAll(b.syncs.Take())
}

func (b *Writer) syncAll(names []string) {
	slices.Sort(names)
	for _, name := range slices.Backward(slices.Compact(names)) { // each file precedes its directory
		if b.isInterrupted.Load() {
			return
		}
		b.fsync(name)
	}
}

// Interrupt makes the writer begin no further fsync. The kernel then writes the files by itself, and the next Run checks them as
// after a crash. Interrupt may be called concurrently with Run.
func (b *Writer) Interrupt() { b.isInterrupted.Store(true) }

// syncFile flushes a file or a directory. It ignores errors, because the other members also have the history.
func syncFile(name string) {
	if f, err := os.Open(name); err == nil {
		_ = f.Sync()
		_ = f.Close()
	}
}

// isDamaged reports whether an error from reading a compressed file means that the file is empty, incomplete or corrupt.
func isDamaged(err error) bool {
	_, isCorrupt := errors.AsType[flate.CorruptInputError](err)
	return isCorrupt || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, gzip.ErrHeader) || errors.Is(err, gzip.ErrChecksum)
}

// writebackTime is the time within which the kernel writes a file to disk without an fsync.
const writebackTime = time.Minute

// removeDamagedCIBs deletes the CIB files that a power loss has damaged, so that the other members send them again. To keep
// the start fast, it reads only the empty files and those that were written last. Readers skip other damaged files.
func (b *Writer) removeDamagedCIBs() {
	files := map[string]fs.FileInfo{}
	var newest time.Time
	for _, name := range b.DocumentFiles() {
		if info, err := os.Stat(name); err == nil {
			if files[name] = info; info.ModTime().After(newest) {
				newest = info.ModTime()
			}
		}
	}
	for name, info := range files {
		if info.Size() > 0 && newest.Sub(info.ModTime()) > writebackTime {
			continue
		}
		if _, err := readCompressed(name); isDamaged(err) {
			_ = os.Remove(name) // if this fails, readers skip the file
		} else if errors.Is(err, ErrDiskTimeout) {
			return
		}
	}
}
