package store

import (
	"context"
	"errors"
)

// Flush waits until an Archive can read everything that was queued before the call. It does not wait for an fsync.
// It fails if ctx ends first, or if the latest records were dropped.
func (b *Writer) Flush(ctx context.Context) error {
	if b.limit.Disabled() {
		return errors.New("the history is disabled on this node")
	}
	b.mu.Lock()
	if b.flushed == nil {
		b.flushed = make(chan struct{})
		b.queue.Put(entry{})
	}
	flushed := b.flushed
	b.mu.Unlock()
	select {
	case <-flushed:
	case <-ctx.Done():
		return ErrDiskTimeout
	}
	if gap := b.PendingGap(); gap.Lost > 0 {
		return errors.New("the latest events were dropped: " + gap.Why)
	}
	return nil
}

// writeQueued writes all queued entries, releases the callers of Flush, and returns the number of entries.
func (b *Writer) writeQueued() int {
	b.mu.Lock()
	flushed := b.flushed
	b.flushed = nil
	b.mu.Unlock()
	list := b.queue.Take()
	n := len(list)
	b.writeBatch(list)
	if flushed != nil {
		b.flushLatestCIB()
		close(flushed)
	}
	return n
}
