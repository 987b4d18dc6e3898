// Package jobs runs the jobs that take one node after another out of service: rolling reboots and drills. Only one job
// runs at a time. Packages reboot and drill make the decisions.
//
// A host reboots only if two conditions hold. The record in the CIB must name the host's current boot ID, and the host
// must hold a permit for the job. A permit is a file in /run that the host writes when a user with the full permission
// starts or resumes the job, and removes before it leaves the cluster. A record from any other source therefore reboots
// nothing. A drill needs a permit in the same way. The permit for an update is its command, which package update
// stores.
package jobs

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// Cluster is the part of cluster.Cluster that the service uses.
type Cluster interface {
	State() cluster.State
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	Read(context.Context) (*cib.Document, error)
	Submit(context.Context, txn.Request) (cib.Version, error)
	SendJSON(ctx context.Context, to uint32, kind string, payload any) error
}

// Options holds the dependencies of a Service.
type Options struct {
	Log      *slog.Logger
	NodeName string
	Cluster  Cluster
	Host     *Host
	// ClusterName and Faults are used by drills.
	ClusterName string
	Faults      Faults
	// WaitIdle returns nil once the cluster has no pending or running action.
	WaitIdle func(context.Context) error
	// Depart begins leaving the cluster and rebooting this node. It must not block. The departure must pass
	// Service.CheckDeparture, and must call Host.Failed if it does not end in a reboot.
	Depart func(job *rebootjob.Job)
}

// Service coordinates a job while this node is the DC, and acts on this node when its turn comes.
type Service struct {
	ctx     context.Context
	opts    Options
	started time.Time
	queries sync.Map // maps the ID of a host query to the channel that receives the responses
	// quorumLoss and revokedJob are used only by Run.
	quorumLoss reboot.QuorumLoss
	revokedJob string // ID of the last job whose update command was deleted
	drill      drillState
}

// New returns a service for cluster services that run until ctx ends.
func New(ctx context.Context, opts Options) *Service {
	return &Service{ctx: ctx, opts: opts, started: time.Now()}
}

const (
	// pollInterval is the time between two checks of a running job.
	pollInterval = 500 * time.Millisecond
	// haltedInterval is the maximum time between two checks of a halted job that has a node in standby.
	haltedInterval = 5 * time.Second
	// joinTime is how long a new daemon waits for the other members before it acts for a rolling reboot. To keep its
	// lease, it may form a view before it has found them. An update that restarts gpcsd would then halt the job.
	joinTime = 10 * time.Second
	// submitTimeout limits the CIB update of one step.
	submitTimeout = 30 * time.Second
)

// Run advances running jobs until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	docs, unwatch := s.opts.Cluster.WatchDocument()
	defer unwatch()
	for first := true; ctx.Err() == nil; first = false {
		doc := s.opts.Cluster.Document()
		drilling := drilljob.IsRunningIn(doc)
		if !drilling && (first || s.drill.active != "") {
			s.endDrill(ctx)
		}
		job := rebootjob.Read(doc)
		s.revokeUpdate(job)
		switch {
		case drilling:
			s.advanceDrill(ctx)
		case job != nil && job.State == rebootjob.Running, s.awaitsUpdate(job):
			s.advanceReboot(ctx)
		case reboot.HoldsStandby(job):
			s.advanceReboot(ctx)
			select {
			case <-ctx.Done():
			case <-docs:
			case <-time.After(haltedInterval):
			}
		default:
			select {
			case <-ctx.Done():
			case <-docs:
			}
			continue
		}
		ctxtime.Sleep(ctx, pollInterval)
	}
	return nil
}

// observe combines doc with the current membership state. It returns the result and that state.
func (s *Service) observe(doc *cib.Document) (reboot.Cluster, cluster.State) {
	c, state := reboot.Cluster{Doc: doc, State: api.State{Running: true}, Now: time.Now()}, s.opts.Cluster.State()
	state.Fill(&c.State)
	return c, state
}

// advanceReboot stores the next step of a rolling reboot, and starts this node's departure if that is due.
func (s *Service) advanceReboot(ctx context.Context) {
	doc, idle := s.opts.Cluster.Document(), false
	if s.opts.Cluster.State().IsDC() {
		doc, idle = s.settledDocument(ctx)
	}
	c, state := s.observe(doc)
	if c.Now.Sub(s.started) < joinTime && c.LacksMember() {
		return
	}
	step := s.quorumLoss.Observe(c)
	if c.Idle = idle; !state.Open || !state.Quorate() {
		return
	}
	if step == nil {
		step = s.ownStep(ctx, c)
	}
	if step == nil && state.IsDC() {
		step = reboot.Next(c)
	}
	s.submitAutomatic(ctx, step, state)
}

