// Package crmcib implements the Pacemaker tools that query, edit, compare and check the CIB as a whole.
package crmcib

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"cibadmin": {
			Summary: "Query or change the CIB as XML.",
			Example: "--query --scope resources",
			Main:    tool.WithXMLOutput(cibadminOptions, cibadmin),
		},
		"cibsecret": {
			Summary:  "Keep secret resource parameters out of the CIB.",
			Commands: cibsecretCommands,
			Example:  "stash fence-node1 password",
			Main:     tool.WithXMLOutput(cibsecretOptions, cibsecret),
		},
		"crm_diff": {
			Summary: "Compare two CIBs, or apply a patch.",
			Example: "--original old.xml --new new.xml",
			Main:    tool.WithXMLOutput(crmDiffOptions, crmDiff),
		},
		"crm_rule": {
			Summary: "Check whether a rule in the CIB is in effect.",
			Example: "--check --rule office-hours",
			Main:    crmRule,
		},
		"crm_shadow": {
			Summary: "Edit a copy of the CIB and commit it later.",
			Example: "--create test",
			Main:    tool.WithXMLOutput(crmShadowOptions, crmShadow),
		},
		"crm_verify": {
			Summary: "Check a CIB for errors.",
			Example: "--live-check --verbose",
			Main:    tool.WithXMLOutput(crmVerifyOptions, crmVerify),
		},
	}
}
