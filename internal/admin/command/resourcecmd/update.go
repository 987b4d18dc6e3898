package resourcecmd

import (
	"cmp"
	"context"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// UpdateResource changes a resource or a fence device. An empty value removes an attribute.
type UpdateResource struct {
	ID               string
	Stonith          bool
	Attributes, Meta edit.Pairs
	Operations       []edit.Pairs // each has a "name"
	Validation       command.Validation
	Force            bool
	Wait             command.Wait

	isContinued bool // a later step of the batch changes the target of the same check
}

// Run implements Change.
func (r UpdateResource) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		command.TakeOverDisable(env, doc, r.ID, r.Meta)
		change := resource.Change{Attributes: r.Attributes, Meta: r.Meta, Operations: r.Operations, Stonith: r.Stonith, Force: r.Force}
		change.IsDraft = env.Offline() || r.isContinued
		var loaded report.List
		// The agent is loaded inside the edit, because its name comes from the CIB.
		if name, found := resource.AgentOf(doc, r.ID); found && name.IsStonith() == r.Stonith {
			var agent metadata.Agent
			if agent, loaded = command.LoadAgent(ctx, env, name, report.Force, r.Force); loaded.Failed() {
				return loaded.MarkFatal()
			}
			change.AgentCheck = r.Validation.Check(ctx, env, agent)
		}
		return append(loaded, resource.Update(doc, r.ID, change, command.OptionalAgents(ctx, env))...)
	})
}

// FollowedBy implements [command.Continuable]. It sets isContinued if that applies.
func (r UpdateResource) FollowedBy(later []command.BatchStep) (command.Change, bool) {
	for _, s := range later {
		if next := asUpdate(s.Change); next.ID == r.ID && slices.ContainsFunc(resource.CheckTargets, next.Attributes.Has) {
			r.isContinued = true
			return r, true
		}
	}
	return nil, false
}

var _ command.Continuable = UpdateResource{}

// asUpdate returns the zero value if c is not an update.
func asUpdate(c command.Change) UpdateResource {
	if update, ok := c.(*UpdateResource); ok {
		return *update
	}
	update, _ := c.(UpdateResource)
	return update
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *UpdateResource) []command.Descriptor {
	describe := func(k resourceKind, d command.Descriptor) command.Descriptor {
		d.Name, d.Fixed = k.group+" update", command.Fixed(&r.Stonith, k.stonith)
		d.Syntax = command.Syntax{command.Irregular(1, r.parse, r.print),
			command.Flag(opt.ForceValidation, &r.Force), command.Accepts(opt.File), command.ValidationOption(&r.Validation), command.WaitOption(&r.Wait)}
		d.Form, d.FormAt = r.form, 1
		d.API = []command.API{command.NewAPI(k.group+".update", auth.Write, k.idParam(&r.ID), k.operationsParam(&r.Operations).Optional(),
			command.AttributesParam(&r.Attributes).Optional(), metaParam(&r.Meta).Optional(), command.WaitParam(&r.Wait), param.Force(&r.Force),
			param.Implicit(func(p *param.Values) { r.Validation = command.ValidationForCall(p, false) }))}
		return d
	}
	return []command.Descriptor{describe(plainResource, command.Descriptor{
		Usage: "<resource id> [resource options] [op [<operation action> <operation options>]...] [meta " +
			"<meta options>...] [--agent-validation] [--wait[=n]]",
		Summary: "Change the options, operations or meta attributes of a resource.",
		Details: "An empty value removes an option. An operation replaces the first existing one with the same " +
			"action and role.",
		Examples:   []string{"vip ip=192.0.2.101 op monitor interval=5s"},
		Permission: auth.Write, Plan: command.PlanCIB,
	}), describe(fenceDevice, command.Descriptor{
		Usage: "<stonith id> [stonith options] [op [<operation action> <operation options>]...] [meta " +
			"<meta options>] [--agent-validation] [--wait[=n]]",
		Summary:    "Change the options, operations or meta attributes of a fence device.",
		Details:    "An empty value removes an option.",
		Examples:   []string{"fence-node1 ip=192.0.2.211"},
		Permission: auth.Write, Plan: command.PlanCIB,
	})}
})

func (r *UpdateResource) parse(ctx context.Context, in *command.Input) error {
	if r.ID = in.Next(); len(in.Args) == 0 { // pcs reports an ID of the wrong kind instead of the usage
		return cmp.Or(CheckKind(ctx, in, []string{r.ID}, r.Stonith, "update"), grammar.ErrUsage)
	}
	return r.form(in).Read(in.Args)
}

func (r *UpdateResource) print(l command.Line) command.Line {
	return l.Arg(r.ID).Pairs("", r.Attributes).Operations(r.Operations).Pairs("meta", r.Meta)
}

// form returns the syntax of the arguments that follow the resource ID.
func (r *UpdateResource) form(in *command.Input) grammar.Form {
	return grammar.Form{
		{Takes: "agent options...", Read: grammar.LoosePairs(&r.Attributes)},
		{Name: "meta", Takes: "meta options...", Read: grammar.LoosePairs(&r.Meta)},
		{Name: "op", Takes: "operation action...", Read: func(s *grammar.Clause) error {
			for _, args := range s.Occurrences {
				ops, err := parseOperationUpdates(in, args)
				if err != nil {
					return err
				}
				r.Operations = append(r.Operations, ops...)
			}
			return nil
		}},
	}
}

