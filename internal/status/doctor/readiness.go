package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib/ophistory"
)

// CheckReadiness returns the findings from the tests that the nodes have run on their resources.
func CheckReadiness(nodes []Node) []Finding {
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
				f = newFinding(Note, ValidationFailed, "%s is running, but its agent rejects its configuration", p.Resource).
					withFix("check whether its files have changed since it started, because the next start could then fail")
				if p.ExitCode == ophistory.RCInstalled || p.ExitCode == ophistory.RCConfigured {
					f.Severity = Warning
				}
			} else if p.Uncertain {
				f.Severity = Warning
			}
			found = append(found, n.judge(f.forResource(p.Resource).withEvidence("%s: %s", n.Name, p.Detail)))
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

func problemFinding(p api.ResourceProblem) Finding {
	switch p.Kind {
	case api.ProblemRunning:
		// A refresh is not safe to suggest, because the cluster would then stop its own instance too.
		f := newFinding(Error, RunningOutside, "%s runs on a node on which the cluster has not started it", p.Resource)
		if p.Unit != "" {
			return f.withFix("on the node: systemctl stop %s", shellWord(p.Unit))
		}
		return f.withFix("stop the service on the node, and find out what started it; if it does not run there, its agent or init script reports a wrong status")
	case api.ProblemUnit:
		return newFinding(Error, UnitUnusable, "systemd cannot load %s, so %s cannot start", p.Unit, p.Resource).
			withFix("on the node: systemctl status %s", shellWord(p.Unit))
	case api.ProblemProgram:
		return programMissing(p.Resource)
	}
	f := newFinding(Error, ValidationFailed, "The agent of %s rejects its configuration", p.Resource)
	if p.AddressResource != "" {
		return f.withFix("%s needs the address of %s, so order it after %[2]s and colocate them; in a group, put %[2]s first", p.Resource, p.AddressResource)
	}
	return f.withFix("correct the node's software and files, or the parameters of %s", p.Resource)
}

func programMissing(resource string) Finding {
	return newFinding(Error, ProgramMissing, "The software of %s is not installed", resource).forResource(resource).
		withFix("install it on the node, or ban %s from the node", resource)
}

// judge adds the node to a finding about one of its resources. The finding is only a warning if the administrator has
// disabled the resource or put the node in standby, which is usual for a node that only provides a vote.
func (n Node) judge(f Finding) Finding {
	if f.Severity == Error && (n.Facts.Standby && f.Code != RunningOutside || slices.Contains(n.Facts.DisabledResources, f.Resource)) {
		f.Severity = Warning
	}
	return f.onNodes(n.Name)
}

// checkResourceNeeds returns the findings about the agents, programs, secrets, units and mounts of a node's resources.
func checkResourceNeeds(n Node) []Finding {
	var found []Finding
	for _, a := range n.Facts.MissingAgents {
		found = append(found, n.judge(newFinding(Error, AgentMissing, "The agent %s is not installed", a.Name).forResource(a.Resource).
			withEvidence("%s may run on %s", a.Resource, n.Name).withFix("install the package that provides %s on the node", a.Name)))
	}
	for _, p := range n.Facts.MissingPrograms {
		found = append(found, n.judge(programMissing(p.Resource).withEvidence("%s: %s was not found", n.Name, p.Name)))
	}
	for _, a := range n.Facts.MissingAlertAgents {
		found = append(found, newFinding(Warning, AgentMissing, "The alert agent %s is missing or not executable", a.Name).onNodes(n.Name).
			withEvidence("%s cannot send the alert %s", n.Name, a.Resource).withFix("install the agent on the node, and make it executable"))
	}
	for _, s := range n.Facts.MissingSecrets {
		found = append(found, n.judge(newFinding(Error, SecretMissing, "The secret %s of %s is missing or damaged", s.Name, s.Resource).
			forResource(s.Resource).withEvidence("%s cannot read the stored value", n.Name).
			withFix("on a node that has the secret: cibsecret sync")))
	}
	for _, u := range n.Facts.MaskedUnits {
		unmask := "unmask"
		if strings.HasPrefix(u.Path, "/run/") {
			unmask += " --runtime"
		}
		found = append(found, n.judge(newFinding(Error, UnitUnusable, "%s is masked, so %s cannot start", u.Unit, u.Resource).
			forResource(u.Resource).withEvidence("%s: %s is empty or a link to /dev/null", n.Name, u.Path).
			withFix("on the node: systemctl %s %s", unmask, shellWord(u.Unit))))
	}
	for _, u := range n.Facts.EnabledUnits {
		f := newFinding(Warning, UnitEnabled, "systemd starts %s at boot, but the cluster manages that service as %s", u.Unit, u.Resource).
			onNodes(n.Name).forResource(u.Resource).withEvidence("%s is enabled on %s", u.Unit, n.Name).
			withFix("on the node: systemctl disable %s", shellWord(u.Unit))
		if u.Exact {
			f.Severity, f.Repair = Error, &api.Repair{Do: api.RepairDisableUnit, Unit: u.Unit}
		} else {
			f = f.withEvidence("--fix leaves this unit alone, because it may also start an instance other than %s", u.Resource)
		}
		found = append(found, f)
	}
	for _, m := range n.Facts.ForeignMounts {
		found = append(found, newFinding(Error, FilesystemUnsafe, "Another device is mounted on the directory of %s", m.Resource).
			onNodes(n.Name).forResource(m.Resource).withEvidence("%s: %s is mounted there, and the agent reports that as started", n.Name, m.Name).
			withFix("find out which device has the current data before you unmount anything: pcs resource config %s", shellWord(m.Resource)))
	}
	for _, m := range n.Facts.BootMounts {
		f := newFinding(Warning, FilesystemUnsafe, "The node mounts the file system of %s at boot, outside the cluster", m.Resource).
			onNodes(n.Name).forResource(m.Resource).withEvidence("%s: /etc/fstab has an entry for %s", n.Name, m.Directory).
			withFix("on the node, remove the entry from /etc/fstab, or give it the option noauto")
		if m.Exclusive {
			f.Severity = Error
		}
		found = append(found, f)
	}
	return found
}

// checkBoot reports the nodes that do not start cluster services at boot. If that applies to all nodes, it is probably
// the site's policy: a fenced node then stays out until an administrator has examined it.
func checkBoot(nodes []Node, total int) []Finding {
	var enabled, disabled []string
	for _, n := range nodes {
		if n.Facts.State.Enabled {
			enabled = append(enabled, n.Name)
		} else {
			disabled = append(disabled, n.Name)
		}
	}
	f := newFinding(Warning, BootDisabled, "Cluster services do not start at boot").onNodes(disabled...)
	switch {
	case len(disabled) == total:
		f.Severity = Note
		return []Finding{f.withEvidence("after a reboot, a node stays out of the cluster until you start it").
			withFix("if that is not intended: pcs cluster enable --all")}
	case len(disabled) > 0 && len(enabled) > 0:
		return []Finding{f.withEvidence("they do on %s", joinNames(enabled)).withFix("pcs cluster enable %s", shellWords(disabled))}
	}
	return nil
}
