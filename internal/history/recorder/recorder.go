// Package recorder records the cluster's history as this node sees it, and exchanges records with the other members.
// Package history defines the records, and package history/store saves them.
// No other component ever waits for the recorder. It never changes the CIB: for a rollback, daemon/undo keeps the
// deadline and submits the result of Recorder.Revert.
package recorder

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/sched"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// Cluster is the part of cluster.Cluster that the recorder uses.
type Cluster interface {
	State() cluster.State
	CachedState() cluster.State
	Document() *cib.Document
	SendJSON(ctx context.Context, to uint32, kind string, message any) error
}

// Options configures a Recorder.
type Options struct {
	Root     paths.Root
	Log      *slog.Logger
	NodeID   uint32
	NodeName string
	// UUID identifies this run of cluster services in transition IDs.
	UUID    string
	Limit   history.Limit
	Cluster Cluster
	// Loaded is the CIB with which cluster services start. It may be nil.
	Loaded *cib.Document
	// Inbox receives the values of cluster.Options.OnEvent. The recorder also queues its own events there, so that all
	// events are recorded in order.
	Inbox *queue.Queue[any]
	// Recorded is called for each new CIB, once Revert can undo its change. live is true if the configuration was
	// changed just now. It must not block.
	Recorded func(doc *cib.Document, live bool)
	// Added is called with the new records, including those of other members. It must not block, and may be nil.
	Added func([]history.Record)
	// Group tracks the recorder's background goroutines. They finish when the context of New ends.
	Group *errgroup.Group
}

// Recorder records the history for one run of cluster services.
type Recorder struct {
	ctx   context.Context // ends when cluster services stop
	opts  Options
	store *store.Writer
	// views passes each installed view from Run to runSyncSchedule.
	views *queue.Queue[*membership.View]

	// forwards holds the records that this node, as the DC, has yet to forward.
	forwards forwardQueue

	// unconfirmed is updated by Run.
	unconfirmed unconfirmedChanges

	// running is the transition in progress, or nil. Only the controller's goroutine uses it.
	running *transition

	// Only Run uses the remaining fields.

	builder history.Recorder
	view    *membership.View
	// doc is the CIB of the last replica.Changed, and docTimeMS is the time of that change.
	doc       *cib.Document
	docTimeMS int64
	// savedConfig is the version of the last configuration that was stored as a restorable snapshot.
	savedConfig cib.Version
	// cleanupCommand is the crm_resource command whose status changes are currently arriving.
	cleanupCommand string
	// lastCommand is the last record of a userCommand.
	lastCommand  history.Record
	silences     history.Silences
	silenceTimer *time.Timer // queues silenceDue; may be nil

	tolerated toleratedState // see the type for its locking
}

// New returns a recorder. ctx must end when cluster services stop.
func New(ctx context.Context, opts Options) *Recorder {
	writer := store.Open(opts.Root, opts.Limit)
	private := catalog.Finder{Root: opts.Root}.PrivateParameters
	writer.Added, writer.Loaded, writer.Private = opts.Added, opts.Loaded, private
	return &Recorder{ctx: ctx, opts: opts, builder: history.Recorder{Private: private},
		store: writer, views: queue.New[*membership.View](),
		silences: history.Silences{Self: opts.NodeName}}
}

// Follow returns a reader for the events after the event with the ID since.
func (r *Recorder) Follow(since string) (*store.Reader, error) { return r.store.Follow(since) }

// Cause describes what led to an event. It waits for the event to be recorded until ctx ends.
func (r *Recorder) Cause(ctx context.Context, id string) string { return r.store.Cause(ctx, id) }

// flushRequest is a channel that Flush queues. Run closes it after processing all earlier events.
type flushRequest chan struct{}

// Flush waits until all events that this node has seen can be read from its history, or until ctx ends.
// It returns cluster.ErrStopped if cluster services stop first.
func (r *Recorder) Flush(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()

	processed := make(flushRequest)
	r.opts.Inbox.Put(processed)
	err := store.ErrDiskTimeout
	select {
	case <-processed:
		err = r.store.Flush(ctx)
	case <-ctx.Done():
	}
	if err != nil && r.ctx.Err() != nil {
		return cluster.ErrStopped
	}
	return err
}

