package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin"
	"gpcs/internal/admin/edit"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/engine/explain"
	"gpcs/internal/report"
)

// DeleteResources deletes resources or fence devices. In a running cluster it stops the resources first.
type DeleteResources struct {
	IDs     []string
	Stonith bool
	NoStop  bool
	// Force implies NoStop and allows deleting the last fence device.
	Force bool
}

// forgetNodesTimeout limits the wait for the cluster to release deleted remote nodes.
const forgetNodesTimeout = 30 * time.Second

// Run implements Change.
func (r DeleteResources) Run(ctx context.Context, env Env) error {
	if !env.Offline() && !r.Stonith && !r.NoStop && !r.Force {
		if _, err := StopBeforeDelete(ctx, env, r.IDs); err != nil {
			return err
		}
	}
	var nodes []string // remote and guest nodes that are deleted with the resources
	err := env.EditCIB(ctx, func(doc *cib.Document) report.List {
		before := edit.RemoteNodeNames(doc)
		out := admin.DeleteResources(doc, r.IDs, admin.Deletion{Stonith: r.Stonith, Offline: env.Offline(), Force: r.Force})
		after := edit.RemoteNodeNames(doc)
		nodes = slices.DeleteFunc(before, func(n string) bool { return slices.Contains(after, n) })
		return out
	})
	if err != nil || env.Offline() || env.DryRun() || len(nodes) == 0 {
		return err
	}
	env.Say(report.NewWarning("USE_COMMAND_REMOVE_REMOTE", "This command is not sufficient for removing remote and guest nodes. "+
		"To complete the removal, remove pacemaker authkey and stop and disable pacemaker_remote on the node(s) manually: "+
		"'pcs cluster destroy' on "+report.Quote(nodes)+" does that."))
	if _, err := env.WaitIdle(ctx, forgetNodesTimeout); err != nil {
		return err
	}
	return forgetNodes(ctx, env, nodes)
}

// CommandLine implements Described.
func (r DeleteResources) CommandLine() Line {
	return pcs(commandGroup(r.Stonith), "delete").arg(r.IDs...).flag("--no-stop", r.NoStop).flag("--force", r.Force)
}

func forgetNodes(ctx context.Context, env Env, nodes []string) error {
	return env.DoHere(ctx, api.ClusterCommand{Do: "forget", Nodes: nodes},
		fmt.Sprintf("Unable to remove node(s) %s from pacemaker", report.Quote(nodes)))
}

// StopBeforeDelete disables the running primitives that would be deleted with ids, and fails if they do not stop.
// It returns the primitives that it left disabled.
func StopBeforeDelete(ctx context.Context, env Env, ids []string) (disabled []string, err error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	primitives, reports := admin.PrimitivesOf(doc, ids)
	if reports.Failed() {
		return nil, env.Conclude(reports)
	}
	var nodes []string
	for _, id := range primitives {
		if node := edit.NodeOf(cib.FindResource(doc, id)); node != "" {
			nodes = append(nodes, node)
		}
	}
	running, err := filterRunning(ctx, env, primitives)
	if err != nil {
		return nil, err
	}
	if len(running) == 0 {
		return nil, CheckNodesEmpty(ctx, env, nodes)
	}
	env.Say(report.NewInfo("STOPPING_RESOURCES_BEFORE_DELETING", fmt.Sprintf("Stopping %s %s before deletion",
		report.Plural(len(running), "resource"), report.Quote(running))).With(report.Payload{"resource_id_list": running}))
	disable := func(doc *cib.Document) report.List { return admin.DisableResources(doc, running) }
	enableIfCancelled := func(doc *cib.Document) report.List {
		if ctx.Err() == nil {
			return nil
		}
		return admin.EnableResources(doc, running)
	}
	var waitErr error
	err = env.Temporarily(ctx, quietly(disable), quietly(enableIfCancelled), EnableResources{IDs: running},
		func() { waitErr = WaitApplied(ctx, env, 0) })
	if err != nil {
		return nil, err
	}
	still, err := filterRunning(ctx, env, running)
	if err := cmp.Or(waitErr, err); err != nil {
		return running, err
	}
	if len(still) == 0 {
		return running, CheckNodesEmpty(ctx, env, nodes)
	}
	text := fmt.Sprintf("Cannot stop %s %s before deleting", report.Plural(len(still), "resource"), report.Quote(still))
	return running, env.Conclude(report.List{
		report.Passed("CANNOT_STOP_RESOURCES_BEFORE_DELETING", text, report.Force, false).With(report.Payload{"resource_id_list": still}),
	})
}

// Reenable enables the resources that StopBeforeDelete disabled. It reports only errors.
func Reenable(ctx context.Context, env Env, ids []string) error {
	return env.EditCIB(ctx, quietly(func(doc *cib.Document) report.List { return admin.EnableResources(doc, ids) }))
}

// CheckNodesEmpty fails if a resource may still run on one of the nodes. If the cluster forgot that node, it would
// start the resource a second time elsewhere.
func CheckNodesEmpty(ctx context.Context, env Env, nodes []string) error {
	if len(nodes) == 0 || env.DryRun() {
		return nil
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	stay, err := explain.Staying(doc, nodes, env.Clock())
	if err != nil || len(stay) == 0 {
		return err
	}
	return Errorf("RESOURCES_STILL_ON_NODE", report.Payload{"node_list": nodes},
		"%s. It would be started elsewhere, too, so %s stays in the configuration. Run the command again once that is over; if the host is "+
			"off for good run 'pcs stonith confirm %s' before. Use --force to override", stay[0].Sentence(), report.Quote(nodes), nodes[0])
}

// filterRunning returns the resources that are active.
func filterRunning(ctx context.Context, env Env, ids []string) ([]string, error) {
	view, err := readView(ctx, env)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return len(view.ByRole(id).Nodes(false)) == 0 }), nil
}
