// Package filewatch notices when the files of a resource differ between the members. Each node summarizes its own files, and sends the
// summaries to the others. They only inform verdicts: they never reach the CIB, and nothing is ever copied.
package filewatch

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/runner"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/board"
	"gpcs/internal/status/filediff"
)

// Kind is the type of the message that lists all summaries of a node.
const Kind = "file-summaries"

const (
	// tick is the time between two checks for a new configuration or a new member.
	tick = 5 * time.Second
	// The pause between two scans of a resource is costShare times the duration of the last one, within these limits.
	minPause, maxPause = 30 * time.Second, 90 * time.Second
	costShare          = 400
	// While a difference is new, somebody is probably about to correct it. The pause is then shorter by this factor.
	haste = 6
	// stallTime is how long a scan may take before its resource counts as unreadable.
	stallTime = 2 * time.Minute
	// A scan that fails is repeated after retryPause. Only the second failure in a row is reported, because a file that is replaced or
	// an upgrade of gpcs can cause one.
	retryPause, minFailures = 10 * time.Second, 2
)

// Cluster is the part of cluster.Cluster that a Watcher uses.
type Cluster interface {
	board.Cluster
	Document() *cib.Document
}

// Options configures a Watcher.
type Options struct {
	Log      *slog.Logger
	NodeName string
	Cluster  Cluster
	Worker   runner.Worker
}

// scan is the state of one resource.
type scan struct {
	set files.Set
	// summary is the result of the last scan that has succeeded.
	summary runner.Summary
	// failures counts the scans since then. The first began at failingSince, and problem is the reason for the last.
	failures     int
	failingSince time.Time
	problem      string
	// The next scan is due when pause has passed since endedAt.
	endedAt time.Time
	pause   time.Duration
	// runningSince is not zero while a worker runs. A worker that hangs is not replaced, because its successor would hang too.
	runningSince time.Time
	isRepeated   bool // the next scan is due as soon as the worker ends
}

// Watcher watches the files for one run of cluster services.
type Watcher struct {
	opts  Options
	peers *board.Board[[]api.FileSummary]
	wake  chan struct{}

	// Only Run uses these fields.
	config     cib.Version // without num_updates
	nextPlanAt time.Time

	mu    sync.Mutex // guards the following
	scans map[string]*scan
	// differences caches the result of Differences for the peers in comparedPeers. comparedAt is zero after a change.
	differences   []api.FileDifference
	comparedPeers []uint32
	comparedAt    time.Time
}

// New returns a watcher without summaries.
func New(opts Options) *Watcher {
	return &Watcher{opts: opts, wake: make(chan struct{}, 1), scans: map[string]*scan{},
		peers: board.New[[]api.FileSummary](opts.Cluster, Kind, opts.Log)}
}

// Run watches until ctx ends.
func (w *Watcher) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(tick):
		case <-w.wake:
		}
		if state, doc := w.opts.Cluster.CachedState(), w.opts.Cluster.Document(); state.Open && doc != nil {
			w.plan(doc)
			w.startScans(ctx)
			w.share(ctx)
		}
	}
}

// Rescan makes all scans due. It does not block.
func (w *Watcher) Rescan() {
	w.mu.Lock()
	for _, s := range w.scans {
		s.pause, s.isRepeated = 0, !s.runningSince.IsZero()
	}
	w.mu.Unlock()
	w.signal()
}

func (w *Watcher) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// plan updates the sets after a change of the configuration.
func (w *Watcher) plan(doc *cib.Document) {
	const planningShare = 100 // limits the time spent on a large CIB that keeps changing
	v, began := doc.Version(), time.Now()
	if v = (cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}); v == w.config || began.Before(w.nextPlanAt) {
		return
	}
	sets, _ := runner.Sets(doc, w.opts.NodeName) // the scheduler reports the error
	w.config, w.nextPlanAt = v, began.Add(planningShare*time.Since(began))
	w.mu.Lock()
	defer w.mu.Unlock()
	scans := map[string]*scan{}
	for _, set := range sets {
		set.IsActive = false // a scan does not depend on it
		s := w.scans[set.Resource]
		if s == nil {
			s = &scan{set: set}
		} else if !reflect.DeepEqual(s.set, set) {
			s.set, s.pause, s.isRepeated = set, 0, !s.runningSince.IsZero()
		}
		scans[set.Resource] = s
	}
	w.scans, w.comparedAt = scans, time.Time{}
}

