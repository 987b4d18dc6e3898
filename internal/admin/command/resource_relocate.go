package command

import (
	"cmp"
	"context"
	"fmt"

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

var _ = declare(plain, func(r *Relocate) Descriptor {
	return Descriptor{
		Name:       "resource relocate run",
		Usage:      "[<resource id>]...",
		Summary:    "Move the named resources, or all resources, to their preferred nodes.",
		Details:    "The command creates temporary constraints and removes them after the resources have moved.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: PlanEffects,
		Via:    []string{api.PathChange},
		Syntax: Syntax{args(0, &r.IDs)},
	}
})

// WaitingToMove is the message that Relocate reports before it waits for the cluster.
const WaitingToMove = "\nWaiting for resources to move...\n"

// Run implements Change.
func (r Relocate) Run(ctx context.Context, env Env) error {
	var waitErr error
	constrain := func(doc *cib.Document) report.List { return resource.Relocate(doc, r.Targets) }
	err := env.Temporarily(ctx, constrain, resource.ClearRelocation, func() {
		env.Report(report.NewInfo("", WaitingToMove))
		switch idle, err := env.WaitIdle(ctx, DefaultWaitTimeout); {
		case err != nil:
			waitErr = err
		case !idle:
			waitErr = grammar.Fail("waiting timeout%s", PendingActions(ctx, env))
		default:
			waitErr = checkRelocated(ctx, env, r.Targets)
		}
	})
	return cmp.Or(err, waitErr)
}

// checkRelocated fails if a resource is not running on the node to which it was relocated.
func checkRelocated(ctx context.Context, env Env, goals []resource.BestNode) error {
	s, err := observe(ctx, env)
	if err != nil {
		return err
	}
	var reports report.List
	for _, goal := range goals {
		arrived := s.running(goal.Resource).on(goal.Node)
		if goal.Promoted {
			arrived = arrived.promoted()
		}
		if len(arrived) == 0 {
			detail := fmt.Sprintf("%s on node '%s'", choose(goal.Promoted, " as promoted", ""), goal.Node)
			reports = append(reports, s.notRunning([]string{goal.Resource}, detail))
		}
	}
	return env.Conclude(reports)
}

// ClearRelocation removes the constraints that "pcs resource relocate run" created.
type ClearRelocation struct{}

// Run implements Change.
func (ClearRelocation) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, resource.ClearRelocation)
}

var _ = declare(plain, func(*ClearRelocation) Descriptor {
	return Descriptor{
		Name:       "resource relocate clear",
		Summary:    "Remove the constraints that an interrupted 'relocate run' left behind.",
		Examples:   []string{""},
		Permission: auth.Write, Plan: PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: Syntax{accepts(opt.File)},
	}
})
