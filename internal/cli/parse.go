package cli

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// parsedCommand is a command line in the current syntax, with the command that it names. The checks, the delegation
// and the execution all use this value instead of argv.
type parsedCommand struct {
	*console.CommandLine
	cmd  *subcommand.Command
	args []string // Args without the name of cmd
}

// parseCommandLine translates the syntax of older pcs versions, parses argv and finds the command.
func parseCommandLine(root *subcommand.Command, argv []string) (*parsedCommand, error) {
	options := subcommand.AllOptions(root)
	argv, old := rewriteOldOptions(options, argv)
	cmdline, err := parseOptions(root, options, argv)
	if err != nil {
		return nil, err
	}
	modernize(options, cmdline, old)
	return findCommand(root, cmdline), nil
}

// parseWrappedCommand parses the arguments of plan or apply, which are a command line of their own.
func parseWrappedCommand(c *console.Call) (*parsedCommand, error) {
	wrapped, err := parseCommandLine(c.Cmd.Root(), c.Args)
	if err == nil && len(wrapped.Args) == 0 {
		return nil, console.ErrUsage
	}
	return wrapped, err
}

// findCommand looks up the command that cmdline names.
func findCommand(root *subcommand.Command, cmdline *console.CommandLine) *parsedCommand {
	cmd, args := subcommand.Resolve(root, cmdline.Args)
	return &parsedCommand{cmdline, cmd, args}
}

// descriptor returns the declaration of the command. The caller must not modify it.
func (p *parsedCommand) descriptor() *command.Descriptor { return subcommand.DescriptorOf(p.cmd) }

// dispatches reports whether the command is a group that only prints help or reports an unknown subcommand.
func (p *parsedCommand) dispatches() bool { return subcommand.Dispatches(p.cmd, p.args) }

// planMode returns how the command can be planned.
func (p *parsedCommand) planMode() command.PlanMode {
	if p.dispatches() {
		return command.PlanCIB
	}
	return p.descriptor().Plan
}
