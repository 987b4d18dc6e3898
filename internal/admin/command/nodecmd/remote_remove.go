package nodecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/stopmark"
)

// RemoveRemoteNode moves the resources off a remote node, removes the node and stops Pacemaker Remote on its host.
type RemoveRemoteNode struct {
	Node   string // a name or an address
	NoStop bool   // do not stop the connection resource first
	command.NodeOverrides
}

// Run implements Change. It first stops the connection resources, which moves all resources off the nodes. It deletes
// the connection resources only after every step that can be rolled back.
func (r RemoveRemoteNode) Run(ctx context.Context, env command.Env) error {
	remove := func(doc *cib.Document) report.List {
		return node.RemoveRemote(doc, r.Node, node.Removal{Force: r.Force, Offline: env.Offline()})
	}
	if usesCIBFile(env) {
		return env.EditCIB(ctx, remove)
	}
	o, err := findNodesToRemove(ctx, env, r.Node, r.Force, node.FindRemoteNodes)
	if err != nil {
		return err
	}
	if err := env.CheckEdit(ctx, remove); err != nil {
		return err
	}
	work := rollout.LeavingRemoteNodes{Names: o.names}
	if !r.NoStop && !r.Force {
		var stopped resource.TargetRoles
		disable := func(doc *cib.Document) report.List {
			stopped = resource.SaveTargetRoles(doc, o.names)
			return stopped.Stop(doc)
		}
		work.Before = []rollout.Step{rollout.NewStep("stop the connection to "+report.Quote(o.names), o.members, func(ctx context.Context) error {
			return command.StopBeforeDelete(ctx, env, command.DeletingEdit{Edit: remove, Kind: stopmark.StopsDependents, Instead: command.Quietly(disable),
				Check: func() error { return resourcecmd.CheckNodesEmpty(ctx, env, o.names) }})
		}, func(ctx context.Context) {
			if len(stopped) > 0 {
				reportRollbackFailure(env, env.EditCIB(ctx, stopped.Restore),
					"To connect to the nodes again, run 'pcs resource enable "+strings.Join(stopped.IDs(), " ")+"'")
			}
		})}
	}
	return runPlanWithEdit(ctx, env, remove, func(e *rollout.Env) (*rollout.Plan, error) {
		e.Force, e.SkipOffline = r.Force, r.SkipOffline
		work.Then = []rollout.Step{
			rollout.NewStep("remove "+report.Quote(o.names)+" from the configuration", o.members,
				func(ctx context.Context) error { return env.EditCIB(ctx, remove) }, nil).
				Uninterruptible("pcs resource delete " + strings.Join(o.names, " ")),
			e.ForgetNodes(o.names, o.members),
		}
		return e.RemoveRemoteNodes(ctx, work)
	})
}

