package resource

import (
	"context"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// StateArguments checks the arguments of the subcommand "enable" or "disable" and returns its --wait option.
func StateArguments(ctx context.Context, c *console.Call, stonith bool, subcommand string) (command.Wait, error) {
	switch {
	case len(c.Args) == 0 && stonith:
		return command.Wait{}, console.Fail("You must specify stonith resource(s) to %s", subcommand)
	case len(c.Args) == 0:
		return command.Wait{}, console.Fail("You must specify resource(s) to %s", subcommand)
	case c.Has("--wait"): // pcs reports a resource/fence device mismatch before it parses --wait
		if err := command.CheckKind(ctx, c, c.Args, stonith, subcommand); err != nil {
			return command.Wait{}, err
		}
	}
	return c.ResourceWaitOption()
}

// ChangedSyntax returns an error if any of the options is given. They are options that the command accepted only in
// older pcs versions.
func ChangedSyntax(c *console.Call, options ...string) error {
	given := slices.DeleteFunc(c.Given(), func(o string) bool { return !slices.Contains(options, o) })
	if len(given) == 0 {
		return nil
	}
	return console.Fail("%s\nHint: Syntax has changed from previous version. See 'man pcs' -> Changes in pcs-0.12.", subcommand.NotSupported(given))
}
