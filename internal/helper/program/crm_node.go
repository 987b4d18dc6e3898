package program

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/api"
)

const crmNodeOptions = `
name|n                Print the name of this node.
name-for-id|N=NODEID  Print the name of the node with this ID.
cluster-id|i          Print the ID of this node.
list|l                List all known nodes.
partition|p           List the members of this partition.
quorum|q              Print 1 if this partition has quorum, and 0 otherwise.
quiet|Q               Accepted for compatibility. Has no effect.
verbose|V             Accepted for compatibility. Has no effect.
remove|R=NODE         Delete the cluster's records of a node that has been removed. Requires --force.
force|f               Confirm --remove.
version|$             Print the version.
`

// crmNode tells what this node knows of the nodes, and makes the cluster forget
// one that was taken out of it: crm_node(8).
func crmNode(ctx context.Context, t *toolCall) int {
	gone, remove := t.value("remove")
	if remove && !t.has("force") {
		fmt.Fprintln(t.Stderr, "The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, "+
			"the --force flag is required in order to proceed.")
		return exitUsage
	}
	state, err := t.running(ctx)
	switch {
	case err == errToolStopped:
		fmt.Fprintln(t.Stderr, "error: Could not connect to controller: Connection refused")
		return ExitDisconnected
	case err != nil:
		return t.failed(err)
	}
	switch t.lastOf("remove", "name", "cluster-id", "quorum", "list", "partition", "name-for-id") {
	case "remove":
		if err := t.DoHere(ctx, api.ClusterCommand{Do: "forget", Nodes: []string{gone}}, "Could not remove node"); err != nil {
			return t.failed(err)
		}
	case "name":
		fmt.Fprintln(t.Stdout, state.Node)
	case "cluster-id":
		fmt.Fprintln(t.Stdout, state.NodeID)
	case "quorum":
		fmt.Fprintln(t.Stdout, map[bool]int{true: 1, false: 0}[state.View.Quorate])
	case "list":
		for _, m := range state.View.Members {
			fmt.Fprintf(t.Stdout, "%d %s %s\n", m.ID, m.Name, map[bool]string{true: "member", false: "lost"}[m.Online])
		}
	case "partition":
		var names []string
		for _, m := range state.View.Members {
			if m.Online {
				names = append(names, m.Name)
			}
		}
		fmt.Fprintln(t.Stdout, strings.Join(names, " ")+" ")
	case "name-for-id":
		id := t.last("name-for-id")
		m, known := memberOf(state, id)
		if !known {
			return t.fails(exitNoSuch, "Node %s is not known to cluster", id)
		}
		fmt.Fprintln(t.Stdout, m.Name)
	default:
		return t.fails(exitUsage, "Must specify a command option")
	}
	return exitOK
}

// memberOf is the node with that id.
func memberOf(state api.State, id string) (m api.Member, known bool) {
	i := slices.IndexFunc(state.View.Members, func(m api.Member) bool { return fmt.Sprint(m.ID) == id })
	if i < 0 {
		return m, false
	}
	return state.View.Members[i], true
}
