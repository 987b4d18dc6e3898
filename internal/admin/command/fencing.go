package command

import (
	"cmp"
	"context"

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
func (r FenceNode) Run(ctx context.Context, env Env) error {
	request := api.FenceRequest{Do: api.FenceReboot, Node: r.Node}
	if r.Off {
		request.Do = api.FenceOff
	}
	if err := env.Fence(ctx, request); err != nil {
		return Errorf("FENCING_FAILED", report.Payload{"node": r.Node, "reason": err.Error()}, "unable to fence '%s'\n%s", r.Node, err)
	}
	env.Report(report.NewInfo("NODE_FENCED", "Node: "+r.Node+" fenced").With(report.Payload{"node": r.Node}))
	return nil
}

var _ = declare(recovery, func(r *FenceNode) Descriptor {
	return Descriptor{
		Name:       "stonith fence",
		Usage:      "<node> [--off]",
		Summary:    "Fence a node now.",
		Details:    "By default, the node is rebooted.",
		Examples:   []string{"node2"},
		Permission: auth.Full, Plan: PlanEffects,
		Syntax:     Syntax{arg(&r.Node), flag(opt.Off.WithHelp("Power the node off instead of rebooting it."), &r.Off)},
		WrongCount: "must specify one (and only one) node to fence",
		API:        []API{endpoint("stonith.fence", auth.Full, nodeParam(&r.Node), param.Bool("off", &r.Off).Optional())},
	}
})

// ConfirmFencing tells the cluster that a node is powered off. The cluster does not verify this.
type ConfirmFencing struct{ Node string }

// Run implements Change.
func (r ConfirmFencing) Run(ctx context.Context, env Env) error {
	if err := env.Fence(ctx, api.FenceRequest{Do: api.FenceConfirm, Node: r.Node}); err != nil {
		return Errorf("FENCING_CONFIRMATION_FAILED", report.Payload{"node": r.Node, "reason": err.Error()},
			"unable to confirm fencing of node '%s'\n%s", r.Node, err)
	}
	return nil
}

var _ = declare(recovery, func(r *ConfirmFencing) Descriptor {
	return Descriptor{
		Name:       "stonith confirm",
		Usage:      "<node> [--yes]",
		Summary:    "Tell the cluster that a node is powered off.",
		Details:    "Warning: the cluster does not verify this. If the node is still running, data can be corrupted.",
		Examples:   []string{"node2"},
		Permission: auth.Full, Plan: PlanEffects,
		Syntax:     Syntax{arg(&r.Node), accepts(opt.ForceAsYes), printedFlag(opt.Yes)},
		WrongCount: "must specify one (and only one) node to confirm fenced",
		API:        []API{endpoint("stonith.confirm", auth.Full, nodeParam(&r.Node))},
	}
})

// CleanFenceHistory deletes the fencing history of a node, or of all nodes if Node is empty.
type CleanFenceHistory struct{ Node string }

// Run implements Change.
func (r CleanFenceHistory) Run(ctx context.Context, env Env) error {
	if err := env.Fence(ctx, api.FenceRequest{Do: api.FenceForget, Node: r.Node}); err != nil {
		return Errorf("FENCE_HISTORY_COMMAND_ERROR", report.Payload{"reason": err.Error()}, "unable to cleanup fence history\n%s", err)
	}
	env.Report(report.NewInfo("FENCE_HISTORY_CLEANED", "cleaning up fencing-history for node "+cmp.Or(r.Node, "*")))
	return nil
}

var _ = declare(plain, func(r *CleanFenceHistory) Descriptor {
	return Descriptor{
		Name:       "stonith history cleanup",
		Usage:      "[<node>]",
		Summary:    "Clear the fencing history of one node, or of all nodes.",
		Examples:   []string{"node2"},
		Permission: auth.Full, Plan: PlanNodes,
		Syntax: Syntax{optionalArg(&r.Node)},
		API:    []API{endpoint("stonith.history_cleanup", auth.Full, optionalNodeParam(&r.Node))},
	}
})
