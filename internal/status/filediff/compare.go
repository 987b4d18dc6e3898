package filediff

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
)

const (
	// GracePeriod is the time after the last change of a file in which a difference raises no alert. It also applies to
	// scans that fail.
	GracePeriod = 10 * time.Minute
	maxDetails  = 10
)

// Compare returns the differences between the summaries of several nodes, ordered by resource.
func Compare(byNode map[string][]api.FileSummary, now time.Time) (found []api.FileDifference) {
	byResource := map[string]map[string]api.FileSummary{}
	for node, summaries := range byNode {
		for _, s := range summaries {
			if byResource[s.Resource] == nil {
				byResource[s.Resource] = map[string]api.FileSummary{}
			}
			byResource[s.Resource][node] = s
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byResource)) {
		d, roots, changedMS := api.FileDifference{Resource: id}, map[string][]copyOnNode{}, int64(0)
		comparesGrants := true
		for _, s := range byResource[id] {
			comparesGrants = comparesGrants && (s.HasGrants || s.Roots == nil)
		}
		for _, node := range slices.Sorted(maps.Keys(byResource[id])) {
			s := byResource[id][node]
			if comparesGrants && s.RootsWithGrants != nil {
				s.Roots = s.RootsWithGrants
			}
			if changedMS = max(changedMS, s.ChangedMS); s.Problem != "" && len(byResource[id]) > 1 { // one node has nothing to compare
				d.Problems = append(d.Problems, api.FileProblem{Node: node, Reason: printable.Line(s.Problem), IsLasting: s.IsProblemLasting})
			}
			for _, root := range s.Roots {
				roots[root.Name] = append(roots[root.Name], copyOnNode{node, root})
			}
		}
		for _, name := range slices.Sorted(maps.Keys(roots)) {
			compare(&d, name, roots[name])
		}
		if d.IsLasting = d.Count > 0 && now.Sub(time.UnixMilli(changedMS)) > GracePeriod; d.Count > 0 || d.Problems != nil {
			slices.Sort(d.Nodes)
			d.Nodes = slices.Compact(d.Nodes)
			found = append(found, d)
		}
	}
	return found
}

// copyOnNode is what one node has at a path.
type copyOnNode struct {
	node string
	api.FileNode
}

// compare adds the differences at and below a path to d.
func compare(d *api.FileDifference, name string, copies []copyOnNode) {
	groups := groupBy(copies, func(c copyOnNode) string { return c.Digest })
	if len(groups) < 2 || slices.ContainsFunc(copies, func(c copyOnNode) bool { return c.IsLeftOut }) {
		return
	}
	add := func(format string, args ...any) {
		if d.Count++; d.Count <= maxDetails {
			d.Details = append(d.Details, printable.Line(fmt.Sprintf(format, args...)))
		}
		for _, c := range copies {
			d.Nodes = append(d.Nodes, c.node)
		}
	}
	// If a manifest lists only selected files of a directory, a node without such files may still have the directory.
	isUnlisted := slices.ContainsFunc(copies, func(c copyOnNode) bool { return c.Own == unlistedDirectory })
	var missing []string
	for i, c := range copies {
		switch {
		case c.Digest != "", c.IsDirectory:
		case isUnlisted:
			copies[i].IsDirectory, copies[i].Own = true, unlistedDirectory
		case c.Name == "", c.Name == name: // any other copy without a digest is a blank file
			missing = append(missing, c.node)
		}
	}
	switch {
	case missing != nil:
		add("%s is missing on %s", name, strings.Join(missing, ", "))
	case slices.ContainsFunc(copies, func(c copyOnNode) bool { return !c.IsDirectory }):
		add("%s differs between %s", name, strings.Join(groups, " and "))
	case slices.ContainsFunc(copies, func(c copyOnNode) bool { return c.Own == "" }):
		add("the content of %s differs between %s", name, strings.Join(groups, " and "))
	default:
		if groups := groupBy(copies, func(c copyOnNode) string { return c.Own }); len(groups) > 1 {
			add("the owner, mode or ACL of %s differs between %s", name, strings.Join(groups, " and "))
		}
		children := childrenOf(copies)
		for _, child := range slices.Sorted(maps.Keys(children)) {
			compare(d, path.Join(name, child), children[child])
		}
	}
}

// childrenOf returns, by name, the children of a directory on each node. A missing child has no digest.
func childrenOf(copies []copyOnNode) map[string][]copyOnNode {
	children := map[string][]copyOnNode{}
	for i, c := range copies {
		for _, child := range c.Children {
			if children[child.Name] == nil {
				for _, other := range copies {
					children[child.Name] = append(children[child.Name], copyOnNode{node: other.node})
				}
			}
			children[child.Name][i].FileNode = child
		}
	}
	return children
}

// groupBy returns the nodes that have the same key, as one text for each key.
func groupBy(copies []copyOnNode, key func(copyOnNode) string) (groups []string) {
	var keys []string
	for _, c := range copies {
		if at := slices.Index(keys, key(c)); at >= 0 {
			groups[at] += ", " + c.node
		} else {
			keys, groups = append(keys, key(c)), append(groups, c.node)
		}
	}
	return groups
}

// Describe returns a clause for d that names at most limit differences.
func Describe(d api.FileDifference, limit int) string {
	shown := d.Details[:min(limit, len(d.Details))]
	text := strings.Join(shown, "; ")
	if rest := d.Count - len(shown); rest > 0 {
		text += fmt.Sprintf("; and %d more", rest)
	}
	return text
}

// DescribeProblems returns a phrase such as "on node1 (REASON)" for the nodes whose files are not compared.
func DescribeProblems(problems []api.FileProblem) string {
	var reasons []string
	nodes := map[string][]string{}
	for _, p := range problems {
		if nodes[p.Reason] == nil {
			reasons = append(reasons, p.Reason)
		}
		nodes[p.Reason] = append(nodes[p.Reason], p.Node)
	}
	for i, reason := range reasons {
		reasons[i] = fmt.Sprintf("on %s (%s)", strings.Join(nodes[reason], ", "), reason)
	}
	return strings.Join(reasons, " and ")
}

// NeedsAlert reports whether a difference, or a failure to compare, has outlasted GracePeriod.
func NeedsAlert(d api.FileDifference) bool {
	return d.IsLasting || slices.ContainsFunc(d.Problems, func(p api.FileProblem) bool { return p.IsLasting })
}

// ProblemRemedy returns the advice for a resource whose files are not compared.
func ProblemRemedy(resource string) string {
	return fmt.Sprintf("remove the cause on that node, or exclude the path; 'pcs resource files show %s' repeats the attempt", resource)
}

// Remedy returns the advice for a resource whose files differ.
func Remedy(resource string) string {
	return fmt.Sprintf("run 'pcs resource files diff %[1]s', and then 'pcs resource files sync %[1]s' on the node that has the right files", resource)
}