// startScans starts the workers that are due, one after the other unless one is slow.
func (w *Watcher) startScans(ctx context.Context) {
	var due []files.Set
	isNew := map[string]bool{}
	for _, d := range w.Differences() {
		isNew[d.Resource] = d.Count > 0 && !d.IsLasting && d.Problems == nil
	}
	w.mu.Lock()
	for _, id := range slices.Sorted(maps.Keys(w.scans)) {
		s := w.scans[id]
		if waited := time.Since(s.endedAt); s.runningSince.IsZero() && (waited >= s.pause || isNew[id] && waited >= s.pause/haste) {
			due = append(due, s.set)
		}
	}
	w.mu.Unlock()
	for _, batch := range runner.Batches(due) {
		job, scans, began := runner.Job{Sets: batch, Stamps: map[string]string{}}, []*scan{}, time.Now()
		w.mu.Lock()
		for _, set := range batch {
			s := w.scans[set.Resource]
			scans, job.Stamps[set.Resource], s.runningSince = append(scans, s), s.summary.Stamp, began
		}
		w.mu.Unlock()
		done := make(chan struct{})
		go func() {
			defer close(done)
			for _, s := range w.finish(scans, w.opts.Worker.Scan(ctx, job)) {
				w.opts.Log.Warn("failed to read the files of a resource; they are not compared", "resource", s.Resource, "err", s.Problem)
			}
		}()
		select {
		case <-ctx.Done():
			return
		case <-done:
		case <-time.After(runner.MaxWait):
		}
	}
}

// finish stores the results of scans. It returns those whose failure is reported from now on, which the caller logs without the lock.
func (w *Watcher) finish(scans []*scan, results []runner.Summary) (failed []runner.Summary) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, s := range scans {
		if s.record(results[i]); s.failures == minFailures {
			failed = append(failed, results[i])
		}
	}
	w.comparedAt = time.Time{}
	w.signal()
	return failed
}

// record stores the result of the running scan, and schedules the next one.
func (s *scan) record(result runner.Summary) {
	s.endedAt, s.pause = time.Now(), min(max(costShare*time.Since(s.runningSince), minPause), maxPause)
	if s.problem = result.Problem; s.problem == "" {
		if s.failures = 0; !result.IsUnchanged {
			s.summary = result
		}
	} else if s.failures++; s.failures == 1 {
		s.failingSince, s.pause = s.runningSince, retryPause
	}
	if s.isRepeated {
		s.pause = 0
	}
	s.runningSince, s.isRepeated = time.Time{}, false
}

// report returns the summary for the peers. It returns false before the first result.
func (s *scan) report() (summary api.FileSummary, isKnown bool) {
	summary, since := s.summary.FileSummary, s.runningSince
	if s.failures > 0 {
		since = s.failingSince
	}
	switch {
	case !s.runningSince.IsZero() && time.Since(s.runningSince) > stallTime:
		summary.Problem = runner.TooSlow
	case s.failures >= minFailures:
		summary.Problem = s.problem
	default:
		return summary, summary.Resource != ""
	}
	summary.Resource, summary.IsProblemLasting = s.set.Resource, time.Since(since) > filediff.GracePeriod
	return summary, true
}

// own returns this node's summaries. The caller holds w.mu.
func (w *Watcher) own() (summaries []api.FileSummary) {
	for _, id := range slices.Sorted(maps.Keys(w.scans)) {
		if summary, isKnown := w.scans[id].report(); isKnown {
			summaries = append(summaries, summary)
		}
	}
	return summaries
}

// share sends this node's summaries to the peers that lack them.
func (w *Watcher) share(ctx context.Context) {
	w.mu.Lock()
	current := w.own()
	w.mu.Unlock()
	w.peers.Share(ctx, current)
}

// HandleMessage processes a message of kind Kind. It does not block.
func (w *Watcher) HandleMessage(from uint32, payload []byte) {
	w.peers.Receive(from, payload)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.comparedAt = time.Time{}
}

// Differences returns the differences between the online members. The caller must not change the result.
func (w *Watcher) Differences() []api.FileDifference {
	peers := w.opts.Cluster.CachedState().OnlinePeers()
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.comparedAt) < tick && slices.Equal(peers, w.comparedPeers) {
		return w.differences
	}
	byNode := map[string][]api.FileSummary{w.opts.NodeName: w.own()}
	for _, peer := range w.peers.Peers() {
		byNode[peer.Node] = peer.Value
	}
	w.differences, w.comparedPeers, w.comparedAt = filediff.Compare(byNode, time.Now()), peers, time.Now()
	return w.differences
}
