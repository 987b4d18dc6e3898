package sched

import (
	"cmp"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// buildGraph returns the transition graph of all required and runnable actions. It adds the actions resource by
// resource, newest first, followed by the actions that belong to no resource.
func (gb *graphBuilder) buildGraph() *graph.Graph {
	o := &gb.Config
	g := &graph.Graph{ID: 1, ClusterDelay: o.Text("cluster-delay"), StonithTimeout: o.Text("fencing-timeout"),
		ClusterDelayMS: o.Milliseconds("cluster-delay"), StonithMS: o.Milliseconds("fencing-timeout"), BatchLimit: o.Score("batch-limit"),
		MigrationLimit: o.Score("migration-limit"), FailedStart: "INFINITY", FailedStop: "INFINITY"}
	if !o.Flag("start-failure-is-fatal") {
		g.FailedStart = "1"
	}
	for _, r := range gb.Resources {
		gb.graphResource(g, r)
	}
	gb.graphMaintenance(g)
	for i := len(gb.actions) - 1; i >= 0; i-- {
		gb.graphAction(g, gb.actions[i])
	}
	g.RecheckByS = model.EarlierRecheck(gb.recheckBy, gb.Cluster.RecheckBy, gb.Now)
	return g
}

// graphMaintenance adds the pseudo-action that notifies remote and guest nodes when they enter or leave maintenance
// mode. These nodes cannot detect the change themselves.
func (gb *graphBuilder) graphMaintenance(g *graph.Graph) {
	var list []value.Attr
	for _, n := range gb.Nodes {
		switch {
		case n.Kind == model.Member || n.Maintenance == n.RemoteMaintenance:
		case n.Maintenance:
			list = append(list, value.Attr{Name: n.ID, Value: "1"})
		default:
			list = append(list, value.Attr{Name: n.ID, Value: "0"})
		}
	}
	if list == nil {
		return
	}
	a := gb.pseudoNamed(graph.Maintenance)
	a.set(alwaysInGraph)
	gb.graphAction(g, a)
	g.Synapses[len(g.Synapses)-1].Actions[0].Maintenance = list
}

func (gb *graphBuilder) graphResource(g *graph.Graph, r *resource) {
	if r.Kind == model.Bundle {
		gb.graphBundle(g, r)
		return
	}
	if r.Kind == model.Clone {
		gb.notifyClone(r)
		for _, k := range r.Children {
			gb.graphResource(g, k)
		}
	}
	for i := len(r.actions) - 1; i >= 0; i-- {
		gb.graphAction(g, r.actions[i])
	}
	if r.Kind == model.Group {
		for _, k := range r.Children {
			gb.graphResource(g, k)
		}
	}
}

// graphBundle adds the actions of a bundle's children to the graph. buildGraph adds the bundle's own pseudo-actions at
// the end.
func (gb *graphBuilder) graphBundle(g *graph.Graph, r *resource) {
	if clone := r.InnerClone; clone != nil {
		gb.graphResource(g, clone)
	}
	for _, rep := range r.Replicas {
		for _, k := range []*resource{rep.IP, rep.Container, rep.Connection} {
			if k != nil {
				gb.graphResource(g, k)
			}
		}
	}
}

func (gb *graphBuilder) graphAction(g *graph.Graph, a *action) {
	a.mergeInputs()
	if a.inGraph || !belongsInGraph(a) {
		return
	}
	a.inGraph = true
	s := &graph.Synapse{ID: len(g.Synapses), Actions: []*graph.Action{gb.export(a)}}
	s.Priority = max(a.priority, 0)
	if a.rsc != nil {
		s.Priority = max(s.Priority, a.rsc.Priority)
	}
	for _, in := range a.before {
		if gb.isInput(a, in) {
			s.Inputs = append(s.Inputs, in.action.id)
		}
	}
	g.Synapses = append(g.Synapses, s)
}

// mergeInputs sorts the inputs of an action by ID and merges duplicates.
func (a *action) mergeInputs() {
	if a.inputsMerged {
		return
	}
	a.inputsMerged = true
	slices.SortStableFunc(a.before, func(x, y *relation) int { return cmp.Compare(x.action.id, y.action.id) })
	kept := a.before[:0]
	for _, in := range a.before {
		if n := len(kept); n > 0 && kept[n-1].action == in.action {
			kept[n-1].flags |= in.flags
			kept[n-1].initialFlags |= in.initialFlags
			continue
		}
		kept = append(kept, in)
	}
	a.before = kept
}

// belongsInGraph reports whether an action is included in the transition graph.
func belongsInGraph(a *action) bool {
	if !a.is(runnable) || a.is(optional) && !a.is(alwaysInGraph) {
		return false
	}
	if a.rsc != nil && !a.rsc.Managed && a.task != ophistory.Monitor && a.interval == 0 {
		return false
	}
	if a.is(pseudo) || a.task == graph.Fence || a.task == graph.Shutdown {
		return true
	}
	n := a.node
	switch {
	case n == nil:
		return false
	case a.is(onDC):
		return true
	case n.Kind == model.GuestNode && !n.RequiresReset:
		return true
	}
	return n.Online && !n.Unclean
}

func (ws *workspace) isInput(a *action, in *relation) bool {
	f := in.action
	switch {
	case in.flags == 0, ws.nativeRules() && onlyPaired(f, a):
		return false
	case !f.is(runnable), in.flags&ifFirstUnmigratable != 0 && f.is(migratable):
		return false
	case in.flags == ordered && f.is(migratable) && f.task == ophistory.Stop:
		return false
	case in.flags == ifOnSameNodeOrTarget:
		if a.rsc != nil && a.task == ophistory.MigrateTo {
			if f.node != a.rsc.assignedTo {
				return false
			}
		} else if f.node != a.node || f.is(optional) {
			return false
		}
	case in.flags == ifRequiredOnSameNode:
		if f.node != nil && a.node != nil && f.node != a.node || f.is(optional) {
			return false
		}
	}
	if f.rsc != nil && f.rsc != a.rsc && f.rsc.Failed && !f.rsc.Managed && f.task == ophistory.Stop && a.rsc != nil && a.rsc.Kind == model.Clone {
		return false
	}
	return belongsInGraph(f)
}

var clusterTasks = map[string]bool{graph.Fence: true, graph.Shutdown: true, graph.ClearFailCount: true, graph.DeleteHistory: true}

func (gb *graphBuilder) export(a *action) *graph.Action {
	ga := &graph.Action{ID: a.id, Kind: graph.RscOp, Operation: a.task, Key: a.key}
	switch {
	case a.is(pseudo):
		ga.Kind = graph.Pseudo
	case clusterTasks[a.task]:
		ga.Kind = graph.Cluster
	}
	if a.task == graph.Fence {
		ga.Cause = a.node.fenceCause()
	}
	r := a.rsc
	if r != nil && r.HistoryName != "" && r.HistoryName != r.ID {
		ga.InternalKey, ga.Key = a.key, historyKey(a)
	}
	if a.node != nil && (ga.Kind != graph.Pseudo || a.task == graph.Fence || a.task == graph.Release) {
		ga.Node, ga.NodeID = a.node.Name, a.node.ID
		if ga.Kind != graph.Pseudo && a.task != graph.Fence {
			ga.Router = gb.routerOf(a)
		}
	}
	if r != nil && ga.Kind != graph.Pseudo {
		ga.Rsc = exportResource(r)
	}
	ga.Attrs = gb.exportAttrs(a, ga.Kind)
	ga.Downed = downedBy(a)
	if r != nil && a.task == ophistory.Stop && r.LockNode != nil && ga.Kind != graph.Pseudo {
		ga.ShutdownLock = strconv.FormatInt(r.LockTime, 10)
	}
	return ga
}

// historyKey returns the key of an action, using the ID that its resource has in the operation history.
func historyKey(a *action) string {
	name, task := a.rsc.HistoryName, a.task
	switch task {
	case ophistory.Notify:
		return name + "_" + a.meta.Get("notify_type") + "_notify_" + a.meta.Get("notify_operation") + "_0"
	case ophistory.Cancel:
		task = a.meta.Get("operation")
	}
	return ophistory.OpKey(name, task, a.interval)
}

func exportResource(r *resource) *graph.Resource {
	g := &graph.Resource{ID: r.ID, Class: r.Class, Provider: r.Provider, Type: r.Type}
	switch {
	case r.Removed && r.HistoryName != "":
		g.ID, g.LongID = r.HistoryName, r.ID
	case !r.Unique:
		g.ID, g.LongID = cib.ID(r.XML), r.ID
		if r.HistoryName != "" && r.HistoryName != g.ID {
			g.LongID = r.HistoryName
		}
	}
	return g
}

func downedBy(a *action) []string {
	switch {
	case a.task == graph.Shutdown:
		return []string{a.node.ID}
	case a.task == graph.Fence:
		if op := a.meta.Get("stonith_action"); op != "reboot" && op != "off" {
			return nil
		}
		down := []string{a.node.ID}
		for _, r := range a.node.Active {
			if r.IsRemoteConnection && r.ContainedBy != nil {
				down = append(down, r.ID)
			}
		}
		return down
	case a.rsc != nil && a.rsc.IsRemoteConnection && a.task == ophistory.Stop && !a.is(pseudo):
		if from := a.rsc.find("", ophistory.MigrateFrom, nil); from == nil || !from.is(runnable) || from.is(optional) {
			return []string{a.rsc.ID}
		}
	}
	return nil
}
