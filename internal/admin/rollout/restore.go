package rollout

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
)

// Restore returns a plan that restores a "pcs config backup" archive on nodes. It fails unless the cluster is stopped
// on all of them.
func (e *Env) Restore(ctx context.Context, nodes []string, archive []byte) (*Plan, error) {
	var targets []*client.Target
	for _, n := range nodes {
		targets = append(targets, e.Peers.Host(n, e.Known.Hosts[n]))
	}
	var refused []string
	for _, r := range e.checkStopped(ctx, targets) {
		if r.Severity == report.Error {
			refused = append(refused, r.Text)
		}
	}
	if len(refused) > 0 {
		return nil, pcsErrorf("%s\nYou need to stop the cluster on all nodes in order to restore the configuration; nothing was changed.",
			strings.Join(refused, "\n"))
	}
	g := e.group(targets)
	return &Plan{deliver: e.Report, Then: []Step{g.step("restore the backup", func(ctx context.Context) error { return g.restore(ctx, archive) }, nil)}}, nil
}

func (g *group) restore(ctx context.Context, archive []byte) error {
	ctx, cancel := withResponseGrace(ctx)
	defer cancel()
	var failed []string
	client.Each(ctx, g.targets, Remote("config_restore", 0, url.Values{"tarball": {string(archive)}}), func(t *client.Target, _ string, err error) {
		if err != nil {
			failed = append(failed, fmt.Sprintf("%s: %s", t.Name, client.Reason(err)))
			return
		}
		g.info("%s: Succeeded", t.Name)
	})
	if len(failed) > 0 {
		return fmt.Errorf("unable to restore all nodes\n%s\nDo not start the cluster until the restore has succeeded on all nodes. "+
			"The previous CIB of any node would replace the restored one", strings.Join(failed, "\n"))
	}
	return nil
}
