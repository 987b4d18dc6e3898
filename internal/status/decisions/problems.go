package decisions

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// Overview is a snapshot of the cluster's status, resource placement and problems.
type Overview struct {
	Status   *status.View
	Grid     map[string]map[string]Cell // keyed by resource ID, then by node name
	Findings []finding.Finding          // most severe first
}

// Diagnosis is a finding together with the causes from which it was derived. Its remedy has not been tried.
type Diagnosis struct {
	finding.Finding
	// MissingRole is set if the resources of the finding are enabled, but stopped or not promoted.
	MissingRole model.Role
	Causes      []Cause // most relevant first; only for a missing role or a failure
}

// diagnose returns the diagnosis for a finding that has a remedy, but no causes.
func diagnose(f finding.Finding, r remedy.Remedy) Diagnosis {
	f.Remedy = r
	return Diagnosis{Finding: f}
}

// Inspect returns an overview of a running cluster. It runs the scheduler once, and once for each fix that it tries.
func Inspect(doc *cib.Document, with Context, now time.Time) (*Overview, error) {
	e, err := newExplainer(doc, now)
	if err != nil {
		return nil, err
	}
	e.votes = with.Votes
	j := e.newJudge(with.Apply, overviewTrialWork)
	var findings []finding.Finding
	for _, d := range e.problems() {
		d.Remedy = j.offer(d.Remedy, func(after *explainer) bool {
			return !slices.ContainsFunc(after.problems(), func(other Diagnosis) bool { return other.Statement() == d.Statement() })
		})
		d.Fix, d.Action = d.Remedy.String(), d.Remedy.Action()
		if d.MissingRole == model.RoleStarted && d.Causes[0].Kind == Failure { // these views show the causes only on request
			d.Summary += " after a failure"
		}
		findings = append(findings, d.Finding)
	}
	return &Overview{Status: status.FromModel(e.c, doc, now), Grid: e.grid(), Findings: findings}, nil
}

// Assessment holds the problems of a cluster, with fixes that have not been tried.
type Assessment struct {
	Diagnoses []Diagnosis
	e         *explainer
}

// Assess returns the problems of a running cluster, for a caller that tries the fixes itself.
func Assess(doc *cib.Document, now time.Time) (*Assessment, error) {
	e, err := newExplainer(doc, now)
	if err != nil {
		return nil, err
	}
	return &Assessment{e.problems(), e}, nil
}

// Causes returns the causes that "pcs why" gives for a resource, with remedies that have not been tried.
func (a *Assessment) Causes(id string) []Cause {
	if chain := a.e.explainAny(id); chain != nil {
		return chain.Causes
	}
	return nil
}

// IsDisruptedBy reports whether the cluster would fence a node or stop a service in the state after, but not in a.
func (a *Assessment) IsDisruptedBy(after *Assessment) bool { return disrupts(a.e, after.e) }

func (e *explainer) problems() []Diagnosis {
	stopped, unpromoted := e.stoppedProblems(), e.promotionProblems()
	all := slices.Concat(e.clusterModeProblems(), e.nodeProblems(), e.unfencingProblems(), unpromoted, stopped, e.replicationProblems(unpromoted),
		e.failureProblems(stopped), e.nodeModeProblems(), e.unmanagedProblems(stopped))
	for i := range all {
		all[i].Cause = cmp.Or(all[i].Cause, all[i].Remedy.Key())
	}
	return all
}

// unfencingProblems returns a problem for each node whose unfencing has failed and is still due.
func (e *explainer) unfencingProblems() (out []Diagnosis) {
	last := map[string]fence.Record{}
	for _, r := range fence.History(e.doc) {
		last[r.Target] = r
	}
	for _, d := range e.result.Summary {
		if r := last[d.Resource]; d.FenceAction == fence.On && r.Action == fence.On && r.State == fence.Failed {
			out = append(out, diagnose(finding.UnfencingDue.Errorf("%s cannot be unfenced", d.Resource).OnNodes(d.Resource).
				Continued(", so resources that need its storage do not start there: %s", r.FailureText()),
				remedy.Advise("correct the fence device or its storage; see: pcs stonith config")))
		}
	}
	return out
}

// nodeProblems returns a problem for each cluster node that is offline, unclean or in standby after a failure.
func (e *explainer) nodeProblems() []Diagnosis {
	var out []Diagnosis
	for _, n := range e.c.Nodes {
		if n.Kind != model.Member || !n.Unclean && n.Online && !n.StandbyOnFail {
			continue
		}
		if n.Unclean && e.lastFencing(n).State == fence.Failed {
			continue // package status reports the failed fencing in more detail
		}
		cause := e.unavailable(n)
		if cause == nil {
			continue
		}
		var f finding.Finding
		switch {
		case !n.Online && e.noQuorum("") != nil:
			f = finding.NoQuorum.Errorf("The cluster has no quorum").CausedBy(finding.CauseNoQuorum)
		case n.Unclean:
			f = finding.NodeUnclean.Errorf("%s is unclean and must be fenced", n.Name)
		case !n.Online:
			f = finding.NodeOffline.Warningf("%s is offline", n.Name)
		default:
			f = finding.NodeStandby.Warningf("%s is in standby after a failure", n.Name)
		}
		out = append(out, diagnose(f.OnNodes(n.Name).WithText("%s: %s", n.Name, cause.Text), cause.Undo))
	}
	return out
}
