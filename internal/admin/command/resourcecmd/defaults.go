package resourcecmd

import (
	"cmp"
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// defaultsKind holds what differs between the commands for resource defaults and for operation defaults.
type defaultsKind struct {
	section           defaults.Section
	group             string // the words between "resource" or "stonith" and the subcommand
	api               string // the prefix of the API commands
	options           string // the table of known options
	example, ruleHelp string
}

// forEachDefaults calls describe for resource defaults and for operation defaults. It completes the descriptors with
// the section, the default permission, and the command groups "pcs resource" and "pcs stonith".
func forEachDefaults(of *defaults.Section, describe func(defaultsKind) []command.Descriptor) (list []command.Descriptor) {
	for _, k := range []defaultsKind{
		{defaults.Resources, "defaults", "cib_options.resource_defaults_", "meta", "resource-stickiness=100",
			"Applies the defaults only to matching resources, for example: resource ocf:heartbeat:IPaddr2."},
		{defaults.Operations, "op defaults", "cib_options.operation_defaults_", "operation_defaults", "timeout=60s",
			"Applies the defaults only to matching operations, for example: op monitor and resource ::pgsql."},
	} {
		for _, d := range describe(k) {
			name := " " + k.group + " " + d.Name
			d.Name, d.Aliases, d.Fixed = "resource"+name, []string{"stonith" + name}, command.Fixed(of, k.section, d.Fixed...)
			d.Permission, d.Plan = cmp.Or(d.Permission, auth.Write), command.PlanCIB
			list = append(list, d)
		}
	}
	return list
}

func (k defaultsKind) valuesParam(field *edit.Pairs) param.Param {
	return param.RequiredPairs("nvpairs", field).Label("Defaults").Options(k.options)
}

// ReadDefaults returns the sets of resource or operation defaults, including those that have expired.
type ReadDefaults struct{ Of defaults.Section }

// Query implements Query. The result is an defaults.Defaults.
func (r ReadDefaults) Query(ctx context.Context, env command.Env) (any, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return defaults.Read(doc, r.Of, true, env.Clock()), nil
}

var _ = command.DeclareVariants(command.Plain, func(r *ReadDefaults) []command.Descriptor {
	return forEachDefaults(&r.Of, func(k defaultsKind) []command.Descriptor {
		return []command.Descriptor{{
			Name:       "config",
			Usage:      "[--all] [--full] [--no-expire-check] [--output-format text|cmd|json]",
			Summary:    "Show the sets of default values.",
			Examples:   []string{"--full"},
			Permission: auth.Read, Default: true,
			Syntax: command.Syntax{command.Accepts(opt.All.WithHelp("Include sets whose rules have expired."),
				opt.Full.WithHelp("Include IDs."),
				opt.NoExpireCheck.WithHelp("Do not evaluate rules, and show all sets."), opt.File, opt.OutputFormat)},
			API: []command.API{command.NewAPI(k.api+"config", auth.Read)},
		}}
	})
})

// CreateDefaults creates a set of resource or operation defaults.
type CreateDefaults struct {
	Of            defaults.Section
	Options, Meta edit.Pairs
	Rule          string // optional
	Force         bool
}

// Run implements Change.
func (r CreateDefaults) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return defaults.Create(doc, r.Of, r.Options, r.Meta, r.Rule, r.Force)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *CreateDefaults) []command.Descriptor {
	return forEachDefaults(&r.Of, func(k defaultsKind) []command.Descriptor {
		return []command.Descriptor{{
			Name:     "set create",
			Usage:    "[<set options>] [meta [<name>=<value>]...] [rule [<expression>]]",
			Summary:  "Create a set of default values.",
			Details:  "With a rule, the set applies only if the rule matches. The set options are id and score.",
			Examples: []string{"id=site meta " + k.example},
			Syntax: command.Syntax{command.Irregular(0, r.parse, r.print),
				command.Accepts(opt.File), command.Force("Allow unknown set options.", &r.Force), command.Accepts(opt.IfNotExists)},
			API: []command.API{command.NewAPI(k.api+"create", auth.Write, k.valuesParam(&r.Meta),
				param.Pairs("nvset_options", &r.Options).Optional().Label("Set options").
					Help("If several sets apply, the one with the highest score takes precedence."),
				param.Text("nvset_rule", &r.Rule).Optional().Label("Rule").Help(k.ruleHelp), param.Force(&r.Force))},
		}}
	})
})

