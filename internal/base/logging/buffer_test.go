package logging

import (
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"time"
)

// gatedWriter blocks each write until its open channel is closed. Its failures field is the number of initial writes
// that fail.
type gatedWriter struct {
	open     chan struct{}
	failures int
	text     strings.Builder
}

func (w *gatedWriter) Write(p []byte) (int, error) {
	<-w.open
	if w.failures > 0 {
		w.failures--
		return 0, syscall.ENOSPC
	}
	return w.text.Write(p)
}

func TestBuffer_BlockedOutputDropsAndReports(t *testing.T) {
	const total = 100
	b, out := &buffer{limit: 10 * entryOverhead}, &gatedWriter{open: make(chan struct{})}
	log := newTextLogger(b, out, slog.LevelInfo)
	for i := range total {
		log.Info("entry", "n", i)
	}
	if b.flush(time.Millisecond) {
		t.Error("flush() = true while the output is blocked, want false")
	}
	close(out.open)
	if !b.flush(time.Minute) {
		t.Fatal("flush() = false after the output was unblocked, want true")
	}
	text := out.text.String()
	kept := strings.Count(text, "msg=entry")
	if kept == 0 || kept >= 10 || !strings.Contains(text, fmt.Sprintf("count=%d\n", total-kept)) || b.dropped != 0 {
		t.Errorf("the log has %d of %d entries, want 1 to 9 and a report of the others:\n%s", kept, total, text)
	}
}

func TestBuffer_FailedWritesAreReported(t *testing.T) {
	b, out := &buffer{limit: maxBufferedBytes}, &gatedWriter{open: make(chan struct{}), failures: 2}
	log := newTextLogger(b, out, slog.LevelInfo)
	for i := range 3 {
		log.Info("entry", "n", i)
	}
	close(out.open)
	b.flush(time.Minute)
	if text := out.text.String(); !strings.Contains(text, "n=2\n") || !strings.Contains(text, "count=2\n") {
		t.Errorf("the log is %q, want the third entry and a report of two dropped ones", text)
	}
}
