package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newRemoveRemote() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "delete-remote <node identifier> [--no-stop] [--future]",
		Synonym: "remove-remote",
		Summary: "Remove a remote node from the cluster.",
		Details: "Identify the node by its name or address. Its resources move to other nodes, and " +
			"pacemaker_remote is stopped on it.",
		Options: opt.List{
			opt.Force.WithHelp("Remove all nodes that match, without stopping their resources first, even if their hosts cannot be reached."),
			opt.NoStop, opt.Future.Ignored(), opt.File, opt.CorosyncConf, opt.RequestTimeout,
			opt.SkipOffline,
		},
		Examples:   []string{"remote1"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanCIB,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.Exactly(1, nodeRemoveRemote),
	})
}

func newRemoveGuest() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "delete-guest <node identifier>",
		Synonym: "remove-guest",
		Summary: "Turn a guest node back into an ordinary resource.",
		Details: "Identify the node by its name, address or resource ID. Its resources move to other nodes, and " +
			"pacemaker_remote is stopped on it.",
		Options: opt.List{
			opt.Force.WithHelp("Remove all nodes that match, even if their hosts cannot be reached."),
			opt.Wait, opt.File, opt.CorosyncConf, opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{"guest1"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanCIB,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.Exactly(1, nodeRemoveGuest),
	})
}

// remoteRemoval describes the remote or guest nodes to remove. members has the names of the cluster nodes.
type remoteRemoval struct {
	leaving []node.Leaving
	names   []string
	members []string
}

// findNodesToRemove uses find to look up the remote or guest nodes that id identifies.
func findNodesToRemove(ctx context.Context, c *console.Call, id string, force bool,
	find func(*cib.Document, string, bool) ([]node.Leaving, report.List)) (o remoteRemoval, err error) {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return o, err
	}
	leaving, reports := find(doc, id, force)
	if reports.Failed() { // warnings are printed later, when the CIB is edited
		return o, c.Conclude(reports)
	}
	members, err := c.ClusterNodes()
	return remoteRemoval{leaving, node.Names(leaving), members}, err
}

// reportRollbackFailure reports a non-nil error from a rollback, together with the remedy that the user must apply.
func reportRollbackFailure(c *console.Call, err error, remedy string) {
	if err != nil {
		c.Report(report.NewError("", fmt.Sprintf("%v. %s", err, remedy)))
	}
}

func nodeRemoveRemote(ctx context.Context, c *console.Call) error {
	return RemoveRemoteNode(ctx, c, command.RemoveRemoteNode{Node: c.Args[0], NoStop: c.Has("--no-stop"), NodeOverrides: c.NodeOverrides()})
}

// RemoveRemoteNode removes remote nodes, for both the CLI and the APIs. It first stops the connection resources, which
// moves all resources off the nodes. It deletes the connection resources only after every step that can be rolled back.
func RemoveRemoteNode(ctx context.Context, c *console.Call, r command.RemoveRemoteNode) error {
	remove := func(doc *cib.Document) report.List {
		return node.RemoveRemote(doc, r.Node, node.Removal{Force: r.Force, Offline: c.Has("-f")})
	}
	if usesCIBFile(c) {
		return c.EditCIB(ctx, remove)
	}
	o, err := findNodesToRemove(ctx, c, r.Node, r.Force, node.FindRemoteNodes)
	if err != nil {
		return err
	}
	if err := c.CheckEdit(ctx, remove); err != nil {
		return err
	}
	work := rollout.LeavingRemoteNodes{Names: o.names}
	if !r.NoStop && !r.Force {
		var stopped resource.TargetRoles
		work.Before = []rollout.Step{rollout.NewStep("stop the connection to "+report.Quote(o.names), o.members, func(ctx context.Context) (err error) {
			stopped, err = command.StopBeforeDelete(ctx, c, o.names, nil)
			return err
		}, func(ctx context.Context) {
			if len(stopped) > 0 {
				reportRollbackFailure(c, c.EditCIB(ctx, stopped.Restore), "To connect to the nodes again, run 'pcs resource enable "+strings.Join(stopped.IDs(), " ")+"'")
			}
		})}
	}
	return runPlanWithEdit(ctx, c, remove, func(e *rollout.Env) (*rollout.Plan, error) {
		e.Force, e.SkipOffline = r.Force, r.SkipOffline
		work.Then = []rollout.Step{
			rollout.NewStep("remove "+report.Quote(o.names)+" from the configuration", o.members, func(ctx context.Context) error { return c.EditCIB(ctx, remove) }, nil).
				Uninterruptible("pcs resource delete " + strings.Join(o.names, " ")),
			e.ForgetNodes(o.names, o.members),
		}
		return e.RemoveRemoteNodes(ctx, work)
	})
}

