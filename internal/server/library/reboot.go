package library

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// rebootCommands returns the commands that control a rolling reboot. They do not wait for it. An empty list of nodes
// selects all nodes.
func rebootCommands() []Command {
	decode := func(do string) func(*params) command.Request {
		return func(p *params) command.Request {
			return command.RollingReboot{Do: do, Nodes: p.list("nodes"), Timeout: p.seconds("timeout")}
		}
	}
	return notInV1(auth.Full, []Command{
		{Name: "cluster.reboot_start", Params: "nodes? timeout?", NeedsWholeCIB: true, decode: decode(api.RebootStart)},
		{Name: "cluster.reboot_resume", Params: "timeout?", NeedsWholeCIB: true, decode: decode(api.RebootResume)},
		{Name: "cluster.reboot_abort", NeedsWholeCIB: true, decode: decode(api.RebootAbort)},
	})
}
