package finding

import (
	"cmp"
	"strings"

	"gpcs/internal/api"
)

// Statement returns the text of f, or its summary if it has none.
func (f Finding) Statement() string { return cmp.Or(f.Text, f.Summary) }

// Warning returns f as "pcs status" prints it, with the fix on a second line.
func (f Finding) Warning() string {
	if f.Fix == "" || f.statesFix {
		return f.Statement()
	}
	return f.Statement() + "\n" + f.Fix
}

// Warnings returns the Warning of each finding.
func Warnings(list []Finding) (texts []string) {
	for _, f := range list {
		texts = append(texts, f.Warning())
	}
	return texts
}

var problemSeverities = map[Severity]string{Error: "critical", Warning: "warning", Note: "info"}

// ProblemName returns the name of s in the JSON output of all commands except "pcs doctor".
func (s Severity) ProblemName() string { return problemSeverities[s] }

// Problem returns f in the form of the status API and of "pcs why".
func (f Finding) Problem() api.Problem {
	p := api.Problem{Code: string(f.Code), Severity: f.Severity.ProblemName(), Resource: f.Resource, Node: f.Node(), Summary: f.Summary,
		Text: strings.TrimSuffix(f.Statement(), ".") + ".", Action: f.Action, Fault: f.Cause}
	if f.Fix != "" && !f.statesFix {
		p.Fix = []string{f.Fix}
	}
	return p
}

// API returns f in the form in which a daemon shares it.
func (f Finding) API() api.Finding {
	return api.Finding{Code: string(f.Code), Nodes: f.Nodes, Resource: f.Resource, Text: f.Summary, Fix: f.Fix}
}

// FromDaemon converts a daemon's warning or notice. In its text, a second line or else the last of several sentences is the remedy.
func FromDaemon(severity Severity, from api.Finding) Finding {
	f := Finding{Code: cmp.Or(Code(from.Code), NodeWarning), Severity: severity, Nodes: from.Nodes, Resource: from.Resource}
	f.Summary, f.Fix, _ = strings.Cut(from.Text, "\n")
	f.Text, f.Summary = f.Summary, strings.TrimSuffix(f.Summary, ".")
	if i := strings.LastIndex(f.Summary, ". "); i >= 0 && f.Fix == "" {
		f.Summary, f.Fix, f.statesFix = f.Summary[:i], f.Summary[i+2:], true
	}
	return f
}
