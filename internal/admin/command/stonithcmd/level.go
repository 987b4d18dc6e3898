package stonithcmd

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

func formatLevelTarget(t *stonith.LevelTarget) string {
	return command.Choose(t.Kind == "node", "", t.Kind+"%") + t.Value
}

// readLevelTarget returns the target that the parameters target_type and target_value describe.
func readLevelTarget(p *param.Values) *stonith.LevelTarget {
	switch p.Text("target_type") {
	case "regexp":
		return &stonith.LevelTarget{Kind: "regexp", Value: p.ID("target_value")}
	case "attribute":
		pair := p.List("target_value")
		if len(pair) != 2 || !param.ValidName(pair[0]) {
			p.WrongType("target_value", "list of a name and a value")
		}
		return &stonith.LevelTarget{Kind: "attrib", Value: strings.Join(pair, "=")}
	case "node", "":
	default:
		p.WrongType("target_type", "node, regexp or attribute")
	}
	return &stonith.LevelTarget{Kind: "node", Value: p.ID("target_value")}
}

func asLevel(p param.Param) param.Param {
	return p.Choices("1", "2", "3", "4", "5", "6", "7", "8", "9").Help("Lower levels are tried first.")
}

// targetTypeParam describes the parameter target_type, which readLevelTarget reads.
func targetTypeParam() param.Param {
	return param.Custom("target_type", api.ParamString, nil).Label("Select nodes by").Choices("node", "regexp",
		"attribute")
}

// parseLevelTarget parses the target of a fencing level, which is a node name or kind%value.
func parseLevelTarget(arg string) (*stonith.LevelTarget, error) {
	kind, value, found := strings.Cut(arg, "%")
	switch {
	case !found:
		return &stonith.LevelTarget{Kind: "node", Value: arg}, nil
	case kind == "node" || kind == "regexp":
		return &stonith.LevelTarget{Kind: kind, Value: value}, nil
	case kind == "attrib":
		if !strings.Contains(value, "=") {
			return nil, grammar.Fail("missing value of '%s' option", value)
		}
		return &stonith.LevelTarget{Kind: kind, Value: value}, nil
	}
	return nil, grammar.Fail("'%s' is not an allowed type for '%s', use attrib, node, regexp", kind, arg)
}

// levelForm returns the syntax of the keywords "target" and "stonith". Parsing stores their values in level.
func levelForm(level *stonith.Level) grammar.Form {
	return grammar.Form{
		{Read: checkLevelKeywords},
		{Name: "target", Takes: "node", Read: func(s *grammar.Clause) (err error) {
			if len(s.Args) > 1 {
				return grammar.Fail("At most one target can be specified")
			}
			level.Target, err = parseLevelTarget(s.Args[0])
			return err
		}},
		{Name: "stonith", Takes: "stonith id...", Read: grammar.Args(&level.Devices)},
	}
}

// checkLevelKeywords rejects arguments before the first keyword, and keywords without arguments.
func checkLevelKeywords(all *grammar.Clause) error {
	if len(all.Args) > 0 {
		return grammar.ErrUsage
	}
	var empty []string
	for _, name := range []string{"target", "stonith"} {
		if parsed := all.After(name); parsed != nil && len(parsed.Args) == 0 {
			empty = append(empty, "'"+name+"'")
		}
	}
	if empty != nil {
		return grammar.Fail("Missing value after %s", strings.Join(empty, " and "))
	}
	return nil
}

// AddLevel creates a fencing level.
type AddLevel struct {
	Level stonith.Level
	Allow stonith.LevelOverrides
}

// Run implements Change.
func (r AddLevel) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return stonith.AddLevel(doc, r.Level, r.Allow) })
}

var _ = command.Declare(command.ConfigEdit, func(r *AddLevel) command.Descriptor {
	return command.Descriptor{
		Name:    "stonith level add",
		Usage:   "<level> <target> <stonith id> [<stonith id>...] [id=<level id>]",
		Summary: "Add a fencing level.",
		Details: "Levels are tried in ascending order, and all devices of a level must succeed. The target is a " +
			"node name, regexp%<pattern> or attrib%<name>=<value>.",
		Examples:   []string{"1 node1 fence-node1", "2 attrib%rack=2 pdu-a pdu-b"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Level.Index), command.Irregular(2, r.parse, r.print),
			command.Force("Allow nodes and devices that do not exist.", &r.Allow.UnknownNode, &r.Allow.UnknownDevice),
			command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("fencing_topology.add_level", auth.Write,
			asLevel(param.ID("level", &r.Level.Index)), targetTypeParam(),
			param.Custom("target_value", api.ParamString, func(p *param.Values, _ string) {
				r.Level.Target = readLevelTarget(p)
			}).Required().Label("Target"),
			command.AsFenceDevices(param.IDs("devices", &r.Level.Devices)),
			param.Override("force_device", &r.Allow.UnknownDevice), param.Override("force_node", &r.Allow.UnknownNode)).InV1()},
	}
})

func (r *AddLevel) parse(_ context.Context, in *command.Input) (err error) {
	if r.Level.Target, err = parseLevelTarget(in.Next()); err != nil {
		return err
	}
	for _, arg := range in.Args {
		if id, isID := strings.CutPrefix(arg, "id="); isID {
			r.Level.ID = id
		} else {
			r.Level.Devices = append(r.Level.Devices, arg)
		}
	}
	if len(r.Level.Devices) == 0 {
		return grammar.ErrUsage
	}
	return nil
}

