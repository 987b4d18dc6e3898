// Package incidentd follows the history on every node, and keeps the list of incidents. On the DC, it also records the incidents and
// sends their messages. No other component waits for it. Package incident makes the decisions.
package incidentd

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cluster"
	"gpcs/internal/history"
	"gpcs/internal/history/incident"
)

const (
	// reviewDelay is the time between a new record and the review. It combines the records of a recovery.
	reviewDelay = 250 * time.Millisecond
	// reviewInterval is the time between two reviews on the DC. A verdict can change without a new record.
	reviewInterval = 2 * time.Second
	// joinDelay is how long after a join the members may still be exchanging their incidents and deliveries.
	joinDelay = 5 * time.Second
	// reloadInterval is the time between two attempts to read the stored incidents. New incidents are reported meanwhile.
	reloadInterval = time.Minute
	// maxRecent is the number of recent records that a review sees at least.
	maxRecent = 2000
	// maxListed is the maximum number of unacknowledged incidents in a node's state.
	maxListed = 10
)

// Cluster is the part of cluster.Cluster that the service uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
}

// History is the part of recorder.Recorder that the service uses.
type History interface {
	// Stored returns the records on the disk since a time. It gives up if the disk hangs.
	Stored(since time.Time, kinds ...history.Kind) ([]history.Record, error)
	// Publish stores records and sends them to the other members. It does not block.
	Publish(...history.Record)
}

// Options configures a Service.
type Options struct {
	Log                   *slog.Logger
	Machine               machine.Machine
	ClusterName, NodeName string
	Cluster               Cluster
	History               History
	// Services returns the verdicts on the services. isCurrent is false if they may belong to an earlier state. Only Run calls it.
	Services func(*cib.Document) (verdicts []api.ServiceVerdict, isCurrent bool)
	// SetWarnings receives the warnings about messages that cannot be delivered.
	SetWarnings func([]string)
}

// Service tracks the incidents for one run of cluster services.
type Service struct {
	opts       Options
	changed    chan struct{} // wakes Run
	courier    *courier
	heartbeats *heartbeats

	// Only Run uses these fields.
	reviewer incident.Reviewer
	doc      *cib.Document // from which model was unpacked
	model    *model.Cluster

	mu       sync.Mutex // guards the following; Observe needs it, so it is not held during a review
	log      incident.Log
	recent   []history.Record // of the other kinds
	joinedAt time.Time
	hasFault bool           // a fault has arrived since the last review
	listed   []api.Incident // see Summary
	waiting  int
	isListed bool // listed and waiting are up to date
}

// New returns a service. The caller must call Run, and pass each new record to Observe.
func New(opts Options) *Service {
	s := &Service{opts: opts, changed: make(chan struct{}, 1), joinedAt: time.Now(), heartbeats: &heartbeats{opts: opts}}
	s.courier = newCourier(s)
	return s
}

// Observe takes note of new records. It does not block.
func (s *Service) Observe(records []history.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isRelevant, oldest := false, time.Now().Add(-2*incident.MaxFaultAge).UnixMilli()
	s.log.Add(records...)
	for _, r := range records {
		if r.Kind == history.Incident {
			s.isListed, isRelevant = false, true
			continue
		}
		if r.At < oldest { // a node that catches up receives whole days
			continue
		}
		if r.Kind == history.View && len(r.Joined) > 0 && time.Since(time.UnixMilli(r.At)) < joinDelay {
			s.joinedAt = time.Now()
		}
		s.recent, s.hasFault = append(s.recent, r), s.hasFault || r.IsPartOfIncident()
		isRelevant = isRelevant || r.Kind == history.View // this node may be the DC now
	}
	if len(s.recent) > 2*maxRecent {
		s.recent = slices.Clone(s.recent[len(s.recent)-maxRecent:])
	}
	if isRelevant || s.hasFault || len(records) > 0 && s.log.HasOpen() {
		s.wake()
	}
}

func (s *Service) wake() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Summary returns the newest incidents that need attention, the newest of all incidents, and the number of those that need
// attention. The list is in chronological order, and must not be modified.
func (s *Service) Summary() (list []api.Incident, waiting int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isListed {
		s.listed, s.waiting, s.isListed = nil, 0, true
		for _, i := range slices.Backward(s.log.Incidents()) {
			if i.NeedsAttention() {
				s.waiting++
			}
			if s.listed == nil || i.NeedsAttention() && s.waiting <= maxListed {
				s.listed = append(s.listed, i)
			}
		}
		slices.Reverse(s.listed)
	}
	return s.listed, s.waiting
}

