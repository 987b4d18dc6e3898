package constraint

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newColocation() *subcommand.Command {
	show := showConstraints("colocation")
	return subcommand.Group(subcommand.Spec{
		Use:     "colocation",
		Summary: "Manage colocation constraints, which keep resources together or apart.",
	},
		subcommand.New(subcommand.Spec{
			Use:        "config",
			Summary:    "Show colocation constraints.",
			Options:    showOptions,
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(show),
		}),
		newColocationAdd(),
		newSetCommand("Create a colocation constraint from resource sets.", "vip web db setoptions score=INFINITY",
			command.ColocationSet),
		newColocationDelete(),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint colocation config",
			Options:    showOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
	)
}

func newColocationAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "add [<role>] <source resource id> with [<role>] <target resource id> [score=<score>] " +
			"[influence=<boolean>] [id=<id>]",
		Summary:    "Place the source resource on the same node as the target.",
		Details:    "A negative score keeps them apart. The default score is INFINITY.",
		Options:    createOptions,
		Examples:   []string{"web with vip", "vip with Promoted db-clone score=100"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        addColocation,
	})
}

func newColocationDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <source resource id> <target resource id>",
		Synonym:    "remove",
		Summary:    "Delete the colocation constraints between two resources.",
		Options:    opt.List{opt.File},
		Examples:   []string{"web vip"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.Exactly(2, deleteColocations),
	})
}

const standaloneScoreWarning = "Specifying score as a standalone value is deprecated and might be removed in a future release, use score=value instead"

func addColocation(ctx context.Context, c *console.Call) error {
	if rewritten := insertWith(c.Args); rewritten != nil {
		if doc, err := c.ReadCIB(ctx); err != nil {
			return err
		} else if !resource.AreResources(doc, rewritten.resources[0]) && !resource.AreResources(doc, rewritten.resources[1]) {
			return console.ErrUsage
		}
		c.Args = rewritten.args
		c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", "'pcs constraint colocation add' uses the syntax of an older pcs, "+
			"the modern form is: pcs constraint colocation add "+strings.Join(c.Args, " ")))
	}
	wanted, deprecatedScore, err := parseColocation(c.Args)
	if deprecatedScore {
		c.Report(report.NewDeprecation("DEPRECATED_ARGUMENT", standaloneScoreWarning))
	}
	if err != nil {
		return err
	}
	return command.AddColocation{Colocation: wanted, Force: c.Has("--force")}.Run(ctx, c)
}

// rewrittenColocation holds the arguments of a colocation after "with" was inserted, and its two resource IDs.
type rewrittenColocation struct {
	args      []string
	resources [2]string
}

// insertWith converts the pcs 0.9 syntax "[role] a [role] b [score] [name=value]..." by inserting "with" between the
// resources and updating the role names. It returns nil if the arguments do not have that form.
func insertWith(args []string) *rewrittenColocation {
	end := slices.IndexFunc(args, func(w string) bool { return strings.Contains(w, "=") || scorePattern().MatchString(w) })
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
		return wanted, false, console.ErrUsage
	}
	if slices.Contains(args, "with") {
		return wanted, false, tooManyResourcesError("with", "colocation")
	}
	if len(args) == 0 {
		return wanted, false, console.ErrUsage
	}
	if len(args) > 1 && !strings.Contains(args[1], "=") && !scorePattern().MatchString(args[1]) {
		wanted.WithRole, args = args[0], args[1:]
	}
	wanted.With, args = args[0], args[1:]
	if len(args) > 0 && !strings.Contains(args[0], "=") {
		wanted.Score, args = args[0], args[1:]
		deprecatedScore = wanted.Score != "INFINITY"
	}
	wanted.Options, err = subcommand.ParseNonEmptyPairs(args)
	return wanted, deprecatedScore, err
}

func deleteColocations(ctx context.Context, c *console.Call) error {
	return c.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.DeleteColocations(doc, c.Args[0], c.Args[1])
	})
}

var scorePattern = lazyregexp.Of(`^[+-]?(\d+|INFINITY)$`)
