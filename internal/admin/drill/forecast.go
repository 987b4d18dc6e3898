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
	"gpcs/internal/status/forecast"
)

// placement maps each running service to the sorted names of its nodes. It leaves out fence devices.
type placement map[string][]string

func placementOf(c *model.Cluster) placement {
	p := placement{}
	for service, node := range forecast.Services(c) {
		if name := service.Name(); !service.Instance.IsFenceDevice && !slices.Contains(p[name], node) {
			p[name] = append(p[name], node)
			slices.Sort(p[name])
		}
	}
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
func monitorInterval(c *model.Cluster, r *model.Resource) time.Duration {
	op, _ := forecast.Monitor(c, r)
	return time.Duration(op.IntervalMS) * time.Millisecond
}

// present returns the state from which the drill's faults are predicted. checkStep covers the fencing.
func (r *run) present() *forecast.State {
	return forecast.New(r.Doc, r.Model, forecast.Facts{Now: r.Now, Votes: decisions.TallyOf(r.State)})
}

// requireStable passes on the result of a prediction. It fails if the cluster would not settle.
func requireStable(state *forecast.State, err error) (*forecast.State, error) {
	switch {
	case err != nil:
		return nil, fmt.Errorf("simulate the drill: %w", err)
	case !state.Path.Stable:
		return nil, errors.New("the cluster would not reach a stable state. See 'pcs doctor'")
	}
	return state, nil
}

// predictFault returns the state after the fault of a step and the recovery, and sets step.Services. It fails if the cluster
// would not recover every service.
func (r *run) predictFault(from *forecast.State, step *drilljob.Step) (state *forecast.State, err error) {
	switch step.Scenario {
	case drilljob.Standby:
		state, err = requireStable(from.After(func(doc *cib.Document, _ time.Time) { reboot.SetStandby(doc, step.Node) }))
	case drilljob.Kill:
		state, err = r.predictKill(from, step.Node)
	default:
		state, err = requireStable(from.Lose(step.Node))
	}
	if err != nil {
		return nil, err
	}
	before, after := placementOf(from.Cluster), placementOf(state.Cluster)
	step.Services = nil
	for _, service := range slices.Sorted(maps.Keys(before)) {
		if slices.Contains(before[service], step.Node) || !slices.Equal(before[service], after[service]) {
			step.Services = append(step.Services,
				drilljob.Placement{Service: service, Before: before[service], Expected: after[service]})
		}
	}
	if lost := unservedServices(state); len(lost) > 0 {
		return nil, fmt.Errorf("no other node could run %s in the %s scenario on %s. See 'pcs plan -- node standby %[3]s'",
			forecast.DescribeServices(lost), step.Scenario, step.Node)
	}
	return state, nil
}

// unservedServices returns the names of the services that a state has lost, without fence devices.
func unservedServices(state *forecast.State) []string {
	return forecast.Names(slices.DeleteFunc(state.Unserved(), func(s forecast.Service) bool { return s.Instance.IsFenceDevice }))
}

// predictKill returns the state after the monitor has detected the killed resource, which must be active on node.
func (r *run) predictKill(from *forecast.State, node string) (*forecast.State, error) {
	id := r.job.Resource
	instance := Instance(from.Cluster, id, node)
	interval := monitorInterval(from.Cluster, instance)
	if interval == 0 {
		return nil, fmt.Errorf("resource %s has no recurring monitor for its role on %s, so the cluster would not detect "+
			"its failure. Add one with 'pcs resource op add'", id, node)
	}
	spec := fmt.Sprintf("%s_monitor_%d@%s=%d", instance.NameInHistory(), interval.Milliseconds(), node, ophistory.RCNotRunning)
	agent := func(string) (simulate.Agent, bool) {
		return simulate.Agent{Class: instance.Class, Provider: instance.Provider, Type: instance.Type}, true
	}
	doc := from.Doc.Copy()
	if _, errs := simulate.Inject(doc, []simulate.Event{{Kind: "op-inject", Value: spec}}, agent, r.Now.Unix()); len(errs) > 0 {
		return nil, fmt.Errorf("simulate the failure of %s: %s", id, errs[0])
	}
	state, err := requireStable(from.With(doc))
	if err == nil && !restartsWithoutFencing(state.Path, id) {
		return nil, fmt.Errorf("the cluster would not simply restart %s after a failure on %s. Check its on-fail and "+
			"migration-threshold options, or leave out the kill scenario", id, node)
	}
	return state, err
}

// restartsWithoutFencing reports whether a forecast stops the resource and fences no node.
func restartsWithoutFencing(f *decisions.Forecast, resource string) bool {
	stops := func(a *graph.Action) bool {
		return a.Operation == ophistory.Stop && a.Rsc != nil && baseID(a.Rsc.ID) == resource
	}
	fences := func(a *graph.Action) bool { return a.Operation == graph.Fence }
	return slices.ContainsFunc(f.Actions, stops) && !slices.ContainsFunc(f.Actions, fences)
}

// predictStep is like predictFault, but returns the state after the return of the node.
func (r *run) predictStep(from *forecast.State, step *drilljob.Step) (*forecast.State, error) {
	state, err := r.predictFault(from, step)
	switch {
	case err != nil:
		return nil, err
	case step.Scenario == drilljob.Standby:
		return requireStable(state.After(func(doc *cib.Document, _ time.Time) { reboot.UnsetStandby(doc, step.Node) }))
	case step.Scenario == drilljob.Kill:
		return requireStable(state.After(decisions.Cleanup(r.job.Resource, step.Node, false)))
	}
	return requireStable(state.Rejoin(step.Node))
}
