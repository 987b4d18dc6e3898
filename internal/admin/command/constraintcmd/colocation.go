package constraintcmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// AddColocation creates a colocation constraint between two resources.
type AddColocation struct {
	Colocation constraint.NewColocation
	Force      bool
}

// Run implements Change.
func (r AddColocation) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.AddColocation(doc, r.Colocation, r.Force) })
}

var _ = command.Declare(command.ConfigEdit, func(r *AddColocation) command.Descriptor {
	c := &r.Colocation
	var score, id string
	role := func(name string, field *string) param.Param {
		return param.Text(name, field).Optional().Choices(option.Roles...).Default("Started")
	}
	return command.Descriptor{
		Name: "constraint colocation add",
		Usage: "[<role>] <source resource id> with [<role>] <target resource id> [score=<score>] " +
			"[influence=<boolean>] [id=<id>]",
		Summary:    "Place the source resource on the same node as the target.",
		Details:    "A negative score keeps them apart. The default score is INFINITY.",
		Examples:   []string{"web with vip", "vip with Promoted db-clone score=100"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print), command.Flag(opt.ForceConstraint, &r.Force),
			command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("constraint.colocation.create", auth.Write,
			command.ResourceParam(&c.Resource),
			param.ID("with_resource_id", &c.With).Label("With resource").Refers("resource").
				Help("The cluster places this resource first."),
			param.Text("score", &score).Optional().Default("INFINITY").
				Help(scoreHelp+"A positive score keeps the resources together, and a negative score keeps them apart."),
			role("resource_role", &c.Role).Label("Role"), role("with_resource_role", &c.WithRole).Label("With role"),
			asConstraintID(param.Text("constraint_id", &id)), param.Pairs("options", &c.Options).Optional(),
			param.Force(&r.Force),
			param.Implicit(func(*param.Values) {
				c.Role, c.WithRole, c.Score = cib.CurrentRoleName(c.Role), cib.CurrentRoleName(c.WithRole), "INFINITY"
				c.Options = slices.Concat(command.OptionalPair("score", score), command.OptionalPair("id", id), c.Options)
			}))},
	}
})

func (r *AddColocation) parse(ctx context.Context, in *command.Input) error {
	if rewritten := insertWith(in.Args); rewritten != nil {
		if doc, err := in.ReadCIB(ctx); err != nil {
			return err
		} else if !resource.AreResources(doc, rewritten.resources[0]) && !resource.AreResources(doc, rewritten.resources[1]) {
			return grammar.ErrUsage
		}
		in.Args = rewritten.args
		in.Deprecated("DEPRECATED_SYNTAX", "'pcs constraint colocation add' uses the syntax of an older pcs, "+
			"the modern form is: pcs constraint colocation add "+strings.Join(in.Args, " "))
	}
	wanted, deprecatedScore, err := parseColocation(in.Args)
	if r.Colocation = wanted; deprecatedScore {
		in.Deprecated("DEPRECATED_ARGUMENT", standaloneScoreWarning)
	}
	return err
}

func (r *AddColocation) print(l command.Line) command.Line {
	c := r.Colocation
	return l.Arg(c.Role, c.Resource, "with", c.WithRole, c.With).
		Pair("score", command.Choose(c.Score == "INFINITY", "", c.Score)).Pairs("", c.Options)
}

// rewrittenColocation holds the arguments of a colocation after "with" was inserted, and its two resource IDs.
type rewrittenColocation struct {
	args      []string
	resources [2]string
}

// insertWith converts the pcs 0.9 syntax "[role] a [role] b [score] [name=value]..." by inserting "with" between the
// resources and updating the role names. It returns nil if the arguments do not have that form.
func insertWith(args []string) *rewrittenColocation {
	end := slices.IndexFunc(args, func(w string) bool { return strings.Contains(w, "=") || grammar.IsScore(w) })
	if end < 0 {
		end = len(args)
	}
	plain := args[:end]
	isRole := func(w string) bool {
		return slices.Contains([]string{"promoted", "unpromoted", "started", "stopped"}, strings.ToLower(cib.CurrentRoleName(w)))
	}
	first := 0
	if len(plain) > 2 && isRole(plain[0]) {
		first = 1
	}
	second := first + 1
	if second+1 < len(plain) && isRole(plain[second]) {
		second++
	}
	if slices.Contains(plain, "with") || second != len(plain)-1 {
		return nil
	}
	rewritten := slices.Insert(slices.Clone(args), first+1, "with")
	for i, w := range rewritten[:second+1] {
		if i != first {
			rewritten[i] = cib.CurrentRoleName(w)
		}
	}
	return &rewrittenColocation{rewritten, [2]string{plain[first], plain[second]}}
}

// parseColocation parses "[role] a with [role] b [score] [name=value]...". deprecatedScore is true if the score was
// given without "score=". A bare INFINITY is exempt, because it is the default and most tutorials use it.
func parseColocation(args []string) (wanted constraint.NewColocation, deprecatedScore bool, err error) {
	wanted.Score = "INFINITY"
	switch {
	case len(args) > 2 && args[2] == "with":
		wanted.Role, wanted.Resource, args = args[0], args[1], args[3:]
	case len(args) > 1 && args[1] == "with":
		wanted.Resource, args = args[0], args[2:]
	default:
		return wanted, false, grammar.ErrUsage
	}
	if slices.Contains(args, "with") {
		return wanted, false, tooManyResourcesError("with", "colocation")
	}
	if len(args) == 0 {
		return wanted, false, grammar.ErrUsage
	}
	if len(args) > 1 && !strings.Contains(args[1], "=") && !grammar.IsScore(args[1]) {
		wanted.WithRole, args = args[0], args[1:]
	}
	wanted.With, args = args[0], args[1:]
	if len(args) > 0 && !strings.Contains(args[0], "=") {
		wanted.Score, args = args[0], args[1:]
		deprecatedScore = wanted.Score != "INFINITY"
	}
	wanted.Options, err = grammar.ParseNonEmptyPairs(args)
	return wanted, deprecatedScore, err
}

// DeleteColocations deletes the colocation constraints between two resources.
type DeleteColocations struct{ Resource, With string }

// Run implements Change.
func (r DeleteColocations) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.DeleteColocations(doc, r.Resource, r.With)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteColocations) command.Descriptor {
	return command.Descriptor{
		Name:       "constraint colocation delete",
		Synonym:    "remove",
		Usage:      "<source resource id> <target resource id>",
		Summary:    "Delete the colocation constraints between two resources.",
		Examples:   []string{"web vip"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Arg(&r.Resource), command.Arg(&r.With), command.Accepts(opt.File)},
	}
})
