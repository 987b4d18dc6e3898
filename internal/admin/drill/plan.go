package drill

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/forecast"
)

// cutDuration returns the time after which a cut ends by itself. It leaves the cluster a minute to fence the node.
func cutDuration(tolerance time.Duration) time.Duration {
	return (tolerance + time.Minute).Round(time.Second)
}

// plan sets the probe, the steps and the notes of a new job.
func (r *run) plan(request api.DrillRequest, tolerance time.Duration) error {
	steps, err := r.requestedSteps(request)
	if err != nil {
		return err
	}
	r.job.Probe = cmp.Or(r.job.Probe, r.virtualIPProbe())
	r.job.CutS = int64(cutDuration(tolerance) / time.Second)
	if err := r.orderSteps(steps); err != nil {
		return err
	}
	if request.Resource != "" && !r.hasScenario(drilljob.Kill) {
		return fmt.Errorf("resource %s would not run on any of the nodes during the drill. See 'pcs why %[1]s'",
			request.Resource)
	}
	r.noteScenarios(tolerance)
	r.noteCoverage()
	return nil
}

func (r *run) addNote(format string, args ...any) {
	r.job.Notes = append(r.job.Notes, fmt.Sprintf(format, args...))
}

func (r *run) hasScenario(scenario drilljob.Scenario) bool {
	return slices.ContainsFunc(r.job.Steps, func(s drilljob.Step) bool { return s.Scenario == scenario })
}

// requestedSteps returns one step for each node and scenario, or all reasons to refuse them.
func (r *run) requestedSteps(request api.DrillRequest) (steps []drilljob.Step, err error) {
	if len(r.Members()) < 2 {
		return nil, errors.New("a drill needs at least two nodes")
	}
	for _, name := range request.Nodes {
		if !r.IsMember(name) {
			return nil, fmt.Errorf("%q is not a cluster node. Specify nodes that are listed in corosync.conf", name)
		}
	}
	if len(request.Scenarios) == 0 {
		request.Scenarios = []string{string(drilljob.Standby)}
	}
	var problems []string
	for _, node := range r.Members() {
		fences := false
		for _, scenario := range drilljob.Scenarios {
			if !slices.Contains(request.Scenarios, string(scenario)) ||
				len(request.Nodes) > 0 && !slices.Contains(request.Nodes, node) {
				continue
			}
			if err := r.checkStep(node, scenario); err != nil && !slices.Contains(problems, err.Error()) {
				problems = append(problems, err.Error())
			}
			steps = append(steps, drilljob.Step{Node: node, Scenario: scenario, Phase: drilljob.PhasePending})
			fences = fences || scenario.Fences()
		}
		switch why := r.whyStaysAway(node); {
		case !fences || why == "":
		case request.ManualRejoin:
			r.addNote("After each fencing, you must bring %s back within %s, because %s.", node, r.timeout(), why)
		default:
			problems = append(problems, fmt.Sprintf("node %s would not rejoin after fencing, because %s. "+
				"Change that, or use --manual-rejoin and bring the node back yourself", node, why))
		}
	}
	if len(problems) > 0 {
		return nil, errors.New(strings.Join(problems, "\n"))
	}
	return steps, nil
}

// orderSteps simulates the steps and adds them to the job. A fault on an idle node proves little, so the next step is
// always on the node with the most services. A kill is left out if the resource never runs on its node.
func (r *run) orderSteps(steps []drilljob.Step) error {
	state, err := requireStable(r.present().After())
	if err != nil {
		return err
	}
	for {
		services, next := placementOf(state.Cluster), -1
		for i, s := range steps {
			possible := s.Scenario != drilljob.Kill || Instance(state.Cluster, r.job.Resource, s.Node) != nil
			if possible && (next < 0 || services.load(s.Node) > services.load(steps[next].Node)) {
				next = i
			}
		}
		if next < 0 {
			return nil
		}
		step := steps[next]
		steps = slices.Delete(steps, next, next+1)
		if state, err = r.predictStep(state, &step); err != nil {
			return err
		}
		step.Observer = r.chooseObserver(step)
		r.job.Steps = append(r.job.Steps, step)
	}
}

// chooseObserver returns the node that probes during a step, or "" if the probe cannot measure its outage. It prefers
// a node that does not take over a service, because such a node is more like a client.
func (r *run) chooseObserver(step drilljob.Step) string {
	if r.job.Probe == "" || step.Scenario == drilljob.Kill && r.onlyPings() {
		return ""
	}
	expected := placement{}
	for _, p := range step.Services {
		expected[p.Service] = p.Expected
	}
	others := slices.DeleteFunc(r.Members(), func(name string) bool { return name == step.Node })
	return slices.MinFunc(others, func(a, b string) int { return cmp.Compare(expected.load(a), expected.load(b)) })
}

func (r *run) onlyPings() bool { return strings.HasPrefix(r.job.Probe, "icmp:") }

// virtualIPProbe returns the probe that pings the cluster's virtual IP, or "" unless exactly one is running.
func (r *run) virtualIPProbe() string {
	var addresses []netip.Addr
	for _, k := range r.Model.All {
		if k.Kind == model.Primitive && (k.Type == trait.IPaddr2.Type || k.Type == trait.IPaddr.Type) && len(k.RunningOn) > 0 {
			address, _ := netip.ParseAddr(r.Model.Params(k, k.RunningOn[0]).Get("ip"))
			addresses = append(addresses, address)
		}
	}
	switch {
	case len(addresses) != 1 || !addresses[0].IsGlobalUnicast():
		return ""
	case addresses[0].Is6():
		return "icmp://[" + addresses[0].String() + "]"
	}
	return "icmp://" + addresses[0].String()
}

func (r *run) noteScenarios(tolerance time.Duration) {
	if r.hasScenario(drilljob.Cut) {
		r.addNote("A cut blocks the node's cluster links, except for SSH on port 22, for a maximum of %s. "+
			"That is longer than the tolerance of %s, so the cluster fences the node. "+
			"Clients reach it until then.",
			cutDuration(tolerance), tolerance.Round(100*time.Millisecond))
	}
	if r.hasScenario(drilljob.Cut) || r.hasScenario(drilljob.Fence) {
		r.addNote("A fenced node is not shut down. Data that it has not written to disk or replicated is lost.")
	}
	isPromoted := func(k *model.Resource) bool { return k.Role == model.RolePromoted }
	if slices.ContainsFunc(r.Model.All, isPromoted) && len(r.job.Steps) > 1 {
		r.addNote("Agents decide where the promoted role goes. The plan assumes that it stays on each new node, so any step may move it.")
	}
	switch {
	case r.job.Probe == "":
		r.addNote("Outages are not measured. Use --probe to measure them.")
	case r.onlyPings():
		r.addNote("A ping measures the outage of the address, not of the service behind it. " +
			"Use --probe with a TCP or HTTP target to measure the service.")
	}
}

// noteCoverage names the nodes on which the drill does not test a service that runs on one node at a time.
func (r *run) noteCoverage() {
	used := placement{}
	for _, step := range r.job.Steps {
		for _, p := range step.Services {
			if len(p.Before) == 1 {
				used[p.Service] = slices.Concat(used[p.Service], p.Before, p.Expected)
			}
		}
	}
	for _, node := range r.Members() {
		untested := slices.DeleteFunc(slices.Sorted(maps.Keys(used)), func(service string) bool {
			return slices.Contains(used[service], node)
		})
		if len(untested) > 0 {
			r.addNote("The plan never runs %s on %s. To test that, move the resources there and repeat the drill.",
				forecast.DescribeServices(untested), node)
		}
	}
}
