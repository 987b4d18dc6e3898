package constraintcmd

import (
	"context"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AddOrder creates an order constraint between two resources. An empty action means "start".
type AddOrder struct {
	First, FirstAction string
	Then, ThenAction   string
	Options            edit.Pairs
	Force              bool
}

// Run implements Change.
func (r AddOrder) Run(ctx context.Context, env command.Env) error {
	actions := edit.Pairs{
		{Name: "first-action", Value: command.Choose(r.FirstAction == "", "start", r.FirstAction)},
		{Name: "then-action", Value: command.Choose(r.ThenAction == "", "start", r.ThenAction)},
	}
	invalid := edit.CheckValues(actions, report.Never, false,
		edit.OneOf("first-action", constraint.OrderActions...), edit.OneOf("then-action", constraint.OrderActions...))
	if err := env.Conclude(invalid); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.AddOrder(doc, r.First, r.Then, slices.Concat(r.Options, actions), r.Force)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddOrder) command.Descriptor {
	var kind, id string
	var asymmetrical bool
	action := func(name string, field *string) param.Param {
		return param.Text(name, field).Optional().Choices(constraint.OrderActions...).Default("start")
	}
	return command.Descriptor{
		Name:    "constraint order",
		Usage:   "[<action>] <resource id> then [<action>] <resource id> [<options>]",
		Summary: "Manage order constraints, which make one action wait for another.",
		Details: "An action is start (the default), stop, promote or demote. The options include kind, " +
			"symmetrical and id. Without arguments, show the order constraints.",
		Examples:   []string{"vip then web", "promote db-clone then start web kind=Optional"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: showOrCreate("order", 1, &r.Force, command.Irregular(0, r.parse, r.print)),
		API: []command.API{command.NewAPI("constraint.order.create", auth.Write,
			param.ID("first_resource_id", &r.First).Label("First resource").Refers("resource"),
			param.ID("then_resource_id", &r.Then).Label("Then resource").Refers("resource"),
			action("first_action", &r.FirstAction), action("then_action", &r.ThenAction),
			param.Text("kind", &kind).Optional().Choices(constraint.OrderKinds...).Default("Mandatory").
				Help("Optional applies only if both actions are scheduled. Serialize only prevents them from running concurrently."),
			param.Negated("symmetrical", &asymmetrical).Optional().Help("Also orders the opposite actions (stop, demote), in reverse."),
			asConstraintID(param.Text("constraint_id", &id)), param.Pairs("options", &r.Options).Optional(),
			param.Force(&r.Force),
			param.Implicit(func(*param.Values) {
				r.Options = slices.Concat(command.OptionalPair("kind", kind), command.OptionalPair("id", id), r.Options)
				if asymmetrical {
					r.Options = r.Options.With("symmetrical", "false")
				}
			}))},
	}
})

func (r *AddOrder) parse(ctx context.Context, in *command.Input) error {
	syntaxErr := r.parseArgs(in.Args)
	if syntaxErr == nil || r.Then == "" {
		return syntaxErr
	}
	doc, err := in.ReadCIB(ctx) // pcs reports unsuitable resources before invalid options
	if err != nil {
		return err
	}
	if out := constraint.Orderable(doc, r.First, r.Then, r.Force); out.Failed() {
		return in.Conclude(out)
	}
	return syntaxErr
}

// parseArgs parses "[action] a then [action] b [name=value]...". If only the options are invalid, it sets the
// resources before it fails.
func (r *AddOrder) parseArgs(args []string) (err error) {
	if len(args) < 3 {
		return grammar.ErrUsage
	}
	if r.FirstAction, args = cutAction(args); len(args) < 3 || args[1] != "then" {
		return grammar.ErrUsage
	}
	r.First = args[0]
	if r.ThenAction, args = cutAction(args[2:]); len(args) == 0 {
		return grammar.ErrUsage
	}
	if slices.Contains(args[1:], "then") {
		return tooManyResourcesError("then", "order")
	}
	r.Then = args[0]
	r.Options, err = grammar.ParseNonEmptyPairs(expandSymmetry(args[1:]))
	return err
}

// cutAction splits off the optional action that precedes a resource. The default action is "start".
func cutAction(args []string) (action string, rest []string) {
	if slices.Contains(constraint.OrderActions, args[0]) {
		return args[0], args[1:]
	}
	return "start", args
}

// expandSymmetry returns a copy of args in which the bare keywords "symmetrical" and "nonsymmetrical" are replaced with
// name=value options.
func expandSymmetry(args []string) []string {
	args = slices.Clone(args)
	for i, w := range args {
		switch w {
		case "symmetrical":
			args[i] = "symmetrical=true"
		case "nonsymmetrical":
			args[i] = "symmetrical=false"
		}
	}
	return args
}

func (r *AddOrder) print(l command.Line) command.Line {
	return l.Arg(r.FirstAction, r.First, "then", r.ThenAction, r.Then).Pairs("", r.Options)
}

// DeleteOrders deletes the order constraints that name any of the resources. As in pcs, it also removes the resources
// from the resource sets of all constraints.
type DeleteOrders struct{ Resources []string }

// Run implements Change.
func (r DeleteOrders) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.DeleteOrders(doc, r.Resources) })
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteOrders) command.Descriptor {
	return command.Descriptor{
		Name:       "constraint order delete",
		Synonym:    "remove",
		Usage:      "<resource id>...",
		Summary:    "Remove resources from all order constraints.",
		Examples:   []string{"web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Args(1, &r.Resources), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("constraint.order.remove_resources", auth.Write,
			param.IDs("resource_id_list", &r.Resources).Label("Resources").Refers("resource").
				Help("The resources are also removed from the resource sets of all other constraints."))},
	}
})
