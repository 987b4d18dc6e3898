// Package crmnode implements the Pacemaker tools that query nodes, and the commands that stand in for Pacemaker's
// daemons.
package crmnode

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crmadmin": {
			Summary: "Query the state of the cluster's controllers.",
			Example: "--dc_lookup",
			Main:    crmadmin,
		},
		"crm_node": {
			Summary: "Show the nodes of the cluster, or delete the records of a removed node.",
			Example: "--list",
			Main:    tool.WithXMLOutput(crmNodeOptions, crmNode),
		},
		"pacemakerd": {
			Summary: "Print the Pacemaker version, or stop cluster services.",
			Example: "--features",
			Main:    tool.WithXMLOutput(pacemakerdOptions, pacemakerd),
		},
		"pacemaker-based": {
			Summary: "Print the metadata of the CIB manager's options.",
			Example: "metadata",
			Main:    pacemakerDaemon,
		},
		"pacemaker-controld": {
			Summary: "Print the metadata of the controller's options.",
			Example: "metadata",
			Main:    pacemakerDaemon,
		},
		"pacemaker-fenced": {
			Summary: "Print the metadata of the fencer's options.",
			Example: "metadata",
			Main:    pacemakerDaemon,
		},
		"pacemaker-schedulerd": {
			Summary: "Print the metadata of the scheduler's options.",
			Example: "metadata",
			Main:    pacemakerDaemon,
		},
	}
}
