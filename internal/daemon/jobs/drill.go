package jobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"gpcs/internal/admin/drill"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cluster"
)

// stepKey identifies a step of a drill.
type stepKey struct {
	job   string
	index int
}

// drillState is this node's part in a drill.
type drillState struct {
	probe   atomic.Pointer[probe]        // set and cleared only by Run; nil unless this node is the observer
	failure atomic.Pointer[faultFailure] // the last fault that this node could not inject
	active  string                       // ID of the job that Run has last seen running; used only by Run
	// downtime is used only by Run, while this node is the DC.
	downtime drill.Downtime
}

// drillQuery is the part of a hostQuery that requests a drill.Host.
type drillQuery struct {
	Job   string `json:"job,omitempty"`
	Grant bool   `json:"grant,omitempty"` // store a permit for Job first
	// Check, if set, makes the host check that it can inject the faults of a new drill.
	Check *api.DrillRequest `json:"check,omitempty"`
}

// drillPollTimeout limits the host queries of a running drill, which a dead member delays.
const drillPollTimeout = 2 * time.Second

// drillHosts queries all members.
func (s *Service) drillHosts(ctx context.Context, query drillQuery) (hosts []drill.Host) {
	for _, response := range s.query(ctx, hostQuery{Drill: &query}) {
		if response.Drill != nil {
			hosts = append(hosts, *response.Drill)
		}
	}
	return hosts
}

// describeDrillHost returns this node's response to a query.
func (s *Service) describeDrillHost(query drillQuery) *drill.Host {
	h, state := s.opts.Host, s.opts.Cluster.State()
	host := &drill.Host{Node: s.opts.NodeName, DeviceVote: state.Quorum.Device}
	var err error
	if host.BootID, err = h.bootID(); err == nil && query.Check != nil {
		host.StartsAtBoot, err = h.enabled(), s.checkFaults(*query.Check)
	}
	if err == nil && query.Grant && !h.drillPermits.has(query.Job) {
		err = h.drillPermits.add(query.Job)
	}
	if err != nil {
		host.Problem = err.Error()
	}
	host.HasPermit = h.drillPermits.has(query.Job)
	if p := s.drill.probe.Load(); p != nil && p.key.job == query.Job {
		host.Probe = p.measurement()
	}
	return host
}

func (s *Service) observeDrill(doc *cib.Document) (drill.Cluster, cluster.State) {
	c, state := s.observe(doc)
	return drill.Cluster{Cluster: c, Tolerance: state.Tolerance}, state
}

// advanceDrill performs this node's part of a running drill, and the DC's part if this node is the DC.
func (s *Service) advanceDrill(ctx context.Context) {
	c, state := s.observeDrill(s.opts.Cluster.Document())
	job := drilljob.Read(c.Doc)
	if !job.IsRunning() {
		return
	}
	s.drill.active = job.ID
	s.updateProbe(ctx, job)
	if !state.Open || !state.Quorate() || s.injectIfDue(ctx, c, state, job) || !state.IsDC() {
		return
	}
	doc, idle := s.settledDocument(ctx)
	hosts := s.pollDrillHosts(ctx, drilljob.Read(doc))
	c, current := s.observeDrill(doc)
	c.Idle, c.Hosts, c.State.Fencing = idle, hosts, s.opts.Faults.FenceTests()
	if !current.Open || current.View.Ballot != state.View.Ballot {
		return
	}
	update := drill.Next(c)
	if update == nil {
		update = s.drill.downtime.Observe(c)
	}
	s.submitAutomatic(ctx, update, state)
}

// pollDrillHosts queries all members. A node uses up its permit when it injects a fault. Before a step, the permit is
// therefore passed on to all members, but only if one of them still holds it.
func (s *Service) pollDrillHosts(ctx context.Context, job *drilljob.Job) []drill.Host {
	if !job.IsRunning() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, drillPollTimeout)
	defer cancel()
	hosts := s.drillHosts(ctx, drillQuery{Job: job.ID})
	holders := len(slices.DeleteFunc(slices.Clone(hosts), func(h drill.Host) bool { return !h.HasPermit }))
	step := job.Current()
	if step != nil && step.Phase == drilljob.PhasePending && 0 < holders && holders < len(hosts) {
		return s.drillHosts(ctx, drillQuery{Job: job.ID, Grant: true})
	}
	return hosts
}

// updateProbe runs the probe while this node is the observer of the current step. job may be nil.
func (s *Service) updateProbe(ctx context.Context, job *drilljob.Job) {
	var key stepKey
	if job.IsRunning() && job.Current() != nil && job.Current().Observer == s.opts.NodeName {
		key = stepKey{job.ID, job.Index()}
	}
	if p := s.drill.probe.Load(); p != nil && p.key != key {
		p.stop()
		s.drill.probe.Store(nil)
	}
	if s.drill.probe.Load() == nil && s.opts.Host.drillPermits.has(key.job) {
		s.drill.probe.Store(startProbe(ctx, key, job.Probe))
	}
}

// endDrill removes what a drill has left on this node. The caller has seen a CIB without a running drill.
func (s *Service) endDrill(ctx context.Context) {
	s.updateProbe(ctx, nil)
	_, err := s.opts.Host.drillPermits.use(s.drill.active)
	if err = errors.Join(err, s.opts.Host.removeCut(ctx)); err != nil && ctx.Err() == nil {
		s.opts.Log.Warn("failed to clean up after a drill", "err", err)
	}
	s.drill.active = ""
}

// ControlDrill plans, starts or aborts a drill, and returns its report. The caller must have checked the user's
// permission.
func (s *Service) ControlDrill(ctx context.Context, r api.DrillRequest) (report *drilljob.Report, err error) {
	err = retryConflicts(func() error {
		step, err := s.decideDrill(ctx, r)
		if err != nil {
			return err
		}
		report, step.Request.Reason = step.Request.Drill.Masked(), r.Reason
		if r.DryRun {
			return nil
		}
		return s.submit(ctx, step)
	})
	return report, err
}

func (s *Service) decideDrill(ctx context.Context, r api.DrillRequest) (*reboot.Step, error) {
	var hosts []drill.Host
	if r.Do == api.DrillStart {
		hosts = s.drillHosts(ctx, drillQuery{Check: &r})
	}
	doc, err := s.opts.Cluster.Read(ctx)
	if err != nil {
		return nil, err
	}
	c, _ := s.observeDrill(doc)
	c.Hosts, c.State.ClusterName, c.State.Fencing = hosts, s.opts.ClusterName, s.opts.Faults.FenceTests()
	id := rand.Text()
	step, err := drill.Control(c, r, id)
	if err != nil {
		return nil, &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	// Only a valid request may add a permit. The DC passes it on to the members that do not respond here.
	if r.Do == api.DrillStart && !r.DryRun {
		if err := s.opts.Host.drillPermits.add(id); err != nil {
			return nil, fmt.Errorf("node %s: %w", s.opts.NodeName, err)
		}
		s.drillHosts(ctx, drillQuery{Job: id, Grant: true})
	}
	return step, nil
}
