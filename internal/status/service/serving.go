package service

import (
	"cmp"
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// needsPromotion reports whether only a promoted instance serves the clients of r.
func needsPromotion(r *model.Resource) bool {
	return r.Top().Promotable && r.Top().PromotedMax > 0 && r.TargetRole != model.RoleUnpromoted
}

// interruptions are the operations during which an instance serves no clients.
var interruptions = []string{ophistory.Start, ophistory.Stop, ophistory.Promote, ophistory.Demote}

// servingNodes returns the sorted names of the nodes on which the part serves clients, as far as the cluster knows.
func (p part) servingNodes() (names []string) {
	for _, r := range p.instances {
		if r.Failed && !r.FailureIgnored || slices.Contains(interruptions, r.PendingTask) || needsPromotion(r) && r.Role != model.RolePromoted {
			continue
		}
		for _, n := range r.RunningOn {
			if n.Online && !n.Unclean {
				names = append(names, n.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// failingCheck returns a check that the part follows or is tested by, and that fails where the part runs, with the name of that node.
func (p part) failingCheck() (check, node string) {
	r := p.instances[0]
	if check = cmp.Or(r.Meta.Get(option.FollowCheck), r.HealthCheck()); check != "" && len(p.instances) == 1 && len(r.RunningOn) == 1 &&
		r.RunningOn[0].Verdict(check) == model.VerdictFailed {
		return check, r.RunningOn[0].Name
	}
	return "", ""
}

// missingParts returns those of parts that serve clients nowhere.
func missingParts(parts []part) []part {
	return slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return p.servingNodes() != nil })
}

// nodesOf returns the nodes to which the clients of a service connect.
func nodesOf(parts []part) (names []string) {
	if at := slices.IndexFunc(parts, func(p part) bool { return p.has(address) }); at >= 0 {
		return parts[at].servingNodes()
	}
	return definition{parts: parts}.mainPart().servingNodes()
}

// findInstance returns the first instance of parts that satisfies match, or nil.
func findInstance(parts []part, match func(*model.Resource) bool) *model.Resource {
	for _, p := range parts {
		if at := slices.IndexFunc(p.instances, match); at >= 0 {
			return p.instances[at]
		}
	}
	return nil
}
