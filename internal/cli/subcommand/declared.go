package subcommand

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	_ "gpcs/internal/admin/command/all" // registers the commands
	"gpcs/internal/cli/console"
)

// AddDeclared adds a subcommand for each registered descriptor that has a name. It panics if root lacks the
// group that a descriptor names.
func AddDeclared(root *Command) {
	byName := map[string]*Command{}
	Walk(root, func(cmd *Command) { byName[DescriptorOf(cmd).Name] = cmd })
	declared := command.Commands()
	for i := range declared {
		d := declared[i].Descriptor
		if d.Name == "" {
			continue
		}
		for _, d.Name = range append([]string{d.Name}, d.Aliases...) {
			group, _ := splitName(d.Name)
			switch existing, run := byName[d.Name], handlerOf(&declared[i]); {
			case byName[group] == nil:
				panic("a descriptor names the unknown command group " + group)
			case existing == nil:
				Add(byName[group], New(d, run))
			case DescriptorOf(existing).Summary == "":
				define(existing, d, run)
			default:
				panic("the command " + d.Name + " has two descriptors")
			}
		}
	}
}

// Declared creates a command that has subcommands, and whose descriptor is in the registry. AddDeclared
// completes it.
func Declared(name string, subcommands ...*Command) *Command {
	return New(command.Descriptor{Name: name}, nil, subcommands...)
}

// DeclaredGroup is like Declared, for a command whose first argument, if any, must be a subcommand.
func DeclaredGroup(name string) *Command { return Group(command.Descriptor{Name: name}) }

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
