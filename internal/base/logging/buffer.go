package logging

import (
	"bytes"
	"io"
	"sync"
	"time"

	systemd "github.com/coreos/go-systemd/v22/journal"
)

const (
	// maxBufferedBytes limits the memory used by entries that are waiting to be written.
	maxBufferedBytes = 4 << 20
	// entryOverhead approximates the memory that an entry needs in addition to its text.
	entryOverhead = 256
	// flushTimeout is how long an exiting process waits for its log entries to be written.
	flushTimeout = time.Second
)

// processBuffer holds the entries of all loggers that New has returned.
var processBuffer = &buffer{limit: maxBufferedBytes}

// Flush waits up to one second for the buffered log entries to be written, and reports whether all were written.
// Call it before the process exits.
func Flush() bool { return processBuffer.flush(flushTimeout) }

// Dropped returns the number of entries that were dropped since the last "entries dropped" log message.
func Dropped() int {
	processBuffer.mu.Lock()
	defer processBuffer.mu.Unlock()
	return processBuffer.dropped
}

// buffer decouples callers from a log output that may block. It writes entries in order, and drops new entries
// while it is full.
type buffer struct {
	limit int // bytes

	mu      sync.Mutex
	entries []bufferedEntry
	size    int           // bytes, including the entries being written
	dropped int           // entries lost to a full buffer or a failed write; reset once the count is logged
	drained chan struct{} // closed when the writer goroutine exits; nil if no writer is running
}

type bufferedEntry struct {
	size  int
	write func() error
	// reportDropped writes a message about dropped entries to the same output as write.
	reportDropped func(count int) error
}

// add queues an entry. It never blocks.
func (b *buffer) add(e bufferedEntry) {
	e.size += entryOverhead
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.size > 0 && b.size+e.size > b.limit {
		b.dropped++
		return
	}
	b.entries, b.size = append(b.entries, e), b.size+e.size
	if b.drained == nil {
		b.drained = make(chan struct{})
		go b.drain()
	}
}

func (b *buffer) drain() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.entries) > 0 {
		batch := b.entries
		b.entries = nil
		for i, e := range batch {
			written := b.succeedsUnlocked(e.write)
			if !written {
				b.dropped++
			}
			b.size -= e.size
			if count := b.dropped; written && count > 0 && i == len(batch)-1 &&
				b.succeedsUnlocked(func() error { return e.reportDropped(count) }) {
				b.dropped -= count
			}
		}
	}
	close(b.drained)
	b.drained = nil
}

// succeedsUnlocked runs write with b.mu released, and reports whether it succeeded. The caller must hold b.mu.
func (b *buffer) succeedsUnlocked(write func() error) bool {
	b.mu.Unlock()
	defer b.mu.Lock()
	return write() == nil
}

func (b *buffer) flush(timeout time.Duration) bool {
	b.mu.Lock()
	drained := b.drained
	b.mu.Unlock()
	if drained == nil {
		return true
	}
	select {
	case <-drained:
		return true
	case <-time.After(timeout):
		return false
	}
}

// bufferedWriter queues each Write as one entry.
type bufferedWriter struct {
	buffer        *buffer
	out           io.Writer
	reportDropped func(count int) error
}

// Write queues a copy of line. It never blocks and never fails.
func (w bufferedWriter) Write(line []byte) (int, error) {
	line = bytes.Clone(line)
	write := func() error {
		_, err := w.out.Write(line)
		return err
	}
	w.buffer.add(bufferedEntry{size: len(line), write: write, reportDropped: w.reportDropped})
	return len(line), nil
}

// bufferedSender returns a sender that queues each entry for send.
func bufferedSender(b *buffer, send sender, reportDropped func(count int) error) sender {
	return func(text string, p systemd.Priority, fields map[string]string) error {
		size := 2 * len(text) // count the text twice, because the fields repeat it
		b.add(bufferedEntry{size: size, write: func() error { return send(text, p, fields) }, reportDropped: reportDropped})
		return nil
	}
}
