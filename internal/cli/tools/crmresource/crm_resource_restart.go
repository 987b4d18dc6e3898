package crmresource

import (
	"context"
	"errors"
	"slices"

	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/status"
)

// restartResource stops a resource and starts it again. Unlike 'pcs resource restart', it accepts a fence device, restarts a
// member of a cloned group without the members before it, and accepts --node for any resource that runs on that node.
func restartResource(ctx context.Context, a *tool.Buffered) int {
	if !a.HasOption("resource") {
		return a.End(tool.ExitUsage, needsResource)
	}
	r := &resourceTool{Buffered: a, id: a.LastValue("resource")}
	if code := r.open(ctx, resourceCommand{option: "restart"}); code != tool.ExitOK {
		return code
	}
	if code := r.rejectCloneInstance(); code != tool.ExitOK {
		return code
	}
	request := r.restartRequest()
	placements, node := r.view.Placements(request.ID), a.LastValue("node")
	switch {
	case node != "" && !slices.ContainsFunc(placements, func(p status.Placement) bool { return p.Node == node }):
		a.AddError("%s is not running on %s and so cannot be restarted", r.id, node)
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	case len(placements) == 0:
		a.AddError("%s is not running anywhere and so cannot be restarted", r.id)
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	case a.CIBFile() != "":
		return a.End(tool.ExitUsage, "--restart needs a running cluster, but the CIB is the file %s", a.CIBFile())
	}
	a.OnReport = func(item report.Report) {
		if item.Severity != report.Info {
			a.AddError("%s", item.String())
		}
	}
	switch err := request.Run(ctx, a.Call); {
	case errors.As(err, new(console.ExitError)):
		return failWithStatus(a, tool.ExitError) // the cause has been reported
	case err != nil:
		return a.End(tool.ExitError, "%s", console.ErrorReason(err))
	}
	return a.Succeed(nil, "%s successfully restarted\n", request.ID)
}

// restartRequest returns the restart of the selected resource. A bundled resource stands for its bundle. With --node,
// a cloned resource stands for the whole clone instance on that node.
func (r *resourceTool) restartRequest() resourcecmd.RestartResource {
	request := resourcecmd.RestartResource{ID: r.id, Exact: true}
	request.Timeout, _ = r.TimeoutOption()
	outer := r.rsc.Top()
	if outer.Parent != nil { // only a bundle is above the top
		outer = outer.Parent
	}
	if outer.Kind == model.Bundle || outer.Kind == model.Clone && r.HasOption("node") {
		request.ID, request.Node = outer.ID, r.LastValue("node")
	}
	return request
}
