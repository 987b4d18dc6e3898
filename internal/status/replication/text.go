package replication

import (
	"fmt"
	"strings"

	"gpcs/internal/status/finding"
)

// InstanceLines returns one line for each instance.
func (d Database) InstanceLines() (lines []string) {
	for _, i := range d.Instances {
		lines = append(lines, i.Node+": "+i.Description())
	}
	return lines
}

// Text returns the summary and the instances as a list in the style of "pcs status".
func (d Database) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "  * %s: %s\n", d.ID, d.Summary)
	for _, line := range d.InstanceLines() {
		fmt.Fprintf(&b, "    * %s\n", line)
	}
	return b.String()
}

// Warning returns the problem, followed by one line for each step.
func (p Problem) Warning() string {
	text := p.Text() + "."
	for i, step := range p.Steps {
		if i == 0 {
			text += "\nNext step: " + step
		} else {
			text += "\nOr " + step
		}
	}
	return text
}

// Section returns the section of "pcs status" about the databases, or "" if there are none.
func Section(databases []Database) string {
	if len(databases) == 0 {
		return ""
	}
	text := "\nPostgreSQL Replication:\n"
	for _, d := range databases {
		text += d.Text()
	}
	return text
}

// Warnings returns the warnings of "pcs status" about the databases.
func Warnings(databases []Database) (warnings []string) {
	for _, d := range databases {
		for _, p := range d.Problems {
			if findings[p.Kind].Severity != finding.Note { // the section shows it
				warnings = append(warnings, p.Warning())
			}
		}
	}
	return warnings
}

// Report returns the output of "pcs postgresql status" for the database.
func (d Database) Report() string {
	text := fmt.Sprintf("%s (synchronous=%s, max_lag=%s): %s\n", d.ID, d.Mode, sizeText(d.MaxLagBytes), d.Summary)
	for _, line := range d.InstanceLines() {
		text += "  * " + line + "\n"
	}
	for _, p := range d.Problems {
		text += "\n" + p.Warning() + "\n"
	}
	return text
}
