package library

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// hostCommands returns commands for hosts, cluster membership and pcsd permissions. Their equivalents in API v2 either
// do not exist or cannot be previewed.
func hostCommands() []Command {
	return notInV1(auth.Full, []Command{
		{Name: "host.auth", Params: "host_name address? password", decode: func(p *params) command.Request {
			return command.AuthenticateHost{Host: p.id("host_name"), Address: p.text("address"), User: auth.Superuser, Password: p.id("password")}
		}},
		{Name: "cluster.node_add", Params: "host_name addresses? watchdog? sbd_devices? start? enable? no_watchdog_validation?",
			PlanContactsHosts: true, decode: addNode},
		{Name: "cluster.node_remove", Params: "node_names", decode: func(p *params) command.Request {
			return command.RemoveNodes{Nodes: p.ids("node_names"), NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "cluster.node_add_remote", Params: "host_name server?", PlanContactsHosts: true, decode: func(p *params) command.Request {
			return command.AddRemoteNode{Resource: resource.New{ID: p.id("host_name"), Allow: resource.ForceCreate(p.force)},
				Address: p.text("server"), NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "cluster.node_remove_remote", Params: "node_name", decode: func(p *params) command.Request {
			return command.RemoveRemoteNode{Node: p.id("node_name"), NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "permissions.set", Need: auth.Grant, Params: "type name allow", decode: func(p *params) command.Request {
			return command.SetPermission{Permission: auth.Permission{Type: p.id("type"), Name: p.id("name"), Allow: p.list("allow")}}
		}},
	})
}

func addNode(p *params) command.Request {
	node := rollout.NewNode{
		NewNode: conf.NewNode{Name: p.id("host_name"), Addrs: p.list("addresses")},
		SBD:     rollout.NewNodeSBD{Devices: p.list("sbd_devices"), SkipWatchdogCheck: p.isTrue("no_watchdog_validation")},
		Startup: rollout.Startup{Start: p.isTrue("start"), Enable: p.isTrue("enable"), Wait: -1},
	}
	if watchdog := p.text("watchdog"); watchdog != "" {
		node.SBD.Watchdog = &watchdog
	}
	return command.AddNode{Node: node, NodeOverrides: p.nodeOverrides()}
}
