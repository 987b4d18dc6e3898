package resourcecmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/fix"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/decisions"
)

// DeleteResources deletes resources or fence devices. In a running cluster it stops the resources first.
type DeleteResources struct {
	IDs     []string
	Stonith bool
	NoStop  bool
	// Force allows deleting the last fence device. It implies NoStop, except as described at needsConfigurationToStop.
	Force bool
}

// Run implements Change.
func (r DeleteResources) Run(ctx context.Context, env command.Env) error {
	var nodes []string // remote and guest nodes that are deleted with the resources
	remove := func(doc *cib.Document) report.List {
		before := edit.RemoteNodeNames(doc)
		out := resource.Delete(doc, r.IDs, resource.Deletion{Stonith: r.Stonith, Offline: env.Offline(), Force: r.Force})
		after := edit.RemoteNodeNames(doc)
		nodes = slices.DeleteFunc(before, func(n string) bool { return slices.Contains(after, n) })
		return out
	}
	var err error
	if env.Offline() || r.Stonith || r.NoStop || r.Force && !needsConfigurationToStop(ctx, env, r.IDs) {
		err = env.EditCIB(ctx, remove)
	} else {
		err = command.StopBeforeDelete(ctx, env, command.DeletingEdit{Edit: remove, Kind: stopmark.StopsDependents,
			Check: func() error { return CheckNodesEmpty(ctx, env, nodes) }})
	}
	if err != nil || env.Offline() || len(nodes) == 0 {
		return err
	}
	env.Report(report.NewWarning("USE_COMMAND_REMOVE_REMOTE", "This command is not sufficient for removing remote and guest nodes. "+
		"To complete the removal, remove pacemaker authkey and stop and disable pacemaker_remote on the node(s) manually: "+
		"run 'pcs cluster destroy' on "+report.Quote(nodes)+"."))
	if env.DryRun() {
		return nil
	}
	if _, err := env.WaitIdle(ctx, rollout.ForgetTimeout); err != nil {
		return err
	}
	return ForgetNodes(ctx, env, nodes)
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *DeleteResources) []command.Descriptor {
	api := func(k resourceKind) []command.API {
		return []command.API{command.NewAPI(k.group+".delete", auth.Write, k.asID(param.OneID(k.id(), &r.IDs)), param.Force(&r.Force))}
	}
	return []command.Descriptor{{
		Name:       "resource delete",
		Synonym:    "remove",
		Usage:      "<resource id|group id|bundle id|clone id>... [--no-stop] [--future]",
		Summary:    "Stop and delete resources.",
		Details:    "Constraints that refer to them are deleted too, as are groups and clones that become empty.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed: command.Fixed(&r.Stonith, false),
		Syntax: command.Syntax{command.UniqueArgs(1, &r.IDs),
			command.Force("Do not stop the resources first, unless their agent is pgsqlms or ocf:gpcs:postgresql, and treat forceable errors as warnings.",
				&r.Force),
			command.Accepts(opt.File, opt.Future.Ignored()), command.Flag(opt.NoStop, &r.NoStop)},
		API: api(plainResource),
	}, {
		Name:       "stonith delete",
		Synonym:    "remove",
		Usage:      "<stonith id>...",
		Summary:    "Delete fence devices.",
		Examples:   []string{"fence-node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed:  command.Fixed(&r.Stonith, true),
		Syntax: command.Syntax{command.UniqueArgs(1, &r.IDs), command.Accepts(opt.File), command.Force(command.AllowNoFencingHelp, &r.Force)},
		API:    api(fenceDevice),
	}}
})

// needsConfigurationToStop reports whether a running resource with trait.StopsBeforeDeletion would be deleted with ids, and
// could be stopped first.
func needsConfigurationToStop(ctx context.Context, env command.Env, ids []string) bool {
	now, err := command.Observe(ctx, env)
	if err != nil {
		return false // the deletion reports the error
	}
	primitives, _ := resource.PrimitivesOf(now.Doc, ids)
	if !slices.ContainsFunc(now.Primitives(""), func(p *model.Resource) bool {
		return p.Has(trait.StopsBeforeDeletion) && len(p.RunningOn) > 0 && slices.Contains(primitives, p.ConfiguredID())
	}) {
		return false
	}
	running := activeAmong(now, primitives)
	predicted, err := now.Predict(env, resource.SaveTargetRoles(now.Doc, running).Stop)
	return err == nil && len(activeAmong(predicted, running)) == 0
}

// ForgetNodes tells the local daemon to forget nodes that have been removed.
func ForgetNodes(ctx context.Context, env command.Env, nodes []string) error {
	return env.RunOnLocalNode(ctx, api.ClusterCommand{Do: "forget", Nodes: nodes},
		fmt.Sprintf("Unable to remove node(s) %s from pacemaker", report.Quote(nodes)))
}

// activeAmong returns the subset of ids that is active.
func activeAmong(s *command.Snapshot, ids []string) []string {
	active := s.Active("").Names()
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !slices.Contains(active, id) })
}

// CheckNodesEmpty fails if a resource may still run on one of the nodes. If that node were removed, the cluster would
// start the resource a second time elsewhere.
func CheckNodesEmpty(ctx context.Context, env command.Env, nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	stay, err := decisions.WhyStillActive(doc, nodes, fix.ApplyStep, env.Clock())
	if err != nil {
		return err
	}
	if len(stay) == 0 {
		return checkNodesKnown(doc, nodes, env.Clock())
	}
	return command.Errorf("RESOURCES_STILL_ON_NODE", report.Payload{"node_list": nodes},
		"%s. The resource could be started on a second node, so %s stays in the configuration. Retry after the resource has stopped. If the host is "+
			"permanently powered off, run 'pcs stonith confirm %s' first. Use --force to override", stay[0].Sentence(), report.Quote(nodes), nodes[0])
}

// checkNodesKnown fails if one of the nodes was connected before the cluster lost its status, and has been neither
// reached nor fenced since. The CIB then lists no resources on the node, although they may still run.
func checkNodesKnown(doc *cib.Document, nodes []string, now time.Time) error {
	cluster, err := model.UnpackForExecution(doc, now.Unix())
	if err != nil || !cluster.Config.Fencing {
		return err
	}
	for _, n := range cluster.Nodes {
		if n.Kind == model.RemoteNode && n.Unclean && n.Unseen && slices.Contains(nodes, n.Name) && remotenode.Registered(doc, n.Name) {
			return command.Errorf("RESOURCES_STILL_ON_NODE", report.Payload{"node_list": []string{n.Name}},
				"The cluster does not know which resources run on '%[1]s'. They could be started on a second node, so '%[1]s' stays in the "+
					"configuration. If its connection resource is disabled, enable it. If the host is powered off, "+
					"run 'pcs stonith confirm %[1]s' first. Use --force to override", n.Name)
		}
	}
	return nil
}