const (
	// diskTimeout limits the wait for the disk, both for a read and for background work when cluster services stop.
	diskTimeout = 2 * time.Second
	// lastWriteTimeout limits the wait for the store's last writes. It covers one fsync on any disk that does not count as hung.
	lastWriteTimeout = 5 * time.Second
)

// goDetached runs fn, which may block on the disk indefinitely, in a new goroutine.
// Stopping cluster services waits at most diskTimeout for fn to return.
func (r *Recorder) goDetached(fn func()) {
	wait := r.detach(diskTimeout, fn)
	r.opts.Group.Go(func() error { wait(); return nil })
}

// detach runs fn in a new goroutine. The result waits for fn, but at most until timeout after cluster services have stopped.
func (r *Recorder) detach(timeout time.Duration, fn func()) (wait func()) {
	done := make(chan struct{})
	go func() { defer close(done); fn() }()
	return func() {
		select {
		case <-done:
			return
		case <-r.ctx.Done():
		}
		select {
		case <-done:
		case <-time.After(timeout):
			r.opts.Log.Warn("disk is not responding; the last events were not saved in the history",
				"dir", store.Dir(r.opts.Root))
		}
	}
}

// Interrupt shortens the last writes of Run; see store.Writer.Interrupt.
func (r *Recorder) Interrupt() { r.store.Interrupt() }

// readChanges returns the configuration changes in a time range. It gives up after diskTimeout.
func (r *Recorder) readChanges(from, to time.Time) (history.History, error) {
	return r.read(diskTimeout, from, to, history.Change)
}

// Stored returns the stored records of the given kinds since a time, or those of all kinds.
func (r *Recorder) Stored(since time.Time, kinds ...history.Kind) ([]history.Record, error) {
	const timeout = 10 * time.Second // a full history takes a while on a busy node
	h, err := r.read(timeout, since, time.Now().AddDate(0, 0, 1), kinds...)
	return h.Records, err
}

// published is a record that another component has created.
type published history.Record

// Publish stores records and sends them to the other members. It does not block.
func (r *Recorder) Publish(records ...history.Record) {
	for _, record := range records {
		r.opts.Inbox.Put(published(record))
	}
}

func (r *Recorder) read(timeout time.Duration, from, to time.Time, kinds ...history.Kind) (history.History, error) {
	type result struct {
		history history.History
		err     error
	}
	done := make(chan result, 1)
	r.goDetached(func() {
		h, err := r.store.History(from, to, kinds...)
		done <- result{h, err}
	})
	select {
	case res := <-done:
		return res.history, res.err
	case <-r.ctx.Done():
		return history.History{}, cluster.ErrStopped
	case <-time.After(timeout):
		return history.History{}, errors.New("disk is not responding")
	}
}

// Run converts queued events to records and stores them, until ctx ends.
func (r *Recorder) Run(ctx context.Context) error {
	awaitStore := r.detach(lastWriteTimeout, func() { r.store.Run(ctx) })
	defer awaitStore()
	r.goDetached(r.runSyncSchedule)
	for {
		items := r.opts.Inbox.Wait(ctx)
		if items == nil {
			return nil
		}
		for _, item := range items {
			r.process(item)
		}
	}
}

func (r *Recorder) process(item any) {
	switch item := item.(type) {
	case replica.Changed:
		r.recordChange(item)
	case cluster.Installed:
		r.recordView(item)
	case cluster.CIBReplaced:
		r.markDiscarded(item)
	case cluster.Resumed:
		r.silences.Observe(item.Node, item.At, item.Silent, item.Tolerance)
		r.recordSilences()
	case silenceDue:
		r.recordSilences()
	case toleratedFailure:
		r.tolerated.limiter.Observe(item.node, item.result, item.at)
		r.recordTolerated()
	case toleratedDue:
		r.recordTolerated()
	case transition:
		r.recordTransition(item)
	case refusedLogin:
		r.recordRefusedLogin(item)
	case userCommand:
		r.recordCommand(item)
	case failedNotification:
		r.recordNotification(item)
	case published:
		r.store.Add(history.Record(item))
		r.broadcast(history.Record(item), r.peers())
	case flushRequest:
		close(item)
	case history.Record: // from another member
		r.store.Add(item)
		if item.Kind == history.Silence {
			r.logSilence(&item)
			r.silences.Receive(&item, time.Now())
		}
		if item.Kind == history.Transition && r.doc != nil {
			r.store.SaveLatestCIB(r.doc, cmp.Or(item.Ended, item.At))
		}
	}
}