// UpdateForm returns the keywords of "pcs resource update", for the translation of older syntax.
func UpdateForm() grammar.Form { return new(UpdateResource).form(nil) }

// SetMeta sets meta attributes of a resource or a fence device. An empty value removes an attribute.
type SetMeta struct {
	ID      string
	Stonith bool
	Meta    edit.Pairs
	Force   bool // allow guest node changes, and promotable for an agent that does not advertise promotion
	Wait    command.Wait
}

// Run implements Change.
func (r SetMeta) Run(ctx context.Context, env command.Env) error {
	if err := CheckKind(ctx, env, []string{r.ID}, r.Stonith, "meta"); err != nil {
		return err
	}
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		command.TakeOverDisable(env, doc, r.ID, r.Meta)
		return resource.UpdateMeta(doc, r.ID, r.Meta, command.OptionalAgents(ctx, env), r.Force)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *SetMeta) []command.Descriptor {
	variants := forEachKind(func(k resourceKind) command.Descriptor {
		return command.Descriptor{
			Name: k.group + " meta",
			Usage: command.Choose(k.stonith, "<stonith id>",
				"<resource id | group id | clone id>") + " <meta options> [--wait[=n]]",
			Summary:    "Set the meta attributes of " + command.Choose(k.stonith, "a fence device.", "a resource."),
			Details:    "An empty value removes an attribute.",
			Examples:   []string{k.exampleID() + " failure-timeout=10min"},
			Permission: auth.Write, Plan: command.PlanCIB,
			Fixed: command.Fixed(&r.Stonith, k.stonith),
			Syntax: command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print), command.Accepts(opt.File),
				command.Force("Allow changes that add or remove a guest node, and promotable=true for an agent that does not "+
					"advertise promotion.", &r.Force),
				command.WaitOption(&r.Wait)},
		}
	})
	variants[1].Via = []string{api.PathChange}
	variants[0].API = []command.API{command.NewAPI("resource.meta", auth.Write, command.ResourceParam(&r.ID),
		param.RequiredPairs("meta_attributes", &r.Meta).Options("meta"), command.WaitParam(&r.Wait), param.Force(&r.Force))}
	return variants
})

func (r *SetMeta) parse(ctx context.Context, in *command.Input) (err error) {
	if r.Meta, err = grammar.ParsePairs(in.Args); err != nil || in.Has("--wait") {
		// pcs reports an ID of the wrong kind before these errors.
		return cmp.Or(CheckKind(ctx, in, []string{r.ID}, r.Stonith, "meta"), err)
	}
	return nil
}

func (r *SetMeta) print(l command.Line) command.Line { return l.Pairs("", r.Meta) }

// SetResourceUtilization sets utilization attributes of a resource. An empty value removes an attribute.
type SetResourceUtilization struct {
	ID     string
	Values edit.Pairs
}

// Run implements Change.
func (r SetResourceUtilization) Run(ctx context.Context, env command.Env) error {
	if err := CheckKind(ctx, env, []string{r.ID}, false, ""); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return append(node.UtilizationWarning(doc), resource.SetUtilization(doc, r.ID, r.Values)...)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *SetResourceUtilization) command.Descriptor {
	return command.Descriptor{
		Name:       "resource utilization",
		Usage:      "[<resource id> [<name>=<value> ...]]",
		Summary:    "Show or set the node capacity that a resource needs.",
		Details:    "Values are integers. An empty value removes an attribute.",
		Examples:   []string{"db cpu=2 memory=4096"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print), command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("resource.utilization", auth.Write, command.ResourceParam(&r.ID), command.UtilizationParam(&r.Values))},
	}
})

// ShowResourceUtilization lists the utilization of a resource, or of all resources if ID is empty.
type ShowResourceUtilization struct{ ID string }

func (r *SetResourceUtilization) parse(ctx context.Context, in *command.Input) (syntaxErr error) {
	if len(in.Args) == 0 {
		return in.ResultIn(ShowResourceUtilization{})
	}
	r.ID = in.Next()
	if r.Values, syntaxErr = grammar.ParsePairs(in.Args); len(r.Values) > 0 {
		return nil
	}
	if err := CheckKind(ctx, in, []string{r.ID}, false, ""); err != nil {
		return err
	}
	if syntaxErr == nil {
		return in.ResultIn(ShowResourceUtilization{ID: r.ID})
	}
	doc, err := in.ReadCIB(ctx) // pcs reports the warning and an unknown resource before the syntax error
	if err != nil {
		return err
	}
	in.Report(node.UtilizationWarning(doc)...)
	if out := resource.SetUtilization(doc, r.ID, nil); out.Failed() {
		return in.Conclude(out)
	}
	return syntaxErr
}

func (r *SetResourceUtilization) print(l command.Line) command.Line {
	return l.Arg(r.ID).Pairs("", r.Values)
}
