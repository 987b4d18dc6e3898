package resourcecmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/expiry"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
)

// EnableResources allows the cluster to start resources or to use fence devices.
type EnableResources struct {
	IDs     []string // resources or tags
	Stonith bool
	Wait    command.Wait
}

// Run implements Change.
func (r EnableResources) Run(ctx context.Context, env command.Env) error {
	if err := CheckKind(ctx, env, r.IDs, r.Stonith, "enable"); err != nil {
		return err
	}
	return setTargetRole(ctx, env, r.IDs, true, r.Wait, func(doc *cib.Document) report.List { return resource.Enable(doc, r.IDs) })
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *EnableResources) []command.Descriptor {
	syntax := command.Syntax{stateArgs(&r.IDs, &r.Stonith, "enable"), command.Accepts(opt.File), command.WaitOption(&r.Wait)}
	return []command.Descriptor{{
		Name:       "resource enable",
		Usage:      "<resource id | tag id>... [--wait[=n]]",
		Summary:    "Allow the cluster to start resources.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed:  command.Fixed(&r.Stonith, false),
		Syntax: syntax,
		API:    []command.API{command.NewAPI("resource.enable", auth.Write, resourcesOrTagsParam(&r.IDs), command.WaitParam(&r.Wait)).InV1()},
	}, {
		Name:       "stonith enable",
		Usage:      "<stonith id>... [--wait[=n]]",
		Summary:    "Allow the cluster to use fence devices.",
		Examples:   []string{"fence-node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed:  command.Fixed(&r.Stonith, true),
		Syntax: syntax,
		API: []command.API{command.NewAPI("stonith.enable", auth.Write, command.AsFenceDevices(param.IDs("stonith_ids", &r.IDs)),
			command.WaitParam(&r.Wait))},
	}}
})

func resourcesOrTagsParam(field *[]string) param.Param {
	return command.ResourcesParam("resource_or_tag_ids", field)
}

// stateArgs returns the term for the IDs of the subcommand "enable" or "disable".
func stateArgs(ids *[]string, stonith *bool, subcommand string) command.Term {
	term := command.Args(0, ids)
	term.Parse = func(ctx context.Context, in *command.Input) error {
		*ids = in.Args
		return checkStateArgs(ctx, in, *stonith, subcommand)
	}
	return term
}

// checkStateArgs checks the arguments of the subcommand "enable" or "disable".
func checkStateArgs(ctx context.Context, in *command.Input, stonith bool, subcommand string) error {
	switch {
	case len(in.Args) == 0:
		return grammar.Fail("You must specify %sresource(s) to %s", command.Choose(stonith, "stonith ", ""), subcommand)
	case in.Has("--wait"): // pcs reports an ID of the wrong kind before it parses --wait
		return CheckKind(ctx, in, in.Args, stonith, subcommand)
	}
	return nil
}

