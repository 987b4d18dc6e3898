package tool

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/getopt"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/console"
)

// ErrHelp reports that the command line requested help, and that help was printed.
var ErrHelp = errors.New("help requested")

// toolOption is an option of a tool, with its documentation.
type toolOption struct {
	getopt.Option
	value string // placeholder for the value
	help  string
}

// synopsis returns the option as help shows it, such as "-N, --node=NODE".
func (o toolOption) synopsis() string {
	text := "--" + o.Long
	if o.Short != 0 {
		text = fmt.Sprintf("-%c, %s", o.Short, text)
	}
	switch o.Kind {
	case getopt.RequiredValue:
		return text + "=" + o.value
	case getopt.OptionalValue:
		return text + "[=" + o.value + "]"
	}
	return text
}

// optionsOf reads an option table. Each line has one option and its help text. The
// option is "long" or "long|s", followed by "=VALUE" if it requires a value, or
// by ":VALUE" if it accepts one.
func optionsOf(table string) []toolOption {
	var options []toolOption
	for line := range strings.Lines(table) {
		syntax, help, _ := strings.Cut(strings.TrimSpace(line), " ")
		if syntax == "" {
			continue
		}
		o := toolOption{help: strings.TrimSpace(help)}
		if i := strings.IndexAny(syntax, "=:"); i >= 0 {
			if o.Kind = getopt.RequiredValue; syntax[i] == ':' {
				o.Kind = getopt.OptionalValue
			}
			syntax, o.value = syntax[:i], syntax[i+1:]
		}
		long, short, _ := strings.Cut(syntax, "|")
		if o.Long = long; short != "" {
			o.Short = short[0]
		}
		options = append(options, o)
	}
	return options
}

// help prints the help of a tool. The manual pages are generated from this output.
func (t *Invocation) help(options []toolOption) {
	operands, commands := "", ""
	if len(t.tool.Commands) > 0 {
		operands, commands = " COMMAND", "\nCommands:\n"
	}
	for _, c := range t.tool.Commands {
		commands += fmt.Sprintf("  %s\n      %s\n", c.Syntax, c.Help)
	}
	fmt.Fprintf(t.Stdout, "Usage: %s [OPTION]...%s\n%s\n%s\nOptions:\n", t.ToolName, operands, t.tool.Summary, commands)
	var shown []getopt.Option
	for _, o := range options {
		// An earlier option takes precedence over a later one with the same name.
		if slices.ContainsFunc(shown, func(earlier getopt.Option) bool { return earlier.Short == o.Short }) {
			o.Short = 0
		}
		sameLong := slices.ContainsFunc(shown, func(earlier getopt.Option) bool { return earlier.Long == o.Long })
		if shown = append(shown, o.Option); o.Short != 0 || !sameLong {
			fmt.Fprintf(t.Stdout, "  %s\n      %s\n", o.synopsis(), o.help)
		}
	}
	fmt.Fprintf(t.Stdout, "\nExample:\n  %s %s\n", t.ToolName, t.tool.Example)
}

// toolDialect returns the command-line syntax of the Pacemaker tools. It reserves the options that request help,
// including -h unless the tool defines its own -h.
func toolDialect(options []getopt.Option) getopt.Dialect {
	ownsH := slices.ContainsFunc(options, func(o getopt.Option) bool { return o.Short == 'h' })
	return getopt.Dialect{Reserved: func(arg string) bool {
		return strings.HasPrefix(arg, "--help") || arg == "-?" || arg == "-h" && !ownsH
	}}
}

// Parse parses the command line into t.Options and t.Operands. See optionsOf for the
// format of table. It returns ErrHelp if it printed help instead.
func (t *Invocation) Parse(table string) error { return t.parse(table, nil) }

// ParseLeniently is like Parse, but only warns about an unknown option, as Pacemaker's shell scripts do.
func (t *Invocation) ParseLeniently(table string) error {
	return t.parse(table, func(word string) { t.Errorf(ExitOK, "Ignoring the unknown option in '%s'", word) })
}

