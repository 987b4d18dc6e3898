package explain

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status"
	"gpcs/internal/status/remedy"
)

// This file reports settings that suspend failover. They are deliberate, but easy to leave in place by mistake.

// clusterModeProblems returns a problem for each cluster property that suspends the management of all resources.
func (e *explainer) clusterModeProblems() []Problem {
	var out []Problem
	if e.c.Config.Maintenance {
		out = append(out, Problem{Text: "The cluster is in maintenance mode and does not start, stop or recover resources",
			Kind: ModeProblem, Fix: turnOff("maintenance-mode"), Summary: "The cluster is in maintenance mode"})
	}
	if e.c.Config.StopAll {
		out = append(out, Problem{Text: "The cluster is set to stop all resources (stop-all-resources=true)",
			Kind: ModeProblem, Fix: turnOff("stop-all-resources"), Summary: "The cluster is set to stop all resources"})
	}
	return out
}

// nodeModeProblems returns a problem for each braked node, and for each online node that is in maintenance mode or
// standby, except for on-fail.
func (e *explainer) nodeModeProblems() []Problem {
	var out []Problem
	for _, n := range e.c.Nodes {
		if n.Brake.Engaged() {
			summary := n.Name + " " + n.Brake.State(n.Online)
			out = append(out, Problem{Node: n.Name, Text: summary + ". " + status.BrakeEffect(n),
				Kind: ModeProblem, Fix: e.releaseBrake(n), Summary: summary})
		}
		if !n.Online || n.Unclean || n.Pending {
			continue
		}
		if n.Maintenance {
			out = append(out, Problem{Node: n.Name, Text: n.Name + " is in maintenance mode, so its resources are not recovered",
				Kind: ModeProblem, Fix: e.endNodeMode(n, "maintenance"), Summary: n.Name + " is in maintenance mode"})
		}
		if n.Standby && !n.StandbyOnFail && !n.StandbyByBrake {
			out = append(out, Problem{Node: n.Name, Text: n.Name + " is in standby and cannot run resources",
				Kind: ModeProblem, Fix: e.endNodeMode(n, "standby"), Summary: n.Name + " is in standby", Severity: Info})
		}
	}
	return out
}

// releaseBrake returns the remedy for a node that was fenced repeatedly.
func (e *explainer) releaseBrake(n *model.Node) remedy.Remedy {
	steps := status.BrakeRelease(n)
	if len(steps) == 1 && n.Online {
		return e.endNodeMode(n, "standby")
	}
	repair := "fix the cause on " + n.Name
	if !n.Online {
		repair = "start " + n.Name + " and fix the cause"
	}
	return remedy.Advise("%s, then run: %s", repair, remedy.CommandLine(steps...))
}

// unmanagedProblems returns a problem for each setting that makes resources unmanaged. It omits cluster and node
// maintenance mode, and any setting that is already covered by a problem in reported.
func (e *explainer) unmanagedProblems(reported []Problem) []Problem {
	if e.c.Config.Maintenance {
		return nil
	}
	var out []Problem
	for _, r := range e.c.All {
		if r.Kind != model.Primitive || r.Managed || r.Blocked || r.Removed ||
			slices.ContainsFunc(r.RunningOn, func(n *model.Node) bool { return n.Maintenance && !n.LeftRunning }) {
			continue
		}
		fix := e.notManaged(r).Undo
		sameFix := func(p Problem) bool { return p.Fix.Key() == fix.Key() }
		if slices.ContainsFunc(reported, sameFix) {
			continue
		}
		i := slices.IndexFunc(out, sameFix)
		if i < 0 {
			i, out = len(out), append(out, Problem{Kind: ModeProblem, Fix: fix})
		}
		if !slices.Contains(out[i].Resources, r.ConfiguredID()) {
			out[i].Resources = append(out[i].Resources, r.ConfiguredID())
		}
	}
	for i := range out {
		p := &out[i]
		p.Text = joinNames(p.Resources) + " are unmanaged, so the cluster does not recover them"
		if len(p.Resources) == 1 {
			p.Resource = p.Resources[0]
			p.Text = p.Resource + " is unmanaged, so the cluster does not recover it"
		}
		p.Summary, _, _ = strings.Cut(p.Text, ", so ")
	}
	return out
}
