package drill

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/status/decisions"
)

// placement maps each running service to the sorted names of its nodes. It leaves out fence devices.
type placement map[string][]string

func placementOf(c *model.Cluster) placement {
	p := placement{}
	reboot.VisitServices(c, func(service string, r *model.Resource, node string) {
		if !r.IsFenceDevice && !slices.Contains(p[service], node) {
			p[service] = append(p[service], node)
			slices.Sort(p[service])
		}
	})
	return p
}

// load returns the number of services that run only on node.
func (p placement) load(node string) (count int) {
	for _, nodes := range p {
		if slices.Equal(nodes, []string{node}) {
			count++
		}
	}
	return count
}

// Instance returns the instance of a primitive that is active on a node, or nil.
func Instance(c *model.Cluster, resource, node string) *model.Resource {
	if n := c.Node(node); n != nil {
		for _, r := range n.Active {
			if r.ConfiguredID() == resource {
				return r
			}
		}
	}
	return nil
}

// monitorInterval returns the shortest interval at which an instance is monitored in its current role, or 0.
func monitorInterval(c *model.Cluster, r *model.Resource) (shortest time.Duration) {
	for _, op := range c.Ops(r) {
		interval := time.Duration(op.IntervalMS) * time.Millisecond
		applies := op.Name == ophistory.Monitor && op.Enabled && interval > 0 &&
			(op.Role() == model.RolePromoted) == (r.Role == model.RolePromoted) && op.Role() != model.RoleStopped
		if applies && (shortest == 0 || interval < shortest) {
			shortest = interval
		}
	}
	return shortest
}

// simulation is a CIB on which the real scheduler runs and all actions succeed.
type simulation struct {
	doc      *cib.Document
	model    *model.Cluster // unpacked from doc
	now      time.Time
	resource string // for the kill scenario
}

func (r *run) simulation() *simulation {
	return &simulation{doc: r.Doc.Copy(), model: r.Model, now: r.Now, resource: r.job.Resource}
}

func (s *simulation) settle() (*decisions.Forecast, error) {
	f, err := decisions.Settle(s.doc, s.now.Unix())
	switch {
	case err != nil:
		return nil, fmt.Errorf("simulate the drill: %w", err)
	case !f.Stable:
		return nil, errors.New("the cluster would not reach a stable state. See 'pcs doctor'")
	}
	s.model = f.End
	return f, nil
}

// inject simulates the fault of a step and the recovery, and sets step.Services. It fails if the cluster would not
// recover every service.
func (s *simulation) inject(step *drilljob.Step) error {
	before := placementOf(s.model)
	switch step.Scenario {
	case drilljob.Standby:
		reboot.SetStandby(s.doc, step.Node)
	case drilljob.Kill:
		if err := s.failMonitor(step.Node); err != nil {
			return err
		}
	default:
		decisions.NodeLost(step.Node)(s.doc, s.now)
	}
	f, err := s.settle()
	if err != nil {
		return err
	}
	if step.Scenario == drilljob.Kill && !restartsWithoutFencing(f, s.resource) {
		return fmt.Errorf("the cluster would not simply restart %s after a failure on %s. Check its on-fail and "+
			"migration-threshold options, or leave out the kill scenario", s.resource, step.Node)
	}
	after := placementOf(s.model)
	var lost []string
	step.Services = nil
	for _, service := range slices.Sorted(maps.Keys(before)) {
		if slices.Contains(before[service], step.Node) || !slices.Equal(before[service], after[service]) {
			step.Services = append(step.Services,
				drilljob.Placement{Service: service, Before: before[service], Expected: after[service]})
		}
		if len(after[service]) == 0 {
			lost = append(lost, service)
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("no other node could run %s in the %s scenario on %s. See 'pcs plan -- node standby %[3]s'",
			reboot.DescribeServices(lost), step.Scenario, step.Node)
	}
	return nil
}

// failMonitor simulates the monitor that detects the killed resource, which must be active on node.
func (s *simulation) failMonitor(node string) error {
	r := Instance(s.model, s.resource, node)
	interval := monitorInterval(s.model, r)
	if interval == 0 {
		return fmt.Errorf("resource %s has no recurring monitor for its role on %s, so the cluster would not detect "+
			"its failure. Add one with 'pcs resource op add'", s.resource, node)
	}
	spec := fmt.Sprintf("%s_monitor_%d@%s=%d", r.NameInHistory(), interval.Milliseconds(), node, ophistory.RCNotRunning)
	agent := func(string) (simulate.Agent, bool) {
		return simulate.Agent{Class: r.Class, Provider: r.Provider, Type: r.Type}, true
	}
	_, errs := simulate.Inject(s.doc, []simulate.Event{{Kind: "op-inject", Value: spec}}, agent, s.now.Unix())
	if len(errs) > 0 {
		return fmt.Errorf("simulate the failure of %s: %s", s.resource, errs[0])
	}
	return nil
}

// restartsWithoutFencing reports whether a forecast stops the resource and fences no node.
func restartsWithoutFencing(f *decisions.Forecast, resource string) bool {
	stops := func(a *graph.Action) bool {
		return a.Operation == ophistory.Stop && a.Rsc != nil && baseID(a.Rsc.ID) == resource
	}
	fences := func(a *graph.Action) bool { return a.Operation == graph.Fence }
	return slices.ContainsFunc(f.Actions, stops) && !slices.ContainsFunc(f.Actions, fences)
}

// complete simulates a whole step: inject, followed by the return of the node.
func (s *simulation) complete(step *drilljob.Step) error {
	attributes := cib.Transient(cib.NodeStateByName(s.doc.Copy(), step.Node))
	scores := promotedScores(s.model)
	if err := s.inject(step); err != nil {
		return err
	}
	switch step.Scenario {
	case drilljob.Standby:
		reboot.UnsetStandby(s.doc, step.Node)
	case drilljob.Kill:
		decisions.Cleanup(s.resource, step.Node, false)(s.doc, s.now)
	default:
		decisions.NodesStart([]string{step.Node})(s.doc, s.now)
		for _, pair := range attributes { // the node is expected to regain its promotion scores and other attributes
			decisions.NodeAttribute(step.Node, cib.Name(pair), cib.PairValue(pair))(s.doc, s.now)
		}
	}
	s.handOverScores(scores, promotedScores(s.model))
	_, err := s.settle()
	return err
}
