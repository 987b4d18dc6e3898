package resourcecmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AddOperation adds an operation to a resource or a fence device.
type AddOperation struct {
	ID        string
	Operation edit.Pairs // has a "name"
	// Replaces is the ID of the operation that the new one replaces, or empty.
	Replaces string
	Stonith  bool
	Force    bool
}

// Run implements Change.
func (r AddOperation) Run(ctx context.Context, env command.Env) error {
	agents := command.OptionalAgents(ctx, env)
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if r.Replaces != "" {
			return resource.ReplaceOperation(doc, r.ID, r.Replaces, r.Operation, agents, r.Stonith, r.Force)
		}
		return resource.AddOperation(doc, r.ID, r.Operation, agents, r.Stonith, r.Force)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *AddOperation) []command.Descriptor {
	operation := param.Custom("operation", api.ParamOperation, func(p *param.Values, name string) {
		r.Operation = normalizeOperation(p, name, "operation with a name", p.RequiredPairs(name))
	}).Required().Options("operation")
	add := forEachKind(func(k resourceKind) command.Descriptor {
		return command.Descriptor{
			Name:       k.group + " op add",
			Usage:      "<resource id> <operation action> [operation properties]",
			Summary:    "Add an operation, such as a recurring monitor.",
			Examples:   []string{k.exampleID() + " monitor interval=30s timeout=20s"},
			Permission: auth.Write, Plan: command.PlanCIB,
			Fixed: command.Fixed(&r.Stonith, k.stonith, command.Fixed(&r.Replaces, "")...),
			Syntax: command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print),
				command.Force("Allow a second operation with the same action and role.", &r.Force), command.Accepts(opt.File, opt.IfNotExists)},
			API: []command.API{command.NewAPI(k.group+".add_operation", auth.Write, k.idParam(&r.ID), operation, param.Force(&r.Force))},
		}
	})
	return append(add, forEachKind(func(k resourceKind) command.Descriptor {
		return command.Descriptor{
			Fixed: command.Fixed(&r.Stonith, k.stonith),
			Print: func() command.Line {
				return command.NewLine(k.group, "update", r.ID).Operations([]edit.Pairs{r.Operation}).Flag("--force", r.Force)
			},
			API: []command.API{command.NewAPI(k.group+".update_operation", auth.Write,
				k.idParam(&r.ID), param.ID("operation_id", &r.Replaces), operation, param.Force(&r.Force))},
		}
	})...)
})

func (r *AddOperation) parse(ctx context.Context, in *command.Input) (err error) {
	if r.Stonith {
		if err := CheckKind(ctx, in, []string{r.ID}, true, "op add"); err != nil {
			return err
		}
	}
	if len(in.Args) == 0 {
		return grammar.ErrUsage
	}
	action := in.Next()
	if strings.Contains(action, "=") {
		return grammar.Fail("%s does not appear to be a valid operation action", action)
	}
	// As in pcs, arguments that are not name=value pairs are ignored.
	options := slices.DeleteFunc(slices.Clone(in.Args), func(arg string) bool { return !strings.Contains(arg, "=") })
	r.Operation, err = operationPairs(in, action, options)
	return err
}

func (r *AddOperation) print(l command.Line) command.Line {
	action, _ := r.Operation.Get("name")
	return l.Arg(action).Pairs("", r.Operation.Without("name"))
}

// RemoveOperation removes operations of a resource or a fence device.
type RemoveOperation struct {
	// ID is the ID of the operation if Action is empty, otherwise the ID of the resource.
	ID      string
	Action  string
	Options []string // name=value; if any are given, an operation must have exactly these
	Stonith bool
}

