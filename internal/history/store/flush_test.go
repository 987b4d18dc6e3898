package store

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
)

// runWriter starts a writer that calls beforeWrite before each write, and fails the write if that returns an error.
func runWriter(t *testing.T, beforeWrite func() error) *Writer {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	b.write = func(name string, data []byte) error {
		if err := beforeWrite(); err != nil {
			return err
		}
		return b.appendToFile(name, data)
	}
	done := make(chan struct{})
	go func() { b.Run(t.Context()); close(done) }()
	t.Cleanup(func() { <-done })
	return b
}

func TestFlush_WaitsForSlowDisk(t *testing.T) {
	disk := make(chan struct{})
	b := runWriter(t, func() error { <-disk; return nil })
	now := time.Now()
	b.Add(record(1, now))
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if err := b.Flush(short); !errors.Is(err, ErrDiskTimeout) {
		t.Errorf("Flush with a blocked disk = %v, want %v", err, ErrDiskTimeout)
	}
	b.Add(record(2, now))
	close(disk)
	if err := b.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := ids(t, b.Archive, now.Add(-time.Hour), now.Add(time.Hour)); got != "v1 v2" {
		t.Errorf("records after Flush = %q, want v1 v2", got)
	}
}

func TestFlush_ReportsDroppedRecords(t *testing.T) {
	b := runWriter(t, func() error { return syscall.ENOSPC })
	b.Add(record(1, time.Now()))
	if err := b.Flush(t.Context()); err == nil || !strings.Contains(err.Error(), "dropped") {
		t.Errorf("Flush with a full disk = %v, want an error about dropped events", err)
	}
}
