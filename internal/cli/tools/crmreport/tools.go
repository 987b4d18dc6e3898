// Package crmreport implements crm_report, and collects the data for "pcs cluster report".
package crmreport

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crm_report": {
			Summary: "Collect diagnostic data from the cluster.",
			Example: "--dest /tmp/outage",
			Main:    crmReport,
		},
	}
}
