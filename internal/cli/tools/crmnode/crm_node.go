package crmnode

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

const crmNodeOptions = `
name|n                Print the name of this node.
name-for-id|N=NODEID  Print the name of the node with this ID.
cluster-id|i          Print the ID of this node.
list|l                List all known nodes.
partition|p           List the members of this partition.
quorum|q              Print 1 if this partition has quorum, and 0 otherwise.
remove|R=NODE         Delete the cluster's records of a node that has been removed. Requires --force.
force|f               Confirm --remove.
`

// crmNode implements crm_node(8), which shows the cluster nodes or deletes the records of a removed node.
func crmNode(ctx context.Context, a *tool.Buffered) int {
	command := a.LastOf("remove", "name", "cluster-id", "quorum", "list", "partition", "name-for-id")
	switch {
	case command == "":
		return a.End(tool.ExitUsage, "Must specify a command option")
	case command == "remove" && !a.HasOption("force"):
		return a.End(tool.ExitUsage, "The supplied command is considered dangerous.  "+
			"To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.")
	}
	state, err := a.RunningState(ctx)
	switch {
	case err == tool.ErrStopped && command == "remove":
		return a.End(tool.ExitDisconnected, "Could not purge node %s from controller: Connection refused", a.LastValue("remove"))
	case err == tool.ErrStopped && (command == "list" || command == "partition"):
		return a.End(tool.ExitDisconnected, "Could not connect to controller: Connection refused")
	case err == tool.ErrStopped:
		return a.EndSilently(tool.ExitDisconnected, "Could not connect to controller: Connection refused")
	case err != nil:
		return a.CIBError(err)
	}
	local := cib.NewElement("node-info", "nodeid", fmt.Sprint(state.NodeID))
	switch command {
	case "remove":
		if err := a.RunOnLocalNode(ctx, api.ClusterCommand{Do: "forget", Nodes: []string{a.LastValue("remove")}}, "Could not remove node"); err != nil {
			return a.CIBError(err)
		}
		return a.End(tool.ExitOK, "")
	case "name":
		local.CreateAttr("uname", state.Node)
		return a.Succeed(local, "%s\n", state.Node)
	case "cluster-id":
		return a.Succeed(local, "%d\n", state.NodeID)
	case "quorum":
		e := cib.NewElement("cluster-info", "quorum", fmt.Sprint(state.View.Quorate))
		return a.Succeed(e, "%d\n", map[bool]int{true: 1, false: 0}[state.View.Quorate])
	case "name-for-id":
		id := a.LastValue("name-for-id")
		m, known := tool.MemberOf(state, id)
		if !known {
			return a.End(tool.ExitNoSuch, "Node %s is not known to cluster", id)
		}
		return a.Succeed(cib.NewElement("node-info", "nodeid", id, "uname", m.Name), "%s\n", m.Name)
	}
	return listMembers(a, state.View.Members, command == "partition")
}

// listMembers prints all nodes, or only the names of those in this partition.
func listMembers(a *tool.Buffered, members []api.Member, partition bool) int {
	list := cib.NewElement("nodes")
	var online []string
	for _, m := range members {
		state := map[bool]string{true: "member", false: "lost"}[m.Online]
		switch {
		case !partition:
			a.Put(nil, "%d %s %s\n", m.ID, m.Name, state)
		case m.Online:
			online = append(online, m.Name)
		default:
			continue
		}
		list.AddChild(cib.NewElement("node", "id", fmt.Sprint(m.ID), "name", m.Name, "state", state))
	}
	if len(online) > 0 {
		a.Put(nil, "%s\n", strings.Join(online, " "))
	}
	return a.Succeed(list, "")
}
