package subcommand

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/cli/console"
)

// AddDeclared adds a subcommand for each descriptor in package command that has a name. It panics if root lacks the
// group that a descriptor names.
func AddDeclared(root *Command) {
	groups := map[string]*Command{"": root}
	incomplete := map[string]*Command{}
	Walk(root, func(cmd *Command) {
		if SpecOf(cmd).awaitsDescriptor {
			incomplete[strings.TrimPrefix(cmd.CommandPath(), root.Name()+" ")] = cmd
		}
	})
	declared := command.Commands()
	for i := range declared {
		d := &declared[i]
		if d.Name == "" {
			continue
		}
		for _, path := range append([]string{d.Name}, d.Aliases...) {
			split := strings.LastIndexByte(path, ' ')
			group, name := path[:max(split, 0)], path[split+1:]
			if groups[group] == nil {
				groups[group] = findGroup(root, group)
			}
			if parent := incomplete[path]; parent != nil {
				*SpecOf(parent) = specOf(d, name)
				parent.Use = SpecOf(parent).Use
			} else {
				Add(groups[group], New(specOf(d, name)))
			}
		}
	}
}

// Declared creates a command that has subcommands and also a descriptor. AddDeclared completes it.
func Declared(name string, subcommands ...*Command) *Command {
	return New(Spec{Use: name, awaitsDescriptor: true}, subcommands...)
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
	spec := Spec{
		Use: strings.TrimSpace(name + " " + d.Usage), Synonym: d.Synonym, Summary: d.Summary, Details: d.Details,
		Options: d.Syntax.Options(), Examples: d.Examples,
		Permission: d.Permission, Plan: d.Plan, Delegate: d.Delegate, DeniedStatus: d.DeniedStatus,
		Default: d.Default, Hidden: d.Hidden, ReplacedBy: d.ReplacedBy, NotInPcs: d.NotInPcs,
		WrapsCommand: d.WrapsCommand, Prose: d.Prose, FormAt: d.FormAt, Run: handlerOf(d),
	}
	if d.Form != nil {
		spec.Form = func(c *console.Call) grammar.Form { return d.Form(c.Input()) }
	}
	return spec
}

// handlerOf returns a handler that parses the arguments with a command's descriptor and runs the request.
func handlerOf(d *command.Command) Handler {
	return func(ctx context.Context, c *console.Call) error {
		request, err := d.Parse(ctx, c.Input())
		if err != nil {
			return err
		}
		run := runnerOf(request)
		switch {
		case run == nil:
			return fmt.Errorf("request type %T has no front end", request)
		case c.Intercept != nil:
			return c.Intercept(request)
		}
		return run(ctx, c, request)
	}
}
