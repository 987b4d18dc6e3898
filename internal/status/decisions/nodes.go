package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/status/remedy"
)

// whyNotOn returns the reason why r cannot run on n, or nil if it could run there.
func (e *explainer) whyNotOn(r *model.Resource, n *model.Node) *Cause {
	if cause := e.neverOn(r, n); cause != nil && !slices.Contains(r.RunningOn, n) {
		cause.Where = n.Name
		return cause
	}
	if n.Kind != model.Member && !reachable(n) {
		return e.notConnected(n)
	}
	if cause := e.unavailable(n); cause != nil {
		return cause
	}
	if r.Managed && e.result.Assigned(r) == n && !e.blocked(r) {
		return nil
	}
	for _, find := range []func(*model.Resource, *model.Node) *Cause{e.checkCause, e.fatalCause, e.failCountCause,
		e.hardErrorCause, e.banned, e.replicaLimitCause, e.optedOut, e.colocationCause, e.unhealthy,
		e.insufficientCapacity, e.avoided} {
		if cause := find(r, n); cause != nil {
			cause.Where = n.Name
			return cause
		}
	}
	if score, in := e.result.Score(r, n); in && score < 0 {
		for _, find := range []func(*model.Resource, *model.Node) *Cause{e.dependentCause, e.antiColocationCause,
			func(r *model.Resource, _ *model.Node) *Cause { return e.cloneLimitCause(r) }} {
			if cause := find(r, n); cause != nil {
				cause.Where = n.Name
				return cause
			}
		}
		return &Cause{Where: n.Name, Text: "its score there is " + model.ScoreText(score), Kind: Score}
	}
	return nil
}

// neverOn returns a cause if the configuration keeps r off the unavailable node n even once that node is back. It
// ignores rules that test node attributes, because a node that is down or in standby lacks some of its attributes.
func (e *explainer) neverOn(r *model.Resource, n *model.Node) *Cause {
	if reachable(n) && e.unavailable(n) == nil {
		return nil
	}
	isVariable := func(name string) bool { return !ophistory.IsInternalAttribute(name) }
	for _, l := range e.c.Locations() {
		if l.Resource != nil && l.Resource.Top() == r.Top() && l.Rule != nil && slices.ContainsFunc(cib.TestedAttributes(l.Rule), isVariable) {
			return nil
		}
	}
	if cause := e.banned(r, n); cause != nil {
		return cause
	}
	if !e.c.Config.Symmetric {
		return e.optedOut(r, n)
	}
	return nil
}

func (e *explainer) unavailable(n *model.Node) *Cause {
	at := func(kind CauseKind, text string, undo remedy.Remedy) *Cause {
		return &Cause{Kind: kind, Subject: n.Name, Where: n.Name, Text: text, Undo: undo}
	}
	switch {
	case n.Unclean:
		text, undo := e.fencingStatus(n)
		return at(NodeFailed, text, undo)
	case n.LeftRunning:
		return e.leftRunning(n)
	case n.LeftInMaintenance && len(n.Active) > 0:
		return at(NodeFailed, "the node went offline in maintenance, in which it stops no resource",
			confirmFencing("bring the node back", n.Name))
	case !n.Online && StoppedCleanly(n):
		return at(NodeStopped, "the node is offline", remedy.Start(e.c, n.Name))
	case !n.Online && n.Brake.Stage == fencingstandby.Held:
		return at(NodeFailed, "the node "+n.Brake.State(false), e.releaseBrake(n))
	case !n.Online:
		return at(NodeFailed, "the node is offline", remedy.Start(e.c, n.Name))
	case n.Pending: // the model also marks such a node as in standby
		return at(NodeStopped, "the node is still joining", remedy.Remedy{})
	case n.Standby && n.StandbyOnFail:
		return at(NodeFailed, "the node is in standby because an operation with on-fail=standby failed", e.cleanupNode(n))
	case n.StandbyByBrake:
		return at(NodeMode, "the node "+n.Brake.State(true), e.releaseBrake(n))
	case n.Standby:
		return at(NodeMode, "the node is in standby", e.endNodeMode(n, "standby"))
	case n.Maintenance && n.Connection != nil && !value.True(n.Attributes.Get("maintenance")): // inherited from the connection
		return at(Unmanaged, "the cluster does not manage the node's connection", remedy.Remedy{})
	case n.Maintenance:
		return at(NodeMode, "the node is in maintenance mode", e.endNodeMode(n, "maintenance"))
	case n.ShuttingDown:
		return at(NodeStopped, "the node is shutting down", remedy.Remedy{})
	}
	return nil
}

// StoppedCleanly reports whether the offline node n left the cluster at the administrator's request.
func StoppedCleanly(n *model.Node) bool {
	if n.State == nil || n.Unclean || cib.ExpectedUp(n.State) {
		return false
	}
	fenced, _, _ := strings.Cut(cib.FencedIncarnation(n.State), "-")
	last, _, _ := strings.Cut(cib.Incarnation(n.State), "-")
	return fenced == "" || last != "" && fenced != last
}

// cleanupNode returns the remedy that clears one of the failures on n, if that ends the node's standby.
func (e *explainer) cleanupNode(n *model.Node) (r remedy.Remedy) {
	for _, f := range e.c.FailedOps {
		if f.Node == n {
			r = r.Or(remedy.Run(cleanup(f.Resource)))
		}
	}
	return r.Or(remedy.Advise("clean up the failures that 'pcs resource failure show' lists for %s", n.Name))
}