// attribution returns the time and view of an event, without its author.
func (r *Recorder) attribution(timeMS int64) history.Attribution {
	by := history.Attribution{At: timeMS}
	if timeMS == 0 { // a CIB that has replaced this node's has no time
		by.At = time.Now().UnixMilli()
	}
	if r.view != nil {
		by.View = history.ViewID(r.view.Ballot)
	}
	return by
}

func (r *Recorder) recordChange(c replica.Changed) {
	by := r.attribution(c.By.At)
	by.Order, by.Diff, by.Replaced = c.Seq, c.Diff, c.Diff == nil
	by.User, by.Client, by.Origin, by.Command, by.Reason = c.By.User, c.By.Client, c.By.Origin, c.By.Command, c.By.Reason
	by.Undoes, by.Invocation = c.By.Undoes, c.By.Invocation
	// A request that has waited for the first view can change the configuration before anything changes the status.
	if loaded := r.opts.Loaded; r.doc == nil && c.Diff != nil && loaded != nil && configVersion(loaded) != configVersion(c.Doc) {
		r.doc, r.docTimeMS = loaded, by.At
	}
	records := r.builder.Document(r.doc, c.Doc, by)
	r.store.Add(records...)
	r.unconfirmed.update(r.doc, c.Doc, records)
	// After a restart, the first change usually concerns only the status. Its configuration can be of any age.
	hasNewConfig := r.doc != nil && configVersion(r.doc) != configVersion(c.Doc)
	r.opts.Recorded(c.Doc, hasNewConfig && !by.Replaced)
	switch {
	case r.doc == nil || hasNewConfig:
		r.saveConfig(c.Doc, by)
	case c.By.Command != "" && c.By.Client == "crm_resource" && c.By.Command != r.cleanupCommand:
		// One command clears a resource's operation history node by node. Record the command only once.
		r.cleanupCommand = c.By.Command
		r.store.Add(r.builder.Command(fmt.Sprintf("%s.%d", by.View, c.Seq), "", by))
	case c.By.Command == "" && c.Diff != nil:
		r.cleanupCommand = ""
	}
	r.doc, r.docTimeMS = c.Doc, by.At
	r.store.PublishVersion(c.Doc.Version().String())
}

// saveConfig stores a new configuration. For a change by a user's command, it stores the CIB both before and after the
// change, so that the change can be undone.
func (r *Recorder) saveConfig(doc *cib.Document, by history.Attribution) {
	if by.Command == "" {
		r.store.SaveLatestCIB(doc, by.At)
		return
	}
	if r.doc != nil && r.savedConfig != configVersion(r.doc) {
		r.store.SaveCIB(r.doc, r.docTimeMS)
	}
	r.store.SaveCIB(doc, by.At)
	r.savedConfig = configVersion(doc)
}

// configVersion returns the version of a CIB without the counter of status updates.
func configVersion(doc *cib.Document) cib.Version {
	v := doc.Version()
	v.NumUpdates = 0
	return v
}

// markDiscarded marks the changes that were lost when this node's CIB was replaced.
func (r *Recorder) markDiscarded(g cluster.CIBReplaced) {
	if len(g.Changes) == 0 {
		return
	}
	first, err := cib.ParseElement([]byte(g.Changes[0].Diff))
	if err != nil {
		return
	}
	since, _, err := cib.PatchVersions(first)
	if err != nil {
		return
	}
	now, peers := time.Now(), r.peers()
	r.goDetached(func() {
		if h, err := r.store.History(now.AddDate(0, 0, -7), now, history.Change); err == nil {
			for _, record := range history.MarkDiscarded(h.Records, g.Doc, since, g.Name) {
				r.store.Add(record)
				r.broadcast(record, peers)
			}
		}
	})
}

func (r *Recorder) recordView(v cluster.Installed) {
	r.view = v.View
	installed := history.ViewChange{Before: v.Before, View: v.View, Name: r.nodeName, Left: v.Left, Heard: v.Heard,
		Silent: v.Silent.Milliseconds(), CIB: r.doc}
	r.store.Add(r.builder.View(installed, r.attribution(v.At.UnixMilli())))
	r.views.Put(v.View)
}

