package resource

import (
	"slices"
	"strings"

	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewPrimitive returns a new resource or fence device, initialized from the ID and the flags on the command line.
func NewPrimitive(c *console.Call) resource.New {
	return resource.New{ID: c.Args[0], MonitorsOnly: c.Has("--no-default-ops"), Disabled: c.Has("--disabled"),
		Allow: resource.ForceCreate(c.Has("--force"))}
}

// PrimitiveForm returns the syntax of the agent options, meta attributes and operations of a new resource or fence
// device. Parsing stores the values in r.
func PrimitiveForm(r *resource.New) subcommand.Form {
	return subcommand.Form{
		{Takes: "agent options...", Read: subcommand.Pairs(&r.Attributes)},
		{Name: "meta", Takes: "meta options...", Read: subcommand.Pairs(&r.Meta)},
		{Name: "op", Takes: "operation action...", Read: func(s *subcommand.Clause) (err error) {
			r.Operations, err = parseOperations(s.Occurrences)
			return err
		}},
	}
}

// parseOperations parses the arguments of each "op" keyword: one or more operation names, each followed by its options.
func parseOperations(each [][]string) ([]edit.Pairs, error) {
	var ops [][]string
	for _, args := range each {
		if len(args) == 0 {
			return nil, errOperationParts
		}
		if strings.Contains(args[0], "=") {
			return nil, console.Fail("When using 'op' you must specify an operation name after 'op'")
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
		pairs, err := subcommand.ParsePairs(args)
		if err != nil {
			return nil, err
		}
		list = append(list, pairs)
	}
	return list, nil
}

const errOperationParts = console.MessageError("When using 'op' you must specify an operation name and at least one option")

// parseOperationUpdates parses the arguments of one "op" keyword in an update: operation names, each followed by its
// options. An operation without options is accepted and changes nothing.
func parseOperationUpdates(c *console.Call, args []string) ([]edit.Pairs, error) {
	var ops []edit.Pairs
	for i := 0; i < len(args); {
		end := i + 1
		for end < len(args) && strings.Contains(args[end], "=") {
			end++
		}
		if strings.Contains(args[i], "=") && end > i+1 {
			return nil, console.Fail("%s does not appear to be a valid operation action", args[i])
		}
		op, err := operationPairs(c, args[i], args[i+1:end])
		if err != nil {
			return nil, err
		}
		ops, i = append(ops, op), end
	}
	return ops, nil
}

// operationPairs parses the options of one operation. A name=... option overrides name. If an option is repeated, its
// last value applies.
func operationPairs(c *console.Call, name string, options []string) (edit.Pairs, error) {
	for _, w := range options {
		if _, _, err := subcommand.SplitPair(w); err != nil {
			return nil, err
		}
	}
	pairs := subcommand.Loose(options)
	if parsed, given := pairs.Get("name"); given {
		c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", "Specifying an operation name with 'name=<value>' syntax is deprecated and "+
			"might be removed in a future release. Use the operation name as the first argument instead."))
		name = parsed
	}
	return append(edit.Pairs{{Name: "name", Value: name}}, pairs.Without("name")...), nil
}

// CreateForm returns the keywords that may follow the agent of a new fence device, for completion.
func CreateForm(*console.Call) subcommand.Form { return PrimitiveForm(new(resource.New)) }
