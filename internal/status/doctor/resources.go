package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// maxCauses is the number of causes that a finding lists as evidence.
const maxCauses = 4

// checkStatus returns the findings about unclean nodes and about failed or stopped resources.
func checkStatus(c *model.Cluster, diagnoses []decisions.Diagnosis) []finding.Finding {
	if !c.Quorate && c.Config.NoQuorumPolicy != model.QuorumIgnore {
		return nil // checkMembership already reports this problem
	}
	var found []finding.Finding
	for _, n := range c.Nodes {
		if n.Unclean {
			title := "Recovery is waiting for %s to be fenced"
			waits := func(r *model.Resource) bool { return !n.Releases(r.ConfiguredID()) && r.Class != "stonith" }
			if len(n.Released)+len(n.Releasing) > 0 && !slices.ContainsFunc(n.Active, waits) {
				title = "%s is lost, and has not been fenced yet"
			}
			found = append(found, finding.NodeUnclean.Errorf(title, n.Name).OnNodes(n.Name).
				WithEvidence("the node is unclean").WithFix("pcs stonith history show %s", shellWord(n.Name)))
		}
	}
	for _, d := range diagnoses {
		switch {
		case d.MissingRole != model.RoleUnknown:
			found = append(found, missingRole(c, d)...)
		case d.Code == finding.ResourceFailed:
			// Merge combines the failures on several nodes only if their summaries are equal.
			if d.Summary = d.Resource + " has failed"; d.Severity == finding.Error {
				d.Summary += ", and is not recovered"
			}
			found = append(found, d.WithEvidence("%s: %s", d.Node(), d.Causes[0].Text).WithRemedy(d.Remedy))
		}
	}
	return found
}

// missingRole returns the finding for resources that are stopped or not promoted. If the administrator chose the cause,
// it is a note without a command, because ending that state is the administrator's decision.
func missingRole(c *model.Cluster, p decisions.Diagnosis) []finding.Finding {
	f := withCauses(p.Finding, "", p.Causes)
	if f.Code != finding.ResourceWaiting {
		return []finding.Finding{f.WithRemedy(f.Remedy)}
	}
	isDevice := func(id string) bool { r := c.Find(id); return r != nil && r.IsFenceDevice }
	if !slices.ContainsFunc(p.Resources, func(id string) bool { return !isDevice(id) }) {
		return nil // a fence device can be used although it is stopped
	}
	for _, cause := range p.Causes {
		if cause.Kind == decisions.Location && strings.HasPrefix(cause.Subject, "cli-") { // it would run but for a forgotten ban
			f.Severity = finding.Warning
			return []finding.Finding{f.WithRemedy(cause.Undo)}
		}
	}
	return []finding.Finding{f.WithRemedy(remedy.Advise("none is needed if this is intended"))}
}

// withCauses adds the causes as evidence, each after prefix. If they lead to a cause in another resource, it adds that
// too.
func withCauses(f finding.Finding, prefix string, causes []decisions.Cause) finding.Finding {
	for _, cause := range causes[:min(len(causes), maxCauses)] {
		f = f.WithEvidence("%s%s", prefix, cause.Sentence())
	}
	root := decisions.RootCause(causes)
	if !slices.ContainsFunc(causes, func(c decisions.Cause) bool { return c.Text == root.Text }) {
		f = f.WithEvidence("root cause: %s", root.Sentence())
	}
	for _, cause := range append(slices.Clip(causes), root) {
		f.Involved = appendNew(f.Involved, append(strings.Split(cause.Where, ", "), cause.Subject)...)
	}
	return f
}