func (t *Invocation) parse(table string, skip func(word string)) error {
	options := optionsOf(table)
	syntax := make([]getopt.Option, len(options))
	for i, o := range options {
		syntax[i] = o.Option
	}
	dialect := toolDialect(syntax)
	dialect.Skip = skip
	tokens, err := dialect.Parse(syntax, t.Argv)
	for _, token := range attachOptionalValues(tokens) {
		switch {
		case token.Reserved:
			t.help(options)
			return ErrHelp
		case token.Option == nil:
			t.Operands = append(t.Operands, token.Value)
		default:
			t.Options = append(t.Options, GivenOption{token.Option.Long, token.Value})
		}
		if token.Joined && t.ToolName != "crm_ticket" { // do not warn for crm_ticket: booth always uses the joined form
			fmt.Fprintf(t.Stderr, "Deprecated argument format '-%[1]c%[2]s' used.\n"+
				"Please use '-%[1]c %[2]s' instead.  Support will be removed in a future release.\n", token.Option.Short, token.Value)
		}
	}
	var syntaxErr *getopt.Error
	switch {
	case !errors.As(err, &syntaxErr):
		return err
	case syntaxErr.Problem == getopt.MissingValue:
		return console.Fail("Missing argument for %s", syntaxErr.Option)
	case strings.HasPrefix(syntaxErr.Word, "--"):
		return console.Fail("Unknown option %s", syntaxErr.Word)
	}
	return console.Fail("Unknown option %s", syntaxErr.Option)
}

// attachOptionalValues makes an argument the value of the preceding option if that option accepts a
// value and has none, as in "--empty pacemaker-3.9". An argument of the form NAME=VALUE stays an argument.
func attachOptionalValues(tokens []getopt.Token) []getopt.Token {
	var out []getopt.Token
	for _, token := range tokens {
		if n := len(out); n > 0 && token.Option == nil && !token.Reserved && !strings.Contains(token.Value, "=") {
			if last := &out[n-1]; last.Option != nil && last.Option.Kind == getopt.OptionalValue && last.Value == "" {
				last.Value = token.Value
				continue
			}
		}
		out = append(out, token)
	}
	return out
}

// OptionValues returns all values of an option that can be repeated.
func (t *Invocation) OptionValues(long string) []string {
	var values []string
	for _, w := range t.Options {
		if w.Name == long {
			values = append(values, w.Value)
		}
	}
	return values
}

// InvalidOption reports an invalid option. The message is text even if XML was requested, because
// Pacemaker selects the output format only after it has parsed the command line.
func (a *Buffered) InvalidOption(format string, args ...any) int {
	a.XML, a.Format = false, "text"
	return a.End(ExitUsage, format, args...)
}

// DurationMS parses a timeout or an interval such as "30", "500ms" or "PT1M", and returns milliseconds.
func DurationMS(text string) (int64, bool) {
	if d, ok := value.ReadDuration(text); ok {
		return d.After(time.Unix(0, 0).UTC()).UnixMilli(), true
	}
	return value.Milliseconds(text)
}

// RenameOptions replaces option aliases in t.Options with their canonical names.
func (t *Invocation) RenameOptions(names map[string]string) {
	for i, w := range t.Options {
		if n, ok := names[w.Name]; ok {
			t.Options[i].Name = n
		}
	}
}

const InvalidTimeout = "invalid --timeout value %q: expected a duration such as 30s"

// TimeoutOption parses --timeout, such as "30", "2min" or "500ms". It returns 0 if the option is absent or not
// positive, and false if the value is not a duration.
func (t *Invocation) TimeoutOption() (time.Duration, bool) {
	text, given := t.Option("timeout")
	if !given {
		return 0, true
	}
	ms, ok := DurationMS(text)
	return time.Duration(max(ms, 0)) * time.Millisecond, ok
}

// IntervalMS parses an interval and returns it in milliseconds. An empty string is 0.
func IntervalMS(text string) (int64, bool) {
	if strings.TrimSpace(text) == "" {
		return 0, true
	}
	ms, ok := DurationMS(text)
	return ms, ok && ms >= 0
}

// ExpandHTMLOptions translates the deprecated options --as-html and --web-cgi to their current equivalents.
func (t *Invocation) ExpandHTMLOptions() {
	for _, w := range t.Options {
		switch w.Name {
		case "as-html":
			t.Options = append(t.Options, GivenOption{"output-as", "html"}, GivenOption{"output-to", w.Value})
		case "web-cgi":
			t.Options = append(t.Options, GivenOption{"output-as", "html"}, GivenOption{"html-cgi", ""})
		}
	}
}
