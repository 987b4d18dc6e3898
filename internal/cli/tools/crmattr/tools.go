// Package crmattr implements the Pacemaker tools that read and change node attributes and cluster properties.
package crmattr

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"attrd_updater": {
			Summary: "Set, query or delete a transient node attribute.",
			Example: "--name pingd --update 1000",
			Main:    tool.WithXMLOutput(attrdUpdaterOptions, attrdUpdater),
		},
		"crm_attribute": {
			Summary: "Set, query or delete a node attribute or a cluster property.",
			Example: "--node node1 --name rack --update 2",
			Main:    tool.WithXMLOutput(crmAttributeOptions, crmAttribute),
		},
		"crm_standby": {
			Summary: "Query or set the standby mode of a node.",
			Example: "--node node1 --update on",
			Main:    tool.WithTextOutput(crmStandbyOptions, crmStandby),
		},
		"crm_master": {
			Summary: "Set, query or delete a promotion score.",
			Example: "--resource db --update 100",
			Main:    crmMaster,
		},
	}
}
