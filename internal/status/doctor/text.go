package doctor

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/printable"
	"gpcs/internal/status/finding"
)

// Text returns the output of "pcs doctor" for findings.
func Text(findings []finding.Finding) string {
	var out strings.Builder
	isProblem := func(f finding.Finding) bool { return f.Severity != finding.Note || f.Code == finding.CheckIncomplete }
	isHealthy := !slices.ContainsFunc(findings, isProblem)
	if isHealthy {
		fmt.Fprintln(&out, "No problems found.")
	}
	for i, f := range findings {
		if i > 0 || isHealthy {
			fmt.Fprintln(&out)
		}
		lines := []string{fmt.Sprintf("%s [%s] %s", strings.ToUpper(string(f.Severity)), f.Code, f.Summary)}
		if len(f.Nodes) > 0 {
			lines = append(lines, "  Nodes:    "+strings.Join(f.Nodes, ", "))
		}
		label := "  Evidence: "
		for _, evidence := range f.Evidence {
			lines, label = append(lines, label+evidence), strings.Repeat(" ", len(label))
		}
		if lines = append(lines, "  Fix:      "+f.Fix); f.Repair != nil {
			lines = append(lines, label+"or: pcs doctor --fix")
		}
		fmt.Fprintln(&out, strings.Join(printable.Lines(lines), "\n"))
	}
	return out.String()
}
