package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
)

// nodeRemoval is the state of an operation that removes nodes from a cluster.
type nodeRemoval struct {
	*Env
	leaving         []string
	targets         []*client.Target // leaving nodes that are in known-hosts
	staying         []*client.Target // remaining nodes that are reachable
	unauthenticated []string         // leaving nodes that are not in known-hosts
	unreachable     []string         // leaving nodes on which the cluster could not be destroyed; set by destroy
	change          *confChange
	// enableTieBreaker is true if watchdog fencing needs auto_tie_breaker after the removal.
	enableTieBreaker bool
}

// RemoveNodes returns a plan that removes nodes from the cluster. base and cluster are the raw and the parsed content
// of the current corosync.conf. The plan destroys the cluster on the leaving nodes first, so that they never run in a
// cluster that no longer lists them. It cannot be rolled back.
func (e *Env) RemoveNodes(ctx context.Context, base []byte, cluster *conf.Corosync, names []string) (*Plan, error) {
	if err := e.Conclude(append(cluster.MissingNames(), cluster.ValidateRemoveNodes(names)...)); err != nil {
		return nil, err
	}
	r := &nodeRemoval{Env: e}
	for _, n := range names {
		if !slices.Contains(r.leaving, n) {
			r.leaving = append(r.leaving, n)
		}
	}
	if err := e.Conclude(r.check(ctx, cluster)); err != nil {
		return nil, err
	}
	next := cluster.Copy()
	r.apply(next)
	r.change = &confChange{Env: e, base: base, next: next, targets: r.staying}
	stay := namesOf(r.staying)
	keyWarnings := r.checkReservationKeys(ctx, cluster.NodeNames(), next.NodeNames())
	return &Plan{deliver: e.Report, Stops: r.leaving, Done: keyWarnings, Then: []Step{
		{Description: "stop cluster services, remove all cluster configuration", Nodes: r.leaving, do: r.destroy},
		{Description: "store corosync.conf", Nodes: stay, uninterruptible: true, do: r.store},
		e.reloadStep(r.staying, &r.staying),
		{Description: "delete the removed nodes from the CIB", Nodes: stay, uninterruptible: true,
			manualCommand: "pcs cluster node clear " + strings.Join(r.leaving, " "),
			do:            func(ctx context.Context) error { return e.Conclude(r.removeFromCIB(ctx)) }},
	}}, nil
}

// apply makes the removal in a corosync.conf.
func (r *nodeRemoval) apply(cluster *conf.Corosync) {
	cluster.RemoveNodes(r.leaving)
	if r.enableTieBreaker {
		cluster.SetQuorumOptions(map[string]string{"auto_tie_breaker": "1"})
	}
}

// check separates the nodes to remove from the remaining nodes, and returns the problems that prevent the removal.
func (r *nodeRemoval) check(ctx context.Context, cluster *conf.Corosync) report.List {
	all, reports := r.Members(cluster.NodeNames(), true)
	online, unreachable := r.online(ctx, all)
	reports = append(reports, unreachable...)
	var offlineNodes []string // remaining nodes that cannot be reached
	for _, name := range cluster.NodeNames() {
		known := slices.IndexFunc(all, func(t *client.Target) bool { return t.Name == name })
		on := slices.IndexFunc(online, func(t *client.Target) bool { return t.Name == name })
		leaves := slices.Contains(r.leaving, name)
		switch {
		case leaves && known >= 0:
			r.targets = append(r.targets, all[known])
		case leaves:
			r.unauthenticated = append(r.unauthenticated, name)
		case on >= 0:
			r.staying = append(r.staying, online[on])
		default:
			offlineNodes = append(offlineNodes, name)
		}
	}
	if len(r.staying) == 0 {
		return append(reports, report.NewError("UNABLE_TO_CONNECT_TO_ANY_REMAINING_NODE", "Unable to connect to any remaining cluster node"))
	}
	if len(offlineNodes) > 0 && r.SkipOffline {
		slices.Sort(offlineNodes)
		reports = append(reports, report.NewWarning("UNABLE_TO_CONNECT_TO_ALL_REMAINING_NODE", fmt.Sprintf("Remaining cluster %s %s could "+
			"not be reached, run 'pcs cluster sync' on any currently online node once the unreachable %s become available",
			report.Plural(len(offlineNodes), "node"), report.Quote(offlineNodes), report.Plural(len(offlineNodes), "one"))))
	}
	return slices.Concat(reports, r.checkTieBreaker(ctx, cluster), r.checkQuorum(ctx))
}

