// Package convert implements crm_error and iso8601, which convert result codes and dates without using a cluster.
package convert

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crm_error": {
			Summary: "Describe a Pacemaker return code or exit status.",
			Example: "--exit 102",
			Main:    tool.WithXMLOutput(crmErrorOptions, crmError),
		},
		"iso8601": {
			Summary: "Convert ISO 8601 dates, and add durations to them.",
			Example: "--now --duration P1D",
			Main:    tool.WithXMLOutput(isoOptions, iso8601),
		},
	}
}
