package explain

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
)

// This file reports settings that suspend failover. They are deliberate, but easy to leave in place by mistake.

// clusterModeProblems returns a problem for each cluster property that suspends the management of all resources.
func (e *explainer) clusterModeProblems() []Problem {
	var out []Problem
	if e.c.Config.Maintenance {
		out = append(out, Problem{Text: "The cluster is in maintenance mode and does not start, stop or recover resources",
			Fix: "pcs property set maintenance-mode=false", Summary: "The cluster is in maintenance mode"})
	}
	if e.c.Config.StopAll {
		out = append(out, Problem{Text: "The cluster is set to stop all resources (stop-all-resources=true)",
			Fix: "pcs property set stop-all-resources=false", Summary: "The cluster is set to stop all resources"})
	}
	return out
}

// nodeModeProblems returns a problem for each online node that an administrator has put in maintenance mode or standby.
func (e *explainer) nodeModeProblems() []Problem {
	var out []Problem
	for _, n := range e.c.Nodes {
		if !n.Online || n.Unclean {
			continue
		}
		if n.Maintenance {
			out = append(out, Problem{Node: n.Name, Text: n.Name + " is in maintenance mode, so its resources are not recovered",
				Fix: "pcs node unmaintenance " + n.Name, Summary: n.Name + " is in maintenance mode"})
		}
		if n.Standby && !n.StandbyOnFail {
			out = append(out, Problem{Node: n.Name, Text: n.Name + " is in standby and cannot run resources",
				Fix: "pcs node unstandby " + n.Name, Summary: n.Name + " is in standby", Severity: Info})
		}
	}
	return out
}

// unmanagedProblems returns a problem for each setting that makes resources unmanaged. It omits cluster and node
// maintenance mode, and any setting that is already covered by a problem in reported.
func (e *explainer) unmanagedProblems(reported []Problem) []Problem {
	if e.c.Config.Maintenance {
		return nil
	}
	var fixes []string
	ids := map[string][]string{} // resource IDs by the command that fixes them
	for _, r := range e.c.All {
		if r.Kind != model.Primitive || r.Managed || r.Blocked || r.Removed ||
			slices.ContainsFunc(r.RunningOn, func(n *model.Node) bool { return n.Maintenance }) {
			continue
		}
		fix := e.notManaged(r).Undo
		if slices.Contains(ids[fix], r.ConfiguredID()) || slices.ContainsFunc(reported, func(p Problem) bool { return p.Fix == fix }) {
			continue
		}
		if ids[fix] == nil {
			fixes = append(fixes, fix)
		}
		ids[fix] = append(ids[fix], r.ConfiguredID())
	}
	var out []Problem
	for _, fix := range fixes {
		problem := Problem{Text: joinNames(ids[fix]) + " are unmanaged, so the cluster does not recover them", Fix: fix}
		if len(ids[fix]) == 1 {
			problem.Resource = ids[fix][0]
			problem.Text = problem.Resource + " is unmanaged, so the cluster does not recover it"
		}
		problem.Summary, _, _ = strings.Cut(problem.Text, ", so ")
		out = append(out, problem)
	}
	return out
}
