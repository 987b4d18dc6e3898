package decisions

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// stoppedProblems returns the problems for resources that are enabled but stopped. Resources with the same causes share
// one problem.
func (e *explainer) stoppedProblems() []Diagnosis {
	var out []Diagnosis
	positions := map[[2]string]int{} // by text and fix
	for _, top := range e.c.Resources {
		r := e.firstStopped(top)
		if r == nil || e.disabled(r) != nil {
			continue
		}
		e.explained = map[string]bool{r.ConfiguredID(): true}
		causes := mergeByNode(e.whyStopped(r, false))
		if len(causes) == 0 {
			continue
		}
		p := newResourceProblem(model.RoleStarted, r, causes)
		key := [2]string{p.Text, p.Remedy.Key()}
		if _, seen := positions[key]; !seen {
			positions[key], out = len(out), append(out, p)
		}
		out[positions[key]].Resources = append(out[positions[key]].Resources, r.ConfiguredID())
	}
	for i := range out {
		p, state := &out[i], " are stopped"
		if len(p.Resources) == 1 {
			p.Resource, state = p.Resources[0], " is stopped"
		}
		p.Summary = joinNames(p.Resources) + state
		p.Text = p.Summary + ": " + p.Text
	}
	return out
}

// promotionProblems returns a problem for each promotable clone that runs, but has no promoted instance and is not
// about to get one.
func (e *explainer) promotionProblems() []Diagnosis {
	var out []Diagnosis
	for _, top := range e.c.Resources {
		clone := cmp.Or(top.InnerClone, top)
		if !clone.Promotable || !active(clone) || isPromoted(clone) {
			continue
		}
		list := e.primitives(clone.ID)
		if len(e.plans(list)) > 0 || slices.ContainsFunc(list, func(r *model.Resource) bool { return r.PendingTask != "" || !r.Managed }) {
			continue
		}
		e.explained = map[string]bool{clone.ID: true}
		if causes := mergeByNode(e.promotion(list)); len(causes) > 0 {
			p := newResourceProblem(model.RolePromoted, list[0], causes)
			p.Resource, p.Resources, p.Summary = top.ID, []string{top.ID}, top.ID+" is not promoted"
			p.Text = p.Summary + ": " + p.Text
			out = append(out, p)
		}
	}
	return out
}

// newResourceProblem returns the problem for a resource that is not in the role that it should have. Its Text lists
// only the causes. The problem is an error unless it follows from a state that the administrator chose.
func newResourceProblem(missing model.Role, r *model.Resource, causes []Cause) Diagnosis {
	root := RootCause(causes)
	p := Diagnosis{MissingRole: missing, Causes: mostRelevant(causes, root)}
	p.Code, p.Severity, p.Remedy = finding.ResourceStopped, finding.Error, root.Undo
	if missing == model.RolePromoted {
		p.Code = finding.ResourceNotPromoted
	}
	switch {
	case root.Kind == NoQuorum:
		p.Cause = finding.CauseNoQuorum
	case root.Kind == NoFenceDevice:
		p.Cause = finding.CauseNoFenceDevice
	case root.Kind.IsChosen():
		p.Code, p.Severity = finding.ResourceWaiting, finding.Note
		if root.Kind == TimeWindow || root.Kind == InstanceLimit || root.Kind == TicketMissing {
			p.Remedy = remedy.Remedy{} // the configuration works as designed
		}
	case root.Kind == OptIn:
		p.Remedy = remedy.Advise("allow it on each node that should run it: pcs constraint location %s prefers NODE=SCORE ...", r.Top().ConfiguredID())
	case (root.Kind == Location || root.Kind == Colocation) && !isMoveConstraint(root.Subject) && !strings.HasPrefix(root.Subject, "#"):
		// The constraint may be right, and what it tests or refers to may be wrong.
		p.Remedy = remedy.Advise("check constraint '%s' and what it refers to; see: pcs why %s", root.Subject, r.ConfiguredID())
	}
	var texts []string
	for _, cause := range p.statedCauses() {
		texts = append(texts, cause.Sentence())
	}
	if len(p.Causes) > maxCauses {
		texts = append(texts, "for more causes, run: pcs why "+r.ConfiguredID())
	}
	p.Text = strings.Join(texts, "; ")
	return p
}

// statedCauses returns the causes that the text of d lists.
func (d Diagnosis) statedCauses() []Cause { return d.Causes[:min(len(d.Causes), maxCauses)] }

// mostRelevant sorts the causes so that those which lead to the same kind as root come first. It drops the causes that
// only state a score or a chosen state of a node, unless they are among those.
func mostRelevant(list []Cause, root Cause) []Cause {
	var first, rest []Cause
	for _, c := range list {
		switch {
		case c.find(func(k CauseKind) bool { return k == root.Kind }) != nil:
			first = append(first, c)
		case c.Kind != Score && c.Kind != NodeMode && c.Kind != NodeStopped && c.Kind != NodeFailed:
			rest = append(rest, c)
		}
	}
	return append(first, rest...)
}

// maxCauses is the maximum number of causes that a problem lists.
const maxCauses = 3

// firstStopped returns the first primitive in the top-level resource top that is not running on any node. It returns
// nil if there is none, or if that primitive is about to start.
func (e *explainer) firstStopped(top *model.Resource) *model.Resource {
	var list []*model.Resource
	for _, r := range e.c.All {
		if r.Kind == model.Primitive && !r.Removed && r.Top() == top {
			list = append(list, r)
		}
	}
	for _, r := range list {
		runs := func(k *model.Resource) bool {
			return k.ConfiguredID() == r.ConfiguredID() && (len(k.RunningOn) > 0 || k.PendingTask == "start")
		}
		if !slices.ContainsFunc(list, runs) {
			if e.result.Assigned(r) != nil && !e.blocked(r) {
				return nil // the cluster is about to start it
			}
			return r
		}
	}
	return nil
}

func (e *explainer) blocked(r *model.Resource) bool {
	for _, d := range e.result.Summary {
		if d.Resource == r.ID && d.Blocked {
			return true
		}
	}
	return false
}

// failureProblems returns a problem for each failed operation that is not already covered by a problem in reported.
func (e *explainer) failureProblems(reported []Diagnosis) []Diagnosis {
	var out []Diagnosis
	for i := range e.c.FailedOps {
		f := &e.c.FailedOps[i]
		id := f.Resource.ConfiguredID()
		cause := Cause{Kind: Failure, Subject: id, Text: e.describeFailure(f), Undo: e.retryFailure(f.Resource, f)}
		isFailure := func(c Cause) bool { return c.Kind == Failure && strings.HasPrefix(c.Text, cause.Text) }
		if slices.ContainsFunc(reported, func(p Diagnosis) bool { return p.Resource == id && slices.ContainsFunc(p.statedCauses(), isFailure) }) {
			continue
		}
		p := Diagnosis{Finding: finding.ResourceFailed.Warningf("%s failed on %s", id, f.Node.Name).ForResource(id).OnNodes(f.Node.Name)}
		if blocked := e.notManaged(f.Resource); f.Resource.Blocked && blocked != nil {
			cause = *blocked
			p.Summary, p.Severity = p.Summary+" and is blocked", finding.Error
		}
		p.Text, p.Remedy, p.Causes = id+" on "+f.Node.Name+": "+cause.Text, cause.Undo, []Cause{cause}
		if !slices.ContainsFunc(out, func(other Diagnosis) bool { return other.Text == p.Text }) {
			out = append(out, p)
		}
	}
	return out
}
