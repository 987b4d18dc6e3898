package program

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/console"
	"gpcs/internal/getopt"
)

// errHelp reports that the command line requested help, and that help was printed.
var errHelp = errors.New("help requested")

// help prints the options of a tool.
func (t *toolCall) help(options []getopt.Option) {
	fmt.Fprintf(t.Stdout, "Usage: %s [OPTION]...\nOne of the stack's helper programs, for scripts and agents; people use: pcs help\n\nOptions:\n", t.name)
	for _, o := range options {
		short, value := "    ", ""
		if o.Short != 0 {
			short = fmt.Sprintf("-%c, ", o.Short)
		}
		if o.Kind == getopt.RequiredValue {
			value = "=VALUE"
		}
		fmt.Fprintf(t.Stdout, "  %s--%s%s\n", short, o.Long, value)
	}
}

// optionsOf reads options in the notation of Getopt::Long: "name|n=" requires a
// value, and "history|m:" accepts one.
func optionsOf(list string) []getopt.Option {
	var options []getopt.Option
	for _, word := range strings.Fields(list) {
		var o getopt.Option
		switch word[len(word)-1] {
		case '=':
			o.Kind = getopt.RequiredValue
		case ':':
			o.Kind = getopt.OptionalValue
		}
		long, short, _ := strings.Cut(strings.TrimRight(word, "=:"), "|")
		if o.Long = long; short != "" {
			o.Short = short[0]
		}
		options = append(options, o)
	}
	return options
}

// toolDialect returns the syntax of the Pacemaker tools. It reserves the words
// that request help. -h is one of them unless the tool has its own use for it.
func toolDialect(options []getopt.Option) getopt.Dialect {
	ownsH := slices.ContainsFunc(options, func(o getopt.Option) bool { return o.Short == 'h' })
	return getopt.Dialect{Reserved: func(word string) bool {
		return strings.HasPrefix(word, "--help") || word == "-?" || word == "-h" && !ownsH
	}}
}

// parse parses the command line into t.given and t.rest. See optionsOf for the
// format of list. It returns errHelp if it printed help instead.
func (t *toolCall) parse(list string) error {
	options := optionsOf(list)
	tokens, err := toolDialect(options).Parse(options, t.argv)
	for _, token := range tokens {
		switch {
		case token.Reserved:
			t.help(options)
			return errHelp
		case token.Option == nil:
			t.rest = append(t.rest, token.Value)
		default:
			t.given = append(t.given, toolWord{token.Option.Long, token.Value})
		}
		if token.Joined && t.name != "crm_ticket" { // booth uses this form in every call
			fmt.Fprintf(t.Stderr, "Deprecated argument format '-%[1]c%[2]s' used.\n"+
				"Please use '-%[1]c %[2]s' instead.  Support will be removed in a future release.\n", token.Option.Short, token.Value)
		}
	}
	var syntax *getopt.Error
	switch {
	case !errors.As(err, &syntax):
		return err
	case syntax.Problem == getopt.MissingValue:
		return console.Fail("Missing argument for %s", syntax.Option)
	case strings.HasPrefix(syntax.Word, "--"):
		return console.Fail("Unknown option %s", syntax.Word)
	}
	return console.Fail("Unknown option %s", syntax.Option)
}
