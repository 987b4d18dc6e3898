package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/alert"
	"gpcs/internal/status/finding"
)

// CheckReadiness returns the findings from the tests that the nodes have run on their resources.
func CheckReadiness(nodes []Node) []finding.Finding {
	// If a validation succeeds nowhere, and fails in the same way on a node that runs the resource, the agent may be
	// stricter than its service.
	type failure struct{ resource, detail string }
	valid, failsWhileActive := map[string]bool{}, map[failure]bool{}
	for _, n := range nodes {
		for _, id := range n.Readiness.Valid {
			valid[id] = true
		}
		for _, p := range n.Readiness.Problems {
			if p.Active {
				failsWhileActive[failure{p.Resource, p.Detail}] = true
			}
		}
	}
	found := checkBMCIdentities(nodes)
	for _, n := range nodes {
		for _, p := range n.Readiness.Problems {
			f := problemFinding(p)
			if p.Kind == api.ProblemInvalid && !valid[p.Resource] && failsWhileActive[failure{p.Resource, p.Detail}] {
				f = finding.ValidationFailed.Notef("%s is running, but its agent rejects its configuration", p.Resource).
					WithFix("check whether its files have changed since it started, because the next start could then fail")
				if p.ExitCode == ophistory.RCInstalled || p.ExitCode == ophistory.RCConfigured {
					f.Severity = finding.Warning
				}
			} else if p.Uncertain {
				f.Severity = finding.Warning
			}
			found = append(found, n.judge(f.ForResource(p.Resource).WithEvidence("%s: %s", n.Name, p.Detail)))
		}
		for _, m := range n.Readiness.Mismatches {
			found = append(found, mismatchFinding(m))
		}
		for _, u := range n.Readiness.Unlisted {
			found = append(found, unlistedFinding(u))
		}
		for _, reason := range n.Readiness.Skipped {
			found = append(found, Incomplete(n.Name+": "+reason, n.Name))
		}
	}
	return found
}

func problemFinding(p api.ResourceProblem) finding.Finding {
	switch p.Kind {
	case api.ProblemRunning:
		// A refresh is not safe to suggest, because the cluster would then stop its own instance too.
		f := finding.RunningOutside.Errorf("%s runs on a node on which the cluster has not started it", p.Resource)
		if p.Unit != "" {
			return f.WithFix("on the node: systemctl stop %s", shellWord(p.Unit))
		}
		return f.WithFix("stop the service on the node, and find out what started it; if it does not run there, its agent or init script reports a wrong status")
	case api.ProblemUnit:
		return finding.UnitUnusable.Errorf("systemd cannot load %s, so %s cannot start", p.Unit, p.Resource).
			WithFix("on the node: systemctl status %s", shellWord(p.Unit))
	case api.ProblemUnitNeeds:
		return finding.UnitUnusable.Errorf("%s lacks a prerequisite, so %s cannot start", p.Unit, p.Resource).
			WithFix("create it on the node, as on the others; 'systemctl cat %s' shows the unit", shellWord(p.Unit))
	case api.ProblemProgram:
		return programMissing(p.Resource)
	}
	f := finding.ValidationFailed.Errorf("The agent of %s rejects its configuration", p.Resource)
	if p.AddressResource != "" {
		return f.WithFix("%s needs the address of %s, so order it after %[2]s and colocate them; in a group, put %[2]s first", p.Resource, p.AddressResource)
	}
	return f.WithFix("correct the node's software and files, or the parameters of %s", p.Resource)
}

func programMissing(resource string) finding.Finding {
	return finding.ProgramMissing.Errorf("The software of %s is not installed", resource).ForResource(resource).
		WithFix("install it on the node, or ban %s from the node", resource)
}

// judge adds the node to a finding about one of its resources. The finding is only a warning if the administrator has
// disabled the resource or put the node in standby, which is usual for a node that only provides a vote.
func (n Node) judge(f finding.Finding) finding.Finding {
	if f.Severity == finding.Error && (n.Facts.Standby && f.Code != finding.RunningOutside || slices.Contains(n.Facts.DisabledResources, f.Resource)) {
		f.Severity = finding.Warning
	}
	return f.OnNodes(n.Name)
}

