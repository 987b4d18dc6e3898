package api

import "gpcs/internal/report"

// The environment in which the daemon runs the command line for somebody who
// asked it over the network. That is how pcsd's ways in share their code with
// the commands that a person types.
const (
	EnvReports = "GPCS_REPORTS" // "json": each report is a ReportLine on standard error
	// EnvCaller names the user on whose behalf the CLI acts; see client.CallerEnviron.
	// EnvUser and EnvGroups are pcs's variables for the same purpose, and apply if EnvCaller is not set.
	EnvCaller = "GPCS_CALLER"
	EnvUser   = "CIB_user"
	EnvGroups = "CIB_user_groups" // separated by spaces
	// EnvPassword is the value of -p: everybody can read a process's arguments,
	// its environment root alone.
	EnvPassword = "GPCS_PASSWORD"
)

// ReportLine is a report as a line of standard error, beside lines of text.
type ReportLine struct {
	Report ReportItem `json:"gpcs_report"`
}

// Item is a report as it travels.
func Item(r report.Report) ReportItem {
	severity := map[report.Severity]string{report.Info: "INFO", report.Deprecation: "DEPRECATION", report.Warning: "WARNING", report.Error: "ERROR"}
	return ReportItem{Severity: severity[r.Severity], Code: r.Code, Text: r.Text, Node: r.Node, Force: string(r.Pass)}
}

// ReportItem is a report as it travels.
type ReportItem struct {
	Severity string `json:"severity"` // "ERROR", "WARNING", "DEPRECATION" or "INFO"
	Code     string `json:"code"`
	Text     string `json:"text"`
	Node     string `json:"node,omitempty"`
	Force    string `json:"force,omitempty"` // the option that passes an error by
}
