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
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// ParseLocationTarget parses "ID", "%ID", "resource%ID" or "regexp%PATTERN".
func ParseLocationTarget(text string) (constraint.Target, error) {
	kind, name, typed := strings.Cut(text, "%")
	switch {
	case !typed:
		return constraint.Target{Name: text}, nil
	case kind == "" || kind == "resource":
		return constraint.Target{Name: name}, nil
	case kind == "regexp":
		return constraint.Target{Name: name, Pattern: true}, nil
	}
	return constraint.Target{}, command.Errorf("INVALID_OPTION_VALUE", nil, "'%s' is not an allowed type for '%s', use regexp, resource", kind, text)
}

// locationTargetParam returns the parameter resource_id, in the syntax of ParseLocationTarget.
func locationTargetParam(field *constraint.Target) param.Param {
	return command.AsResource(param.Custom("resource_id", api.ParamString, func(p *param.Values, name string) {
		var err error
		*field, err = ParseLocationTarget(p.ID(name))
		p.Fail(err)
	}).Required())
}

func asLocationScore(p param.Param) param.Param {
	return p.Default("INFINITY").
		Help(scoreHelp + "A positive score prefers the node, and a negative score avoids it. -INFINITY bans the resource.")
}

// ruleOptions is the set of option names that can precede a rule expression.
var ruleOptions = map[string]bool{
	"id": true, "role": true, "score": true, "score-attribute": true, "resource-discovery": true, "constraint-id": true,
}

// parseRule parses the options of a rule and the expression that follows them.
func parseRule(in *command.Input, args []string) (options edit.Pairs, expression string, err error) {
	at := slices.IndexFunc(args, func(w string) bool {
		name, _, isOption := strings.Cut(w, "=")
		return !isOption || !ruleOptions[name]
	})
	if at < 0 {
		at = len(args)
	}
	if options, err = grammar.ParsePairs(args[:at]); err != nil {
		return nil, "", err
	}
	if len(args) > at+1 {
		in.Deprecated("DEPRECATED_ARGUMENT", "Specifying a rule as multiple arguments is deprecated and might be "+
			"removed in a future release, specify the rule as a single string instead")
	}
	return options, strings.Join(args[at:], " "), nil
}

// formatLocationTarget is the inverse of ParseLocationTarget.
func formatLocationTarget(target constraint.Target) string {
	return command.Choose(target.Pattern, "regexp%", "") + target.Name
}

// editLocation applies an edit that creates location constraints, after it has checked that the nodes exist.
// It skips the check, with a warning, if force is true or the CIB is a file.
func editLocation(ctx context.Context, env command.Env, nodes []string, force bool, edit command.Edit) error {
	if force || env.Offline() {
		env.Report(report.NewWarning("NODE_VALIDATION_SKIPPED", "Validation for node existence in the cluster will be skipped"))
		return env.EditCIB(ctx, edit)
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if unknown := constraint.CheckNodes(doc, nodes); unknown != nil {
			return unknown
		}
		return edit(doc)
	})
}

// PreferNodes creates one location constraint for each node.
type PreferNodes struct {
	Target constraint.Target
	Nodes  []constraint.NodeScore
	Avoid  bool // negate the scores
	Force  bool
}

