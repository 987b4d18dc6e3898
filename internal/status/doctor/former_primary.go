package doctor

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// spareReplacedPrimaries rewrites the findings whose fix would start a node that has to be rebuilt first.
func spareReplacedPrimaries(in Cluster, findings []finding.Finding) (out []finding.Finding) {
	startsNodes := func(f finding.Finding) bool {
		return f.Code == finding.NodeStopped || f.Code == finding.NoQuorum && f.Severity == finding.Error
	}
	if !slices.ContainsFunc(findings, startsNodes) {
		return findings
	}
	c, err := model.Unpack(in.CIB, in.Now.Unix())
	if err != nil {
		return findings // CheckConfiguration reports that
	}
	isReplaced := func(node string) bool { return remedy.ReplacedPrimary(c, c.Node(node)) != "" }
	var replaced []string
	for _, n := range c.Nodes {
		if isReplaced(n.Name) {
			replaced = append(replaced, n.Name)
		}
	}
	for _, f := range findings {
		switch {
		case !startsNodes(f) || replaced == nil:
		case f.Code == finding.NoQuorum:
			f = f.WithFix("fix the reported node and network problems, then start the missing nodes, except for %s", joinNames(replaced))
		default:
			for _, node := range f.Nodes {
				if isReplaced(node) {
					out = append(out, f.OnNodes(node).WithFix("%s", remedy.Start(c, node)))
				}
			}
			others := slices.DeleteFunc(slices.Clone(f.Nodes), isReplaced)
			if len(others) == 0 {
				continue
			}
			f = f.OnNodes(others...).WithFix("pcs cluster start %s", shellWords(others))
		}
		out = append(out, f)
	}
	return out
}
