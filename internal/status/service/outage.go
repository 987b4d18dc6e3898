package service

import (
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
)

// outage returns the verdict on a service whose missing parts serve clients nowhere.
func (j *judge) outage(missing []part) verdict {
	if !j.c.Quorate && j.c.Config.NoQuorumPolicy != model.QuorumIgnore {
		return j.withoutQuorum()
	}
	a := j.assessment()
	if a == nil {
		return newVerdict(api.ServiceDown, true, "%s is not running, and the scheduler has failed", missing[0].id)
	}
	if r := findInstance(missing, func(r *model.Resource) bool { return uncleanNodeOf(r) != nil }); r != nil {
		if n := uncleanNodeOf(r); n.Releases(r.ConfiguredID()) {
			return newVerdict(api.ServiceDown, true, "its recovery waits for the end of the lease of %s", n.Name).
				withRemedy("wait a few seconds for the automatic recovery")
		}
		return j.awaitingFencing(uncleanNodeOf(r))
	}
	if r := findInstance(missing, func(r *model.Resource) bool { return r.Failed && len(r.RunningOn) > 0 }); r != nil {
		if r.Blocked || !r.Managed {
			return newVerdict(api.ServiceDown, true, "%s has failed on %s, and the cluster does not recover it", r.ConfiguredID(), r.RunningOn[0].Name)
		}
		return newVerdict(api.ServiceDown, true, "%s has failed on %s, and is being recovered", r.ConfiguredID(), r.RunningOn[0].Name)
	}
	if p, found := ownProblem(a.Diagnoses, missing); found {
		return verdictOf(p)
	}
	holdsRecoveryUp := func(n *model.Node) bool {
		return n.Unclean && slices.ContainsFunc(missing, func(p part) bool { return !n.HasReleased(p.id) && !n.Releases(p.id) })
	}
	if at := slices.IndexFunc(j.c.Nodes, holdsRecoveryUp); at >= 0 && j.c.Config.Fencing {
		return j.awaitingFencing(j.c.Nodes[at])
	}
	if r := findInstance(missing, j.awaitsProbe); r != nil {
		return newVerdict(api.ServiceUnknown, false, "the cluster is still probing %s", r.ConfiguredID()).withRemedy("wait for the cluster")
	}
	return newVerdict(api.ServiceDown, false, "the cluster is starting, moving or promoting %s", missing[0].id).withRemedy("wait for the cluster")
}

// withoutQuorum returns the verdict of a partition that cannot know what the absent nodes run.
func (j *judge) withoutQuorum() verdict {
	var absent []string
	for _, n := range j.c.Nodes {
		if n.Kind == model.Member && !n.Online {
			absent = append(absent, n.Name)
		}
	}
	if absent == nil || !j.hasLostMember() {
		return newVerdict(api.ServiceDown, true, "the cluster has no quorum").withRemedy("run 'pcs quorum status', and start the nodes that are missing")
	}
	return newVerdict(api.ServiceUnknown, true, "this node has no quorum, so the service runs only if %s can continue without it", joinNames(absent)).
		withRemedy("check whether " + joinNames(absent) + " is running, and run 'pcs why' there")
}

func uncleanNodeOf(r *model.Resource) *model.Node {
	if at := slices.IndexFunc(r.RunningOn, func(n *model.Node) bool { return n.Unclean }); at >= 0 {
		return r.RunningOn[at]
	}
	return nil
}

// awaitsProbe reports whether r may be running on a member on which the cluster has not probed it yet.
func (j *judge) awaitsProbe(r *model.Resource) bool {
	return r.Number < 0 && r.PendingTask == "" && slices.ContainsFunc(j.c.Nodes, func(n *model.Node) bool {
		return n.Kind == model.Member && n.Online && (n.Index >= len(r.Known) || !r.Known[n.Index])
	})
}

// ownProblem returns the problem that keeps one of the missing parts from running. It prefers a problem whose cause is not in
// another resource.
func ownProblem(problems []decisions.Diagnosis, missing []part) (best decisions.Diagnosis, found bool) {
	for _, p := range problems {
		at := slices.IndexFunc(missing, func(m part) bool {
			return slices.Contains(p.Resources, m.id) || slices.Contains(p.Resources, outermost(m.instances[0]).ID)
		})
		if at < 0 || p.MissingRole == model.RoleUnknown {
			continue
		}
		if p.Resource = missing[at].id; isDirect(p.Causes) {
			return p, true
		} else if !found {
			best, found = p, true
		}
	}
	return best, found
}

// isDirect reports whether the root cause is one of causes, and not in a resource that they refer to.
func isDirect(causes []decisions.Cause) bool {
	root := decisions.RootCause(causes)
	return slices.ContainsFunc(causes, func(c decisions.Cause) bool { return c.Text == root.Text })
}

// verdictOf returns the verdict on a service whose part p.Resource is stopped or not promoted.
func verdictOf(p decisions.Diagnosis) verdict {
	state := "is stopped"
	if p.MissingRole == model.RolePromoted {
		state = "is not promoted"
	}
	v := newVerdict(api.ServiceDown, true, "%s %s: %s", p.Resource, state, describeCauses(p.Causes)).withRemedy(p.Remedy.String())
	// A standby explains nothing if the other nodes are ruled out by mistake.
	isMistake := func(c decisions.Cause) bool { return !decisions.RootCause([]decisions.Cause{c}).Kind.IsChosen() }
	if root := decisions.RootCause(p.Causes); root.Kind.IsChosen() && (root.Where == "" || !slices.ContainsFunc(p.Causes, isMistake)) {
		v.state, v.isFault, v.remedy = api.ServiceStopped, false, ""
	}
	return v
}

// describeCauses returns the first causes and their root cause as one clause.
func describeCauses(causes []decisions.Cause) string {
	const maxCauses = 3
	var texts []string
	for _, c := range causes[:min(len(causes), maxCauses)] {
		texts = append(texts, c.Sentence())
	}
	if root := decisions.RootCause(causes).Sentence(); !slices.Contains(texts, root) {
		texts = append(texts, root)
	}
	return strings.Join(texts, "; ")
}