func (r *AddLevel) print(l command.Line) command.Line {
	return l.Arg(formatLevelTarget(r.Level.Target)).Arg(r.Level.Devices...).Pair("id", r.Level.ID)
}

// DeleteLevels deletes the fencing levels that match a filter. An empty filter matches all levels.
type DeleteLevels struct {
	Filter stonith.Level
	// IgnoreMissing suppresses the error if no level matches.
	IgnoreMissing bool
	// TargetMayBeDevice treats the target name as a comma-separated list of devices if no level exists for a node with
	// that name.
	TargetMayBeDevice bool
	// OrDevices, if not nil, is the single argument of the deprecated form of "pcs stonith level clear". The levels
	// with this comma-separated list of devices are deleted in addition to the levels for Filter.Target.
	OrDevices *string `json:",omitempty"`
}

// Run implements Change.
func (r DeleteLevels) Run(ctx context.Context, env command.Env) error {
	noMatch := func(out report.List) bool { return len(out) == 1 && out[0].Code == "CIB_FENCING_LEVEL_DOES_NOT_EXIST" }
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		f := r.Filter
		if r.OrDevices != nil {
			return stonith.ClearLevels(doc, *f.Target, *r.OrDevices)
		}
		out := stonith.DeleteLevels(doc, f)
		if noMatch(out) && r.TargetMayBeDevice && f.Target != nil && f.Target.Kind == "node" && len(f.Devices) == 0 {
			if !stonith.DeleteLevels(doc, stonith.Level{Index: f.Index, Devices: strings.Split(f.Target.Value, ",")}).Failed() {
				return nil
			}
		}
		if noMatch(out) && r.IgnoreMissing {
			return nil
		}
		return out
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *DeleteLevels) []command.Descriptor {
	form := func(*command.Input) grammar.Form { return levelForm(&r.Filter) }
	parseFilter := func(_ context.Context, in *command.Input) error { return form(in).Read(in.Args) }
	return []command.Descriptor{{
		Name:       "stonith level clear",
		Usage:      "[target <target> | stonith <stonith id>...]",
		Summary:    "Delete all fencing levels, or only the levels for the given target or devices.",
		Examples:   []string{"target node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed:  command.Fixed(&r.Filter.Index, ""),
		Syntax: command.Syntax{command.Irregular(0, r.parseClear, r.print), command.Accepts(opt.File)},
		Form:   form,
		API:    []command.API{command.NewAPI("fencing_topology.remove_all_levels", auth.Write).InV1()},
	}, {
		Name:       "stonith level delete",
		Synonym:    "remove",
		Usage:      "<level> [target <target>] [stonith <stonith id>...]",
		Summary:    "Delete the fencing levels with the given level number.",
		Details:    "If a target or devices are given, only the levels that have that target and exactly those devices are deleted.",
		Examples:   []string{"1 target node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Filter.Index), command.Irregular(0, parseFilter, r.print), command.Accepts(opt.File)},
		Form:   form, FormAt: 1,
		API: []command.API{command.NewAPI("fencing_topology.remove_levels_by_params", auth.Write,
			asLevel(param.Text("level", &r.Filter.Index)).Optional(), targetTypeParam().Untyped().Optional(),
			param.Custom("target_value", api.ParamJSON, func(p *param.Values, name string) {
				if p.Has(name) {
					r.Filter.Target = readLevelTarget(p)
				}
			}).Optional().Label("Target"),
			command.AsFenceDevices(param.List("devices", &r.Filter.Devices)).Optional(),
			param.Bool("ignore_if_missing", &r.IgnoreMissing).Optional(),
			param.Bool("target_may_be_a_device", &r.TargetMayBeDevice).Optional()).InV1()},
	}}
})

func (r *DeleteLevels) parseClear(_ context.Context, in *command.Input) (err error) {
	if len(in.Args) == 1 && in.Args[0] != "target" && in.Args[0] != "stonith" {
		arg := in.Next()
		if r.Filter.Target, err = parseLevelTarget(arg); err == nil {
			r.OrDevices = &arg
			in.Deprecated("DEPRECATED_SYNTAX", fmt.Sprintf("'pcs stonith level clear' uses the syntax of an older pcs, "+
				"the modern forms are: pcs stonith level clear target %s, pcs stonith level clear stonith %s",
				arg, strings.ReplaceAll(arg, ",", " ")))
		}
		return err
	}
	if err = levelForm(&r.Filter).Read(in.Args); err == nil && r.Filter.Target != nil && len(r.Filter.Devices) > 0 {
		return grammar.Fail("Only one of 'target' and 'stonith' can be used")
	}
	return err
}

func (r *DeleteLevels) print(l command.Line) command.Line {
	if r.Filter.Target != nil {
		l = l.Arg("target", formatLevelTarget(r.Filter.Target))
	}
	return l.Section("stonith", r.Filter.Devices...)
}

// VerifyLevels checks that the nodes and devices of all fencing levels exist.
type VerifyLevels struct{}

// Query implements Query. The result is nil.
func (VerifyLevels) Query(ctx context.Context, env command.Env) (any, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return nil, env.Conclude(stonith.VerifyLevels(doc))
}

var _ = command.Declare(command.Plain, func(*VerifyLevels) command.Descriptor {
	return command.Descriptor{
		Name:       "stonith level verify",
		Summary:    "Check that the nodes and devices in the fencing levels exist.",
		Examples:   []string{""},
		Permission: auth.Read, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("fencing_topology.verify", auth.Write).InV1()},
	}
})
