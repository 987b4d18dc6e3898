package library

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// doctorCommands returns the commands of "pcs doctor". Each command needs the same permission as the requests that it
// sends to the nodes.
func doctorCommands() []Command {
	return notInV1(auth.Full, []Command{
		{Name: "doctor.check", Params: "nodes? skip_agents?", NeedsWholeCIB: true, decode: runDoctor},
		{Name: "doctor.accept", Params: "findings comment", decode: func(p *params) command.Request {
			return command.AcceptFindings{Findings: p.ids("findings"), Reason: p.text("comment")}
		}},
		{Name: "doctor.unaccept", Params: "findings", decode: func(p *params) command.Request {
			return command.AcceptFindings{Findings: p.ids("findings"), Remove: true}
		}},
		{Name: "doctor.repair", Params: "repair unit? zone? node_names", NeedsWholeCIB: true, decode: func(p *params) command.Request {
			repair := api.Repair{Do: p.id("repair"), Unit: p.text("unit"), Zone: p.text("zone")}
			return command.RepairNodes{Nodes: p.ids("node_names"), Repair: repair}
		}},
	})
}

func runDoctor(p *params) command.Request {
	r := command.RunDoctor{SkipAgents: p.isTrue("skip_agents")}
	for _, n := range p.nodes() {
		repeated := slices.ContainsFunc(r.NewHosts, func(other conf.NewNode) bool { return other.Name == n.Name })
		if repeated || len(r.NewHosts) == api.MaxPlannedNodes || len(n.Addrs) > conf.MaxLinks {
			p.wrongType("nodes", fmt.Sprintf("list of up to %d different nodes, each with up to %d addresses", api.MaxPlannedNodes, conf.MaxLinks))
			break
		}
		r.NewHosts = append(r.NewHosts, n.NewNode)
	}
	return r
}
