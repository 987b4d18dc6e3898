package status

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	"gpcs/internal/cli/console"
)

// daemonTimeout limits the wait for the nodes' daemons, so that an unresponsive peer cannot block a status command.
const daemonTimeout = 2 * time.Second

// DaemonStatus is the result of checking one node's daemon.
type DaemonStatus struct {
	Node, State string
	Build       version.Build // set only by QueryBuilds
}

// These are the values of DaemonStatus.State, worded as in pcs.
const (
	daemonOnline  = "Online"
	daemonOffline = "Offline"
	daemonDenied  = "Unable to authenticate"
)

// queryDaemons checks, in parallel, whether the daemon on each node responds and accepts this node's token. The results
// are in the order of nodes.
func queryDaemons(ctx context.Context, c *console.Call, nodes []string) []DaemonStatus {
	return queryEach(ctx, c, nodes, func(ctx context.Context, t *client.Target) (version.Build, error) {
		_, err := t.Remote(ctx, "check_auth", nil)
		return version.Build{}, err
	})
}

// QueryBuilds is like queryDaemons, but also requests the gpcs version of each daemon.
func QueryBuilds(ctx context.Context, c *console.Call, nodes []string) []DaemonStatus {
	return queryEach(ctx, c, nodes, func(ctx context.Context, t *client.Target) (version.Build, error) {
		if _, err := t.Remote(ctx, "check_auth", nil); err != nil {
			return version.Build{}, err
		}
		state, err := t.State(ctx)
		if err != nil { // the daemon is online, but its version is unknown
			return version.Build{Version: "unknown"}, nil
		}
		return state.Build, nil
	})
}

func queryEach(ctx context.Context, c *console.Call, nodes []string, request func(context.Context, *client.Target) (version.Build, error)) []DaemonStatus {
	results := make([]DaemonStatus, len(nodes))
	index := map[string]int{}
	for i, n := range nodes {
		results[i] = DaemonStatus{Node: n, State: daemonOffline}
		index[n] = i
	}
	targets, err := c.Targets(nodes)
	if err != nil {
		for i := range results {
			results[i].State = daemonDenied
		}
		return results
	}
	ctx, cancel := context.WithTimeout(ctx, daemonTimeout)
	defer cancel()
	client.Each(ctx, targets, request, func(t *client.Target, build version.Build, err error) {
		var f *client.Failure
		switch i := index[t.Name]; {
		case err == nil:
			results[i].State, results[i].Build = daemonOnline, build
		case errors.As(err, &f) && (f.Layer == client.LayerToken || f.Layer == client.LayerPin):
			results[i].State = daemonDenied
		}
	})
	return results
}

func daemonLines(results []DaemonStatus) string {
	var b strings.Builder
	for _, a := range results {
		fmt.Fprintf(&b, "  %s: %s\n", a.Node, a.State)
	}
	return b.String()
}

// BuildLines returns one line per node with the gpcs version that it runs. The lines must not contain the states that
// daemonLines prints, because scripts count those.
func BuildLines(results []DaemonStatus) string {
	var b strings.Builder
	for _, a := range results {
		build := a.Build.String()
		if a.State != daemonOnline || build == "" {
			build = "unknown"
		}
		fmt.Fprintf(&b, "  %s: %s\n", a.Node, build)
	}
	return b.String()
}

// services returns the state of the cluster's services on this node.
func services(l *console.StatusSource, root paths.Root) string {
	return serviceLine("corosync", true, l.State.Enabled) + serviceLine("pacemaker", true, l.State.Enabled) +
		serviceLine("pcsd", systemd.APIStarted(root), systemd.APIEnabled(root))
}

func serviceLine(name string, active, enabled bool) string {
	return fmt.Sprintf("  %s: %s/%s\n", name, map[bool]string{true: "active", false: "inactive"}[active],
		map[bool]string{true: "enabled", false: "disabled"}[enabled])
}

// remoteServices returns the state of the services on a remote node, as its gpcsd reports them.
func remoteServices(ctx context.Context, c *console.Call) string {
	var host api.Host
	if daemon, err := c.Local(); err != nil || daemon.RemoteJSON(ctx, "check_host", nil, &host) != nil {
		return "  pacemaker_remote: active/unknown\n  pcsd: inactive/unknown\n"
	}
	var b strings.Builder
	for _, name := range []string{"corosync", "pacemaker", "pacemaker_remote", "pcsd"} {
		s := host.Services[name]
		b.WriteString(serviceLine(name, s.Running, s.Enabled))
	}
	return b.String()
}
