package crmnode

import (
	"context"
	"fmt"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

// pacemakerDaemon runs under the name of a Pacemaker daemon. It only prints the version or the option metadata, which
// pcs requests. gpcsd does the daemon's actual work.
func pacemakerDaemon(_ context.Context, t *tool.Invocation) int {
	if len(t.Argv) == 1 && (t.Argv[0] == "metadata" || t.Argv[0] == "meta-data") {
		fmt.Fprint(t.Stdout, "<?xml version=\"1.0\"?>\n", string(cib.Print(crmtools.DaemonMetadata(t.ToolName, version.Pacemaker))))
		return tool.ExitOK
	}
	if len(t.Argv) == 1 && t.Argv[0] == "version" { // crmsh runs this before every command
		fmt.Fprintf(t.Stdout, "CRM Version: %s (gpcs)\n", version.Pacemaker)
		return tool.ExitOK
	}
	return t.Errorf(tool.ExitUsage, "gpcsd replaces this daemon. The only supported commands are: %s metadata|version", t.ToolName)
}