// checkTieBreaker determines whether watchdog fencing needs auto_tie_breaker because the number of nodes becomes even.
// If so, it checks that the remaining nodes are stopped, which that change requires.
func (r *nodeRemoval) checkTieBreaker(ctx context.Context, cluster *conf.Corosync) report.List {
	settings, err := watchdog.Load(r.Root)
	if err != nil && settings.Enabled {
		return report.List{report.NewError("SBD_CONFIG", fmt.Sprintf("unable to read the SBD configuration: %v", err))}
	}
	next := cluster.Copy()
	next.RemoveNodes(r.leaving)
	if r.enableTieBreaker = settings.Enabled && len(settings.Disks) == 0 && needsTieBreaker(next); !r.enableTieBreaker {
		return nil
	}
	return append(report.List{tieBreakerNeeded}, r.checkStopped(ctx, r.staying)...)
}

// checkQuorum returns an error report if the removal would cause a loss of quorum, or if that cannot be determined. It
// queries the leaving nodes. If none of them is in a quorate partition, the removal cannot affect quorum.
func (r *nodeRemoval) checkQuorum(ctx context.Context) report.List {
	loss, unknown := askQuorumLoss(ctx, r.targets, r.leaving, LosesQuorum)
	var out report.List
	for _, u := range unknown {
		out = append(out, report.NewWarning("NODE_COMMUNICATION_ERROR", u.err.Error()))
	}
	switch {
	case loss == quorumLost:
		out = append(out, report.NewOverridable("COROSYNC_QUORUM_WILL_BE_LOST", "This action will cause a loss of the quorum", report.Force, r.Force))
	case loss == quorumUnknown || len(r.targets) == 0:
		out = append(out, report.NewOverridable("COROSYNC_QUORUM_LOSS_UNABLE_TO_CHECK",
			"Unable to determine whether this action will cause a loss of the quorum", report.Force, r.Force))
	}
	return out
}

// destroy destroys the cluster on the leaving nodes. A node that cannot be reached is reported and removed anyway. If a
// node is still stopping its resources, or cannot stop them, the removal fails.
func (r *nodeRemoval) destroy(ctx context.Context) error {
	r.unreachable = slices.Clone(r.unauthenticated)
	if len(r.unauthenticated) > 0 {
		r.Report(removedUnreachable(r.unauthenticated))
	}
	if len(r.targets) == 0 {
		return nil
	}
	r.info("Destroying cluster on hosts: %s...", report.Quote(namesOf(r.targets)))
	var failed, busy []string
	client.Each(ctx, r.targets, retryOnTimeout("cluster_destroy", nil), func(t *client.Target, _ string, err error) {
		if err == nil {
			r.info("%s: Successfully destroyed cluster", t.Name)
			return
		}
		var f *client.Failure
		stillStopping := errors.As(err, &f) && f.Layer == client.LayerTimeout && f.Sent() && !r.SkipOffline
		if stillStopping || strings.Contains(err.Error(), api.ResourcesStillActive) {
			r.Report(report.NewError("NODE_COMMUNICATION_ERROR", err.Error()))
			busy = append(busy, t.Name)
			return
		}
		failed = append(failed, t.Name)
		r.Report(report.NewWarning("NODE_COMMUNICATION_ERROR", err.Error()))
	})
	if len(failed) > 0 {
		slices.Sort(failed)
		r.Report(removedUnreachable(failed))
		r.unreachable = append(r.unreachable, failed...)
	}
	if len(busy) == 0 {
		return nil
	}
	// The remaining steps must not be run manually, because they would delete a node that still runs resources.
	slices.Sort(busy)
	r.Report(report.NewError("NOT_FINISHED", fmt.Sprintf("No node was removed from corosync.conf or the CIB, because "+
		"resources may still be active on %s. Resolve that first, and then run the command again", report.Quote(busy))))
	return errExplained
}

