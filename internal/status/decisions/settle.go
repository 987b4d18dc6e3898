package decisions

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/fence"
)

// maxRounds is the maximum number of transitions that Settle simulates. A healthy cluster needs two or three.
const maxRounds = 10

// Forecast describes what the cluster would do until it is idle, assuming that every agent action succeeds.
type Forecast struct {
	// Deferred lists the actions that need another run of the scheduler, which the earlier actions do not cause.
	Deferred  []*graph.Action
	Decisions []sched.Decision // in execution order
	Actions   []*graph.Action  // agent and fencing actions in execution order, without monitors
	End       *model.Cluster   // final state
	Stable    bool             // false if a transition cannot complete or the transitions never end
	// Fencing holds, for each node that has to be fenced, whether that can succeed. It is empty unless
	// Forecaster.Fencing is set.
	Fencing map[string]fence.TargetReadiness
	// Released holds, for each lost node, the active primitives that it gives up before it is fenced.
	Released map[string][]string

	blocked []sched.Decision // the decisions that remain blocked in the final state
}

// Forecaster simulates the cluster.
type Forecaster struct {
	Now time.Time
	// Fencing decides whether a node can be fenced. If it cannot, the actions that wait for the fencing are blocked. If
	// Fencing is nil, every fencing succeeds.
	Fencing *FencingFacts
	// Requested holds the fencing that a user has requested, by node. The CIB must show these nodes as lost.
	Requested map[string]RequestedFencing
}

// RequestedFencing is a fencing that a user has requested. A forecast assumes that it succeeds.
type RequestedFencing struct {
	Action    string // fence.Reboot or fence.Off
	Readiness fence.TargetReadiness
}

// Settle is like Forecaster.Settle, and assumes that fencing succeeds. nowS is the current Unix time.
func Settle(doc *cib.Document, nowS int64) (*Forecast, error) {
	return Forecaster{Now: time.Unix(nowS, 0)}.Settle(doc)
}

// Settle repeatedly runs the scheduler on doc and simulates the resulting actions until nothing is left to do. It
// updates doc in place.
func (p Forecaster) Settle(doc *cib.Document) (*Forecast, error) {
	f, idle := &Forecast{Fencing: map[string]fence.TargetReadiness{}, Released: map[string][]string{}}, 0
	isIdle := false // whether a real cluster would have become idle by now
	for range maxRounds {
		r, err := sched.Schedule(doc, sched.Options{Now: p.Now.Unix()})
		if err != nil {
			return nil, err
		}
		f.End, f.blocked = r.Cluster, slices.DeleteFunc(slices.Clone(r.Summary), func(d sched.Decision) bool { return !d.Blocked })
		if len(r.Graph.Synapses) == 0 {
			f.Stable = true
			return f, nil
		}
		p.checkFencing(doc, r.Graph, f.Fencing)
		f.addReleases(r.Cluster)
		stalls := func(a *graph.Action) bool { return isFencing(a) && f.cannotFence(a.Node) }
		walk := simulate.RunLive(doc, r.Graph, func(id string) bool { return r.Cluster.Named(id) != nil }, p.Now.Unix(), stalls)
		if !walk.Complete {
			f.add(markBlocked(r.Summary, walk.Actions), walk.Actions)
			return f, nil
		}
		earlier := len(f.Actions)
		if !f.add(r.Summary, walk.Actions) && !walk.Forgot {
			idle++ // the transition had only monitors and other minor actions
		}
		if isIdle {
			f.Deferred = append(f.Deferred, f.Actions[earlier:]...)
		}
		isIdle = isIdle || !walk.Forgot && !slices.ContainsFunc(walk.Actions, func(a *graph.Action) bool { return mayCauseNextRun(r.Cluster, a) })
		if idle > 1 {
			f.Stable = true
			return f, nil
		}
	}
	return f, nil
}

// mayCauseNextRun reports whether an action can make the scheduler run again. A start, stop or monitor with the expected result
// does not, unless it sets a promotion score or connects a node.
func mayCauseNextRun(c *model.Cluster, a *graph.Action) bool {
	if a.Rsc == nil || a.Kind == graph.Pseudo {
		return a.Kind != graph.Pseudo || a.Operation == graph.Fence
	}
	r := c.Named(a.Rsc.ID)
	isPlain := a.Operation == "start" || a.Operation == "stop" || a.Operation == "monitor"
	return !isPlain || r == nil || r.Top().Promotable || r.IsRemoteConnection
}

