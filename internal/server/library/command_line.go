package library

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
)

// CommandLine returns the pcs command line of a call, quoted for a shell and with its secrets masked. It runs nothing.
// Missing parameters are omitted, so that it can describe a form that is only partly filled in. ok is false if the
// command has no command line, or if a complete call has an invalid value. Without that value, the line could affect
// more than the call does.
func CommandLine(c Command, call Call) (line string, ok bool) {
	values, incomplete := param.Parse(c.Parameters, call.Params)
	values.Force, values.SkipOffline, values.MayRunAgents = call.Force, call.SkipOffline, func() bool { return true }
	printed, ok := command.LineOf(c.Decode(values))
	if !ok || incomplete == nil && values.Err != nil {
		return "", false
	}
	return printed.String(), true
}
