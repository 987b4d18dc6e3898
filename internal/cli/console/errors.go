package console

import (
	"errors"
	"fmt"
	"io/fs"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
)

// ExitError makes the program exit with Code without printing a message.
type ExitError struct{ Code int }

func (e ExitError) Error() string { return fmt.Sprintf("exit status %d", e.Code) }

// ErrUsage makes cli.Main print the command's usage to standard error.
var ErrUsage = grammar.ErrUsage

// UsageError is like ErrUsage, with a message and a hint that are printed before the usage.
type UsageError = grammar.UsageError

// MessageError is an error whose text is printed after "Error: ".
type MessageError = grammar.MessageError

// Fail returns an error whose text is printed after "Error: ".
func Fail(format string, args ...any) error { return grammar.Fail(format, args...) }

// UnknownCommand is the error for an argument that should name a subcommand but does not. The usage is printed first,
// as in pcs, followed by this error.
type UnknownCommand string

func (w UnknownCommand) Error() string { return fmt.Sprintf("unknown command '%s'", string(w)) }

// PathReason returns the cause of a file system error as pcs prints it, without the operation and the path.
func PathReason(err error) string { return command.PathReason(err) }

// SystemReason returns the operating system's message for err, without the operation and the path that Go adds.
func SystemReason(err error) string {
	var p *fs.PathError
	if errors.As(err, &p) {
		return p.Err.Error()
	}
	return err.Error()
}
