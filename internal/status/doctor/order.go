package doctor

import (
	"cmp"
	"slices"

	"gpcs/internal/status/finding"
)

// effects lists the findings that follow from others, from the most direct consequence to the most remote. All other
// findings are causes.
var effects = []finding.Code{
	finding.PartlyReachable, finding.ClusterSplit, finding.NoQuorum, finding.NodeUnclean, finding.ResourceFailed, finding.ResourceNotPromoted,
	finding.ResourceStopped, finding.ResourceWaiting,
	finding.QuorumAtRisk, finding.NoFailoverTarget,
}

func depth(f finding.Finding) int { return slices.Index(effects, f.Code) + 1 }

// mayCause reports whether f can be the reason for effect, because it is about the same resource or node, or about
// something that the effect's explanation names.
func mayCause(f, effect finding.Finding) bool {
	if f.Severity == finding.Note || depth(f) >= depth(effect) {
		return false
	}
	if effect.Code == finding.NoQuorum && f.Code == finding.NodeStopped {
		return true
	}
	about := slices.DeleteFunc(slices.Concat(effect.Subjects(), effect.Involved), func(object string) bool { return object == "" })
	return intersect(f.Subjects(), about) && f.Code != finding.MonitorMissing
}

// sortFindings puts causes before their effects, and otherwise the most severe finding first.
func sortFindings(findings []finding.Finding) {
	type ranked struct {
		finding.Finding
		rank int
	}
	consequences := slices.DeleteFunc(slices.Clone(findings), func(f finding.Finding) bool { return depth(f) == 0 || f.Severity != finding.Error })
	list := make([]ranked, len(findings))
	for i, f := range findings {
		if list[i] = (ranked{f, f.Severity.Rank()}); slices.ContainsFunc(consequences, func(effect finding.Finding) bool { return mayCause(f, effect) }) {
			list[i].rank = finding.Error.Rank()
		}
	}
	slices.SortStableFunc(list, func(a, b ranked) int {
		return cmp.Or(a.rank-b.rank, depth(a.Finding)-depth(b.Finding), a.Severity.Rank()-b.Severity.Rank(), cmp.Compare(a.Code, b.Code))
	})
	for i := range list {
		findings[i] = list[i].Finding
	}
}
