package parity

import (
	"regexp"
	"sort"
	"strings"

	"gpcs/internal/cib/graphdiff"
)

// Levels lists the levels at which outputs are compared:
//
//   - placement: the cluster status after the transition
//   - decisions: the transition summary
//   - actions: the actions of the transition graph, without their ordering
//   - graph: the actions and their inputs
//   - summary: the whole text output
//   - scores: the placement scores
//   - exp: the exact text of the transition graph
var Levels = []string{"placement", "decisions", "actions", "graph", "summary", "scores", "exp"}

// Output is the output of the crm_simulate runs for one case.
type Output struct {
	Summary string // text of crm_simulate -S
	Scores  string // lines of crm_simulate -sQ
	Graph   string // XML of crm_simulate -G
}

// Compare reports, for each level, whether got matches the recording. It ignores white space and empty lines.
func Compare(c *Case, got Output) map[string]bool {
	out := map[string]bool{
		"placement": Same(Block(c.Files["summary.txt"], "Revised Cluster Status:"), Block(got.Summary, "Revised Cluster Status:")),
		"decisions": Same(Block(c.Files["summary.txt"], "Transition Summary:"), Block(got.Summary, "Transition Summary:")),
		"summary":   Same(c.Files["summary.txt"], got.Summary),
		"scores":    Same(sorted(c.Files["scores.txt"]), sorted(got.Scores)),
	}
	for level, same := range CompareGraphs(c.Files["exp.xml"], got.Graph) {
		out[level] = same
	}
	return out
}

// volatileAttrs matches the graph attributes that vary between releases and machines.
var volatileAttrs = regexp.MustCompile(`(crm_feature_set|batch-limit)="[^"]*"`)

// CompareGraphs compares two transition graphs at the levels "actions", "graph" and "exp".
func CompareGraphs(want, got string) map[string]bool {
	wantActs, wantGraph, err1 := graphdiff.Canonical(want)
	gotActs, gotGraph, err2 := graphdiff.Canonical(got)
	read := err1 == nil && err2 == nil
	plain := func(text string) string { return volatileAttrs.ReplaceAllString(text, "") }
	return map[string]bool{
		"actions": read && wantActs == gotActs,
		"graph":   read && wantActs == gotActs && wantGraph == gotGraph,
		"exp":     Same(plain(want), plain(got)),
	}
}

// Same reports whether two texts are equal, ignoring white space and empty lines.
func Same(a, b string) bool { return squash(a) == squash(b) }

// Block returns the indented lines that follow title in text, or "" if the title is absent.
func Block(text, title string) string {
	_, rest, ok := strings.Cut(text, title+"\n")
	if !ok {
		return ""
	}
	var out []string
	for _, l := range strings.Split(rest, "\n") {
		if l != "" && l[0] != ' ' {
			break
		}
		out = append(out, l)
	}
	return strings.Join(out, "\n")
}

func squash(text string) string {
	var out []string
	for _, l := range strings.Split(text, "\n") {
		if s := strings.Join(strings.Fields(l), ""); s != "" {
			out = append(out, s)
		}
	}
	return strings.Join(out, "\n")
}

func sorted(text string) string {
	lines := strings.Split(text, "\n")
	sort.Strings(lines)
	return strings.Join(lines, "\n")
}
