package subcommand

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/cli/console"
)

// AddDeclared adds a subcommand for each descriptor in package command that has a summary. It panics if root lacks the
// group that a descriptor names.
func AddDeclared(root *Command) {
	groups := map[string]*Command{}
	declared := command.Commands()
	for i := range declared {
		d := &declared[i]
		if d.Summary == "" {
			continue
		}
		for _, path := range append([]string{d.Name}, d.Aliases...) {
			split := strings.LastIndexByte(path, ' ')
			group, name := path[:split], path[split+1:]
			if groups[group] == nil {
				groups[group] = findGroup(root, group)
			}
			Add(groups[group], New(specOf(d, name)))
		}
	}
}

func findGroup(cmd *Command, path string) *Command {
	for name := range strings.FieldsSeq(path) {
		i := slices.IndexFunc(cmd.Commands(), func(sub *Command) bool { return sub.Name() == name })
		if i < 0 {
			panic("a descriptor names the unknown command group " + path)
		}
		cmd = cmd.Commands()[i]
	}
	return cmd
}

func specOf(d *command.Command, name string) Spec {
	spec := Spec{Use: strings.TrimSpace(name + " " + d.Usage), Synonym: d.Synonym, Summary: d.Summary, Details: d.Details,
		Options: d.Syntax.Options(), Examples: d.Examples, Permission: d.Permission, Plan: d.Plan, Delegate: d.Delegate,
		FormAt: d.FormAt, Run: handlerOf(d)}
	if d.Form != nil {
		spec.Form = func(c *console.Call) grammar.Form { return d.Form(c.Input()) }
	}
	return spec
}

// handlerOf returns a handler that parses the arguments with a command's descriptor and runs the request. If the
// request is a query whose result is a list of lines, the handler prints them.
func handlerOf(d *command.Command) Handler {
	return func(ctx context.Context, c *console.Call) error {
		request, err := d.Parse(ctx, c.Input())
		if err != nil {
			return err
		}
		query, isQuery := request.(command.Query)
		if !isQuery {
			return c.Execute(ctx, request.(command.Change))
		}
		result, err := query.Query(ctx, c)
		if lines, ok := result.([]string); ok && err == nil {
			c.PrintLines(lines)
		}
		return err
	}
}
