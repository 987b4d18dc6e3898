package rest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/history/store"
	"gpcs/internal/server/core"
)

// feed produces the content of one event stream: history events, and notifications that the cluster state has changed.
// It is used only by the goroutine that serves the stream.
type feed struct {
	cluster      core.Cluster
	stateVersion *stateVersion
	archive      store.Archive
	// webUI is true for the stream of a web UI session. Such a stream stays open while cluster services are stopped,
	// and gets keep-alive messages more often.
	webUI       bool
	lastEventID string // ID of the last event that the feed has returned

	reader        *store.Reader // nil while cluster services are stopped
	lastWrite     time.Time     // when the handler last wrote to the stream
	seenVersion   int           // the last value that stateVersion returned
	statusPending bool          // the state has changed, and the status event has not been sent yet
	lastStatus    time.Time     // when the last status event was sent
}

// open subscribes to new history events, unless the feed is already subscribed. For a web UI stream, it is not an error
// if cluster services are stopped: f.reader stays nil, and read tries again.
func (f *feed) open() error {
	if f.reader != nil {
		return nil
	}
	reader, err := f.cluster.Follow(f.lastEventID)
	if err == nil {
		f.reader = reader
		return nil
	}
	if !f.webUI || !core.NotRunning(err) && !errors.Is(err, store.ErrEnded) {
		return err
	}
	if f.lastEventID == "" { // resume here later, so that the start of cluster services is not missed
		f.lastEventID = f.archive.LastID()
	}
	return nil
}

func (f *feed) close() {
	if f.reader != nil {
		f.reader.Close()
		f.reader = nil
	}
}

// next waits for history events or a status change, and returns them. It returns an empty list if a keep-alive message
// is due first.
func (f *feed) next(ctx context.Context) (list []store.Notification, err error) {
	keepAliveAt := f.lastWrite.Add(keepAliveInterval)
	if f.webUI {
		keepAliveAt = f.lastWrite.Add(webUIKeepAliveInterval)
	}
	for {
		if n := f.stateVersion.current(f.cluster.State); n != f.seenVersion {
			f.seenVersion, f.statusPending = n, true
		}
		now, due := time.Now(), f.lastStatus.Add(StatusInterval)
		wake := now.Add(webUIKeepAliveInterval)
		switch {
		case f.statusPending && !due.After(now):
			f.statusPending, f.lastStatus = false, now
			return []store.Notification{{Version: f.cibVersion(ctx)}}, nil
		case !keepAliveAt.After(now):
			return nil, nil
		case f.statusPending && due.Before(wake):
			wake = due
		}
		if keepAliveAt.Before(wake) {
			wake = keepAliveAt
		}
		if list, err = f.read(ctx, wake); err != nil || len(list) > 0 {
			return list, err
		}
	}
}

// read waits for history events and returns them. It returns an empty list if none arrive before until.
func (f *feed) read(ctx context.Context, until time.Time) ([]store.Notification, error) {
	limit, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	if f.reader == nil {
		if err := f.open(); err != nil {
			return nil, err
		}
		if f.reader == nil {
			<-limit.Done()
			return nil, ctx.Err()
		}
		f.statusPending = true
	}
	list, err := f.reader.Next(limit)
	switch {
	case err == nil:
	case limit.Err() != nil:
		return nil, ctx.Err()
	case f.webUI && errors.Is(err, store.ErrEnded):
		f.close()
	default:
		return nil, err
	}
	f.statusPending = true
	list = slices.DeleteFunc(list, func(n store.Notification) bool { return n.Version != "" })
	for _, n := range list {
		if n.Record != nil {
			f.lastEventID = n.Record.ID
		}
	}
	return list, nil
}

// cibVersion returns the version of this node's CIB, or "" if the CIB is not available.
func (f *feed) cibVersion(ctx context.Context) string {
	doc, err := f.cluster.Document(ctx, true)
	if err != nil {
		return ""
	}
	return doc.Version().String()
}

// withoutFenceTestTimes returns state without the timestamps of fence device tests, so that a repeated test with the
// same result is not a state change.
func withoutFenceTestTimes(state api.State) api.State {
	state.Fencing = slices.Clone(state.Fencing)
	for i := range state.Fencing {
		state.Fencing[i].GoodMS, state.Fencing[i].TriedMS = min(1, state.Fencing[i].GoodMS), 0
	}
	return state
}

// stateVersion is a counter that increases when this node's cluster state changes. All streams share it, so the state
// is polled about once per second regardless of their number.
type stateVersion struct {
	mu       sync.Mutex
	lastPoll time.Time
	state    string
	count    int
}

// current returns the counter. It first calls getState to detect a change, unless it has just done so.
func (g *stateVersion) current(getState func() api.State) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.lastPoll) < webUIKeepAliveInterval*9/10 {
		return g.count
	}
	g.lastPoll = time.Now()
	if state := stateKey(nil, withoutFenceTestTimes(getState())); state != g.state {
		g.state = state
		g.count++
	}
	return g.count
}
