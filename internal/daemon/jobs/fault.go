package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/drill"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cluster"
	"gpcs/internal/fence"
)

// Faults is the part of the daemon that a drill uses to inject faults on this node.
type Faults interface {
	// CheckKill returns an error if Kill would find no process.
	CheckKill(graph.Resource) error
	// Kill kills the processes of a resource.
	Kill(context.Context, graph.Resource) error
	// Fence requests a fencing and waits for the result.
	Fence(context.Context, api.FenceRequest) error
	// FenceTests returns the members' latest tests of the fence devices.
	FenceTests() []api.FenceTest
}

// faultFailure is the reason why this node did not inject the fault of a step.
type faultFailure struct {
	key stepKey
	err error
}

// maxInjectionDelay is how long after its last check a node may still inject a fault.
const maxInjectionDelay = 5 * time.Second

// localResource returns the instance of a resource that is active on this node. ok is false if there is none.
func (s *Service) localResource(c *model.Cluster, id string) (_ graph.Resource, ok bool) {
	r := drill.Instance(c, id, s.opts.NodeName)
	if r == nil {
		return graph.Resource{}, false
	}
	return graph.Resource{ID: r.NameInHistory(), Class: r.Class, Provider: r.Provider, Type: r.Type}, true
}

// checkFaults returns an error if this node could not inject the faults of a new drill.
func (s *Service) checkFaults(r api.DrillRequest) error {
	if len(r.Nodes) > 0 && !slices.Contains(r.Nodes, s.opts.NodeName) {
		return nil
	}
	if err := s.opts.Host.updates.CheckIdle(); err != nil {
		return err
	}
	c, state := s.observe(s.opts.Cluster.Document())
	snapshot, err := c.Unpack()
	if err != nil {
		return err
	}
	if resource, active := s.localResource(snapshot.Model, r.Resource); active {
		if err := s.opts.Faults.CheckKill(resource); err != nil {
			return fmt.Errorf("cannot kill %s: %w", r.Resource, err)
		}
	}
	if slices.Contains(r.Scenarios, string(drilljob.Cut)) {
		if err := s.opts.Host.cut(s.ctx, state, time.Minute, true); err != nil {
			return fmt.Errorf("cannot cut the cluster links: %w", err)
		}
	}
	return nil
}

// injectIfDue injects the fault of the current step if it is this node's turn, or reports why it has not. It returns
// true if it has tried to update the job.
//
// The node first stores that it injects the fault, and then uses up its permit. The update is conditional, so it fails
// after an abort or a change of the membership. If the node is interrupted, the fault is left out and never repeated.
func (s *Service) injectIfDue(ctx context.Context, c drill.Cluster, state cluster.State, job *drilljob.Job) bool {
	step, key, permits := job.Current(), stepKey{job.ID, job.Index()}, &s.opts.Host.drillPermits
	if step == nil || step.Node != s.opts.NodeName || job.Surprise != "" {
		return false
	}
	fail := func(err error) bool {
		err = fmt.Errorf("could not %s: %w", drill.Action(&job.Report, *step), err)
		s.submitAutomatic(ctx, drill.Fail(c, err), state)
		return true
	}
	bootID, _ := s.opts.Host.bootID() // without it, no fault is due
	switch failure := s.drill.failure.Load(); {
	case failure != nil && failure.key == key:
		return fail(failure.err)
	case step.Phase == drilljob.PhaseInjected && step.Scenario != drilljob.Standby && permits.has(job.ID):
		return fail(errors.New("the node was held up, and a fault is never injected late"))
	case !drill.IsDue(job, s.opts.NodeName, bootID):
		return false
	case !permits.has(job.ID):
		return fail(errors.New("the node has no permit for this drill"))
	}
	checked := s.opts.Host.machine.SinceBoot()
	c.Now, c.State.Fencing = time.Now(), s.opts.Faults.FenceTests()
	update := drill.Inject(c, s.opts.NodeName, bootID)
	if !s.submitAutomatic(ctx, update, state) || update.Request.Drill.IsStopping() ||
		s.opts.Host.machine.SinceBoot()-checked > maxInjectionDelay {
		return update != nil
	}
	if permitted, err := permits.use(job.ID); !permitted {
		s.drill.failure.Store(&faultFailure{key, errors.Join(errors.New("the node cannot use its permit"), err)})
		return true
	}
	s.opts.Log.Warn("injecting a fault for a drill", "scenario", step.Scenario, "user", job.User)
	go func() {
		if err := s.inject(ctx, c, state, job); err != nil && ctx.Err() == nil {
			s.drill.failure.Store(&faultFailure{key, err})
		}
	}()
	return true
}

// inject injects the fault of the job's current step.
func (s *Service) inject(ctx context.Context, c drill.Cluster, state cluster.State, job *drilljob.Job) error {
	snapshot, err := c.Unpack()
	if err != nil {
		return err
	}
	switch job.Current().Scenario {
	case drilljob.Kill:
		resource, active := s.localResource(snapshot.Model, job.Resource)
		if !active {
			return errors.New("the resource is no longer active there")
		}
		return s.opts.Faults.Kill(ctx, resource)
	case drilljob.Cut:
		return s.opts.Host.cut(ctx, state, time.Duration(job.CutS)*time.Second, false)
	case drilljob.Fence:
		request := api.FenceRequest{Do: api.FenceReboot, Node: s.opts.NodeName, User: job.User, Client: "drill"}
		if snapshot.Model.Config.FencingAction == fence.Off {
			request.Do = api.FenceOff
		}
		return s.opts.Faults.Fence(ctx, request)
	}
	return nil
}