// Run implements Change.
func (r RemoveOperation) Run(ctx context.Context, env command.Env) error {
	if r.Stonith {
		if err := CheckKind(ctx, env, []string{r.ID}, true, "op delete"); err != nil {
			return err
		}
	}
	selector := []string{r.ID}
	if r.Action != "" {
		selector = append([]string{r.ID, r.Action}, r.Options...)
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return resource.DeleteOperation(doc, selector, r.Stonith) })
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *RemoveOperation) []command.Descriptor {
	variants := forEachKind(func(k resourceKind) command.Descriptor {
		return command.Descriptor{
			Name:    k.group + " op delete",
			Synonym: "remove", PrintSynonym: true,
			Usage:      "<operation id> | <resource id> <operation action> [<operation properties>...]",
			Summary:    "Delete operations by ID or by action.",
			Details:    "If properties are given, delete only the operation that has exactly these properties.",
			Examples:   []string{k.exampleID() + " monitor interval=30s timeout=20s"},
			Permission: auth.Write, Plan: command.PlanCIB,
			Fixed:  command.Fixed(&r.Stonith, k.stonith),
			Syntax: command.Syntax{command.Arg(&r.ID), command.OptionalArg(&r.Action), command.Args(0, &r.Options), command.Accepts(opt.File)},
		}
	})
	variants[1].Via = []string{api.PathChange}
	variants[0].API = []command.API{command.NewAPI("resource.remove_operation", auth.Write, param.ID("operation_id", &r.ID))}
	return variants
})

// operationsParam returns the parameter that lists the operations of a resource or fence device.
func (k resourceKind) operationsParam(field *[]edit.Pairs) param.Param {
	read := func(p *param.Values, name string) {
		for _, item := range p.Items(name) {
			object, _ := item.(map[string]any)
			*field = append(*field, normalizeOperation(p, name, "list of operations with names", p.PairsOf(name, object)))
		}
	}
	return param.Custom(command.Choose(k.stonith, "operations", "operation_list"), api.ParamOperations, read).
		Label("Operations").Options("operation")
}

// normalizeOperation moves the name of an operation to the front, and replaces legacy role names. If the name is
// invalid, it records that the parameter is not of the given kind.
func normalizeOperation(p *param.Values, parameter, kind string, op edit.Pairs) edit.Pairs {
	action, _ := op.Get("name")
	if !param.ValidName(action) {
		p.WrongType(parameter, kind)
	}
	return slices.Concat(command.OptionalPair("name", action), command.ModernizeRole(op).Without("name"))
}

// parseOperations parses the arguments of each "op" keyword: one or more operation names, each followed by its options.
func parseOperations(each [][]string) ([]edit.Pairs, error) {
	var ops [][]string
	for _, args := range each {
		if len(args) == 0 {
			return nil, errOperationParts
		}
		if strings.Contains(args[0], "=") {
			return nil, grammar.Fail("When using 'op' you must specify an operation name after 'op'")
		}
		for i, w := range args {
			if i == 0 || !strings.Contains(w, "=") {
				ops = append(ops, nil)
				w = "name=" + w
			}
			ops[len(ops)-1] = append(ops[len(ops)-1], w)
		}
	}
	if slices.ContainsFunc(ops, func(args []string) bool { return len(args) < 2 }) {
		return nil, errOperationParts
	}
	var list []edit.Pairs
	for _, args := range ops {
		pairs, err := grammar.ParsePairs(args)
		if err != nil {
			return nil, err
		}
		list = append(list, pairs)
	}
	return list, nil
}

const errOperationParts = grammar.MessageError("When using 'op' you must specify an operation name and at least one option")

// parseOperationUpdates parses the arguments of one "op" keyword in an update: operation names, each followed by its
// options. An operation without options is accepted and changes nothing.
func parseOperationUpdates(in *command.Input, args []string) ([]edit.Pairs, error) {
	var ops []edit.Pairs
	for i := 0; i < len(args); {
		end := i + 1
		for end < len(args) && strings.Contains(args[end], "=") {
			end++
		}
		if strings.Contains(args[i], "=") && end > i+1 {
			return nil, grammar.Fail("%s does not appear to be a valid operation action", args[i])
		}
		op, err := operationPairs(in, args[i], args[i+1:end])
		if err != nil {
			return nil, err
		}
		ops, i = append(ops, op), end
	}
	return ops, nil
}

// operationPairs parses the options of one operation. A name=... option overrides name. If an option is repeated, its
// last value applies.
func operationPairs(in *command.Input, name string, options []string) (edit.Pairs, error) {
	for _, w := range options {
		if _, _, err := grammar.SplitPair(w); err != nil {
			return nil, err
		}
	}
	pairs := grammar.Loose(options)
	if parsed, given := pairs.Get("name"); given {
		in.Deprecated("DEPRECATED_SYNTAX", "Specifying an operation name with 'name=<value>' syntax is deprecated and "+
			"might be removed in a future release. Use the operation name as the first argument instead.")
		name = parsed
	}
	return append(edit.Pairs{{Name: "name", Value: name}}, pairs.Without("name")...), nil
}
