package command

import (
	"cmp"
	"context"
	"slices"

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
	Validation       Validation
	Force            bool
	Wait             Wait

	isContinued bool // a later step of the batch changes the target of the same check
}

// Run implements Change.
func (r UpdateResource) Run(ctx context.Context, env Env) error {
	return r.Wait.afterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		takeOverDisable(env, doc, r.ID, r.Meta)
		change := resource.Change{Attributes: r.Attributes, Meta: r.Meta, Operations: r.Operations, Stonith: r.Stonith, Force: r.Force}
		change.IsDraft = env.Offline() || r.isContinued
		var loaded report.List
		// The agent is loaded inside the edit, because its name comes from the CIB.
		if name, found := resource.AgentOf(doc, r.ID); found && name.IsStonith() == r.Stonith {
			var agent metadata.Agent
			if agent, loaded = LoadAgent(ctx, env, name, report.Force, r.Force); loaded.Failed() {
				return loaded.MarkFatal()
			}
			change.AgentCheck = r.Validation.check(ctx, env, agent)
		}
		return append(loaded, resource.Update(doc, r.ID, change, OptionalAgents(ctx, env))...)
	})
}

// markContinued returns a step of a batch, with isContinued set if that applies.
func markContinued(step Change, later []BatchStep) Change {
	update := asUpdate(step)
	for _, s := range later {
		if next := asUpdate(s.Change); next.ID == update.ID && slices.ContainsFunc(resource.CheckTargets, next.Attributes.Has) {
			update.isContinued = true
			return update
		}
	}
	return step
}

// asUpdate returns the zero value if c is not an update.
func asUpdate(c Change) UpdateResource {
	if update, ok := c.(*UpdateResource); ok {
		return *update
	}
	update, _ := c.(UpdateResource)
	return update
}

var _ = declareVariants(configEdit, func(r *UpdateResource) []Descriptor {
	describe := func(k resourceKind, d Descriptor) Descriptor {
		d.Name, d.Fixed = k.group+" update", fixed(&r.Stonith, k.stonith)
		d.Syntax = Syntax{irregular(1, r.parse, r.print),
			flag(opt.ForceValidation, &r.Force), accepts(opt.File), validationOption(&r.Validation), waitOption(&r.Wait)}
		d.Form, d.FormAt = r.form, 1
		d.API = []API{endpoint(k.group+".update", auth.Write, k.idParam(&r.ID), k.operationsParam(&r.Operations).Optional(),
			attributesParam(&r.Attributes).Optional(), metaParam(&r.Meta).Optional(), waitParam(&r.Wait), param.Force(&r.Force),
			param.Implicit(func(p *param.Values) { r.Validation = validationForCall(p, false) }))}
		return d
	}
	return []Descriptor{describe(plainResource, Descriptor{
		Usage: "<resource id> [resource options] [op [<operation action> <operation options>]...] [meta " +
			"<meta options>...] [--agent-validation] [--wait[=n]]",
		Summary: "Change the options, operations or meta attributes of a resource.",
		Details: "An empty value removes an option. An operation replaces the first existing one with the same " +
			"action and role.",
		Examples:   []string{"vip ip=192.0.2.101 op monitor interval=5s"},
		Permission: auth.Write, Plan: PlanCIB,
	}), describe(fenceDevice, Descriptor{
		Usage: "<stonith id> [stonith options] [op [<operation action> <operation options>]...] [meta " +
			"<meta options>] [--agent-validation] [--wait[=n]]",
		Summary:    "Change the options, operations or meta attributes of a fence device.",
		Details:    "An empty value removes an option.",
		Examples:   []string{"fence-node1 ip=192.0.2.211"},
		Permission: auth.Write, Plan: PlanCIB,
	})}
})

func (r *UpdateResource) parse(ctx context.Context, in *Input) error {
	if r.ID = in.next(); len(in.Args) == 0 { // pcs reports an ID of the wrong kind instead of the usage
		return cmp.Or(CheckKind(ctx, in, []string{r.ID}, r.Stonith, "update"), grammar.ErrUsage)
	}
	return r.form(in).Read(in.Args)
}

func (r *UpdateResource) print(l Line) Line {
	return l.arg(r.ID).pairs("", r.Attributes).operations(r.Operations).pairs("meta", r.Meta)
}