func (r *CreateDefaults) parse(_ context.Context, in *command.Input) error {
	var rule []string
	err := grammar.Form{
		{Read: grammar.Pairs(&r.Options)},
		{Name: "meta", Once: true, Read: grammar.Pairs(&r.Meta)},
		{Name: "rule", Once: true, Read: grammar.Args(&rule)},
	}.Read(in.Args)
	if r.Rule = strings.Join(rule, " "); err == nil && len(rule) > 1 {
		in.Deprecated("DEPRECATED_ARGUMENT", "Specifying a rule as multiple arguments is deprecated and might be "+
			"removed in a future release, specify the rule as a single string instead")
	}
	return err
}

func (r *CreateDefaults) print(l command.Line) command.Line {
	return l.Pairs("", r.Options).Pairs("meta", r.Meta).Arg(command.Choose(r.Rule == "", "", "rule"), r.Rule)
}

// UpdateDefaults changes resource or operation defaults. An empty value removes a default.
type UpdateDefaults struct {
	Of defaults.Section
	// Set is the ID of the set. If it is nil, the section's only set is changed or created.
	Set  *string
	Meta edit.Pairs
}

// Run implements Change.
func (r UpdateDefaults) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if r.Set == nil {
			return defaults.Update(doc, r.Of, r.Meta)
		}
		return defaults.UpdateSet(doc, r.Of, *r.Set, r.Meta)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *UpdateDefaults) []command.Descriptor {
	return forEachDefaults(&r.Of, func(k defaultsKind) []command.Descriptor {
		return []command.Descriptor{{
			Name:     "update",
			Usage:    "<name>=<value>...",
			Summary:  "Change default values. Fails if there are several sets of defaults.",
			Details:  "An empty value removes a default.",
			Examples: []string{k.example},
			Fixed:    command.Fixed(&r.Set, nil),
			Syntax:   command.Syntax{command.PairArgs(0, &r.Meta), command.Accepts(opt.File)},
			API: []command.API{command.NewAPI(k.api+"update", auth.Write, k.valuesParam(&r.Meta),
				param.Custom("nvset_id", api.ParamString, func(p *param.Values, name string) {
					if id := p.Text(name); id != "" {
						r.Set = &id
					}
				}).Optional())},
		}, {
			Name:     "set update",
			Usage:    "<set id> [meta [<name>=<value>]...]",
			Summary:  "Change the values in a set.",
			Details:  "An empty value removes a default.",
			Examples: []string{"site meta " + k.example},
			Syntax:   command.Syntax{command.Irregular(1, r.parseSet, r.printSet), command.Accepts(opt.File)},
			Via:      []string{k.api + "update"},
		}}
	})
})

func (r *UpdateDefaults) parseSet(_ context.Context, in *command.Input) error {
	r.Set = new(in.Next())
	return grammar.Form{{Name: "meta", Once: true, Read: grammar.Pairs(&r.Meta)}}.Read(in.Args)
}

func (r *UpdateDefaults) printSet(l command.Line) command.Line {
	return l.Arg(*r.Set).Pairs("meta", r.Meta)
}

// DeleteDefaults deletes sets of resource or operation defaults.
type DeleteDefaults struct {
	Of   defaults.Section
	Sets []string
}

// Run implements Change.
func (r DeleteDefaults) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return defaults.Delete(doc, r.Of, r.Sets) })
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *DeleteDefaults) []command.Descriptor {
	return forEachDefaults(&r.Of, func(k defaultsKind) []command.Descriptor {
		return []command.Descriptor{{
			Name:     "set delete",
			Synonym:  "remove",
			Usage:    "[<set id>]...",
			Summary:  "Delete sets of default values.",
			Examples: []string{"site"},
			Syntax:   command.Syntax{command.Args(0, &r.Sets), command.Accepts(opt.File)},
			API:      []command.API{command.NewAPI(k.api+"remove", auth.Write, param.IDs("nvset_id_list", &r.Sets))},
		}}
	})
})
