package constraintcmd

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// SetKind is the kind of a constraint with resource sets.
type SetKind string

// The kinds of constraints with resource sets.
const (
	ColocationSet SetKind = "colocation"
	OrderSet      SetKind = "order"
	TicketSet     SetKind = "ticket"
)

// AddSetConstraint creates a constraint with resource sets.
type AddSetConstraint struct {
	Kind    SetKind
	Sets    []constraint.SetArg
	Options edit.Pairs
	Allow   constraint.Overrides
}

// Run implements Change.
func (r AddSetConstraint) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		switch r.Kind {
		case ColocationSet:
			return constraint.AddColocationSet(doc, r.Sets, r.Options, r.Allow)
		case OrderSet:
			return constraint.AddOrderSet(doc, r.Sets, r.Options, r.Allow)
		case TicketSet:
			return constraint.AddTicketSet(doc, r.Sets, r.Options, r.Allow)
		}
		return report.List{edit.InvalidValue("constraint type", string(r.Kind), "colocation, order or ticket", report.Never, false)}
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *AddSetConstraint) []command.Descriptor {
	describe := func(kind SetKind, summary, example string) command.Descriptor {
		return command.Descriptor{
			Name:       "constraint " + string(kind) + " set",
			Usage:      "<resource>... [<options>] [set <resource>... [<options>]]... [setoptions <options>]",
			Summary:    summary,
			Details:    "Options after the resources apply to that set. Options after 'setoptions' apply to the constraint.",
			Examples:   []string{example},
			Permission: auth.Write, Plan: command.PlanCIB,
			Fixed: command.Fixed(&r.Kind, kind),
			Syntax: command.Syntax{command.Irregular(0, r.parse, r.print),
				command.Flag(opt.ForceConstraint, &r.Allow.InClone, &r.Allow.Duplicate), command.Accepts(opt.File, opt.IfNotExists)},
			API: []command.API{command.NewAPI("constraint."+string(kind)+".create_with_set", auth.Write, withOverrideParams(&r.Allow,
				param.Custom("resource_set_list", api.ParamResourceSets, r.readSets).Required().
					Label("Resource sets").Options("resource_set"),
				param.Pairs("constraint_options", &r.Options).Options(string(kind)+"_set"))...).InV1()},
		}
	}
	return []command.Descriptor{
		describe(ColocationSet, "Create a colocation constraint from resource sets.", "vip web db setoptions score=INFINITY"),
		describe(OrderSet, "Create an order constraint from resource sets.", "disk1 disk2 sequential=false set db"),
		describe(TicketSet, "Create a ticket constraint from resource sets.", "vip web setoptions ticket=site-a"),
	}
})

// withOverrideParams returns params, followed by the overrides. Their names are misspelled as in pcs.
func withOverrideParams(allow *constraint.Overrides, params ...param.Param) []param.Param {
	return append(params,
		param.Override("resource_in_clone_alowed", &allow.InClone), param.Override("duplication_alowed", &allow.Duplicate))
}

func (r *AddSetConstraint) readSets(p *param.Values, name string) {
	for _, item := range p.Items(name) {
		p.RefuseUnknown(name, item, "id", "ids", "options") // as in pcs, each set gets a generated ID
		nested := param.NewValues(item)
		r.Sets = append(r.Sets, constraint.SetArg{Resources: nested.IDs("ids"),
			Options: command.ModernizeRole(nested.Pairs("options"))})
		if nested.Err != nil {
			p.WrongType(name, "list of ids and options")
		}
	}
	p.Require(name, len(r.Sets))
}

func (r *AddSetConstraint) parse(_ context.Context, in *command.Input) (err error) {
	r.Sets, r.Options, err = parseSets(in.Args)
	return err
}

func (r *AddSetConstraint) print(l command.Line) command.Line {
	for i, set := range r.Sets {
		l = l.Arg(command.Choose(i > 0, "set", "")).Arg(set.Resources...).Pairs("", set.Options)
	}
	return l.Pairs("setoptions", r.Options)
}

// parseSets parses the arguments after the first "set": "<id>... [options] [set <id>... [options]]... [setoptions
// <options>]".
func parseSets(args []string) ([]constraint.SetArg, edit.Pairs, error) {
	var groups [][]string
	var optionArgs []string
	inOptions := false
	current := []string{}
	for _, w := range args {
		switch {
		case w == "setoptions" && inOptions:
			return nil, nil, grammar.Fail("Keyword 'setoptions' may be mentioned at most once")
		case w == "set" && !inOptions:
			groups, current = append(groups, current), []string{}
		case w == "setoptions":
			inOptions = true
		case inOptions:
			optionArgs = append(optionArgs, w)
		default:
			current = append(current, w)
		}
	}
	var sets []constraint.SetArg
	for _, g := range append(groups, current) {
		set, err := parseSet(g)
		if err != nil {
			return nil, nil, err
		}
		sets = append(sets, set)
	}
	options, err := grammar.ParsePairs(optionArgs)
	return sets, options, err
}

func parseSet(args []string) (constraint.SetArg, error) {
	var set constraint.SetArg
	var optionArgs []string
	for _, w := range args {
		if strings.Contains(w, "=") {
			optionArgs = append(optionArgs, w)
		} else {
			set.Resources = append(set.Resources, w)
		}
	}
	if len(set.Resources) == 0 {
		return set, grammar.ErrUsage
	}
	var err error
	set.Options, err = grammar.ParsePairs(optionArgs)
	return set, err
}
