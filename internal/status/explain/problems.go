package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status"
)

// Overview is a snapshot of the cluster's status, resource placement and problems.
type Overview struct {
	Status   *status.View
	Grid     map[string]map[string]Cell // keyed by resource ID, then by node name
	Problems []Problem                  // most severe first
}

// Problem is a condition that needs the administrator's attention.
type Problem struct {
	Resource, Node string // each is empty unless the problem concerns exactly one
	Text           string // description without a final period
	Fix            string // command or action that fixes the problem, or "" if there is none
	Summary        string // one short line without the cause
	Severity       Severity
	// Fault identifies the root cause, so that problems with the same cause can be grouped. Its value is FaultQuorum,
	// FaultNoFenceDevice or a copy of Fix. It is empty if the problem has no fix.
	Fault string
}

// Severity is the urgency of a problem.
type Severity string

// The severities of problems.
const (
	Critical Severity = "critical" // a resource is down, or its recovery is blocked
	Warning  Severity = "warning"  // resources run, but something has failed or failover is suspended
	Info     Severity = "info"     // a deliberate state that leaves failover intact
)

// Values of Problem.Fault for root causes whose problems do not share one Fix.
const (
	FaultQuorum        = "quorum"
	FaultNoFenceDevice = "no-fence-device"
)

// Inspect returns an overview of a running cluster. It runs the scheduler only once.
func Inspect(doc *cib.Document, votes Votes, now time.Time) (*Overview, error) {
	e, err := newExplainer(doc, now)
	if err != nil {
		return nil, err
	}
	e.votes = votes
	return &Overview{Status: status.FromModel(e.c, doc, now), Grid: e.grid(), Problems: e.problems()}, nil
}

func (e *explainer) problems() []Problem {
	stopped := e.stoppedProblems()
	all := slices.Concat(e.clusterModeProblems(), e.nodeProblems(), stopped, e.failureProblems(stopped), e.nodeModeProblems(),
		e.unmanagedProblems(stopped))
	noQuorum := e.noQuorum("")
	for i := range all {
		p := &all[i]
		switch {
		case noQuorum != nil && p.Fix == noQuorum.Undo:
			p.Fault = FaultQuorum
		case strings.HasPrefix(p.Fix, "pcs stonith create "):
			p.Fault = FaultNoFenceDevice
		}
		p.Summary, p.Severity, p.Fault = cmp.Or(p.Summary, p.Text), cmp.Or(p.Severity, Warning), cmp.Or(p.Fault, p.Fix)
	}
	return all
}

// nodeProblems returns a problem for each cluster node that is offline, unclean or in standby after a failure.
func (e *explainer) nodeProblems() []Problem {
	var out []Problem
	for _, n := range e.c.Nodes {
		if n.Kind != model.Member || !n.Unclean && n.Online && !n.StandbyOnFail {
			continue
		}
		if n.Unclean && slices.ContainsFunc(fence.History(e.doc), func(r fence.Record) bool { return strings.EqualFold(r.Target, n.Name) && r.State == fence.Failed }) {
			continue // package status reports the failed fencing in more detail
		}
		cause := e.unavailable(n)
		if cause == nil {
			continue
		}
		p := Problem{Node: n.Name, Text: n.Name + ": " + cause.Text, Fix: cause.Undo}
		switch {
		case !n.Online && e.noQuorum("") != nil:
			p.Summary, p.Severity, p.Fault = "The cluster has no quorum", Critical, FaultQuorum
		case n.Unclean:
			p.Summary, p.Severity = n.Name+" is unclean and must be fenced", Critical
		case !n.Online:
			p.Summary = n.Name + " is offline"
		default:
			p.Summary = n.Name + " is in standby after a failure"
		}
		out = append(out, p)
	}
	return out
}

// stoppedProblems returns the problems for resources that should be running but are stopped. Resources with the same
// causes share one problem.
func (e *explainer) stoppedProblems() []Problem {
	var out []Problem
	names := map[Problem][]string{} // resource IDs for each problem
	var order []Problem
	for _, top := range e.c.Resources {
		r := e.firstStopped(top)
		if r == nil {
			continue
		}
		e.explained = map[string]bool{r.ConfiguredID(): true}
		causes := mostRelevant(mergeByNode(e.whyStopped(r, false)))
		if len(causes) == 0 || e.disabled(r) != nil {
			continue
		}
		problem := Problem{Fix: causes[0].remedy(), Severity: Critical}
		if causes[0].Kind == causeFailure {
			problem.Summary = " after a failure"
		}
		for i, cause := range causes {
			if i == maxCauses {
				problem.Text += "; for more causes, run: pcs why " + r.ConfiguredID()
				break
			}
			if i > 0 {
				problem.Text += "; "
			}
			if cause.Where != "" {
				problem.Text += "on " + cause.Where + ", "
			}
			problem.Text += cause.Text
		}
		if names[problem] == nil {
			order = append(order, problem)
		}
		names[problem] = append(names[problem], r.ConfiguredID())
	}
	for _, problem := range order {
		list, is := names[problem], " are"
		if len(list) == 1 {
			problem.Resource, is = list[0], " is"
		}
		problem.Summary = joinNames(list) + is + " stopped" + problem.Summary
		problem.Text = joinNames(list) + is + " stopped: " + problem.Text
		out = append(out, problem)
	}
	return out
}

// mostRelevant sorts the causes by relevance, with failures first. It drops node-state and score causes if there is a
// more relevant cause.
func mostRelevant(list []Cause) []Cause {
	slices.SortStableFunc(list, func(a, b Cause) int { return cmp.Compare(a.Kind, b.Kind) })
	for i, c := range list {
		if c.Kind > causeOther && c.Kind > list[0].Kind {
			return list[:i]
		}
	}
	return list
}

// remedy returns the command that removes c. If c has none, it returns the remedy for the first underlying cause.
func (c *Cause) remedy() string {
	if c.Undo == "" && len(c.From) > 0 && len(c.From[0].Causes) > 0 {
		return c.From[0].Causes[0].remedy()
	}
	return c.Undo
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
func (e *explainer) failureProblems(reported []Problem) []Problem {
	var out []Problem
	for i := range e.c.FailedOps {
		f := &e.c.FailedOps[i]
		text := e.describeFailure(f)
		if slices.ContainsFunc(reported, func(p Problem) bool { return strings.Contains(p.Text, text) && p.Resource == f.Resource.ConfiguredID() }) {
			continue
		}
		p := Problem{Resource: f.Resource.ConfiguredID(), Node: f.Node.Name, Text: f.Resource.ConfiguredID() + " on " + f.Node.Name + ": " + text,
			Fix: "pcs resource cleanup " + configuredID(f.Resource), Summary: f.Resource.ConfiguredID() + " failed on " + f.Node.Name}
		if cause := e.notManaged(f.Resource); f.Resource.Blocked && cause != nil {
			p.Text, p.Fix = f.Resource.ConfiguredID()+" on "+f.Node.Name+": "+cause.Text, cause.Undo
			p.Summary, p.Severity = p.Summary+" and is blocked", Critical
		}
		if !slices.Contains(out, p) {
			out = append(out, p)
		}
	}
	return out
}
