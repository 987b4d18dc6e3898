package shell

import (
	"strings"

	"gpcs/internal/cib/edit"
)

// JoinContinued joins the parts of a command with shell line continuations.
func JoinContinued(parts ...string) string { return strings.Join(parts, " \\\n") }

// Join quotes and joins arguments so that a POSIX shell parses them back unchanged.
func Join(args []string) string { return strings.Join(QuoteAll(args), " ") }

// QuoteAll quotes each argument for a POSIX shell.
func QuoteAll(args []string) []string {
	quoted := make([]string, len(args))
	for i, w := range args {
		quoted[i] = edit.ShellQuote(w)
	}
	return quoted
}
