package service

import (
	"cmp"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
)

// outcome is the state in which the cluster settles after the loss of a node or a change.
type outcome struct {
	forecast   *decisions.Forecast
	parts      []part
	positions  map[string]int
	assessment func() *decisions.Assessment
}

// present returns the state from which the verdict's forecasts begin.
func (j *judge) present() *forecast.State {
	return forecast.New(j.CIB, j.c, forecast.Facts{Now: j.Now, Votes: j.Tally, Timing: j.Timing, FenceTests: j.FenceTests})
}

// takeover returns the forecast for the loss of the one node on which some of the parts serve, or nil if there is no such node.
func (j *judge) takeover(parts []part) *api.Takeover {
	var node *model.Node
	var moving []*model.Resource
	for _, p := range parts {
		nodes := p.servingNodes()
		if len(nodes) != 1 {
			continue
		}
		if node = cmp.Or(node, j.c.Node(nodes[0])); node.Name != nodes[0] {
			return nil
		}
		if at := slices.IndexFunc(p.instances, func(r *model.Resource) bool { return slices.Contains(r.RunningOn, node) }); at >= 0 {
			moving = append(moving, p.instances[at])
		}
	}
	if node == nil {
		return nil
	}
	return j.present().Takeover(node, moving)
}

// outcomeOf takes the result of a prediction. It returns nil if that has failed.
func (j *judge) outcomeOf(state *forecast.State, err error) *outcome {
	if err != nil {
		return nil
	}
	o := &outcome{forecast: state.Path, assessment: lazyAssessment(state.Doc, j.Now)}
	o.parts, o.positions = partsOf(state.Cluster)
	return o
}

// risk returns why one of parts would not serve clients in o, and whether there is a reason. It omits the causes that concern the
// node lost, which may be empty.
func (o *outcome) risk(parts []part, lost string, known obstacles) (verdict, bool) {
	var missing []part
	for _, p := range parts {
		moved := o.parts[o.positions[p.id]]
		if check, node := moved.failingCheck(); check != "" && !o.startsServer(parts, node) {
			return newVerdict(api.ServiceAtRisk, true, "%s moves to %s, where the check %s fails", p.id, node, check), true
		}
		if obstacle, exists := o.obstructedStart(moved, known); exists {
			v := newVerdict(api.ServiceAtRisk, true, "%s", DescribeObstacle(obstacle)).withRemedy(ObstacleRemedy(obstacle))
			v.mayBeOutdated = !obstacle.IsWatched
			return v, true
		}
		if moved.servingNodes() == nil {
			missing = append(missing, moved)
		}
	}
	if missing == nil {
		return verdict{}, false
	}
	v := newVerdict(api.ServiceAtRisk, false, "no node can take over %s", missing[0].id)
	if assessment := o.assessment(); assessment != nil {
		for i, p := range missing {
			causes := assessment.Causes(p.id)
			if lost != "" {
				causes = decisions.WithoutNode(causes, lost)
			}
			if len(causes) > 0 && (i == 0 || isDirect(causes)) {
				v = newVerdict(api.ServiceAtRisk, slices.ContainsFunc(causes, needsRepair), "no node can take over %s: %s", p.id, describeCauses(causes)).
					withRemedy(api.DefaultRemedy(p.id))
				if isDirect(causes) {
					break
				}
			}
		}
	}
	return v, true
}

// startsServer reports whether more than the addresses of a service start on a node. A check cannot pass there before that.
func (o *outcome) startsServer(parts []part, node string) bool {
	return slices.ContainsFunc(parts, func(p part) bool { return !p.has(address) && starts(o.forecast, p.id, node) })
}

func needsRepair(c decisions.Cause) bool {
	return decisions.RootCause([]decisions.Cause{c}).Kind.IsFault()
}

// obstructedStart returns an obstacle that the part meets on its way to o, and whether there is one. The failure of one more instance
// of a clone does not count while another instance serves.
func (o *outcome) obstructedStart(p part, known obstacles) (found api.StartObstacle, exists bool) {
	for _, node := range p.servingNodes() {
		obstacle, isObstructed := known.find(p.id, node)
		if !isObstructed || !starts(o.forecast, p.id, node) {
			return api.StartObstacle{}, false
		}
		found, exists = cmp.Or(found, obstacle), true
	}
	return found, exists
}

// starts reports whether the cluster starts a resource on a node in a forecast.
func starts(path *decisions.Forecast, id, node string) bool {
	return slices.ContainsFunc(path.Actions, func(a *graph.Action) bool {
		return a.Operation == ophistory.Start && a.Node == node && a.Rsc != nil && model.BaseName(a.Rsc.ID) == id
	})
}