// addReleases adds the active primitives that the lost nodes of c are going to release.
func (f *Forecast) addReleases(c *model.Cluster) {
	for _, n := range c.Nodes {
		for _, r := range n.Active {
			if id := r.ConfiguredID(); n.Releases(id) && !slices.Contains(f.Released[n.Name], id) {
				f.Released[n.Name] = append(f.Released[n.Name], id)
			}
		}
	}
}

// checkFencing adds the readiness of each node that a transition fences to found.
func (p Forecaster) checkFencing(doc *cib.Document, g *graph.Graph, found map[string]fence.TargetReadiness) {
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if _, requested := p.Requested[a.Node]; p.Fencing != nil && isFencing(a) && !requested {
				found[a.Node] = p.Fencing.Readiness(doc, p.Now.Unix(), a.Node)[0]
			}
		}
	}
}

// isFencing reports whether an action makes a device fence a node.
func isFencing(a *graph.Action) bool {
	return a.Kind != graph.Pseudo && a.Operation == graph.Fence && a.Attr("CRM_meta_stonith_action") != fence.On
}

func (f *Forecast) cannotFence(node string) bool {
	r, needed := f.Fencing[node]
	return needed && FencingObstacle(r) != ""
}

// markBlocked returns a copy of the decisions of an incomplete transition. Each decision for which no action was
// executed is marked as blocked.
func markBlocked(decisions []sched.Decision, walked []*graph.Action) []sched.Decision {
	done := map[string]bool{}
	for _, a := range walked {
		if a.Kind != graph.Pseudo && slices.Contains(visibleOperations, a.Operation) {
			done[subject(a)] = true
		}
	}
	decisions = slices.Clone(decisions)
	for i, d := range decisions {
		decisions[i].Blocked = d.Blocked || !done[d.Resource]
	}
	return decisions
}

// visibleOperations lists the operations that a forecast shows to the user.
var visibleOperations = []string{"start", "stop", "promote", "demote", "migrate_to", "reload", "reload-agent", "stonith"}

// add records the decisions and executed actions of one transition. It reports whether the transition had any visible
// action.
func (f *Forecast) add(decisions []sched.Decision, walked []*graph.Action) bool {
	last := map[string]int{} // index of the last action of each resource instance or node
	for i, a := range walked {
		if a.Kind == graph.Pseudo || !slices.Contains(visibleOperations, a.Operation) || a.Attr("CRM_meta_stonith_action") == "on" {
			continue
		}
		f.Actions = append(f.Actions, a)
		last[subject(a)] = i
	}
	decisions = slices.Clone(decisions)
	slices.SortStableFunc(decisions, func(a, b sched.Decision) int { return last[a.Resource] - last[b.Resource] })
	f.Decisions = append(f.Decisions, decisions...)
	return len(last) > 0
}

// subject returns the resource instance or node that an action affects, named as in sched.Decision.Resource.
func subject(a *graph.Action) string {
	switch {
	case a.Rsc == nil:
		return a.Node
	case a.Rsc.LongID != "":
		return a.Rsc.LongID
	}
	return a.Rsc.ID
}

// InProgress describes the pending operations of the cluster. If there are none, it describes the actions that the
// cluster is about to take.
func InProgress(doc *cib.Document, now time.Time) []string {
	var out []string
	for _, state := range cib.NodeStates(doc) {
		for _, history := range cib.Histories(state) {
			for _, op := range cib.Operations(history) {
				if h := cib.ReadEntry(op); h.ExecStatus == cib.ExecPending {
					text := fmt.Sprintf("%s of %s on %s", h.Task, cib.ID(history), cib.NodeName(state))
					if h.LastChange > 0 {
						text += ", since " + time.Unix(h.LastChange, 0).In(now.Location()).Format("15:04:05")
					}
					out = append(out, text)
				}
			}
		}
	}
	if e, err := newExplainer(doc, now); err == nil && out == nil {
		out = e.plans(e.c.All)
	}
	return out
}