var _ = command.Declare(command.Plain, func(r *RemoveRemoteNode) command.Descriptor {
	return command.Descriptor{
		Name:    "cluster node delete-remote",
		Synonym: "remove-remote", PrintSynonym: true,
		Usage:   "<node identifier> [--no-stop] [--future]",
		Summary: "Remove a remote node from the cluster.",
		Details: "Identify the node by its name or address. Its resources move to other nodes, and " +
			"pacemaker_remote is stopped on it.",
		Examples:   []string{"remote1"},
		Permission: auth.Full, Plan: command.PlanCIB, Delegate: command.ToDaemon,
		Syntax: command.Syntax{command.Arg(&r.Node),
			command.Force("Remove all nodes that match, without stopping their resources first, even if their hosts cannot be reached.",
				&r.Force),
			command.Flag(opt.NoStop, &r.NoStop), command.Accepts(opt.Future.Ignored(), opt.File, opt.CorosyncConf, opt.RequestTimeout),
			command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API: []command.API{command.NewAPI("cluster.node_remove_remote", auth.Full, command.NodeNameParam(&r.Node),
			command.NodeOverridesParam(&r.NodeOverrides))},
	}
})

// RemoveGuestNode turns a guest node back into an ordinary resource, and stops Pacemaker Remote in the guest.
type RemoveGuestNode struct {
	Node string // a name, an address or a resource ID
	Wait command.Wait
	command.NodeOverrides
}

// Run implements Change. It moves the resources off the guest and removes the guest node from the CIB before it stops
// pacemaker_remote. Otherwise, the cluster would see a lost connection and restart the virtual machine or container.
func (r RemoveGuestNode) Run(ctx context.Context, env command.Env) error {
	remove := func(doc *cib.Document) report.List {
		return node.RemoveGuest(doc, r.Node, node.Removal{Force: r.Force, Offline: env.Offline()})
	}
	if usesCIBFile(env) {
		return r.Wait.AfterEdit(ctx, env, nil, remove)
	}
	o, err := findNodesToRemove(ctx, env, r.Node, r.Force, node.FindGuestNodes)
	if err != nil {
		return err
	}
	if err := env.CheckEdit(ctx, remove); err != nil {
		return err
	}
	work := rollout.LeavingRemoteNodes{Names: o.names, Before: []rollout.Step{
		o.evacuate(env, r.Force),
		rollout.NewStep("remove guest node "+report.Quote(o.names)+" from the configuration", o.members, func(ctx context.Context) error {
			if err := env.EditCIB(ctx, remove); err != nil {
				return err
			}
			return command.WaitApplied(ctx, env, r.Wait.Timeout)
		}, func(ctx context.Context) {
			restore := func(doc *cib.Document) report.List { return node.RestoreGuests(doc, o.leaving) }
			reportRollbackFailure(env, env.EditCIB(ctx, restore),
				"To restore the guest node, run 'pcs cluster node add-guest'")
		}),
	}}
	return runPlanWithEdit(ctx, env, remove, func(e *rollout.Env) (*rollout.Plan, error) {
		e.Force, e.SkipOffline = r.Force, r.SkipOffline
		work.Then = []rollout.Step{e.ForgetNodes(o.names, o.members)}
		return e.RemoveRemoteNodes(ctx, work)
	})
}

var _ = command.Declare(command.Plain, func(r *RemoveGuestNode) command.Descriptor {
	return command.Descriptor{
		Name:    "cluster node delete-guest",
		Synonym: "remove-guest",
		Usage:   "<node identifier>",
		Summary: "Turn a guest node back into an ordinary resource.",
		Details: "Identify the node by its name, address or resource ID. Its resources move to other nodes, and " +
			"pacemaker_remote is stopped on it.",
		Examples:   []string{"guest1"},
		Permission: auth.Full, Plan: command.PlanCIB, Delegate: command.ToDaemon,
		Via: []string{"/run_pcs"},
		Syntax: command.Syntax{command.Arg(&r.Node), command.Force("Remove all nodes that match, even if their hosts cannot be reached.", &r.Force),
			command.WaitOption(&r.Wait), command.Accepts(opt.File, opt.CorosyncConf, opt.RequestTimeout), command.Flag(opt.SkipOffline, &r.SkipOffline)},
	}
})

// remoteRemoval describes the remote or guest nodes to remove. members has the names of the cluster nodes.
type remoteRemoval struct {
	leaving []node.Leaving
	names   []string
	members []string
}

// findNodesToRemove uses find to look up the remote or guest nodes that id identifies.
func findNodesToRemove(ctx context.Context, env command.Env, id string, force bool,
	find func(*cib.Document, string, bool) ([]node.Leaving, report.List)) (o remoteRemoval, err error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return o, err
	}
	leaving, reports := find(doc, id, force)
	if reports.Failed() { // warnings are printed later, when the CIB is edited
		return o, env.Conclude(reports)
	}
	members, err := env.ClusterNodes()
	return remoteRemoval{leaving, node.Names(leaving), members}, err
}

// reportRollbackFailure reports a non-nil error from a rollback, together with the remedy that the user must apply.
func reportRollbackFailure(env command.Env, err error, remedy string) {
	if err != nil {
		env.Report(report.NewError("", fmt.Sprintf("%v. %s", err, remedy)))
	}
}

// evacuate returns a step that puts the nodes into standby and waits until their resources have moved away.
func (o remoteRemoval) evacuate(env command.Env, force bool) rollout.Step {
	var putInStandby []string // the nodes that this command put into standby
	mode := func(on bool) func(doc *cib.Document) report.List {
		return func(doc *cib.Document) report.List { return node.SetMode(doc, "standby", on, putInStandby, false) }
	}
	return rollout.NewStep("move resources off "+report.Quote(o.names), o.members, func(ctx context.Context) error {
		doc, err := env.ReadCIB(ctx)
		if err != nil {
			return err
		}
		putInStandby = slices.DeleteFunc(slices.Clone(o.names), func(n string) bool { return node.InStandby(doc, n) })
		if err := env.EditCIB(ctx, mode(true)); err != nil {
			return err
		}
		if err := command.WaitApplied(ctx, env, 0); err != nil {
			return err
		}
		if force {
			return nil
		}
		return resourcecmd.CheckNodesEmpty(ctx, env, o.names)
	}, func(ctx context.Context) {
		reportRollbackFailure(env, env.EditCIB(ctx, mode(false)),
			"To allow resources on the nodes again, run 'pcs node unstandby "+strings.Join(putInStandby, " ")+"'")
	})
}
