package command

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/shell"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/redact"
)

// Line is a pcs command line for display. It can contain secrets.
type Line struct{ Args, options []string }

// Argv returns the options, "--" and the arguments.
func (l Line) Argv() []string {
	return slices.Concat(slices.Sorted(slices.Values(l.options)), []string{"--"}, l.Args)
}

// NewLine returns a command line with the given arguments.
func NewLine(args ...string) Line { return Line{}.Arg(args...) }

// Arg appends the arguments that are not empty.
func (l Line) Arg(args ...string) Line {
	l.Args = slices.DeleteFunc(slices.Concat(l.Args, args), func(arg string) bool { return arg == "" })
	return l
}

// Section appends a keyword and its arguments, if there are any.
func (l Line) Section(keyword string, args ...string) Line {
	if len(args) == 0 {
		return l
	}
	return l.Arg(keyword).Arg(args...)
}

// Pair appends name=value, if value is not empty.
func (l Line) Pair(name, value string) Line {
	if value == "" {
		return l
	}
	return l.Arg(name + "=" + value)
}

// Pairs appends a keyword, which may be empty, and the pairs, if there are any.
func (l Line) Pairs(keyword string, pairs edit.Pairs) Line {
	var args []string
	for _, p := range pairs {
		args = append(args, p.Name+"="+p.Value)
	}
	return l.Section(keyword, args...)
}

// Values is like pairs for a map, which it sorts by name.
func (l Line) Values(keyword string, values map[string]string) Line {
	var args []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		args = append(args, name+"="+values[name])
	}
	return l.Section(keyword, args...)
}

// Operations adds the operations of a resource.
func (l Line) Operations(operations []edit.Pairs) Line {
	if len(operations) > 0 {
		l = l.Arg("op")
	}
	for _, op := range operations {
		name, _ := op.Get("name")
		l = l.Arg(name).Pairs("", op.Without("name"))
	}
	return l
}

// Flag adds an option if set is true.
func (l Line) Flag(option string, set bool) Line {
	if set {
		l.options = append(slices.Clip(l.options), option)
	}
	return l
}

// Option adds an option with a value, unless the value is empty.
func (l Line) Option(option, value string) Line { return l.Flag(option+"="+value, value != "") }

// AdjacentTo appends --before or --after with id, unless id is empty.
func (l Line) AdjacentTo(id string, after bool) Line {
	return l.Option(Choose(after, "--after", "--before"), id)
}

// Wait adds the option --wait if w is enabled.
func (l Line) Wait(w Wait) Line {
	if w.Timeout > 0 {
		return l.Option("--wait", strconv.Itoa(int(w.Timeout/time.Second)))
	}
	return l.Flag("--wait", w.Enabled)
}

// Choose returns ifTrue if condition is true, and ifFalse otherwise.
func Choose(condition bool, ifTrue, ifFalse string) string {
	if condition {
		return ifTrue
	}
	return ifFalse
}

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