// checkResourceNeeds returns the findings about the agents, programs, secrets, units and mounts of a node's resources.
func checkResourceNeeds(n Node) []finding.Finding {
	var found []finding.Finding
	for _, a := range n.Facts.MissingAgents {
		found = append(found, n.judge(finding.AgentMissing.Errorf("The agent %s is not installed", a.Name).ForResource(a.Resource).
			WithEvidence("%s may run on %s", a.Resource, n.Name).WithFix("install the package that provides %s on the node", a.Name)))
	}
	for _, p := range n.Facts.MissingPrograms {
		found = append(found, n.judge(programMissing(p.Resource).WithEvidence("%s: %s was not found", n.Name, p.Name)))
	}
	for _, a := range n.Facts.MissingAlertAgents {
		fix := "install the agent on the node, and make it executable"
		if err := alert.CheckPath(a.Name); err != nil {
			fix = err.Error()
		}
		found = append(found, finding.AgentMissing.Warningf("The alert agent %s is missing or not executable", a.Name).OnNodes(n.Name).
			WithEvidence("%s cannot send the alert %s", n.Name, a.Resource).WithFix("%s", fix))
	}
	for _, s := range n.Facts.MissingSecrets {
		found = append(found, n.judge(finding.SecretMissing.Errorf("The secret %s of %s is missing or damaged", s.Name, s.Resource).
			ForResource(s.Resource).WithEvidence("%s cannot read the stored value", n.Name).
			WithFix("on a node that has the secret: cibsecret sync")))
	}
	for _, u := range n.Facts.MaskedUnits {
		unmask := "unmask"
		if strings.HasPrefix(u.Path, "/run/") {
			unmask += " --runtime"
		}
		found = append(found, n.judge(finding.UnitUnusable.Errorf("%s is masked, so %s cannot start", u.Unit, u.Resource).
			ForResource(u.Resource).WithEvidence("%s: %s is empty or a link to /dev/null", n.Name, u.Path).
			WithFix("on the node: systemctl %s %s", unmask, shellWord(u.Unit))))
	}
	for _, u := range n.Facts.EnabledUnits {
		f := finding.UnitEnabled.Warningf("systemd starts %s at boot, but the cluster manages that service as %s", u.Unit, u.Resource).
			OnNodes(n.Name).ForResource(u.Resource).WithEvidence("%s is enabled on %s", u.Unit, n.Name).
			WithFix("on the node: systemctl disable %s", shellWord(u.Unit))
		if u.Exact {
			f.Severity, f.Repair = finding.Error, &api.Repair{Do: api.RepairDisableUnit, Unit: u.Unit}
		} else {
			f = f.WithEvidence("--fix leaves this unit alone, because it may also start an instance other than %s", u.Resource)
		}
		found = append(found, f)
	}
	for _, m := range n.Facts.ForeignMounts {
		found = append(found, finding.FilesystemUnsafe.Errorf("Another device is mounted on the directory of %s", m.Resource).
			OnNodes(n.Name).ForResource(m.Resource).WithEvidence("%s: %s is mounted there, and the agent reports that as started", n.Name, m.Name).
			WithFix("find out which device has the current data before you unmount anything: pcs resource config %s", shellWord(m.Resource)))
	}
	for _, m := range n.Facts.BootMounts {
		f := finding.FilesystemUnsafe.Warningf("The node mounts the file system of %s at boot, outside the cluster", m.Resource).
			OnNodes(n.Name).ForResource(m.Resource).WithEvidence("%s: /etc/fstab has an entry for %s", n.Name, m.Directory).
			WithFix("on the node, remove the entry from /etc/fstab, or give it the option noauto")
		if m.Exclusive {
			f.Severity = finding.Error
		}
		found = append(found, f)
	}
	return found
}

// checkBoot reports the nodes that do not start cluster services at boot. If that applies to all nodes, it is probably
// the site's policy: a fenced node then stays out until an administrator has examined it.
func checkBoot(nodes []Node, total int) []finding.Finding {
	var enabled, disabled []string
	for _, n := range nodes {
		if n.Facts.State.Enabled {
			enabled = append(enabled, n.Name)
		} else {
			disabled = append(disabled, n.Name)
		}
	}
	f := finding.BootDisabled.Warningf("Cluster services do not start at boot").OnNodes(disabled...)
	switch {
	case len(disabled) == total:
		f.Severity = finding.Note
		return []finding.Finding{f.WithEvidence("after a reboot, a node stays out of the cluster until you start it").
			WithFix("if that is not intended: pcs cluster enable --all")}
	case len(disabled) > 0 && len(enabled) > 0:
		return []finding.Finding{f.WithEvidence("they do on %s", joinNames(enabled)).WithFix("pcs cluster enable %s", shellWords(disabled))}
	}
	return nil
}
