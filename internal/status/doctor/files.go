package doctor

import (
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status/filediff"
	"gpcs/internal/status/finding"
)

// CheckFiles returns the findings about the files of resources. It uses the summaries that the nodes have just made. For a resource that
// lacks one, it also uses what the nodes have found in the background.
func CheckFiles(nodes []Node, now time.Time) (found []finding.Finding) {
	byNode, readOn := map[string][]api.FileSummary{}, map[string][]string{}
	var background []api.FileDifference
	for _, n := range nodes {
		byNode[n.Name] = n.Readiness.Files
		for _, s := range n.Readiness.Files {
			if s.Problem == "" {
				readOn[s.Resource] = append(readOn[s.Resource], n.Name)
			}
		}
		if n.Facts != nil && background == nil {
			background = n.Facts.State.FileDifferences
		}
	}
	differences, isRepeated := map[string]api.FileDifference{}, map[string]bool{}
	for _, d := range filediff.Compare(byNode, now) {
		differences[d.Resource] = d
	}
	for _, known := range background {
		isUnread := func(node string) bool { return !slices.Contains(readOn[known.Resource], node) }
		d := differences[known.Resource]
		if d.Count == 0 && slices.ContainsFunc(known.Nodes, isUnread) {
			d.Nodes, d.Details, d.Count = known.Nodes, known.Details, known.Count
		}
		for _, p := range known.Problems {
			if isUnread(p.Node) {
				d.Problems = append(slices.DeleteFunc(d.Problems, func(other api.FileProblem) bool { return other.Node == p.Node }), p)
				isRepeated[known.Resource] = true
			}
		}
		d.Resource = known.Resource
		differences[d.Resource] = d
	}
	for _, id := range slices.Sorted(maps.Keys(differences)) {
		if d := differences[id]; d.Count > 0 {
			found = append(found, filesDiffer(d))
		}
		if problems := differences[id].Problems; problems != nil {
			found = append(found, filesNotCompared(id, problems, isRepeated[id]))
		}
	}
	return found
}

func filesDiffer(d api.FileDifference) finding.Finding {
	f := finding.FileDiffers.Warningf("The files of %s differ between the nodes", d.Resource).ForResource(d.Resource).OnNodes(d.Nodes...)
	for _, detail := range d.Details {
		f = f.WithEvidence("%s", detail)
	}
	if rest := d.Count - len(d.Details); rest > 0 {
		f = f.WithEvidence("and %d more", rest)
	}
	return f.WithFix("%s", filediff.Remedy(d.Resource))
}

// filesNotCompared returns a warning if the scans in the background fail too. One failure is only a note.
func filesNotCompared(resource string, problems []api.FileProblem, isRepeated bool) finding.Finding {
	f := finding.FileDiffers.Notef("The files of %s could not be compared in this run", resource)
	if isRepeated {
		f = finding.FileDiffers.Warningf("The files of %s are not compared, so a new difference would not be noticed", resource)
	}
	var nodes []string
	for _, p := range problems {
		f, nodes = f.WithEvidence("%s: %s", p.Node, p.Reason), append(nodes, p.Node)
	}
	slices.Sort(nodes)
	return f.ForResource(resource).About("unreadable").OnNodes(nodes...).WithFix("%s", filediff.ProblemRemedy(resource))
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
		return all[Acceptance{finding.FileDiffers, d.Resource}.Key()] != ""
	})
}
