package library

import (
	"encoding/json"

	"gpcs/internal/admin/command"
)

// CommandLine returns the pcs command line of a call, quoted for a shell and with its secrets masked. It runs nothing.
// Missing and invalid parameters are omitted, so that it can describe a form that is only partly filled in. ok is
// false if the command has no command line.
func CommandLine(c Command, call Call) (line string, ok bool) {
	if c.decode == nil {
		return "", false
	}
	p := &params{values: map[string]any{}, force: call.Force, skipOffline: call.SkipOffline, findCommand: Find,
		mayRunAgents: func() bool { return true }}
	for name, raw := range call.Params {
		var value any
		if json.Unmarshal(raw, &value) == nil {
			p.values[name] = value
		}
	}
	described, ok := c.decode(p).(command.Described)
	if !ok {
		return "", false
	}
	return described.CommandLine().String(), true
}