// Run implements Change.
func (r PreferNodes) Run(ctx context.Context, env command.Env) error {
	var names []string
	for _, n := range r.Nodes {
		names = append(names, n.Node)
	}
	return editLocation(ctx, env, names, r.Force, func(doc *cib.Document) report.List {
		return constraint.PreferNodes(doc, r.Target, r.Nodes, r.Avoid, r.Force)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *PreferNodes) command.Descriptor {
	return command.Descriptor{
		Name:    "constraint location",
		Usage:   "<resource> prefers|avoids|rule ...",
		Summary: "Manage location constraints, which decide on which nodes a resource runs.",
		Details: "'prefers' and 'avoids' take <node>[=<score>]..., with a default score of INFINITY. 'rule' takes " +
			"options and an expression. Use regexp%<pattern> to match several resources. Without arguments, " +
			"show the location constraints.",
		Examples: []string{
			"web prefers node1=100",
			"web avoids node3",
			"web rule score=-INFINITY 'not_defined pingd or pingd lt 1'",
		},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{"constraint.location.create", "constraint.location.create_with_rule"},
		Syntax: showOrCreate("location", 3, &r.Force, command.Irregular(0, r.parse, r.print)),
	}
})

// parse parses "<resource> prefers|avoids|rule ...". The keyword "rule" results in an AddLocationRule.
func (r *PreferNodes) parse(_ context.Context, in *command.Input) (err error) {
	target, keyword := in.Next(), in.Next()
	if keyword != "rule" && keyword != "prefers" && keyword != "avoids" {
		return grammar.ErrUsage
	}
	if r.Target, err = ParseLocationTarget(target); err != nil {
		return err
	}
	if keyword == "rule" {
		rule := AddLocationRule{Target: r.Target, Force: r.Force}
		if rule.Options, rule.Expression, err = parseRule(in, in.Args); err != nil {
			return err
		}
		return in.ResultIn(rule)
	}
	r.Avoid = keyword == "avoids"
	for _, arg := range in.Args {
		node, score, given := strings.Cut(arg, "=")
		r.Nodes = append(r.Nodes, constraint.NodeScore{Node: node, Score: score, Given: given})
	}
	return nil
}

func (r *PreferNodes) print(l command.Line) command.Line {
	l = l.Arg(formatLocationTarget(r.Target), command.Choose(r.Avoid, "avoids", "prefers"))
	for _, n := range r.Nodes {
		l = l.Arg(n.Node + command.Choose(n.Given, "="+n.Score, ""))
	}
	return l
}

// AddLocation creates a location constraint with a given ID for one node.
type AddLocation struct {
	Location constraint.NewLocation
	Force    bool
}

// Run implements Change.
func (r AddLocation) Run(ctx context.Context, env command.Env) error {
	return editLocation(ctx, env, []string{r.Location.Node}, r.Force, func(doc *cib.Document) report.List {
		return constraint.AddLocation(doc, r.Location, r.Force)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddLocation) command.Descriptor {
	l := &r.Location
	create := command.NewAPI("constraint.location.create", auth.Write,
		locationTargetParam(&l.Target), command.NodeParam(&l.Node), asLocationScore(param.ID("score", &l.Score)),
		asConstraintID(param.Text("constraint_id", &l.ID)),
		param.Pair("resource_discovery", "resource-discovery", &l.Options).Optional(), param.Force(&r.Force),
		param.Implicit(func(p *param.Values) {
			if l.Options != nil {
				p.Require("constraint_id", len(l.ID))
			}
		}))
	create.Request = r.request
	return command.Descriptor{
		Name:       "constraint location add",
		Usage:      "<id> <resource> <node> [score=<score>] [resource-discovery=<option>]",
		Summary:    "Create a location constraint with a given ID.",
		Examples:   []string{"web-on-node1 web node1 score=100"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&l.ID), command.Irregular(3, r.parse, r.print),
			command.Flag(opt.ForceConstraint, &r.Force), command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{create},
	}
})

// request returns the request of the API command. A constraint without an ID or options gets a generated ID.
func (r *AddLocation) request() command.Request {
	l := r.Location
	if l.ID != "" || l.Options != nil {
		return *r
	}
	score, avoid := strings.CutPrefix(l.Score, "-")
	return PreferNodes{Target: l.Target, Avoid: avoid, Force: r.Force,
		Nodes: []constraint.NodeScore{{Node: l.Node, Score: score, Given: true}}}
}

func (r *AddLocation) parse(_ context.Context, in *command.Input) (err error) {
	l := &r.Location
	if l.Target, err = ParseLocationTarget(in.Next()); err != nil {
		return err
	}
	l.Node, l.Score = in.Next(), "INFINITY"
	if !strings.Contains(in.Args[0], "=") {
		in.Deprecated("DEPRECATED_ARGUMENT", standaloneScoreWarning)
		l.Score = in.Next()
	}
	for _, arg := range in.Args {
		if err := r.parseOption(arg, in.Has("--force")); err != nil {
			return err
		}
	}
	return nil
}

// parseOption parses one name=value option. If force is true, it accepts unknown names and values.
func (r *AddLocation) parseOption(arg string, force bool) error {
	name, value, err := grammar.SplitPair(arg)
	switch {
	case err != nil:
		return err
	case value == "":
		return grammar.Fail("value of '%s' option is empty", name)
	case name == "score":
		r.Location.Score = value
		return nil
	case force:
	case name != "resource-discovery":
		return grammar.Fail("bad option '%s', use --force to override", name)
	case value != "always" && value != "exclusive" && value != "never":
		return grammar.Fail("invalid resource-discovery value '%s', allowed values are: "+
			"'always', 'exclusive', 'never', use --force to override", value)
	}
	r.Location.Options = r.Location.Options.With(name, value)
	return nil
}

func (r *AddLocation) print(line command.Line) command.Line {
	l := r.Location
	return line.Arg(formatLocationTarget(l.Target), l.Node).Pair("score", l.Score).Pairs("", l.Options)
}

// AddLocationRule creates a location constraint with a rule.
type AddLocationRule struct {
	Target     constraint.Target
	Options    edit.Pairs
	Expression string
	Force      bool
}

// Run implements Change.
func (r AddLocationRule) Run(ctx context.Context, env command.Env) error {
	options, now := scoreAttribute(r.Options, r.Expression), env.Clock()
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.AddLocationRule(doc, r.Target, options, r.Expression, r.Force, now)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddLocationRule) command.Descriptor {
	var id, role, score, discovery edit.Pairs
	return command.Descriptor{
		Print: r.print,
		API: []command.API{command.NewAPI("constraint.location.create_with_rule", auth.Write,
			locationTargetParam(&r.Target),
			param.ID("rule", &r.Expression).
				Help("For example: #uname eq node1, not_defined pingd or pingd lt 1, date gt 2030-01-01."),
			asLocationScore(param.Pair("score", "score", &score)).Optional(),
			param.Pair("role", "role", &role).Optional().Choices(constraint.LocationRoles...).
				Help("Applies the constraint only to this role of a promotable clone."),
			asConstraintID(param.Pair("constraint_id", "constraint-id", &id)),
			param.Pair("resource_discovery", "resource-discovery", &discovery).Optional(), param.Force(&r.Force),
			param.Implicit(func(*param.Values) { r.Options = slices.Concat(id, command.ModernizeRole(role), score, discovery) }))},
	}
})

func (r *AddLocationRule) print() command.Line {
	return command.NewLine("constraint", "location", formatLocationTarget(r.Target), "rule").Pairs("", r.Options).
		Arg(r.Expression).Flag("--force", r.Force)
}

// scoreAttribute replaces score=NAME with score-attribute=NAME if the expression contains "defined NAME".
// Guides on connectivity checks use this form: "score=pingd defined pingd".
func scoreAttribute(options edit.Pairs, expression string) edit.Pairs {
	score, given := options.Get("score")
	tokens := strings.Fields(expression)
	if at := slices.Index(tokens, "defined"); !given || at < 0 || at+1 == len(tokens) || tokens[at+1] != score {
		return options
	}
	return options.Without("score").With("score-attribute", score)
}

// AddRule adds a rule to a location constraint.
type AddRule struct {
	Constraint string
	Options    edit.Pairs
	Expression string
	Force      bool
}

// Run implements Change.
func (r AddRule) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return constraint.AddRule(doc, r.Constraint, scoreAttribute(r.Options, r.Expression), r.Expression, r.Force)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddRule) command.Descriptor {
	rule := command.Irregular(1,
		func(_ context.Context, in *command.Input) (err error) {
			r.Options, r.Expression, err = parseRule(in, in.Args)
			return err
		},
		func(l command.Line) command.Line { return l.Pairs("", r.Options).Arg(r.Expression) })
	return command.Descriptor{
		Name: "constraint rule add",
		Usage: "<constraint id> [id=<rule id>] [role=<role>] [score=<score> | score-attribute=<attribute>] " +
			"<expression>",
		Summary:    "Add a rule to a location constraint.",
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Arg(&r.Constraint), rule, command.Force("Allow a duplicate constraint.", &r.Force), command.Accepts(opt.File)},
	}
})

// DeleteLocations deletes location constraints.
type DeleteLocations struct{ IDs []string }

// Run implements Change.
func (r DeleteLocations) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.DeleteLocations(doc, r.IDs) })
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteLocations) command.Descriptor {
	warn := func(_ context.Context, in *command.Input) error { // the warning precedes the usage
		in.Deprecated("COMMAND_REPLACED", "This command is deprecated and will be removed. "+
			"Please use 'pcs constraint delete' or 'pcs constraint remove' instead.")
		return nil
	}
	return command.Descriptor{
		Name:       "constraint location delete",
		Synonym:    "remove",
		Usage:      "<id>...",
		Summary:    "Delete location constraints by ID.",
		Examples:   []string{"web-on-node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{"constraint.delete"},
		Syntax: command.Syntax{command.Check(warn), command.RequireArgs(1), command.UniqueArgs(0, &r.IDs), command.Accepts(opt.File)},
	}
})