// setTargetRole applies an edit and waits until the resources, and the members of tags, are running or stopped.
func setTargetRole(ctx context.Context, env command.Env, ids []string, running bool, wait command.Wait, edit command.Edit) error {
	var expanded []string
	err := env.EditCIB(ctx, func(doc *cib.Document) report.List {
		expanded = resource.ExpandTags(doc, ids)
		if wait.Enabled {
			wait = wait.IgnoringBystanders(doc, expanded, env.Clock())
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
	Wait           command.Wait
	// For, if not zero, is the time after which the cluster restores the earlier target-role.
	For time.Duration
	// Simulate, if not nil, returns the crm_simulate output that is reported when Safe rejects the request.
	Simulate func(*cib.Document) (string, error) `json:"-"`
}

// Run implements Change.
func (r DisableResources) Run(ctx context.Context, env command.Env) error {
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
	return setTargetRole(ctx, env, r.IDs, false, r.Wait, command.Expiring(env, r.For, disable, func(doc *cib.Document) []override.OverrideTarget {
		return expiry.Targets(override.Disable, resource.ExpandTags(doc, r.IDs))
	}))
}

// SideEffects returns a copy of the CIB with the resources disabled, and the other resources that this would affect.
func (r DisableResources) SideEffects(ctx context.Context, env command.Env) (*cib.Document, []string, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, nil, err
	}
	doc = doc.Copy()
	if reports := resource.Disable(doc, r.IDs); reports.Failed() {
		return nil, nil, env.Conclude(reports)
	}
	others, err := command.AffectedOthers(doc, resource.ExpandTags(doc, r.IDs), command.SimulationTime(env, doc), r.AllowMoves)
	return doc, others, err
}

func (r DisableResources) checkSafe(ctx context.Context, env command.Env) error {
	doc, others, err := r.SideEffects(ctx, env)
	if err != nil || len(others) == 0 {
		return err
	}
	disabled := resource.ExpandTags(doc, r.IDs)
	if r.Simulate != nil {
		text, err := r.Simulate(doc)
		if err != nil {
			return command.SimulationError(err)
		}
		env.Report(report.NewInfo("PACEMAKER_SIMULATION_RESULT", "\nSimulation result:\n"+strings.TrimRight(text, "\n")).
			With(report.Payload{"plaintext_output": text}))
	}
	text := fmt.Sprintf("Disabling specified %s would have an effect on %s %s: %s", report.Plural(len(disabled), "resource"),
		command.Choose(len(others) > 1, "these", "this"), report.Plural(len(others), "resource"), report.Quote(others))
	return env.Conclude(report.List{report.NewError("RESOURCE_DISABLE_AFFECTS_OTHER_RESOURCES", text).
		With(report.Payload{"disabled_resource_list": disabled, "affected_resource_list": others})})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *DisableResources) []command.Descriptor {
	brief := opt.Brief.WithHelp("List only the affected resources, without the full simulation.")
	simulate := opt.Simulate.WithHelp("Show the effects without changing anything.")
	return []command.Descriptor{{
		Name:       "stonith disable",
		Usage:      "<stonith id>... [--for <duration>] [--wait[=n]]",
		Summary:    "Prevent the cluster from using fence devices.",
		Examples:   []string{"fence-node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed: command.Fixed(&r.Stonith, true),
		Syntax: command.Syntax{stateArgs(&r.IDs, &r.Stonith, "disable"), command.Force(command.AllowNoFencingHelp, &r.AllowNoFencing),
			command.Accepts(opt.File), command.ForOption(opt.For, &r.For), command.WaitOption(&r.Wait)},
		API: []command.API{command.NewAPI("stonith.disable", auth.Write, command.AsFenceDevices(param.IDs("stonith_ids", &r.IDs)),
			command.WaitParam(&r.Wait), command.ForParam(&r.For), param.Force(&r.AllowNoFencing))},
	}, {
		Name: "resource safe-disable",
		Usage: "<resource id | tag id>... [--brief] [--no-strict] [--simulate [--brief]] " +
			"[--for <duration>] [--wait[=n]] [--force]",
		Summary:    "Stop resources and keep them stopped, unless other resources would be affected.",
		Examples:   []string{"db"},
		Permission: auth.Write, Plan: command.PlanEffects,
		Fixed: command.Fixed(&r.Safe, true),
		Syntax: command.Syntax{command.Irregular(0, r.parseSafeDisable, r.print),
			command.Accepts(opt.Force.WithHelp("Stop the resources even if others are affected."),
				brief, opt.For, opt.NoStrict, simulate),
			command.WaitOption(&r.Wait)},
		API: []command.API{command.NewAPI("resource.disable_safe", auth.Write, resourcesOrTagsParam(&r.IDs),
			param.Custom("strict", api.ParamBoolean, func(p *param.Values, name string) {
				r.Safe, r.AllowMoves = !p.Force, !p.Bool(name)
			}), command.WaitParam(&r.Wait), command.ForParam(&r.For)).InV1()},
	}, {
		Name: "resource disable",
		Usage: "<resource id | tag id>... [--safe [--brief] [--no-strict]] [--simulate [--brief]] " +
			"[--for <duration>] [--wait[=n]]",
		Summary:    "Stop resources and keep them stopped.",
		Examples:   []string{"web --wait=60", "db --safe", "web --for 30min"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Irregular(0, r.parseDisable, r.print),
			command.Accepts(opt.NoStrict.WithHelp("Like --safe, but allow other resources to move."),
				opt.Safe.WithHelp("Fail without a change if any other resource would be affected."),
				opt.File, opt.For, brief, simulate),
			command.WaitOption(&r.Wait)},
		API: []command.API{command.NewAPI("resource.disable", auth.Write,
			resourcesOrTagsParam(&r.IDs), command.WaitParam(&r.Wait), command.ForParam(&r.For)).InV1()},
	}}
})

// SimulateDisable shows the effects of a request, and changes nothing.
type SimulateDisable struct{ Disable DisableResources }

func (r *DisableResources) parseDisable(ctx context.Context, in *command.Input) error {
	if len(in.Args) > 0 && in.Offline() {
		if in.Has("--simulate") {
			return grammar.Fail("Only one of '--simulate', '-f' can be used")
		}
		if given := in.Given("--safe", "--no-strict", "--brief"); len(given) > 0 {
			return grammar.Fail("'%s' cannot be used with '-f'", given[0])
		}
	}
	r.Safe = in.Has("--safe") || in.Has("--no-strict")
	return r.parse(ctx, in)
}

func (r *DisableResources) parseSafeDisable(ctx context.Context, in *command.Input) error {
	r.Safe = !in.Has("--force")
	return r.parse(ctx, in)
}

// parse parses what "resource disable" and "resource safe-disable" have in common.
func (r *DisableResources) parse(ctx context.Context, in *command.Input) (err error) {
	r.IDs, r.AllowMoves = in.Args, in.Has("--no-strict")
	if r.For, err = in.ForOption(); err != nil {
		return err
	}
	if len(r.IDs) > 0 && in.Has("--simulate") {
		return in.ResultIn(SimulateDisable{*r})
	}
	return checkStateArgs(ctx, in, false, "disable")
}

func (r *DisableResources) print(l command.Line) command.Line {
	return l.Arg(r.IDs...).Flag("--no-strict", r.Safe && r.AllowMoves).ExpiresAfter(r.For)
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
func (r ManageResources) Run(ctx context.Context, env command.Env) error {
	if err := CheckKind(ctx, env, r.IDs, false, ""); err != nil {
		return err
	}
	if r.Managed {
		return env.EditCIB(ctx, func(doc *cib.Document) report.List { return resource.Manage(doc, r.IDs, r.Monitors) })
	}
	unmanage := func(doc *cib.Document) report.List { return resource.Unmanage(doc, r.IDs, r.Monitors) }
	return env.EditCIB(ctx, command.Expiring(env, r.For, unmanage, func(doc *cib.Document) []override.OverrideTarget {
		return expiry.Targets(override.Unmanage, expiry.UnmanagedIDs(doc, r.IDs))
	}))
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *ManageResources) []command.Descriptor {
	monitors := param.Bool("with_monitor", &r.Monitors).Optional().Label("Include the monitors").
		Help("Monitors are disabled while the resource is unmanaged.")
	return []command.Descriptor{{
		Name:       "resource manage",
		Usage:      "<resource id | tag id>... [--monitor]",
		Summary:    "Let the cluster start and stop resources again.",
		Examples:   []string{"web --monitor"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed: command.Fixed(&r.Managed, true),
		Syntax: command.Syntax{command.Args(1, &r.IDs), command.Accepts(opt.File),
			command.Flag(opt.Monitor.WithHelp("Also enable their monitor operations."), &r.Monitors)},
		WrongCount: "You must specify resource(s) to manage",
		API:        []command.API{command.NewAPI("resource.manage", auth.Write, resourcesOrTagsParam(&r.IDs), monitors).InV1()},
	}, {
		Name:       "resource unmanage",
		Usage:      "<resource id | tag id>... [--monitor] [--for <duration>]",
		Summary:    "Prevent the cluster from starting or stopping resources.",
		Examples:   []string{"web --monitor"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Args(1, &r.IDs), command.Accepts(opt.File), command.ForOption(opt.For, &r.For),
			command.Flag(opt.Monitor.WithHelp("Also disable their monitor operations."), &r.Monitors)},
		WrongCount: "You must specify resource(s) to unmanage",
		API: []command.API{command.NewAPI("resource.unmanage", auth.Write, resourcesOrTagsParam(&r.IDs), monitors,
			command.ForParam(&r.For)).InV1()},
	}}
})
