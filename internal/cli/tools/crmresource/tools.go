// Package crmresource implements crm_resource and crm_failcount.
package crmresource

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crm_failcount": {
			Summary: "Query or clear the fail count of a resource.",
			Example: "--query --resource db",
			Main:    tool.WithTextOutput(crmFailcountOptions, crmFailcount),
		},
		"crm_resource": {
			Summary: "Query and change resources.",
			Example: "--resource db --locate",
			Main:    tool.WithXMLOutput(crmResourceOptions, crmResource),
		},
	}
}
