package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib/edit"
	"gpcs/internal/status/finding"
)

// Incomplete returns the note for a check that was not completed.
func Incomplete(reason string, nodes ...string) finding.Finding {
	return finding.CheckIncomplete.Notef("A check was not completed").OnNodes(nodes...).
		WithEvidence("%s", reason).WithFix("pcs doctor")
}

// Merge combines findings that differ only in their nodes and evidence, and sorts the result with causes first.
func Merge(findings []finding.Finding) []finding.Finding {
	type key struct {
		code                           finding.Code
		severity                       finding.Severity
		resource, summary, fix, reason string
	}
	merged, positions := []finding.Finding{}, map[key]int{}
	for _, f := range findings {
		k := key{f.Code, f.Severity, f.Resource, f.Summary, f.Fix, f.Reason}
		if i, seen := positions[k]; seen {
			merged[i].Nodes = appendNew(merged[i].Nodes, f.Nodes...)
			merged[i].Evidence = appendNew(merged[i].Evidence, f.Evidence...)
			continue
		}
		positions[k] = len(merged)
		merged = append(merged, f)
	}
	for i, f := range merged {
		merged[i].Objects = slices.DeleteFunc(slices.Clone(f.Subjects()), func(object string) bool { return object == "" })
	}
	sortFindings(merged)
	return merged
}

// appendNew appends the items that list does not contain yet.
func appendNew(list []string, items ...string) []string {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(slices.Clip(list), item)
		}
	}
	return list
}

func joinNames(names []string) string { return strings.Join(names, ", ") }

// shellWord quotes text, if necessary, for a command that the user may paste into a shell.
func shellWord(text string) string { return edit.ShellQuote(text) }
