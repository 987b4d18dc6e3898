package stonithcmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/status/decisions"
)

// ReadSBD returns the SBD configuration of all cluster nodes.
type ReadSBD struct{}

// Query implements Query. The result is a []api.SBDNode.
func (ReadSBD) Query(ctx context.Context, env command.Env) (any, error) {
	names, err := env.ClusterNodes()
	if err != nil {
		return nil, err
	}
	nodes, err := env.Rollout()
	if err != nil {
		return nil, err
	}
	list := make([]api.SBDNode, len(names))
	for i, name := range names {
		list[i] = api.SBDNode{Node: name, Error: "the node is not authenticated"}
	}
	targets, _ := nodes.Members(names, false) // the entries of the other nodes keep their error
	client.Each(ctx, targets, readSBDNode, func(t *client.Target, node api.SBDNode, err error) {
		if err != nil {
			node = api.SBDNode{Node: t.Name, Error: client.Reason(err)}
		}
		list[slices.Index(names, t.Name)] = node
	})
	var active time.Duration
	if doc, err := env.LiveCIB(ctx); err == nil { // otherwise the cluster is stopped
		active = fence.LongestWatchdogTimeout(doc)
	}
	setFencingTimeouts(list, active)
	return list, nil
}

var _ = command.Declare(command.Plain, func(*ReadSBD) command.Descriptor {
	return command.Descriptor{API: []command.API{
		command.NewAPI("sbd.get_config", auth.Read),
	}}
})

// setFencingTimeouts sets the FencingTimeout of the nodes that use SBD. The property applies to all nodes, now and
// after a restart, so it is based on the longest of the configured watchdog timeouts and the active one.
func setFencingTimeouts(nodes []api.SBDNode, active time.Duration) {
	longest := active
	for _, n := range nodes {
		if seconds, err := strconv.Atoi(n.Options["SBD_WATCHDOG_TIMEOUT"]); err == nil && seconds > 0 {
			longest = max(longest, time.Duration(seconds)*time.Second)
		} else if n.Enabled || n.Running {
			longest = max(longest, watchdog.DefaultTimeout)
		}
	}
	for i, n := range nodes {
		if n.Enabled || n.Running {
			nodes[i].FencingTimeout = fmt.Sprintf("%ds", 2*longest/time.Second)
		}
	}
}

func readSBDNode(ctx context.Context, t *client.Target) (api.SBDNode, error) {
	var host struct {
		Services map[string]api.Service `json:"services"`
	}
	if err := t.RemoteJSON(ctx, "check_host", nil, &host); err != nil {
		return api.SBDNode{}, err
	}
	service := host.Services["sbd"]
	node := api.SBDNode{Node: t.Name, Enabled: service.Enabled, Running: service.Running, Options: map[string]string{}}
	if !node.Enabled && !node.Running {
		return node, nil // the node may have no configuration file
	}
	text, err := t.Remote(ctx, "get_sbd_config", nil)
	for _, a := range conf.ParseEnvironment([]byte(text)) {
		switch a.Name {
		case "SBD_WATCHDOG_DEV":
			node.Watchdog = a.Value
		case "SBD_DEVICE":
			node.Devices = conf.SBDDisks(a.Value)
		case "SBD_OPTS", "SBD_PACEMAKER": // "pcs stonith sbd enable" generates these
		default:
			node.Options[a.Name] = a.Value
		}
	}
	return node, err
}

// warnAboutWatchdogFencing warns about the nodes of a running cluster that only their watchdog can fence. Enabling and
// disabling SBD both reset stonith-watchdog-timeout. advice is the last sentence of the warning.
func warnAboutWatchdogFencing(ctx context.Context, env command.Env, advice string) {
	before, err := env.LiveCIB(ctx)
	if err != nil {
		return // the cluster is stopped
	}
	after := before.Copy()
	for _, set := range cib.PropertySets(after) {
		for _, pair := range set.SelectElements("nvpair") {
			if name := cib.Name(pair); name == edit.WatchdogTimeoutProperty || name == edit.LegacyWatchdogTimeoutProperty {
				set.RemoveChild(pair)
			}
		}
	}
	losses := decisions.FencingLosses(before, after, env.Clock().Unix())
	if len(losses) > 0 {
		env.Report(report.NewWarning("WATCHDOG_FENCING_ENDS",
			"Watchdog fencing ends immediately, because this command resets the property stonith-watchdog-timeout. "+advice))
	}
	for _, text := range losses {
		env.Report(report.NewWarning("NODE_NO_LONGER_FENCEABLE", text))
	}
}
