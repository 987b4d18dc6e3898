package cli

import (
	"slices"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/base/getopt"
	"gpcs/internal/cib/override"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// parseOptions parses argv. As in pcs, "--for" abbreviates "--force", unless the command has the option --for or a
// duration follows. A user who wants a temporary change must not force a permanent one.
//
// A --for without a duration needs a trial of both meanings, because the meaning depends on the command, and the name of
// the command depends on whether --for takes the next argument.
func parseOptions(root *subcommand.Command, options opt.List, argv []string) (*console.CommandLine, error) {
	syntax := options.Syntax()
	cmdline, err := console.ParseCommandLine(argv, syntax...)
	at := slices.Index(argv, opt.For.Name())
	if at < 0 || at+1 < len(argv) && isDuration(argv[at+1]) || err == nil && takes(root, cmdline, opt.For) {
		return cmdline, err
	}
	syntax = slices.DeleteFunc(syntax, func(o getopt.Option) bool { return o == opt.For.Option })
	if forced, err := console.ParseCommandLine(argv, syntax...); err == nil && !takes(root, forced, opt.For) {
		return forced, nil
	}
	return cmdline, err
}

// takes reports whether the command that cmdline names has an option.
func takes(root *subcommand.Command, cmdline *console.CommandLine, option opt.Option) bool {
	cmd, _ := subcommand.Resolve(root, cmdline.Args)
	return subcommand.Takes(cmd, option.Name())
}

// isDuration reports whether arg is a valid value of --for. An ISO 8601 duration such as P1D could be a resource ID.
func isDuration(arg string) bool {
	return override.Durations.Valid(arg) && !strings.HasPrefix(strings.ToUpper(arg), "P")
}
