package decisions

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/status"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// This file reports settings that suspend failover. They are deliberate, but easy to leave in place by mistake.

// clusterModeProblems returns a problem for each cluster property that suspends the management of all resources.
func (e *explainer) clusterModeProblems() []Diagnosis {
	var out []Diagnosis
	if e.c.Config.Maintenance {
		out = append(out, diagnose(finding.Maintenance.Warningf("The cluster is in maintenance mode").
			Continued(" and does not start, stop or recover resources"), turnOff("maintenance-mode")))
	}
	if e.c.Config.StopAll {
		out = append(out, diagnose(finding.ResourceWaiting.Warningf("The cluster is set to stop all resources").
			Continued(" (stop-all-resources=true)"), turnOff("stop-all-resources")))
	}
	return out
}

// nodeModeProblems returns a problem for each braked node, and for each online node that is in maintenance mode or
// standby, except for on-fail.
func (e *explainer) nodeModeProblems() []Diagnosis {
	var out []Diagnosis
	for _, n := range e.c.Nodes {
		if n.Brake.Engaged() {
			out = append(out, diagnose(finding.NodeStandby.Warningf("%s %s", n.Name, n.Brake.State(n.Online)).OnNodes(n.Name).
				Continued(". %s", status.BrakeEffect(n)), e.releaseBrake(n)))
		}
		if !n.Online || n.Unclean || n.Pending {
			continue
		}
		if n.Maintenance {
			out = append(out, diagnose(finding.Maintenance.Warningf("%s is in maintenance mode", n.Name).OnNodes(n.Name).
				Continued(", so its resources are not recovered"), e.endNodeMode(n, "maintenance")))
		}
		if n.Standby && !n.StandbyOnFail && !n.StandbyByBrake {
			out = append(out, diagnose(finding.NodeStandby.Notef("%s is in standby", n.Name).OnNodes(n.Name).
				Continued(" and cannot run resources"), e.endNodeMode(n, "standby")))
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
func (e *explainer) unmanagedProblems(reported []Diagnosis) []Diagnosis {
	if e.c.Config.Maintenance {
		return nil
	}
	var out []Diagnosis
	for _, r := range e.c.All {
		if r.Kind != model.Primitive || r.Managed || r.Blocked || r.Removed ||
			slices.ContainsFunc(r.RunningOn, func(n *model.Node) bool { return n.Maintenance && !n.LeftRunning }) {
			continue
		}
		fix := e.notManaged(r).Undo
		sameFix := func(p Diagnosis) bool { return p.Remedy.Key() == fix.Key() }
		if slices.ContainsFunc(reported, sameFix) {
			continue
		}
		i := slices.IndexFunc(out, sameFix)
		if i < 0 {
			i, out = len(out), append(out, diagnose(finding.Finding{Code: finding.Maintenance, Severity: finding.Warning}, fix))
		}
		if !slices.Contains(out[i].Resources, r.ConfiguredID()) {
			out[i].Resources = append(out[i].Resources, r.ConfiguredID())
		}
	}
	for i := range out {
		p := &out[i]
		p.Summary = joinNames(p.Resources) + " are unmanaged"
		p.Text = p.Summary + ", so the cluster does not recover them"
		if len(p.Resources) == 1 {
			p.Resource, p.Summary = p.Resources[0], p.Resources[0]+" is unmanaged"
			p.Text = p.Summary + ", so the cluster does not recover it"
		}
	}
	return out
}
