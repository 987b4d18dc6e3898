package library

import (
	"errors"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/cib/option"
	"gpcs/internal/conf"
)

// corosyncCommands returns the commands for links and the quorum device. pcs offers these only in its CLI.
func corosyncCommands() []Command {
	return notInV1(auth.Full, []Command{
		{Name: "cluster.add_link", Params: "node_addr_map link_options?", PlanContactsHosts: true, decode: func(p *params) command.Request {
			link := conf.LinkChange{Addrs: pairMap(p.requiredPairs("node_addr_map")), Options: p.stringMap("link_options")}
			return command.AddLink{Link: link, NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "cluster.update_link", Params: "linknumber node_addr_map? link_options?", PlanContactsHosts: true, decode: func(p *params) command.Request {
			link := conf.LinkChange{Number: p.id("linknumber"), Addrs: p.stringMap("node_addr_map"), Options: p.stringMap("link_options")}
			p.requireChange(link.Addrs, link.Options)
			return command.UpdateLink{Link: link, NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "cluster.remove_links", Params: "linknumber_list", decode: func(p *params) command.Request {
			return command.RemoveLinks{Numbers: p.ids("linknumber_list"), NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "quorum.add_device", Params: "model_options generic_options? heuristics_options?", PlanContactsHosts: true,
			decode: func(p *params) command.Request {
				device := p.quorumDevice()
				device.Model = "net"
				return command.AddQuorumDevice{Device: device, NodeOverrides: p.nodeOverrides()}
			}},
		{Name: "quorum.update_device", Params: "model_options? generic_options? heuristics_options?", PlanContactsHosts: true,
			decode: func(p *params) command.Request {
				device := p.quorumDevice()
				p.requireChange(device.ModelOpts, device.Options, device.Heuristics)
				return command.UpdateQuorumDevice{Device: device, NodeOverrides: p.nodeOverrides()}
			}},
		{Name: "quorum.remove_device", decode: func(p *params) command.Request {
			return command.RemoveQuorumDevice{NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "sbd.get_config", Need: auth.Read, decode: constant(command.ReadSBD{})},
	})
}

func (p *params) quorumDevice() conf.DeviceChange {
	return conf.DeviceChange{ModelOpts: p.stringMap("model_options"), Options: p.stringMap("generic_options"),
		Heuristics: p.stringMap("heuristics_options")}
}

// requireChange records an error if all sets of values are empty.
func (p *params) requireChange(sets ...map[string]string) {
	for _, values := range sets {
		if len(values) > 0 {
			return
		}
	}
	p.fail(errors.New("no value was changed"))
}

// The option tables for the forms of links, the quorum device and SBD. Package conf validates the values.
var (
	linkOptions = []option.Property{
		{Name: "link_priority", Type: "integer", Default: "1", Summary: "In passive mode, the working link with the highest priority carries the traffic"},
		{Name: "mcastport", Type: "integer", Summary: "The port of the link. The default is 5405 plus the link number"},
		{Name: "linknumber", Type: "integer", Summary: "From 0 to 7. The default is the lowest unused number"},
	}
	qnetdOptions = []option.Property{
		{Name: "host", Summary: "The name of the qnetd server"},
		{Name: "algorithm", Values: []string{"ffsplit", "lms"},
			Summary: "With ffsplit, the device has one vote. With lms, the last node that reaches the server keeps quorum"},
		{Name: "port", Type: "integer", Default: "5403", Summary: "The TCP port of the qnetd server"},
		{Name: "tie_breaker", Default: "lowest", Summary: "The node whose partition wins a tie: lowest, highest or a node ID"},
		{Name: "tls", Values: []string{"on", "off", "required"}, Default: "on", Summary: "Whether the connection uses TLS"},
	}
	quorumDeviceOptions = []option.Property{
		{Name: "timeout", Type: "integer", Default: "10000", Summary: "How long the device's vote stays valid, in milliseconds"},
		{Name: "sync_timeout", Type: "integer", Default: "30000", Summary: "How long to wait for the vote after a membership change, in milliseconds"},
	}
	heuristicsOptions = []option.Property{
		{Name: "mode", Values: []string{"off", "on", "sync"}, Default: "off",
			Summary: "When the commands run: never, regularly, or only at membership changes"},
		{Name: "interval", Type: "integer", Summary: "The time between regular runs, in milliseconds"},
		{Name: "timeout", Type: "integer", Summary: "The timeout of a regular run, in milliseconds"},
	}
	sbdOptions = []option.Property{
		{Name: "SBD_WATCHDOG_TIMEOUT", Type: "integer", Default: "5",
			Summary: "Seconds until the watchdog resets a node. With shared disks, the timeout on the disks applies instead"},
		{Name: "SBD_DELAY_START", Default: "no", Summary: "Whether a node waits after boot before it joins: yes, no or a number of seconds"},
		{Name: "SBD_STARTMODE", Values: []string{"always", "clean"}, Default: "always",
			Summary: "With clean, a node that was fenced by disk does not start until its slot is cleared"},
		{Name: "SBD_TIMEOUT_ACTION", Default: "flush,reboot", Summary: "What a node does when it fences itself"},
	}
)