// submitAutomatic stores a step that was decided in the given state, and reports whether that succeeded. step may be
// nil.
func (s *Service) submitAutomatic(ctx context.Context, step *reboot.Step, state cluster.State) bool {
	if step == nil {
		return false
	}
	step.Request.View = state.View.Ballot.String() // the decision depends on the membership
	step.Request.Automatic = true
	err := s.submit(ctx, step)
	if err != nil && ctx.Err() == nil {
		s.opts.Log.Info("failed to save "+step.Kind+" step; retrying", "step", step.Text, "err", err)
	}
	return err == nil
}

// settledDocument returns the current CIB, and whether the cluster is idle at that CIB version.
func (s *Service) settledDocument(ctx context.Context) (doc *cib.Document, idle bool) {
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	before := s.opts.Cluster.Document().Version()
	err := s.opts.WaitIdle(ctx)
	doc = s.opts.Cluster.Document()
	return doc, err == nil && doc.Version() == before
}

// ownStep performs this node's part of the phases "updating" and "rebooting".
func (s *Service) ownStep(ctx context.Context, c reboot.Cluster) *reboot.Step {
	bootID, err := s.opts.Host.bootID()
	if err != nil {
		return nil // the job times out if it is waiting for this node
	}
	job := rebootjob.Read(c.Doc)
	if n := job.Updating(); n != nil && n.Name == s.opts.NodeName {
		return s.advanceUpdate(ctx, c, job, n, bootID)
	}
	if !reboot.IsDue(job, s.opts.NodeName, bootID) {
		return reboot.Rejoin(c, s.opts.NodeName, bootID)
	}
	switch begin, err := s.opts.Host.usePermit(job.ID); {
	case err != nil:
		return reboot.Halt(c, errors.New("node "+s.opts.NodeName+" was not rebooted: "+err.Error()))
	case begin:
		s.opts.Depart(job)
	}
	return nil
}

func (s *Service) submit(ctx context.Context, step *reboot.Step) error {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	_, err := s.opts.Cluster.Submit(ctx, step.Request)
	if err == nil {
		s.opts.Log.Info(step.Kind, "step", step.Text, "user", step.Request.User)
	}
	return err
}

// CheckDeparture returns nil if this node may leave the cluster for a job.
func (s *Service) CheckDeparture(ctx context.Context, jobID string) error {
	return s.checkWithDC(ctx, jobID, reboot.CheckDeparture)
}

// nodeCheck is a node's last check before it acts for a job.
type nodeCheck func(c reboot.Cluster, hosts []api.RebootHost, jobID, node string) error

// checkWithDC runs a check for this node. It reads the DC's CIB, so it sees every abort that has been acknowledged.
func (s *Service) checkWithDC(ctx context.Context, jobID string, check nodeCheck) error {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	hosts := s.Hosts(ctx)
	doc, err := s.opts.Cluster.Read(ctx)
	if err != nil {
		return err
	}
	c, _ := s.observe(doc)
	return check(c, hosts, jobID, s.opts.NodeName)
}

// maxAttempts is the maximum number of times that Control tries a request that conflicts with other changes.
const maxAttempts = 5

// Control starts, resumes or aborts a job. The caller must have checked the user's permission.
func (s *Service) Control(ctx context.Context, r api.RebootRequest) error {
	return retryConflicts(func() error { return s.tryControl(ctx, r) })
}

func retryConflicts(try func() error) (err error) {
	for range maxAttempts {
		if err = try(); !errors.Is(err, cib.ErrConflict) {
			break
		}
	}
	return err
}

// permitQuery returns the query that gives the pending nodes of a job their permits. previous is the record that job
// replaces, or nil. If command is empty, a job with an update keeps the command of that record.
func permitQuery(job, previous *rebootjob.Job, command string) hostQuery {
	query, update := hostQuery{Job: job.ID}, &updatePermit{Command: command}
	if previous.Unfinished() {
		update.Previous = previous.ID
	}
	for _, n := range job.Nodes {
		if n.Phase != rebootjob.PhasePending {
			continue
		}
		query.Permitted = append(query.Permitted, n.Name)
		if job.NeedsUpdate(n) {
			query.Update, update.Nodes = update, append(update.Nodes, n.Name)
		}
	}
	return query
}

func (s *Service) tryControl(ctx context.Context, r api.RebootRequest) error {
	var hosts []api.RebootHost
	if r.Do != api.RebootAbort {
		hosts = s.Hosts(ctx)
	}
	doc, err := s.opts.Cluster.Read(ctx)
	if err != nil {
		return err
	}
	c, _ := s.observe(doc)
	step, err := reboot.Control(c, hosts, r, rand.Text())
	if job := step.Job(); err == nil && job.State == rebootjob.Running {
		// Only a valid request may add permits. The second check fails if a node could not store its permit.
		query := permitQuery(job, rebootjob.Read(doc), r.Update)
		step, err = reboot.Control(c, s.queryHosts(ctx, query), r, job.ID)
	}
	if err != nil {
		return &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	step.Request.Reason = r.Reason
	return s.submit(ctx, step)
}
