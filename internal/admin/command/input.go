package command

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/cibpush"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/strict"
)

// Invocation is the environment of a command that was given on a command line.
type Invocation interface {
	Env
	// Has reports whether an option, such as "--force", was given. Value also returns its value.
	Has(option string) bool
	Value(option string) (string, bool)
	// RollsBack reports whether the change will be rolled back unless the user confirms it.
	RollsBack() bool
}

// Input is a command line that is being parsed.
type Input struct {
	Invocation
	// Args holds the arguments that have not been parsed yet.
	Args []string

	other Request // set by ResultIn
}

// ResultIn ends the parsing with a request of another type than the descriptor's, and returns nil. It is for commands
// that have several meanings, such as one that lists values if it is given none to set.
func (in *Input) ResultIn(request Request) error {
	in.other = request
	return nil
}

// Next removes the next argument from in.Args and returns it. It returns "" if there is none.
func (in *Input) Next() (arg string) {
	if len(in.Args) > 0 {
		arg, in.Args = in.Args[0], in.Args[1:]
	}
	return arg
}

// Given returns those of the named options that were given.
func (in *Input) Given(options ...string) []string {
	return slices.DeleteFunc(slices.Clone(options), func(name string) bool { return !in.Has(name) })
}

// RejectOptions fails if one of the options was given. They must be sorted.
func (in *Input) RejectOptions(options ...string) error {
	if given := in.Given(options...); len(given) > 0 {
		return grammar.MessageError(grammar.NotSupported(given))
	}
	return nil
}

// Deprecated warns about a deprecated syntax.
func (in *Input) Deprecated(code, text string) { in.Report(report.NewDeprecation(code, text)) }

// WaitSeconds returns the timeout given with --wait. The result is negative if the option is absent. It is 0, meaning
// DefaultWaitTimeout, if the option has no value.
func (in *Input) WaitSeconds() (time.Duration, error) {
	v, given := in.Value("--wait")
	if !given {
		return -1, nil
	}
	if _, file := in.Value("-f"); file {
		return -1, grammar.Fail("Cannot use '-f' together with '--wait'")
	}
	if v == "" {
		return 0, nil
	}
	timeout, ok := strict.Seconds.Parse(v)
	if !ok {
		return -1, grammar.Fail("'%s' is not a valid number of seconds to wait", v)
	}
	return timeout, nil
}

// ResourceWait is like WaitSeconds, but also prints pcs's deprecation warning for --wait in resource commands.
func (in *Input) ResourceWait() (time.Duration, error) {
	if in.Has("--wait") {
		in.Report(report.NewDeprecation("DEPRECATED_OPTION",
			"Using '--wait' is deprecated. Instead, use the 'pcs status wait' command to wait "+
				"for the cluster to settle into stable state. Use the 'pcs status query resource' commands to verify that the "+
				"resource is in the expected state after the wait."))
	}
	return in.WaitSeconds()
}

// ResourceWaitOption is like ResourceWait, but returns the timeout as a Wait.
func (in *Input) ResourceWaitOption() (Wait, error) {
	timeout, err := in.ResourceWait()
	return WaitFor(timeout), err
}

// ForOption returns the value of --for, or zero if the option is not given.
func (in *Input) ForOption() (time.Duration, error) { return in.Duration("--for", override.Durations) }

// Duration returns the value of an option that is a duration in the given range, or zero if the option is not given.
func (in *Input) Duration(option string, valid strict.Duration) (time.Duration, error) {
	text, given := in.Value(option)
	d, ok := valid.Parse(text)
	if given && !ok {
		return 0, grammar.Fail("%s", strict.Invalid(valid, option, text))
	}
	return d, nil
}

// OutputFormat returns the validated value of --output-format. The default is "text".
func (in *Input) OutputFormat() (string, error) {
	format, given := in.Value("--output-format")
	switch {
	case !given:
		return "text", nil
	case format == "text" || format == "cmd" || format == "json":
		return format, nil
	}
	return "", grammar.Fail("Unknown value '%s' for '--output-format' option. "+
		"Supported values are: 'cmd', 'json', 'text'", format)
}

// Scope returns the CIB section that a "scope=..." argument or --config selects, or "" for the whole CIB. It is an
// error to give both.
func (in *Input) Scope(arg string) (scope string, err error) {
	scope, given := strings.CutPrefix(arg, "scope=")
	switch {
	case given && in.Has("--config"):
		return "", grammar.Fail("Cannot use both scope and --config")
	case given:
		return scope, in.Conclude(cibpush.CheckScope(scope))
	case in.Has("--config"):
		return "configuration", nil
	}
	return "", nil
}
