// Package crmsimulate implements crm_simulate.
package crmsimulate

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crm_simulate": {
			Summary: "Simulate the cluster's response to events or configuration changes.",
			Example: "--live-check --simulate --node-fail node2",
			Main:    tool.WithXMLOutput(crmSimulateOptions, crmSimulate),
		},
	}
}
