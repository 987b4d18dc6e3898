package command

import (
	"slices"
	"strings"

	"gpcs/internal/admin/shell"
	"gpcs/internal/cib/redact"
)

// String returns the command line as a user would type it, with secrets masked.
func (l Line) String() string { return FormatLine("pcs", l.Argv()) }

// FormatLine returns a command line for display. The arguments are quoted for a shell, and secrets are masked.
func FormatLine(program string, argv []string) string {
	line := program
	for _, arg := range redact.Args(program, moveOptionsLast(argv)) {
		if rest := strings.ReplaceAll(arg, redact.Mark, "x"); shell.Join([]string{rest}) != rest {
			arg = shell.Join([]string{arg}) // shell-quote the argument, unless only its secret mask needs quoting
		}
		line += " " + arg
	}
	return line
}

// moveOptionsLast rewrites a generated command line of the form "<options> -- <arguments>" to "<arguments> <options>",
// as a user would type it. It returns argv unchanged if it has another form or if an argument looks like an option.
func moveOptionsLast(argv []string) []string {
	isOption := func(arg string) bool { return strings.HasPrefix(arg, "-") }
	i := slices.Index(argv, "--")
	if i < 0 || slices.ContainsFunc(argv[i+1:], isOption) ||
		slices.ContainsFunc(argv[:i], func(arg string) bool { return !isOption(arg) }) {
		return argv
	}
	return slices.Concat(argv[i+1:], argv[:i])
}
