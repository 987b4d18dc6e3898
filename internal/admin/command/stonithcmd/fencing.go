package stonithcmd

import (
	"cmp"
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// FenceNode reboots a node or powers it off.
type FenceNode struct {
	Node string
	Off  bool
}

// Run implements Change.
func (r FenceNode) Run(ctx context.Context, env command.Env) error {
	request := api.FenceRequest{Do: api.FenceReboot, Node: r.Node}
	if r.Off {
		request.Do = api.FenceOff
	}
	if err := env.Fence(ctx, request); err != nil {
		return command.Errorf("FENCING_FAILED", report.Payload{"node": r.Node, "reason": err.Error()}, "unable to fence '%s'\n%s", r.Node, err)
	}
	env.Report(report.NewInfo("NODE_FENCED", "Node: "+r.Node+" fenced").With(report.Payload{"node": r.Node}))
	return nil
}

var _ = command.Declare(command.Recovery, func(r *FenceNode) command.Descriptor {
	return command.Descriptor{
		Name:       "stonith fence",
		Usage:      "<node> [--off]",
		Summary:    "Fence a node now.",
		Details:    "By default, the node is rebooted.",
		Examples:   []string{"node2"},
		Permission: auth.Full, Plan: command.PlanEffects,
		Syntax:     command.Syntax{command.Arg(&r.Node), command.Flag(opt.Off.WithHelp("Power the node off instead of rebooting it."), &r.Off)},
		WrongCount: "must specify one (and only one) node to fence",
		API:        []command.API{command.NewAPI("stonith.fence", auth.Full, command.NodeParam(&r.Node), param.Bool("off", &r.Off).Optional())},
	}
})

// ConfirmFencing tells the cluster that a node is powered off. The cluster does not verify this.
type ConfirmFencing struct{ Node string }

// Run implements Change.
func (r ConfirmFencing) Run(ctx context.Context, env command.Env) error {
	if err := env.Fence(ctx, api.FenceRequest{Do: api.FenceConfirm, Node: r.Node}); err != nil {
		return command.Errorf("FENCING_CONFIRMATION_FAILED", report.Payload{"node": r.Node, "reason": err.Error()},
			"unable to confirm fencing of node '%s'\n%s", r.Node, err)
	}
	return nil
}

var _ = command.Declare(command.Recovery, func(r *ConfirmFencing) command.Descriptor {
	return command.Descriptor{
		Name:       "stonith confirm",
		Usage:      "<node> [--yes]",
		Summary:    "Tell the cluster that a node is powered off.",
		Details:    "Warning: the cluster does not verify this. If the node is still running, data can be corrupted.",
		Examples:   []string{"node2"},
		Permission: auth.Full, Plan: command.PlanEffects,
		Syntax:     command.Syntax{command.Arg(&r.Node), command.Accepts(opt.ForceAsYes), command.PrintedFlag(opt.Yes)},
		WrongCount: "must specify one (and only one) node to confirm fenced",
		API:        []command.API{command.NewAPI("stonith.confirm", auth.Full, command.NodeParam(&r.Node))},
	}
})

// CleanFenceHistory deletes the fencing history of a node, or of all nodes if Node is empty.
type CleanFenceHistory struct{ Node string }

// Run implements Change.
func (r CleanFenceHistory) Run(ctx context.Context, env command.Env) error {
	if err := env.Fence(ctx, api.FenceRequest{Do: api.FenceForget, Node: r.Node}); err != nil {
		return command.Errorf("FENCE_HISTORY_COMMAND_ERROR", report.Payload{"reason": err.Error()}, "unable to cleanup fence history\n%s", err)
	}
	env.Report(report.NewInfo("FENCE_HISTORY_CLEANED", "cleaning up fencing-history for node "+cmp.Or(r.Node, "*")))
	return nil
}

var _ = command.Declare(command.Plain, func(r *CleanFenceHistory) command.Descriptor {
	return command.Descriptor{
		Name:       "stonith history cleanup",
		Usage:      "[<node>]",
		Summary:    "Clear the fencing history of one node, or of all nodes.",
		Examples:   []string{"node2"},
		Permission: auth.Full, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.OptionalArg(&r.Node)},
		API:    []command.API{command.NewAPI("stonith.history_cleanup", auth.Full, command.OptionalNodeParam(&r.Node))},
	}
})