// form returns the syntax of the arguments that follow the resource ID.
func (r *UpdateResource) form(in *Input) grammar.Form {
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
	Wait    Wait
}

// Run implements Change.
func (r SetMeta) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, []string{r.ID}, r.Stonith, "meta"); err != nil {
		return err
	}
	return r.Wait.afterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		takeOverDisable(env, doc, r.ID, r.Meta)
		return resource.UpdateMeta(doc, r.ID, r.Meta, OptionalAgents(ctx, env), r.Force)
	})
}

var _ = declareVariants(configEdit, func(r *SetMeta) []Descriptor {
	variants := forEachKind(func(k resourceKind) Descriptor {
		return Descriptor{
			Name: k.group + " meta",
			Usage: choose(k.stonith, "<stonith id>",
				"<resource id | group id | clone id>") + " <meta options> [--wait[=n]]",
			Summary:    "Set the meta attributes of " + choose(k.stonith, "a fence device.", "a resource."),
			Details:    "An empty value removes an attribute.",
			Examples:   []string{k.exampleID() + " failure-timeout=10min"},
			Permission: auth.Write, Plan: PlanCIB,
			Fixed: fixed(&r.Stonith, k.stonith),
			Syntax: Syntax{arg(&r.ID), irregular(0, r.parse, r.print), accepts(opt.File),
				force("Allow changes that add or remove a guest node, and promotable=true for an agent that does not "+
					"advertise promotion.", &r.Force),
				waitOption(&r.Wait)},
		}
	})
	variants[1].Via = []string{api.PathChange}
	variants[0].API = []API{endpoint("resource.meta", auth.Write, resourceParam(&r.ID),
		param.RequiredPairs("meta_attributes", &r.Meta).Options("meta"), waitParam(&r.Wait), param.Force(&r.Force))}
	return variants
})

func (r *SetMeta) parse(ctx context.Context, in *Input) (err error) {
	if r.Meta, err = grammar.ParsePairs(in.Args); err != nil || in.Has("--wait") {
		// pcs reports an ID of the wrong kind before these errors.
		return cmp.Or(CheckKind(ctx, in, []string{r.ID}, r.Stonith, "meta"), err)
	}
	return nil
}

func (r *SetMeta) print(l Line) Line { return l.pairs("", r.Meta) }

// SetResourceUtilization sets utilization attributes of a resource. An empty value removes an attribute.
type SetResourceUtilization struct {
	ID     string
	Values edit.Pairs
}

// Run implements Change.
func (r SetResourceUtilization) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, []string{r.ID}, false, ""); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return append(node.UtilizationWarning(doc), resource.SetUtilization(doc, r.ID, r.Values)...)
	})
}

var _ = declare(configEdit, func(r *SetResourceUtilization) Descriptor {
	return Descriptor{
		Name:       "resource utilization",
		Usage:      "[<resource id> [<name>=<value> ...]]",
		Summary:    "Show or set the node capacity that a resource needs.",
		Details:    "Values are integers. An empty value removes an attribute.",
		Examples:   []string{"db cpu=2 memory=4096"},
		Permission: auth.Write, Plan: PlanCIB,
		Syntax: Syntax{irregular(0, r.parse, r.print), accepts(opt.File)},
		API:    []API{endpoint("resource.utilization", auth.Write, resourceParam(&r.ID), utilizationParam(&r.Values))},
	}
})

// ShowResourceUtilization lists the utilization of a resource, or of all resources if ID is empty.
type ShowResourceUtilization struct{ ID string }

func (r *SetResourceUtilization) parse(ctx context.Context, in *Input) (syntaxErr error) {
	if len(in.Args) == 0 {
		return in.resultIn(ShowResourceUtilization{})
	}
	r.ID = in.next()
	if r.Values, syntaxErr = grammar.ParsePairs(in.Args); len(r.Values) > 0 {
		return nil
	}
	if err := CheckKind(ctx, in, []string{r.ID}, false, ""); err != nil {
		return err
	}
	if syntaxErr == nil {
		return in.resultIn(ShowResourceUtilization{ID: r.ID})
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

func (r *SetResourceUtilization) print(l Line) Line { return l.arg(r.ID).pairs("", r.Values) }
