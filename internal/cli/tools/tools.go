// Package tools lists and runs the Pacemaker and Corosync command-line tools, such as crm_resource, cibadmin and
// corosync-cfgtool. Agents and scripts call the tools by name, and each name is a link to the gpcs binary.
//
// Each subpackage implements the tools of one subject, in files that are named after the tools. Package tool has what
// they share: it parses the options, loads the CIB and prints the result. Package admin/crmtools computes the results.
package tools

import (
	"context"
	"maps"

	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/convert"
	"gpcs/internal/cli/tools/corosync"
	"gpcs/internal/cli/tools/crmattr"
	"gpcs/internal/cli/tools/crmcib"
	"gpcs/internal/cli/tools/crmmon"
	"gpcs/internal/cli/tools/crmnode"
	"gpcs/internal/cli/tools/crmreport"
	"gpcs/internal/cli/tools/crmresource"
	"gpcs/internal/cli/tools/crmsimulate"
	"gpcs/internal/cli/tools/crmticket"
	"gpcs/internal/cli/tools/fencing"
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools by name.
func Tools() map[string]tool.Tool {
	all := map[string]tool.Tool{}
	for _, tools := range []map[string]tool.Tool{
		convert.Tools(), corosync.Tools(), crmattr.Tools(), crmcib.Tools(), crmmon.Tools(), crmnode.Tools(),
		crmreport.Tools(), crmresource.Tools(), crmsimulate.Tools(), crmticket.Tools(), fencing.Tools(),
	} {
		maps.Copy(all, tools)
	}
	return all
}

// Run runs the named tool; see tool.Tool.Run. ok is false if there is no such tool.
func Run(ctx context.Context, pcs tool.Pcs, env console.Env, name string, argv []string) (status int, ok bool) {
	program, ok := Tools()[name]
	if !ok {
		return 0, false
	}
	return program.Run(ctx, pcs, env, name, argv), true
}
