package peinput

import (
	"context"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/sched"
)

// Writer saves the scheduler's inputs to disk while this node is the DC. It never blocks the controller, and it
// delays each write so that the transition can start first.
type Writer struct {
	root     paths.Root
	uid, gid int
	archive  atomic.Pointer[Store] // nil until Run has scanned the directory
	log      *slog.Logger
	pending  *queue.Queue[input]
	failing  bool // the last write failed; suppresses repeated warnings
}

type input struct {
	at  *Slot
	doc *cib.Document
}

const (
	// inputWriteDelay is the time between a scheduler run and the write of its input.
	inputWriteDelay = 2 * time.Second
	// maxInputBatch is the maximum number of inputs in one batch. If more are queued, only the newest are written.
	maxInputBatch = 8
)

// NewWriter returns a writer for the store below root. For uid and gid, see Open.
func NewWriter(root paths.Root, uid, gid int, log *slog.Logger) *Writer {
	return &Writer{root: root, uid: uid, gid: gid, log: log, pending: queue.New[input]()}
}

// SaveTransition queues the input of a transition that is about to start. It logs the file name in Pacemaker's wording,
// which administrators and crmsh search for.
func (w *Writer) SaveTransition(number int, doc *cib.Document, summary []sched.Decision, now time.Time) {
	series := Plain
	for _, d := range summary {
		if d.Fences() {
			series = Warnings
		}
	}
	w.enqueue(series, number, doc, now)
}

// SaveFailure queues an input on which the scheduler failed.
func (w *Writer) SaveFailure(doc *cib.Document, now time.Time) {
	w.enqueue(Errors, 0, doc, now)
}

func (w *Writer) enqueue(series Series, number int, doc *cib.Document, now time.Time) {
	archive := w.archive.Load()
	if archive == nil {
		return
	}
	at := archive.Next(series, option.Read(doc, now.Unix()).Score(series.Property))
	if at == nil {
		return
	}
	suffix := map[Series]string{Warnings: " (with warnings)", Errors: " (with errors)"}[series]
	w.log.Info("Calculated transition " + strconv.Itoa(number) + suffix + ", saving inputs in " + at.Path)
	w.pending.Put(input{at, doc})
}

// Run writes the queued inputs until ctx ends.
func (w *Writer) Run(ctx context.Context) error {
	archive := Open(w.root, w.uid, w.gid)
	w.archive.Store(archive)
	archive.removeEmpty()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w.pending.Ready():
		}
		if !ctxtime.Sleep(ctx, inputWriteDelay) {
			return nil
		}
		list := w.pending.Take()
		for _, in := range list[max(0, len(list)-maxInputBatch):] {
			err := w.write(ctx, archive, in)
			if ctx.Err() != nil {
				return nil
			}
			if err != nil && !w.failing {
				w.log.Warn("failed to save scheduler input", "err", err)
			}
			w.failing = err != nil
		}
	}
}

// write saves one input. If the disk hangs, it discards the inputs that are queued in the meantime, and returns when
// ctx is done.
func (w *Writer) write(ctx context.Context, archive *Store, in input) error {
	result := make(chan error, 1)
	go func() { result <- archive.Save(ctx, in.at, in.doc) }()
	for {
		select {
		case err := <-result:
			return err
		case <-time.After(inputWriteDelay):
			if ctx.Err() != nil {
				return ctx.Err()
			}
			w.pending.Take()
		}
	}
}