func (r *Recorder) nodeName(id uint32) string {
	for _, m := range r.opts.Cluster.CachedState().Members {
		if m.ID == id {
			return m.Name
		}
	}
	return fmt.Sprint(id)
}

// peers returns the other members of the last recorded view.
func (r *Recorder) peers() []uint32 {
	if r.view == nil {
		return nil
	}
	return slices.DeleteFunc(r.view.IDs(), func(id uint32) bool { return id == r.opts.NodeID })
}

// refusedLogin describes failed logins on this node.
type refusedLogin struct {
	timeMS       int64
	user, source string
	count        int
}

// LoginRefused records that this node refused count logins of a user. It does not block.
func (r *Recorder) LoginRefused(user, source string, count int) {
	r.opts.Inbox.Put(refusedLogin{time.Now().UnixMilli(), user, source, count})
}

func (r *Recorder) recordRefusedLogin(login refusedLogin) {
	by := r.attribution(login.timeMS)
	by.User, by.Origin, by.Command = login.user, r.opts.NodeName, "login refused, from "+login.source
	if login.count > 1 {
		by.Command += fmt.Sprintf(", %d times", login.count)
	}
	record := r.builder.Command(strings.ToLower(rand.Text()[:6]), "", by)
	r.store.Add(record)
	r.broadcast(record, r.peers())
}

// transition is a transition of this DC that has begun or finished.
type transition struct {
	beganMS int64
	history.TransitionInfo
}

var triggerKinds = map[controller.CauseKind]history.TriggerKind{
	controller.CauseOther:          history.TriggerOther,
	controller.CauseElection:       history.TriggerElection,
	controller.CauseFailure:        history.TriggerFailure,
	controller.CauseShutdown:       history.TriggerShutdown,
	controller.CauseNodeState:      history.TriggerNodeState,
	controller.CausePromotionScore: history.TriggerPromotionScore,
}

// TransitionBegan records a transition and its causes. It does not block.
// Only the controller's goroutine may call it.
func (r *Recorder) TransitionBegan(b controller.Began, decisions []sched.Decision) {
	t := transition{beganMS: time.Now().UnixMilli(),
		TransitionInfo: history.TransitionInfo{UUID: r.opts.UUID, Number: b.Number, Document: b.Document, Decisions: decisions}}
	for _, c := range b.Causes {
		switch {
		case c.View > 0:
			t.Causes = append(t.Causes, fmt.Sprintf("v%d", c.View))
		case c.Epoch > 0:
			t.Causes = append(t.Causes, fmt.Sprintf("c%d", c.Epoch))
		case c.Result != nil:
			t.Causes = append(t.Causes, c.Result.EventID())
		case c.Transition > 0:
			t.Causes = append(t.Causes, cib.TransitionID(r.opts.UUID, c.Transition))
		case t.Trigger == "":
			t.Trigger, t.TriggerKind, t.TriggerNode = c.Text, triggerKinds[c.Kind], c.Node
		}
	}
	if len(t.Causes) > 0 {
		t.Trigger, t.TriggerKind, t.TriggerNode = "", "", "" // redundant, because the causes are recorded
	}
	r.running = &t
	r.opts.Inbox.Put(t)
}

// TransitionFinished records the end of the transition in progress. It does not block.
// Only the controller's goroutine may call it.
func (r *Recorder) TransitionFinished(f controller.Finished) {
	if r.running == nil || r.running.Number != f.Number {
		return
	}
	t := *r.running
	t.Ended, t.Complete = time.Now().UnixMilli(), f.Complete
	r.opts.Inbox.Put(t)
	r.running = nil
}

// recordTransition stores a transition and sends it to the other members.
func (r *Recorder) recordTransition(t transition) {
	record := r.builder.Transition(t.TransitionInfo, r.attribution(t.beganMS))
	record.Node = r.opts.NodeName
	r.store.Add(record)
	if r.doc != nil {
		r.store.SaveLatestCIB(r.doc, cmp.Or(record.Ended, record.At)) // the time that the members use
	}
	r.broadcast(record, r.peers())
}
