package constraintcmd

import (
	"cmp"
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// DeleteConstraints deletes constraints, or rules of location constraints.
type DeleteConstraints struct{ IDs []string }

// Run implements Change.
func (r DeleteConstraints) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.DeleteConstraints(doc, r.IDs) })
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *DeleteConstraints) []command.Descriptor {
	syntax := command.Syntax{command.UniqueArgs(1, &r.IDs), command.Accepts(opt.File)}
	return []command.Descriptor{{
		Name:       "constraint delete",
		Synonym:    "remove",
		Usage:      "<constraint id>...",
		Summary:    "Delete constraints or location rules by ID.",
		Details:    "'pcs constraint config --full' shows the IDs.",
		Examples:   []string{"location-web-node1-INFINITY"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: syntax,
		API: []command.API{command.NewAPI("constraint.delete", auth.Write,
			param.OneID("constraint_id", &r.IDs).Label("Constraint").Refers("constraint"))},
	}, {
		Name:       "constraint rule delete",
		Synonym:    "remove",
		ReplacedBy: "constraint delete",
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{"constraint.delete"},
		Syntax: syntax,
	}}
})

// The following are shared by several kinds of constraints.

const (
	scoreHelp              = "A number, INFINITY or -INFINITY. "
	standaloneScoreWarning = "Specifying score as a standalone value is deprecated and might be removed in a future " +
		"release, use score=value instead"
)

func asConstraintID(p param.Param) param.Param {
	return p.Optional().Label("Constraint ID").Help("The default is a generated ID.")
}

// tooManyResourcesError returns the usage error for a constraint that repeats keyword to name a third resource.
func tooManyResourcesError(keyword, kind string) error {
	return grammar.UsageError{
		Message: fmt.Sprintf("Multiple '%s's cannot be specified.", keyword),
		Hint: fmt.Sprintf("Use the 'pcs constraint %s set' command if you want to create a constraint for more than two resources.",
			kind),
	}
}

// ShowConstraints lists the constraints of one kind, such as "location". An empty Kind selects all constraints.
type ShowConstraints struct{ Kind string }

// ShowConstraintsOptions are the options of the commands that list constraints.
var ShowConstraintsOptions = opt.List{
	opt.All.WithHelp("Show expired constraints too."),
	opt.Full.WithHelp("Show the IDs of constraints and rules."),
	opt.File, opt.OutputFormat,
}

// showOrCreate returns the syntax of a command that lists the constraints of a kind if it has no arguments. Otherwise
// the command needs at least least arguments, and the term create parses them.
func showOrCreate(kind string, least int, force *bool, create command.Term) command.Syntax {
	chooseMode := func(_ context.Context, in *command.Input) error {
		switch n := len(in.Args); {
		case n == 0:
			return cmp.Or(in.RejectOptions("--force", "--if-not-exists"), in.ResultIn(ShowConstraints{Kind: kind}))
		case n < least:
			return grammar.ErrUsage
		}
		return in.RejectOptions("--all", "--full", "--output-format")
	}
	return command.Syntax{command.Check(chooseMode), command.Flag(opt.ForceConstraint, force), create,
		command.Accepts(opt.IfNotExists), command.Accepts(ShowConstraintsOptions...)}
}
