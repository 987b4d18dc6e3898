// Package crmmon implements crm_mon.
package crmmon

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crm_mon": {
			Summary: "Show the status of the cluster.",
			Example: "--one-shot --inactive",
			Main:    crmMon,
		},
	}
}
