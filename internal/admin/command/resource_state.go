package command

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/expiry"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
)

// EnableResources allows the cluster to start resources or to use fence devices.
type EnableResources struct {
	IDs     []string // resources or tags
	Stonith bool
	Wait    Wait
}

// Run implements Change.
func (r EnableResources) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, r.IDs, r.Stonith, "enable"); err != nil {
		return err
	}
	return setTargetRole(ctx, env, r.IDs, true, r.Wait, func(doc *cib.Document) report.List { return resource.Enable(doc, r.IDs) })
}

// CommandLine implements Described.
func (r EnableResources) CommandLine() Line {
	return pcs(commandGroup(r.Stonith), "enable").arg(r.IDs...).wait(r.Wait)
}

// setTargetRole applies an edit and waits until the resources, and the members of tags, are running or stopped.
func setTargetRole(ctx context.Context, env Env, ids []string, running bool, wait Wait, edit Edit) error {
	var expanded []string
	err := env.EditCIB(ctx, func(doc *cib.Document) report.List {
		expanded = resource.ExpandTags(doc, ids)
		if wait.Enabled {
			wait.ignored = findBystanders(doc, expanded, env.Clock())
		}
		return edit(doc)
	})
	if err != nil {
		return err
	}
	return wait.Await(ctx, env, expanded, running)
}

// DisableResources stops resources or fence devices and keeps them stopped.
type DisableResources struct {
	IDs     []string // resources or tags
	Stonith bool
	// Safe rejects the request if it would affect other resources. With AllowMoves, only resources that would stay
	// stopped or demoted are considered.
	Safe, AllowMoves bool
	// AllowNoFencing allows disabling the last fence device.
	AllowNoFencing bool
	Wait           Wait
	// For, if not zero, is the time after which the cluster restores the earlier target-role.
	For time.Duration
	// Simulate, if not nil, returns the crm_simulate output that is reported when Safe rejects the request.
	Simulate func(*cib.Document) (string, error) `json:"-"`
}

// Run implements Change.
func (r DisableResources) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, r.IDs, r.Stonith, "disable"); err != nil {
		return err
	}
	if r.Safe {
		if err := r.checkSafe(ctx, env); err != nil {
			return err
		}
	}
	disable := func(doc *cib.Document) report.List {
		if r.Stonith {
			return resource.DisableStonith(doc, r.IDs, r.AllowNoFencing)
		}
		return resource.Disable(doc, r.IDs)
	}
	return setTargetRole(ctx, env, r.IDs, false, r.Wait, expiring(env, r.For, disable, func(doc *cib.Document) []override.OverrideTarget {
		return expiry.Targets(override.Disable, resource.ExpandTags(doc, r.IDs))
	}))
}

// SideEffects returns a copy of the CIB with the resources disabled, and the other resources that this would affect.
func (r DisableResources) SideEffects(ctx context.Context, env Env) (*cib.Document, []string, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, nil, err
	}
	doc = doc.Copy()
	if reports := resource.Disable(doc, r.IDs); reports.Failed() {
		return nil, nil, env.Conclude(reports)
	}
	others, err := affectedOthers(doc, resource.ExpandTags(doc, r.IDs), simulationTime(env, doc), r.AllowMoves)
	return doc, others, err
}

func (r DisableResources) checkSafe(ctx context.Context, env Env) error {
	doc, others, err := r.SideEffects(ctx, env)
	if err != nil || len(others) == 0 {
		return err
	}
	disabled := resource.ExpandTags(doc, r.IDs)
	if r.Simulate != nil {
		text, err := r.Simulate(doc)
		if err != nil {
			return simulationError(err)
		}
		env.Report(report.NewInfo("PACEMAKER_SIMULATION_RESULT", "\nSimulation result:\n"+strings.TrimRight(text, "\n")).
			With(report.Payload{"plaintext_output": text}))
	}
	text := fmt.Sprintf("Disabling specified %s would have an effect on %s %s: %s", report.Plural(len(disabled), "resource"),
		choose(len(others) > 1, "these", "this"), report.Plural(len(others), "resource"), report.Quote(others))
	return env.Conclude(report.List{report.NewError("RESOURCE_DISABLE_AFFECTS_OTHER_RESOURCES", text).
		With(report.Payload{"disabled_resource_list": disabled, "affected_resource_list": others})})
}

// CommandLine implements Described.
func (r DisableResources) CommandLine() Line {
	return pcs(commandGroup(r.Stonith), choose(r.Safe, "safe-disable", "disable")).arg(r.IDs...).
		flag("--no-strict", r.Safe && r.AllowMoves).flag("--force", r.AllowNoFencing).wait(r.Wait).expiresAfter(r.For)
}

// ManageResources sets whether the cluster may start and stop resources.
type ManageResources struct {
	IDs      []string // resources or tags
	Managed  bool
	Monitors bool // also enable or disable the monitor operations
	// For, if not zero, is the time after which the cluster manages the resources again.
	For time.Duration
}

// Run implements Change.
func (r ManageResources) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, r.IDs, false, ""); err != nil {
		return err
	}
	if r.Managed {
		return env.EditCIB(ctx, func(doc *cib.Document) report.List { return resource.Manage(doc, r.IDs, r.Monitors) })
	}
	unmanage := func(doc *cib.Document) report.List { return resource.Unmanage(doc, r.IDs, r.Monitors) }
	return env.EditCIB(ctx, expiring(env, r.For, unmanage, func(doc *cib.Document) []override.OverrideTarget {
		return expiry.Targets(override.Unmanage, expiry.UnmanagedIDs(doc, r.IDs))
	}))
}

// CommandLine implements Described.
func (r ManageResources) CommandLine() Line {
	return pcs("resource", choose(r.Managed, "manage", "unmanage")).arg(r.IDs...).flag("--monitor", r.Monitors).expiresAfter(r.For)
}
