package grammar

import (
	"errors"
	"fmt"
	"io"

	"gpcs/internal/base/report"
)

// ErrUsage makes the CLI print the command's usage to standard error.
var ErrUsage = errors.New("usage")

// UsageError is like ErrUsage, with a message and a hint that are printed before the usage.
type UsageError struct{ Message, Hint string }

func (e UsageError) Error() string { return e.Message }

// Print writes the message and the hint, which precede the usage.
func (e UsageError) Print(w io.Writer) {
	if e.Message != "" {
		fmt.Fprintf(w, "Error: %s\n", e.Message)
	}
	if e.Hint != "" {
		fmt.Fprintf(w, "Hint: %s\n", e.Hint)
	}
}

// MessageError is an error whose text is printed after "Error: ".
type MessageError string

func (e MessageError) Error() string { return string(e) }

// Fail returns an error whose text is printed after "Error: ".
func Fail(format string, args ...any) error { return MessageError(fmt.Sprintf(format, args...)) }

// NotSupported returns the pcs error message for options that a command does not accept.
func NotSupported(options []string) string {
	are := "are"
	if len(options) == 1 {
		are = "is"
	}
	return fmt.Sprintf("Specified %s %s %s not supported in this command",
		report.Plural(len(options), "option"), report.Quote(options), are)
}