// nodeRemoveGuest implements "pcs cluster node delete-guest". It moves the resources off the guest and removes the
// guest node from the CIB before it stops pacemaker_remote. Otherwise, the cluster would see a lost connection and
// restart the virtual machine or container.
func nodeRemoveGuest(ctx context.Context, c *console.Call) error {
	remove := func(doc *cib.Document) report.List {
		return node.RemoveGuest(doc, c.Args[0], node.Removal{Force: c.Has("--force"), Offline: c.Has("-f")})
	}
	wait, err := c.ResourceWait()
	if err != nil {
		return err
	}
	if usesCIBFile(c) {
		return c.EditCIBAndWait(ctx, wait, remove)
	}
	o, err := findNodesToRemove(ctx, c, c.Args[0], c.Has("--force"), node.FindGuestNodes)
	if err != nil {
		return err
	}
	if err := c.CheckEdit(ctx, remove); err != nil {
		return err
	}
	work := rollout.LeavingRemoteNodes{Names: o.names, Before: []rollout.Step{
		o.evacuate(c),
		rollout.NewStep("remove guest node "+report.Quote(o.names)+" from the configuration", o.members, func(ctx context.Context) error {
			if err := c.EditCIB(ctx, remove); err != nil {
				return err
			}
			return c.WaitApplied(ctx, max(wait, 0))
		}, func(ctx context.Context) {
			reportRollbackFailure(c, c.EditCIB(ctx, func(doc *cib.Document) report.List { return node.RestoreGuests(doc, o.leaving) }),
				"To restore the guest node, run 'pcs cluster node add-guest'")
		}),
	}}
	return runPlanWithEdit(ctx, c, remove, func(e *rollout.Env) (*rollout.Plan, error) {
		work.Then = []rollout.Step{e.ForgetNodes(o.names, o.members)}
		return e.RemoveRemoteNodes(ctx, work)
	})
}

// evacuate returns a step that puts the nodes into standby and waits until their resources have moved away.
func (o remoteRemoval) evacuate(c *console.Call) rollout.Step {
	var putInStandby []string // the nodes that this command put into standby
	mode := func(on bool) func(doc *cib.Document) report.List {
		return func(doc *cib.Document) report.List { return node.SetMode(doc, "standby", on, putInStandby, false) }
	}
	return rollout.NewStep("move resources off "+report.Quote(o.names), o.members, func(ctx context.Context) error {
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		putInStandby = slices.DeleteFunc(slices.Clone(o.names), func(n string) bool { return node.InStandby(doc, n) })
		if err := c.EditCIB(ctx, mode(true)); err != nil {
			return err
		}
		if err := c.WaitApplied(ctx, 0); err != nil {
			return err
		}
		if c.Has("--force") {
			return nil
		}
		return command.CheckNodesEmpty(ctx, c, o.names)
	}, func(ctx context.Context) {
		reportRollbackFailure(c, c.EditCIB(ctx, mode(false)), "To allow resources on the nodes again, run 'pcs node unstandby "+strings.Join(putInStandby, " ")+"'")
	})
}
