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
type Line struct{ args, options []string }

// Argv returns the options, "--" and the arguments.
func (l Line) Argv() []string {
	return slices.Concat(slices.Sorted(slices.Values(l.options)), []string{"--"}, l.args)
}

func pcs(args ...string) Line { return Line{}.arg(args...) }

// arg appends the arguments that are not empty.
func (l Line) arg(args ...string) Line {
	l.args = slices.DeleteFunc(slices.Concat(l.args, args), func(arg string) bool { return arg == "" })
	return l
}

// section appends a keyword and its arguments, if there are any.
func (l Line) section(keyword string, args ...string) Line {
	if len(args) == 0 {
		return l
	}
	return l.arg(keyword).arg(args...)
}

// pair appends name=value, if value is not empty.
func (l Line) pair(name, value string) Line {
	if value == "" {
		return l
	}
	return l.arg(name + "=" + value)
}

// pairs appends a keyword, which may be empty, and the pairs, if there are any.
func (l Line) pairs(keyword string, pairs edit.Pairs) Line {
	var args []string
	for _, p := range pairs {
		args = append(args, p.Name+"="+p.Value)
	}
	return l.section(keyword, args...)
}

// values is like pairs for a map, which it sorts by name.
func (l Line) values(keyword string, values map[string]string) Line {
	var args []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		args = append(args, name+"="+values[name])
	}
	return l.section(keyword, args...)
}

func (l Line) operations(operations []edit.Pairs) Line {
	if len(operations) > 0 {
		l = l.arg("op")
	}
	for _, op := range operations {
		name, _ := op.Get("name")
		l = l.arg(name).pairs("", op.Without("name"))
	}
	return l
}

func (l Line) flag(option string, set bool) Line {
	if set {
		l.options = append(slices.Clip(l.options), option)
	}
	return l
}

func (l Line) option(option, value string) Line { return l.flag(option+"="+value, value != "") }

// adjacentTo appends --before or --after with id, unless id is empty.
func (l Line) adjacentTo(id string, after bool) Line {
	return l.option(choose(after, "--after", "--before"), id)
}

func (l Line) wait(w Wait) Line {
	if w.Timeout > 0 {
		return l.option("--wait", strconv.Itoa(int(w.Timeout/time.Second)))
	}
	return l.flag("--wait", w.Enabled)
}

func choose(condition bool, ifTrue, ifFalse string) string {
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
