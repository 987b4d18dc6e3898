package crmresource

import (
	"cmp"
	"context"
	"slices"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/version"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/engine/sched"
)

// This file has the crm_resource commands that need a running cluster. If the CIB is a file, they must not contact the
// cluster.

// cleanup clears failures, or with --refresh the whole operation history.
func cleanup(ctx context.Context, a *tool.Buffered) int {
	if a.CIBFile() != "" {
		return skipCleanup(ctx, a)
	}
	args := []string{"resource", a.LastOf("cleanup", "refresh")}
	if args[1] == "refresh" && a.HasOption("force") {
		args = append(args, "--force")
	}
	if id, ok := a.Option("resource"); ok {
		args = append(args, id)
		if a.HasOption("force") {
			args = append(args, "--strict")
		}
	}
	for _, option := range []string{"node", "operation", "interval"} {
		if value, ok := a.Option(option); ok {
			args = append(args, option+"="+value)
		}
	}
	return a.RunPcs(ctx, args...)
}

// skipCleanup runs instead of cleanup if the CIB is a file. It only checks that the resource and the node exist.
func skipCleanup(ctx context.Context, a *tool.Buffered) int {
	r := &resourceTool{Buffered: a, id: a.LastValue("resource")}
	if code := r.open(ctx, resourceCommand{option: "cleanup"}); code != tool.ExitOK {
		return code
	}
	if r.rsc == nil {
		return a.Succeed(nil, "Dry run: skipping clean-up of %s due to CIB_file\n", cmp.Or(a.LastValue("node"), "all nodes"))
	}
	for _, n := range slices.Backward(r.cluster.Nodes) {
		if r.node == nil || r.node == n {
			a.AddError("Dry run: skipping clean-up of %s on %s due to CIB_file", r.id, n.Name)
		}
	}
	reasons := crmtools.Reasons{Cluster: r.cluster, Resource: r.rsc, Node: r.node}
	return a.Succeed(reasons.CheckXML(r.rsc), "%s", reasons.CheckText(r.rsc))
}

// waitIdle waits until the cluster has no pending actions.
func waitIdle(ctx context.Context, a *tool.Buffered) int {
	if a.CIBFile() != "" {
		return checkFileIdle(ctx, a)
	}
	if _, err := a.RunningState(ctx); err != nil {
		return a.CIBError(err)
	}
	timeout, _ := a.TimeoutOption() // crmResource has already validated --timeout
	timeout = cmp.Or(timeout, console.DefaultWaitTimeout)
	idle, err := a.WaitIdle(ctx, timeout)
	switch {
	case err != nil:
		return a.CIBError(err)
	case !idle:
		return a.End(tool.ExitTimeout, "Error performing operation: Timer expired: the cluster still has pending actions after %v", timeout)
	}
	return a.End(tool.ExitOK, "")
}

// checkFileIdle runs instead of waitIdle if the CIB is a file. It fails immediately if actions are pending, because no
// cluster will run them.
func checkFileIdle(ctx context.Context, a *tool.Buffered) int {
	doc, err := a.LoadCIB(ctx)
	if err != nil {
		return a.CIBError(err)
	}
	// A DC with other software may consider other actions necessary.
	if !a.HasOption("quiet") && !version.IsOwnDC(option.Read(doc, 0).Get("dc-version")) {
		a.Put(nil, "warning: wait option may not work properly in mixed-version cluster\n")
	}
	result, err := sched.Schedule(doc, sched.Options{Now: a.Clock().Unix()})
	switch {
	case err != nil:
		return a.CIBError(err)
	case len(result.Summary) > 0:
		return a.End(tool.ExitTimeout, "%s has pending actions, which cannot complete without a live cluster", a.CIBFile())
	}
	return a.End(tool.ExitOK, "")
}