// Acknowledge acknowledges incidents, and returns the IDs of those that were not acknowledged before.
func (s *Service) Acknowledge(request api.AcknowledgeRequest) (ids []string, err error) {
	s.mu.Lock()
	records, err := s.log.Acknowledge(request, s.opts.NodeName, time.Now())
	s.mu.Unlock()
	s.publish(records...)
	for _, r := range records {
		ids = append(ids, r.Incident.ID)
	}
	return ids, err
}

// Outages returns the result of incident.Log.Outages.
func (s *Service) Outages() []api.IncidentService {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Outages()
}

func (s *Service) reminders(recipient string) []incident.Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Reminders(recipient)
}

// publish applies records at once, and passes them to the history.
func (s *Service) publish(records ...history.Record) {
	s.Observe(records)
	s.opts.History.Publish(records...)
}

// Run loads the stored incidents, and then reviews the history whenever it changes, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	defer s.courier.wait()
	defer s.heartbeats.sending.Wait()
	var reload <-chan time.Time
	load := func() {
		if reload = nil; !s.load() {
			reload = time.After(reloadInterval)
		}
	}
	for load(); ; s.step(ctx) {
		select {
		case <-ctx.Done():
			return nil
		case <-reload:
			load()
		case <-time.After(reviewInterval):
		case <-s.changed:
			if !ctxtime.Sleep(ctx, reviewDelay) {
				return nil
			}
		}
	}
}

// load reads the stored incidents and the recent records, and reports whether that has worked.
func (s *Service) load() bool {
	incidents, err := s.opts.History.Stored(time.Unix(0, 0), history.Incident)
	if err != nil {
		s.opts.Log.Warn("failed to read the earlier incidents", "err", err)
		return false
	}
	recent, _ := s.opts.History.Stored(time.Now().Add(-incident.MaxFaultAge)) // an error has just been ruled out, and only loses detail
	s.Observe(append(incidents, recent[max(0, len(recent)-maxRecent):]...))
	return true
}

// step reviews the incidents and sends their messages and the heartbeats, if this node is the DC.
func (s *Service) step(ctx context.Context) {
	state, doc := s.opts.Cluster.CachedState(), s.opts.Cluster.Document()
	if !state.IsDC() || doc == nil {
		s.opts.SetWarnings(nil) // another node is responsible for the messages
		s.reviewer = incident.Reviewer{}
		return
	}
	verdicts, isCurrent := s.opts.Services(doc)
	isDue := s.reviewer.Watch(verdicts, time.Now())
	s.mu.Lock()
	isDue = isDue || s.hasFault || s.log.HasOpen()
	hasJustJoined := time.Since(s.joinedAt) < joinDelay
	s.mu.Unlock()
	var warnings []string
	if state.Quorate() {
		warnings = s.heartbeats.send(ctx, doc)
	}
	if hasJustJoined {
		return
	}
	if isDue {
		s.review(doc)
	}
	if !isCurrent { // a message could call a service up that has gone down since
		return
	}
	s.mu.Lock()
	unsent := s.log.Unsent(time.Now())
	s.mu.Unlock()
	s.opts.SetWarnings(append(s.courier.send(ctx, doc, unsent), warnings...))
}

func (s *Service) review(doc *cib.Document) {
	now := time.Now()
	if doc != s.doc {
		unpacked, err := model.Unpack(doc.Copy(), now.Unix())
		if err != nil {
			s.opts.Log.Warn("failed to review the incidents", "err", err)
			return
		}
		s.doc, s.model = doc, unpacked
	}
	o := incident.Observation{Now: now, Node: s.opts.NodeName, Cluster: s.model, IsDrill: drilljob.IsRunningIn(doc)}
	for _, t := range messageTargets(doc) {
		o.Recipients = append(o.Recipients, t.Key())
	}
	s.mu.Lock()
	o.Recent, s.hasFault = slices.Clone(s.recent), false
	log := s.log.Clone()
	s.mu.Unlock()
	records := s.reviewer.Review(log, o)
	for _, r := range records {
		if i := r.Incident.State; r.Incident.Revision == 1 {
			s.opts.Log.Warn("incident began", "incident", i.ID, "cause", i.Cause)
		} else if i.EndedMS != 0 {
			s.opts.Log.Info("incident ended", "incident", i.ID)
		}
	}
	if s.publish(records...); !log.HasOpen() {
		s.doc, s.model = nil, nil
	}
}
