package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/value"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
)

// Report is the result of all checks.
type Report struct {
	Findings []finding.Finding `json:"findings"`
	// Accepted holds the findings that an administrator has accepted. They are not in Findings. It also has a note for
	// each acceptance that matches no finding, because that record would hide a future one.
	Accepted []finding.Finding `json:"accepted,omitempty"`
	// Unfinished is true if the configuration could not be analyzed completely, or if resources were not tested.
	Unfinished bool `json:"unfinished,omitempty"`
}

// NewReport merges and sorts the findings, in the light of what the administrator has recorded in the CIB. in.CIB may
// be nil.
func NewReport(in Cluster, findings []finding.Finding) Report {
	if in.CIB == nil {
		return Report{Findings: Merge(findings)}
	}
	findings = spareReplacedPrimaries(in, findings)
	var open, accepted []finding.Finding
	acceptances, absent := readAcceptances(in.CIB), plannedAbsences(in)
	for _, f := range findings {
		if f.Code == finding.NodeUnreachable && slices.Contains(absent, f.Nodes[0]) {
			f.Severity = finding.Warning
			f = f.WithEvidence("%s left the cluster cleanly, and is in standby or maintenance mode", f.Nodes[0]).
				WithFix("when the work is done, power the node on")
		}
		if f.Code == finding.NodeUnreachable && in.State != nil && cib.NodeStateByName(in.CIB, f.Nodes[0]) == nil {
			f = f.WithEvidence("%s has not joined since the cluster started; if it no longer exists, 'pcs cluster node remove' drops its vote", f.Nodes[0])
		}
		rest, reasons := acceptances.split(f)
		if len(rest) == 0 {
			f.Reason = strings.Join(reasons, "; ")
			accepted = append(accepted, f)
			continue
		}
		if len(reasons) > 0 {
			f = f.WithEvidence("the finding is accepted, except for %s (%s)", joinNames(rest), strings.Join(reasons, "; "))
		}
		open = append(open, f)
	}
	return Report{Findings: Merge(open), Accepted: append(Merge(accepted), acceptances.unused(findings)...)}
}

// Without returns r without the findings that are ignored. An entry without an object ignores its whole code.
func (r Report) Without(ignored []Acceptance) Report {
	r.Unfinished = r.Unfinished && !slices.Contains(ignored, Acceptance{Code: finding.CheckIncomplete})
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f finding.Finding) bool {
		return slices.Contains(ignored, Acceptance{Code: f.Code}) ||
			!slices.ContainsFunc(f.Subjects(), func(object string) bool { return !slices.Contains(ignored, Acceptance{f.Code, object}) })
	})
	return r
}

// Worst returns the highest severity of the findings, or "" if there are none.
func (r Report) Worst() finding.Severity {
	if len(r.Findings) == 0 {
		return ""
	}
	return slices.MinFunc(r.Findings, func(a, b finding.Finding) int { return a.Severity.Rank() - b.Severity.Rank() }).Severity
}

// plannedAbsences returns the nodes that were put in standby or maintenance mode and then stopped.
func plannedAbsences(in Cluster) (names []string) {
	c, err := model.Unpack(in.CIB, in.Now.Unix())
	if err != nil || in.State == nil {
		return nil
	}
	for _, n := range c.Nodes {
		if !n.Online && decisions.StoppedCleanly(n) && (value.True(n.Attributes.Get("standby")) || value.True(n.Attributes.Get("maintenance"))) {
			names = append(names, n.Name)
		}
	}
	return names
}

// IsRebooting reports whether a rolling reboot has taken the node out of the cluster and is waiting for it to be ready
// again. The job watches that node, and halts with a warning if it does not return.
func (in Cluster) IsRebooting(node string) bool {
	job := rebootjob.Read(in.CIB)
	if in.State == nil || job == nil || job.State != rebootjob.Running {
		return false
	}
	step := job.Current()
	return step != nil && step.Name == node && (step.Phase == rebootjob.PhaseRebooting || step.Phase == rebootjob.PhaseRecovering)
}