func removedUnreachable(names []string) report.Report {
	node := report.Plural(len(names), "node")
	return report.NewWarning("NODES_TO_REMOVE_UNREACHABLE", fmt.Sprintf("Removed %[1]s %[2]s could not be reached and subsequently "+
		"deconfigured. Run 'pcs cluster destroy' on the unreachable %[1]s.", node, report.Quote(names)))
}

// store sends the remaining nodes a corosync.conf without the removed nodes. After a concurrent change, it applies the
// removal to the current file and retries.
func (r *nodeRemoval) store(ctx context.Context) error {
	c := r.change
	reports := c.send(ctx)
	for tries := 0; tries < 5 && c.conflict; tries++ {
		file, now, err := c.fetchCurrent(ctx)
		if err != nil {
			break
		}
		r.apply(now)
		c.base, c.next = file, now
		reports = c.send(ctx)
	}
	if !reports.Failed() {
		return nil
	}
	r.Report(reports...)
	r.reportUnfinished()
	return errExplained
}

// reportUnfinished reports the state of each node after a failed removal, and how to complete it. The removal cannot be
// undone, because the leaving nodes are already destroyed.
func (r *nodeRemoval) reportUnfinished() {
	names, updated := report.Quote(r.leaving), r.change.updated
	for _, t := range r.staying {
		state := fmt.Sprintf("%s: corosync.conf still lists %s", t.Name, names)
		switch {
		case slices.Contains(r.change.maybeUpdated, t):
			state = fmt.Sprintf("%s: corosync.conf may still list %s, because the node did not respond", t.Name, names)
		case slices.Contains(updated, t):
			state = fmt.Sprintf("%s: corosync.conf no longer lists %s, but has not been reloaded", t.Name, names)
		}
		r.Report(report.NewInfo("", state))
	}
	hint := "Run the command again with --skip-offline. When all nodes are reachable, run 'pcs cluster sync'"
	if len(updated) > 0 {
		hint = fmt.Sprintf("When all nodes are reachable, log in to '%s' and run 'pcs cluster sync', 'pcs cluster reload corosync' and 'pcs cluster node clear %s'",
			updated[0].Name, strings.Join(r.leaving, " "))
	}
	r.Report(report.NewError("", "The nodes were not removed from corosync.conf on all remaining nodes. The running cluster is not affected. "+hint))
}

// removeFromCIB deletes the removed nodes from the CIB. It sends the request to all remaining nodes, because each node
// of a stopped cluster has its own CIB file. A running cluster keeps an unreachable node that may run resources.
func (r *nodeRemoval) removeFromCIB(ctx context.Context) report.List {
	var reports report.List
	var unclean []string
	request := map[string]any{"node_list": r.leaving}
	if len(r.unreachable) > 0 {
		request["unreachable_nodes"] = r.unreachable
	}
	type result struct {
		api.FileResult
		Unclean []string `json:"unclean_nodes"`
	}
	form := dataJSON(request)
	client.Each(ctx, r.staying, func(ctx context.Context, t *client.Target) (result, error) {
		var response result
		err := t.RemoteJSON(ctx, "remove_nodes_from_cib", form, &response)
		return response, err
	}, func(t *client.Target, response result, err error) {
		unclean = append(unclean, response.Unclean...)
		switch {
		case err != nil:
			reports = append(reports, CallFailed(err))
		case response.Code != "success":
			reason := ""
			if response.Message != "" {
				reason = ": " + response.Message
			}
			reports = append(reports, report.NewError("NODE_REMOVE_IN_PACEMAKER_FAILED",
				fmt.Sprintf("%s: Unable to remove node(s) %s from pacemaker%s", t.Name, report.Quote(r.leaving), reason)))
		}
	})
	for _, name := range slices.Compact(slices.Sorted(slices.Values(unclean))) {
		reports = append(reports, report.NewWarning("REMOVED_NODE_IS_UNCLEAN", fmt.Sprintf("Node '%[1]s' may still run resources, "+
			"so it stays in the CIB, and they are not recovered until it has been fenced. If the cluster cannot fence it, power it "+
			"off and run 'pcs stonith confirm %[1]s'. Then run 'pcs cluster node clear %[1]s'", name)).With(report.Payload{"node": name}))
	}
	return reports
}
