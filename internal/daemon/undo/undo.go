// Package undo ends the temporary changes of the configuration. Package admin/temporary decides when and how.
package undo

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/admin/temporary"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// Cluster is the part of cluster.Cluster that this package uses.
type Cluster interface {
	State() cluster.State
	Document() *cib.Document
	Submit(context.Context, txn.Request) (cib.Version, error)
}

// Options configures a Loop.
type Options struct {
	Log      *slog.Logger
	NodeName string
	Cluster  Cluster
	History  temporary.History
	// SetWarnings replaces the warnings about changes that do not end. It must not block.
	SetWarnings func([]api.Finding)
}

const (
	// retryInterval is the time between two checks while a change is overdue.
	retryInterval = time.Second
	// idleInterval is the maximum time for which a check is skipped because the CIB is the same. A rule can expire meanwhile.
	idleInterval = 10 * time.Second
)

// Loop tracks the deadlines on every member, and ends the overdue changes on the DC of a partition with quorum.
type Loop struct {
	opts    Options
	started time.Time     // origin of the monotonic clock
	changed chan struct{} // wakes Run after a new CIB

	mu    sync.Mutex
	timer temporary.Timer

	// waiting describes the last check, if all of its overdue changes had to wait. Only Run uses it.
	waiting struct {
		doc     *cib.Document
		changes int
		until   time.Time
	}
}

// New returns a Loop without deadlines.
func New(opts Options) *Loop {
	return &Loop{opts: opts, started: time.Now(), changed: make(chan struct{}, 1)}
}

// Observe must be called for each new CIB; see temporary.Timer.Observe. It does not block.
func (l *Loop) Observe(doc *cib.Document, live bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer.Observe(doc, live, time.Now(), time.Since(l.started))
	select {
	case l.changed <- struct{}{}:
	default:
	}
}

// Run ends temporary changes until ctx is done.
func (l *Loop) Run(ctx context.Context) error {
	var notBefore time.Time
	for {
		l.mu.Lock()
		deadline, exists := l.timer.Next()
		l.mu.Unlock()
		var due <-chan time.Time
		remaining := deadline - time.Since(l.started)
		if exists {
			due = time.After(max(remaining, time.Until(notBefore)))
		}
		if !exists || remaining > 0 {
			l.opts.SetWarnings(nil)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-l.changed:
		case <-due:
			if !l.endOverdue(ctx) {
				notBefore = time.Now().Add(retryInterval)
			}
		}
	}
}

// endOverdue ends one overdue change, and reports whether it has done so.
func (l *Loop) endOverdue(ctx context.Context) bool {
	doc, view, ok := l.basis()
	if !ok {
		l.waiting.doc = nil
		l.opts.SetWarnings(nil)
		return false
	}
	l.mu.Lock()
	due := l.timer.Due(doc, time.Since(l.started))
	l.mu.Unlock()
	if w := l.waiting; w.doc == doc && w.changes == len(due) && time.Now().Before(w.until) {
		return false
	}
	l.waiting.doc, l.waiting.changes, l.waiting.until = doc, len(due), time.Now().Add(idleInterval)
	var warnings []api.Finding
	for _, change := range due {
		request, warning, err := change.End(doc, time.Now(), l.opts.History)
		if warning != "" {
			warnings = append(warnings, api.Finding{Code: string(change.Code), Text: warning})
		}
		if request != nil {
			request.Origin, request.View, l.waiting.doc = l.opts.NodeName, view, nil
			if _, err = l.opts.Cluster.Submit(ctx, *request); err == nil {
				l.opts.Log.Info("ended a temporary change", "change", request.Command, "user", request.User)
				return true
			}
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, cib.ErrConflict) && !errors.Is(err, txn.ErrViewChanged) {
			l.opts.Log.Warn("failed to end a temporary change; retrying", "err", err)
		}
	}
	l.opts.SetWarnings(warnings)
	return false
}

// basis returns the CIB on which an undo is based, and the value for txn.Request.View. The decision depends on which nodes the
// CIB shows as absent. The function therefore returns false unless this node is a DC with quorum, and has recorded the loss of
// every node outside the view.
func (l *Loop) basis() (doc *cib.Document, view string, ok bool) {
	s := l.opts.Cluster.State()
	if !s.Quorate() || !s.IsDC() {
		return nil, "", false
	}
	doc = l.opts.Cluster.Document()
	for _, m := range s.Members {
		if state := cib.NodeState(doc, strconv.FormatUint(uint64(m.ID), 10)); !m.Online && state != nil && cib.RecordedOnline(state) {
			return nil, "", false
		}
	}
	return doc, s.View.Ballot.String(), true
}
