package explain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// whyNotOn returns the reason why r cannot run on n, or nil if it could run there.
func (e *explainer) whyNotOn(r *model.Resource, n *model.Node) *Cause {
	if n.Kind != model.Member && !reachable(n) {
		return e.notConnected(n)
	}
	if cause := e.unavailable(n); cause != nil {
		return cause
	}
	for _, find := range []func(*model.Resource, *model.Node) *Cause{e.fatalCause, e.failCountCause, e.hardErrorCause, e.banned, e.replicaLimitCause, e.optedOut, e.colocationCause, e.unhealthy, e.insufficientCapacity, e.avoided} {
		if cause := find(r, n); cause != nil {
			cause.Where = n.Name
			return cause
		}
	}
	if score, in := e.result.Score(r, n); in && score < 0 {
		for _, find := range []func(*model.Resource, *model.Node) *Cause{e.dependentCause, e.antiColocationCause, func(r *model.Resource, _ *model.Node) *Cause { return e.cloneLimitCause(r) }} {
			if cause := find(r, n); cause != nil {
				cause.Where = n.Name
				return cause
			}
		}
		return &Cause{Where: n.Name, Text: "its score there is " + model.ScoreText(score), Kind: causeScore}
	}
	return nil
}

func (e *explainer) unavailable(n *model.Node) *Cause {
	at := func(text, undo string) *Cause {
		return &Cause{Where: n.Name, Text: text, Undo: undo, Kind: causeNodeState}
	}
	switch {
	case n.Unclean:
		text, undo := e.fencingStatus(n)
		return at(text, undo)
	case !n.Online:
		return at("the node is offline", "pcs cluster start "+n.Name)
	case n.Standby && n.StandbyOnFail:
		return at("the node is in standby because an operation with on-fail=standby failed", "pcs resource cleanup")
	case n.Standby:
		return at("the node is in standby", "pcs node unstandby "+n.Name)
	case n.Maintenance:
		return at("the node is in maintenance mode", "pcs node unmaintenance "+n.Name)
	case n.ShuttingDown:
		return at("the node is shutting down", "")
	case n.Pending:
		return at("the node is still joining", "")
	}
	return nil
}

// fencingStatus describes what the fencing of the unclean node n is waiting for, and how to resolve that.
func (e *explainer) fencingStatus(n *model.Node) (text, undo string) {
	text = "the node is unclean and must be fenced first"
	confirm := fmt.Sprintf("pcs stonith confirm %s (only if the node is definitely powered off)", n.Name)
	if e.noQuorum("") != nil {
		return text + ", but a partition without quorum cannot fence nodes", "pcs quorum status shows which votes are missing"
	}
	var last fence.Record
	for _, r := range fence.History(e.doc) {
		if strings.EqualFold(r.Target, n.Name) {
			last = r
		}
	}
	if last.State == fence.Failed {
		return fmt.Sprintf("%s, but the last attempt failed at %s: %s", text, e.formatTime(last.CompletedMS/1000), last.Reason), "fix the fence device, or run: " + confirm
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
		return fmt.Sprintf("%s (by %s)", text, strings.Join(devices, " or ")), confirm
	case fence.ByWatchdogs(e.doc, e.c.Now) && configured.WatchdogCovers(n.Name):
		return text + "; its watchdog will reset it", confirm
	}
	return text + ", but no fence device is configured for it", "add the node to the pcmk_host_list of a fence device, or run: " + confirm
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
		Undo: fmt.Sprintf("fix the problem on that node, or run: pcs resource meta %s allow-unhealthy-nodes=true", r.ConfiguredID()),
		Kind: causeNodeState}
}

// insufficientCapacity returns a cause if the remaining capacity of n is less than the utilization that r requires.
func (e *explainer) insufficientCapacity(r *model.Resource, n *model.Node) *Cause {
	if e.c.Config.Placement == "default" {
		return nil
	}
	var lacks, less, more []string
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
		less = append(less, need.Name+"="+strconv.Itoa(max(0, has-used)))
		more = append(more, need.Name+"="+strconv.Itoa(wants+used))
	}
	if lacks == nil {
		return nil
	}
	return &Cause{Text: strings.Join(lacks, "; ") + " (utilization)",
		Undo: fmt.Sprintf("pcs resource utilization %s %s, or, if the node really has that capacity: pcs node utilization %s %s", r.ConfiguredID(), strings.Join(less, " "), n.Name, strings.Join(more, " "))}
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
		return &Cause{Text: fmt.Sprintf("%s already has the maximum number of instances (clone-max=%d)", clone.ID, clone.CloneMax),
			Undo: fmt.Sprintf("pcs resource meta %s clone-max=%d", clone.ID, clone.CloneMax+1)}
	case run > 0:
		return &Cause{Text: fmt.Sprintf("%d of its %d instances (clone-max) are running; the maximum per node is %d (clone-node-max)", run, clone.CloneMax, clone.CloneNodeMax)}
	}
	return nil
}
