package resourcecmd

import (
	"cmp"
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// Relocate moves resources to the given nodes with temporary constraints. It removes them even if waiting fails.
type Relocate struct {
	// IDs selects the resources for which the front end computes Targets. It is empty for all resources.
	IDs     []string
	Targets []resource.BestNode
}

var _ = command.Declare(command.Plain, func(r *Relocate) command.Descriptor {
	return command.Descriptor{
		Name:       "resource relocate run",
		Usage:      "[<resource id>]...",
		Summary:    "Move the named resources, or all resources, to their preferred nodes.",
		Details:    "The command creates temporary constraints and removes them after the resources have moved.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanEffects,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Args(0, &r.IDs)},
	}
})

// WaitingToMove is the message that Relocate reports before it waits for the cluster.
const WaitingToMove = "\nWaiting for resources to move...\n"

// Run implements Change.
func (r Relocate) Run(ctx context.Context, env command.Env) error {
	var waitErr error
	constrain := func(doc *cib.Document) report.List { return resource.Relocate(doc, r.Targets) }
	err := env.Temporarily(ctx, constrain, resource.ClearRelocation, func() {
		env.Report(report.NewInfo("", WaitingToMove))
		switch idle, err := env.WaitIdle(ctx, command.DefaultWaitTimeout); {
		case err != nil:
			waitErr = err
		case !idle:
			waitErr = grammar.Fail("waiting timeout%s", command.PendingActions(ctx, env))
		default:
			waitErr = checkRelocated(ctx, env, r.Targets)
		}
	})
	return cmp.Or(err, waitErr)
}

// checkRelocated fails if a resource is not running on the node to which it was relocated.
func checkRelocated(ctx context.Context, env command.Env, goals []resource.BestNode) error {
	s, err := command.Observe(ctx, env)
	if err != nil {
		return err
	}
	var reports report.List
	for _, goal := range goals {
		arrived := s.Running(goal.Resource).On(goal.Node)
		if goal.Promoted {
			arrived = arrived.Promoted()
		}
		if len(arrived) == 0 {
			detail := fmt.Sprintf("%s on node '%s'", command.Choose(goal.Promoted, " as promoted", ""), goal.Node)
			reports = append(reports, s.NotRunning([]string{goal.Resource}, detail))
		}
	}
	return env.Conclude(reports)
}

// ClearRelocation removes the constraints that "pcs resource relocate run" created.
type ClearRelocation struct{}

// Run implements Change.
func (ClearRelocation) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, resource.ClearRelocation)
}

var _ = command.Declare(command.Plain, func(*ClearRelocation) command.Descriptor {
	return command.Descriptor{
		Name:       "resource relocate clear",
		Summary:    "Remove the constraints that an interrupted 'relocate run' left behind.",
		Examples:   []string{""},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Accepts(opt.File)},
	}
})
