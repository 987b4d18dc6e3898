package library

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
)

// operationsCommands returns the commands for "pcs resource failure show" and "pcs apply --confirm".
func operationsCommands() []Command {
	return []Command{
		{Name: "resource.get_failures", Need: auth.Read, Params: "resource_id? node?", decode: func(p *params) command.Request {
			return command.ListFailures{ID: p.text("resource_id"), Node: p.text("node")}
		}},
		{Name: "history.confirm", Need: auth.Write, Params: "change?", decode: func(p *params) command.Request {
			return command.ConfirmChange{Change: p.text("change")}
		}},
	}
}
