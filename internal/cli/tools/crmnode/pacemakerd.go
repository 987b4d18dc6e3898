package crmnode

import (
	"context"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

const pacemakerdOptions = `
features|F       Print the version and the supported features.
shutdown|S       Stop cluster services on this node.
standby|s        Not supported. Run 'pcs node standby' and 'pcs cluster start' instead.
foreground|f     Ignored, as in Pacemaker.
pid-file|p=FILE  Ignored, as in Pacemaker.
`

// pacemakerd implements the options of pacemakerd(8) that print the features, which agents query, and that stop cluster
// services on this node.
func pacemakerd(ctx context.Context, a *tool.Buffered) int {
	switch {
	case a.HasOption("features"):
		list := cib.NewElement("features")
		for _, name := range strings.Fields(tool.Features) {
			list.AddChild(tool.TextElement("feature", name))
		}
		e := cib.NewElement("pacemakerd", "version", version.Pacemaker, "build", "gpcs", "feature_set", version.Features)
		return a.Succeed(tool.WithChildren(e, list), "Pacemaker %s (Build: gpcs)\n Supporting v%s: %s\n", version.Pacemaker, version.Features, tool.Features)
	case a.HasOption("shutdown"):
		if err := a.RunOnLocalNode(ctx, api.ClusterCommand{Do: "stop"}, "Could not shut down"); err != nil {
			return a.CIBError(err)
		}
		return a.End(tool.ExitOK, "")
	}
	return a.End(tool.ExitUsage, "gpcsd replaces this daemon. To start the cluster, run: pcs cluster start")
}
