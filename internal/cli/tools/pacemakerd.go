package tools

import (
	"context"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
)

const pacemakerdOptions = `
features|F       Print the version and the supported features.
shutdown|S       Stop cluster services on this node.
standby|s        Not supported. Run 'pcs node standby' and 'pcs cluster start' instead.
foreground|f     Ignored, as in Pacemaker.
pid-file|p=FILE  Ignored, as in Pacemaker.
`

// features are the optional parts of Pacemaker that gpcs implements.
const features = "agent-manpages cibsecrets corosync-ge-2 lsb monotonic remote service systemd"

// pacemakerd implements the options of pacemakerd(8) that print the features, which agents query, and that stop cluster
// services on this node.
func pacemakerd(ctx context.Context, a *bufferedCall) int {
	switch {
	case a.has("features"):
		list := cib.NewElement("features")
		for _, name := range strings.Fields(features) {
			list.AddChild(textElement("feature", name))
		}
		e := cib.NewElement("pacemakerd", "version", version.Pacemaker, "build", "gpcs", "feature_set", version.Features)
		return a.print(withChildren(e, list), "Pacemaker %s (Build: gpcs)\n Supporting v%s: %s\n", version.Pacemaker, version.Features, features)
	case a.has("shutdown"):
		if err := a.RunOnLocalNode(ctx, api.ClusterCommand{Do: "stop"}, "Could not shut down"); err != nil {
			return a.cibError(err)
		}
		return a.end(exitOK, "")
	}
	return a.end(exitUsage, "gpcsd replaces this daemon. To start the cluster, run: pcs cluster start")
}

// printVersion prints the Pacemaker version that the tools emulate.
func (a *bufferedCall) printVersion() int {
	e := cib.NewElement("version", "program", "Pacemaker", "version", version.Pacemaker, "author", "the gpcs contributors",
		"build", "gpcs", "features", features)
	return a.print(e, "Pacemaker %s\n", version.Pacemaker)
}

// version is like printVersion, for a tool that has only text output.
func (t *toolCall) version() int { return (&bufferedCall{toolCall: t}).printVersion() }
