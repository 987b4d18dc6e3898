package library

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
)

func boothCommands() []Command {
	standby := func(on bool) func(*params) command.Request {
		return func(p *params) command.Request {
			return command.SetTicketStandby{Name: p.id("ticket_name"), Standby: on}
		}
	}
	return notInV1(auth.Write, []Command{
		{Name: "booth.ticket_cleanup", Params: "ticket_name", decode: func(p *params) command.Request {
			return command.CleanUpTickets{Names: []string{p.id("ticket_name")}}
		}},
		{Name: "booth.ticket_cleanup_auto", Params: "instance_name?", decode: func(p *params) command.Request {
			return command.CleanUpTickets{Instance: p.text("instance_name")}
		}},
		{Name: "booth.ticket_standby", Params: "ticket_name", decode: standby(true)},
		{Name: "booth.ticket_unstandby", Params: "ticket_name", decode: standby(false)},
	})
}
