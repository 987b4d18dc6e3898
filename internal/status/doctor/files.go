package doctor

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status/filediff"
	"gpcs/internal/status/finding"
)

// CheckFiles returns the findings about the files of resources. It uses the summaries that the nodes have just made. For a resource that
// lacks one, it uses what the nodes have found in the background.
func CheckFiles(nodes []Node, now time.Time) (found []finding.Finding) {
	byNode, counts := map[string][]api.FileSummary{}, map[string]int{}
	var background []api.FileDifference
	for _, n := range nodes {
		byNode[n.Name] = n.Readiness.Files
		for _, s := range n.Readiness.Files {
			counts[s.Resource]++
		}
		if n.Facts != nil && background == nil {
			background = n.Facts.State.FileDifferences
		}
	}
	differences := filediff.Compare(byNode, now)
	for _, d := range background {
		if counts[d.Resource] < max(len(d.Nodes), 2) && !slices.ContainsFunc(differences, func(f api.FileDifference) bool { return f.Resource == d.Resource }) {
			differences = append(differences, d)
		}
	}
	for _, d := range differences {
		if d.Count > 0 {
			f := finding.FileDiffers.Warningf("The files of %s differ between the nodes", d.Resource).ForResource(d.Resource).OnNodes(d.Nodes...)
			for _, detail := range d.Details {
				f = f.WithEvidence("%s", detail)
			}
			if rest := d.Count - len(d.Details); rest > 0 {
				f = f.WithEvidence("and %d more", rest)
			}
			found = append(found, f.WithFix("%s", filediff.Remedy(d.Resource)))
		}
		if d.Problems != nil {
			found = append(found, finding.FileDiffers.Notef("The files of %s cannot be compared", d.Resource).ForResource(d.Resource).About("unreadable").
				WithEvidence("%s", strings.Join(d.Problems, "; ")).WithFix("pcs resource files show %s", shellWord(d.Resource)))
		}
	}
	return found
}

// belongsToFiles reports whether CheckFiles covers a file that a parameter names.
func belongsToFiles(nodes []Node, file api.FileFact) bool {
	return slices.ContainsFunc(nodes, func(n Node) bool {
		return slices.ContainsFunc(n.Readiness.Files, func(s api.FileSummary) bool {
			return s.Resource == file.Resource && slices.ContainsFunc(s.Roots, func(root api.FileNode) bool {
				return file.Path == root.Name || strings.HasPrefix(file.Path, root.Name+"/")
			})
		})
	})
}

// WithoutAcceptedFiles returns the differences that the administrator has not accepted.
func WithoutAcceptedFiles(doc *cib.Document, differences []api.FileDifference) []api.FileDifference {
	if len(differences) == 0 {
		return nil
	}
	all := readAcceptances(doc)
	return slices.DeleteFunc(slices.Clone(differences), func(d api.FileDifference) bool {
		return d.Count == 0 || all[Acceptance{finding.FileDiffers, d.Resource}.Key()] != ""
	})
}
