package program

import (
	"context"
	"fmt"

	"gpcs/internal/api"
	"gpcs/internal/release"
)

const pacemakerdOptions = `
version|$        Print the version.
features|F       Print the version and the supported features.
shutdown|S       Stop cluster services on this node.
standby|s        Accepted for compatibility. Has no effect.
foreground|f     Accepted for compatibility. Has no effect.
pid-file|p=FILE  Accepted for compatibility. Has no effect.
verbose|V        Accepted for compatibility. Has no effect.
`

// pacemakerd tells its version, which agents ask for, and stops the cluster on
// this node.
func pacemakerd(ctx context.Context, t *toolCall) int {
	if err := t.parse(pacemakerdOptions); err != nil {
		return t.misused(err)
	}
	if t.has("shutdown") {
		if err := t.DoHere(ctx, api.ClusterCommand{Do: "stop"}, "Could not shut down"); err != nil {
			return t.failed(err)
		}
		return exitOK
	}
	if !t.has("version") && !t.has("features") {
		return t.fails(exitUsage, "the cluster is one service here, to start it type: pcs cluster start")
	}
	if t.has("features") {
		fmt.Fprintf(t.Stdout, "Pacemaker %s (Build: gpcs)\n Supporting v%s: agent-manpages cibsecrets corosync-ge-2 monotonic remote systemd\n",
			release.Pacemaker, release.Features)
		return exitOK
	}
	return t.version()
}

// version prints the release whose behaviour the helper programs have.
func (t *toolCall) version() int {
	fmt.Fprintf(t.Stdout, "Pacemaker %s\n", release.Pacemaker)
	return exitOK
}