// confirmFencing returns the advice for a node that the cluster cannot fence. first is the preferred way out.
func confirmFencing(first, node string) remedy.Remedy {
	return remedy.Advise("%s, or power the node off by hand and only then run: pcs stonith confirm %s", first, edit.ShellQuote(node))
}

// lastFencing returns the latest completed attempt to fence n, or the zero Record.
func (e *explainer) lastFencing(n *model.Node) (last fence.Record) {
	for _, r := range fence.History(e.doc) {
		if strings.EqualFold(r.Target, n.Name) {
			last = r
		}
	}
	return last
}

// fencingStatus describes what the fencing of the unclean node n is waiting for, and how to resolve that.
func (e *explainer) fencingStatus(n *model.Node) (text string, undo remedy.Remedy) {
	text = "the node is unclean and must be fenced first"
	if e.noQuorum("") != nil {
		return text + ", but a partition without quorum cannot fence nodes", missingVotes
	}
	if n.KeepsResources {
		return "the node has not been seen since it left resources running, and SBD cannot reset it", e.leftRunning(n).Undo
	}
	if last := e.lastFencing(n); last.State == fence.Failed {
		return fmt.Sprintf("%s, but the last attempt failed at %s: %s", text, e.formatTime(last.CompletedMS/1000), last.FailureText()),
			confirmFencing("fix the fence device", n.Name)
	}
	var devices []string
	configured := fence.DevicesOf(e.doc, e.c.Now)
	for _, d := range configured.On("") {
		if d.Agent != fence.WatchdogAgent && d.CanFence(n.Name) != fence.No {
			devices = append(devices, d.ID)
		}
	}
	switch {
	case devices != nil:
		return fmt.Sprintf("%s (by %s)", text, strings.Join(devices, " or ")), remedy.Remedy{}
	case n.Kind == model.Member && fence.ByWatchdogs(e.doc, e.c.Now) && configured.WatchdogCovers(n.Name):
		return text + "; its watchdog will reset it", remedy.Remedy{}
	}
	return text + ", but no fence device is configured for it", confirmFencing("add the node to the pcmk_host_list of a fence device", n.Name)
}

// unhealthy returns a cause if the health attributes of n prevent r from running there.
func (e *explainer) unhealthy(r *model.Resource, n *model.Node) *Cause {
	if !e.c.Unhealthy(r, n) {
		return nil
	}
	var bad []string
	for _, a := range n.Attributes {
		if strings.HasPrefix(a.Name, "#health") && !strings.EqualFold(a.Value, "green") {
			bad = append(bad, a.Name+"="+a.Value)
		}
	}
	return &Cause{Text: fmt.Sprintf("the node is not healthy (%s; node-health-strategy=%s)", strings.Join(bad, ", "), e.c.Config.HealthStrategy),
		Kind: NodeUnhealthy, Subject: n.Name, Undo: remedy.Advise("fix the problem that the health attributes report on that node")}
}

// insufficientCapacity returns a cause if the remaining capacity of n is less than the utilization that r requires.
func (e *explainer) insufficientCapacity(r *model.Resource, n *model.Node) *Cause {
	if e.c.Config.Placement == "default" {
		return nil
	}
	var lacks []string
	for _, need := range r.Utilization {
		wants, has := model.Amount(need.Value), model.Amount(n.Utilization.Get(need.Name))
		used, by := e.usedCapacity(r, n, need)
		if wants <= has-used {
			continue
		}
		text := fmt.Sprintf("it needs %s=%d and the node has %d", need.Name, wants, has)
		if by != nil {
			text += fmt.Sprintf(", of which %s %s %d", strings.Join(by, " and "), map[bool]string{true: "uses", false: "use"}[len(by) == 1], used)
		}
		lacks = append(lacks, text)
	}
	if lacks == nil {
		return nil
	}
	return &Cause{Kind: Capacity, Subject: r.ConfiguredID(), Text: strings.Join(lacks, "; ") + " (utilization)",
		Undo: remedy.Advise("free capacity on the node, or correct the figures that 'pcs resource utilization' and 'pcs node utilization' show")}
}

// usedCapacity returns how much of a utilization attribute the resources other than r use on n, and the IDs of those
// resources.
func (e *explainer) usedCapacity(r *model.Resource, n *model.Node, attr value.Attr) (sum int, by []string) {
	for _, k := range e.c.All {
		if k == r || k.Kind != model.Primitive || e.result.Assigned(k) != n {
			continue
		}
		if amount := model.Amount(k.Utilization.Get(attr.Name)); amount > 0 {
			sum, by = sum+amount, append(by, k.ConfiguredID())
		}
	}
	slices.Sort(by)
	return sum, slices.Compact(by)
}

// cloneLimitCause returns a cause if clone-max or clone-node-max prevents the clone instance r from running.
func (e *explainer) cloneLimitCause(r *model.Resource) *Cause {
	clone := r.Top()
	if clone.Kind != model.Clone || r.Number < 0 || inContainer(r) {
		return nil
	}
	run := 0
	for _, k := range clone.Children {
		if active(k) || e.result.Assigned(k) != nil {
			run++
		}
	}
	switch {
	case run >= clone.CloneMax:
		return &Cause{Kind: InstanceLimit, Subject: clone.ID,
			Text: fmt.Sprintf("%s already has the maximum number of instances (clone-max=%d)", clone.ID, clone.CloneMax)}
	case run > 0:
		return &Cause{Kind: InstanceLimit, Subject: clone.ID,
			Text: fmt.Sprintf("%d of its %d instances (clone-max) are running; the maximum per node is %d (clone-node-max)", run, clone.CloneMax, clone.CloneNodeMax)}
	}
	return nil
}
