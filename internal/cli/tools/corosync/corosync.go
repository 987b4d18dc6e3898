package corosync

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/version"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/cluster/libcorosync/service"
	"gpcs/internal/conf"
	"gpcs/internal/status"
)

// exitNotQuorate is the exit status of "corosync-quorumtool -s" if the partition has no quorum.
const exitNotQuorate = 2

const cmapctlOptions = `
binary|b   Accepted for compatibility. Has no effect.
get|g      Print only the keys with exactly the given names, instead of treating them as prefixes.
map|m=MAP  Read the map icmap (the default) or stats.
quiet|q    Print the values without their names and types.
set|s      Set a key. Only "quorum.cancel_wait_for_all u8 1" is supported. Nodes that were never seen are then fenced.
`

// cmapctl implements corosync-cmapctl(8). It prints the configuration keys of the running cluster, and the runtime keys
// that other programs use. The configuration is changed with pcs commands, not with this tool.
func cmapctl(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(cmapctlOptions); err != nil {
		if !errors.Is(err, tool.ErrHelp) {
			err = fmt.Errorf("%w. %s", err, readOnlyKeys)
		}
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	if t.HasOption("set") && !slices.Equal(t.Operands, []string{"quorum.cancel_wait_for_all", "u8", "1"}) {
		return t.Errorf(tool.ExitError, "--set supports only 'quorum.cancel_wait_for_all u8 1'. %s", readOnlyKeys)
	}
	if name, ok := t.Option("map"); ok && name != "icmap" && name != "stats" {
		return t.Errorf(tool.ExitError, "unknown map '%s': use icmap or stats", name)
	}
	state, err := t.RunningState(ctx)
	if err != nil {
		fmt.Fprintln(t.Stderr, "Failed to initialize the cmap API. Error CS_ERR_LIBRARY")
		return tool.ExitError
	}
	if t.HasOption("set") {
		return cancelWaitForAll(ctx, t, state.Quorum.WaitsForAll)
	}
	file, err := t.CorosyncConf()
	if err != nil {
		return t.Errorf(tool.ExitError, "%v", err)
	}
	facts := service.NewFacts(state, file, client.Address)
	keys := facts.Keys
	if t.LastValue("map") == "stats" {
		keys = facts.Stats
	}
	code := tool.ExitOK
	if t.HasOption("get") {
		for _, name := range t.Operands {
			i := slices.IndexFunc(keys, func(k conf.Key) bool { return k.Name == name })
			if i < 0 {
				fmt.Fprintf(t.Stderr, "Can't get key %s. Error CS_ERR_NOT_EXIST\n", name)
				code = tool.ExitError
				continue
			}
			if t.HasOption("quiet") {
				fmt.Fprintln(t.Stdout, keys[i].Value)
				continue
			}
			fmt.Fprintln(t.Stdout, keys[i])
		}
		return code
	}
	if len(t.Operands) > 0 {
		code = tool.ExitError // reset below if a key matches one of the prefixes
	}
	for _, k := range keys {
		if len(t.Operands) == 0 || slices.ContainsFunc(t.Operands, func(p string) bool { return strings.HasPrefix(k.Name, p) }) {
			fmt.Fprintln(t.Stdout, k)
			code = tool.ExitOK
		}
	}
	return code
}

const readOnlyKeys = "Configuration keys are read-only. To change them, run 'pcs cluster config update'"

// cancelWaitForAll stops wait_for_all from waiting for the absent nodes. Unlike "pcs quorum unblock", it does not
// confirm that the absent nodes are off, so the cluster fences them before it starts resources.
func cancelWaitForAll(ctx context.Context, t *tool.Invocation, waiting bool) int {
	if !waiting {
		return tool.ExitOK
	}
	if err := t.RunOnLocalNode(ctx, api.ClusterCommand{Do: "unblock"}, "unable to cancel waiting for nodes"); err != nil {
		return t.Errorf(tool.ExitError, "%v", err)
	}
	return tool.ExitOK
}

const cfgtoolOptions = `
interface|i=ADDRESS  Accepted for compatibility. Has no effect.
status|s             Show the status of the links on this node.
nodes|n              Show the links to each node.
brief|b              With --status, print one character for each node.
reload|R             Reload corosync.conf.
reopen|L             Do nothing, because gpcsd logs to the journal.
kill|k=NODEID        Immediately stop cluster services on the node with this ID. The node may then be fenced.
addresses|a=NODEID   Print the addresses of the node with this ID.
shutdown|H           Move the resources away and stop cluster services on this node.
force                Accepted for compatibility. Has no effect.
`

// cfgtool implements corosync-cfgtool(8), which shows the links, reloads corosync.conf and stops nodes.
func cfgtool(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(cfgtoolOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	if t.HasOption("reopen") {
		return tool.ExitOK // gpcsd logs to the journal, so there is no log file to reopen
	}
	if t.HasOption("reload") {
		fmt.Fprintln(t.Stdout, "Reloading corosync.conf...")
	}
	state, err := t.RunningState(ctx)
	if err != nil {
		fmt.Fprintln(t.Stderr, "Could not initialize corosync configuration API error CS_ERR_LIBRARY")
		return tool.ExitError
	}
	switch {
	case t.HasOption("reload"):
		if err := t.RunOnLocalNode(ctx, api.ClusterCommand{Do: "reload"}, "Could not reload configuration"); err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
		fmt.Fprintln(t.Stdout, "Done")
	case t.HasOption("shutdown"):
		fmt.Fprintln(t.Stdout, "Shutting down corosync")
		if err := t.RunOnLocalNode(ctx, api.ClusterCommand{Do: "stop"}, "Could not shutdown"); err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
	case t.HasOption("addresses"):
		id := t.LastValue("addresses")
		m, known := tool.MemberOf(state, id)
		if !known {
			return t.Errorf(tool.ExitError, "unknown node ID %s", id)
		}
		fmt.Fprintln(t.Stdout, strings.Join(addressesOf(state, m), " "))
	case t.HasOption("status"):
		printLinks(t, state)
	case t.HasOption("nodes"):
		printPeers(t, state)
	case t.HasOption("kill"):
		return killNode(ctx, t, state, t.LastValue("kill"))
	default:
		return t.Errorf(tool.ExitError, "no command given. Use -s, -n or -a nodeid")
	}
	return tool.ExitOK
}

// killNode stops the cluster services of the node with this ID immediately, as if they had crashed.
func killNode(ctx context.Context, t *tool.Invocation, state api.State, id string) int {
	fmt.Fprintln(t.Stdout, "Killing node "+id)
	m, known := tool.MemberOf(state, id)
	if !known || !m.Online {
		fmt.Fprintln(t.Stderr, "Could not kill node (error = CS_ERR_NOT_EXIST)")
		return tool.ExitError
	}
	if err := t.RunOnLocalNode(ctx, api.ClusterCommand{Do: api.KillNode, Node: m.ID, Reason: "Killed by corosync-cfgtool"}, "Could not kill node"); err != nil {
		return t.Errorf(tool.ExitError, "%v", err)
	}
	return tool.ExitOK
}

// printLinks prints this node's links and the connection state of each node on them.
func printLinks(t *tool.Invocation, state api.State) {
	fmt.Fprintf(t.Stdout, "Local node ID %d, transport knet\n", state.NodeID)
	for _, number := range linkNumbers(state) {
		fmt.Fprintf(t.Stdout, "LINK ID %d udp\n\taddr\t= %s\n", number, localAddress(state, number))
		if t.HasOption("brief") {
			fmt.Fprintf(t.Stdout, "\tstatus\t= %s\n", briefLinkStatus(state, number))
			continue
		}
		fmt.Fprint(t.Stdout, "\tstatus:\n")
		for _, m := range state.View.Members {
			linkState := "disconnected"
			switch {
			case m.ID == state.NodeID:
				linkState = "localhost"
			case connected(state, m.ID, number):
				linkState = "connected"
			}
			fmt.Fprintf(t.Stdout, "\t\tnodeid: %10d:\t%s\n", m.ID, linkState)
		}
		for _, l := range state.Links {
			if l.Number == number && l.Up && l.Detail != "" {
				fmt.Fprintf(t.Stdout, "\twarning\t= node %d: %s\n", l.Peer, l.Detail)
			}
		}
	}
}

// briefLinkStatus returns one character for each node: 'n' for the local node, and otherwise the sum of 1 (the link is
// enabled) and 2 (the link is connected).
func briefLinkStatus(state api.State, number int) string {
	var b strings.Builder
	for _, m := range state.View.Members {
		switch {
		case m.ID == state.NodeID:
			b.WriteByte('n')
		case connected(state, m.ID, number):
			b.WriteByte('3')
		default:
			b.WriteByte('1')
		}
	}
	return b.String()
}

func connected(state api.State, peer uint32, number int) bool {
	return slices.ContainsFunc(state.Links, func(l api.Link) bool { return l.Peer == peer && l.Number == number && l.Up })
}

// localAddress returns this node's address on a link, or "" if it has none.
func localAddress(state api.State, number int) string {
	if number < len(state.Addresses) {
		return state.Addresses[number]
	}
	return ""
}

func linkNumbers(state api.State) []int {
	var numbers []int
	for number, address := range state.Addresses {
		if address != "" {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// linkMTU returns the MTU that Corosync would show for the link with the local address addr. It is the payload size of
// a knet datagram on that address's interface, with the default encryption, which uses 16-byte blocks.
func linkMTU(addr string) int {
	const ethernet, salt, digest, padding, knet = 1500, 16, 32, 1, 26
	packet, headers := ethernet, 28
	ip := net.ParseIP(addr)
	if ip != nil && ip.To4() == nil {
		headers = 48
	}
	interfaces, _ := net.Interfaces() // on error, assume the Ethernet MTU
	for _, i := range interfaces {
		addresses, _ := i.Addrs()
		if slices.ContainsFunc(addresses, func(a net.Addr) bool { n, ok := a.(*net.IPNet); return ok && n.IP.Equal(ip) }) {
			packet = i.MTU
		}
	}
	return (packet-headers-salt-digest)/16*16 - padding - knet
}

// printPeers prints each reachable peer and the links to it. The word "connected" is omitted for a link that is down.
func printPeers(t *tool.Invocation, state api.State) {
	fmt.Fprintf(t.Stdout, "Local node ID %d, transport knet\n", state.NodeID)
	for _, m := range state.View.Members {
		if m.ID == state.NodeID {
			continue
		}
		reachable, lines := false, ""
		for _, l := range state.Links {
			if l.Peer != m.ID {
				continue
			}
			up := ""
			if l.Up {
				reachable, up = true, " connected"
			}
			own := localAddress(state, l.Number)
			lines += fmt.Sprintf("   LINK: %d udp (%s->%s) enabled%s mtu: %d\n", l.Number, own, l.Address, up, linkMTU(own))
		}
		if reachable {
			fmt.Fprintf(t.Stdout, "nodeid: %d reachable\n%s\n", m.ID, lines)
		}
	}
}

const quorumtoolOptions = `
status|s          Show the quorum status. This is the default.
monitor|m         Show the quorum status once. Continuous monitoring is not supported.
list|l            List the members.
all|a             Accepted for compatibility. Has no effect.
parsable|p        Print the status in a format for scripts.
votes|v=VOTES     Not supported. Set quorum_votes in corosync.conf.
nodeid|n=NODEID   Accepted for compatibility. Has no effect.
expected|e=VOTES  Set the expected votes.
hex|H             Print node IDs in hexadecimal.
ip|i              Print addresses instead of node names.
order|o=KEY       Accepted for compatibility. Has no effect.
forget|f          Not supported. Use 'pcs quorum device remove'.
version|V         Print the version.
`

// quorumtool implements corosync-quorumtool(8), which shows the votes and the members, or sets the expected votes.
func quorumtool(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(quorumtoolOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	switch {
	case t.HasOption("version"):
		fmt.Fprintln(t.Stdout, "corosync-quorumtool version: "+version.Corosync)
		return tool.ExitOK
	case t.HasOption("votes"):
		return t.Errorf(tool.ExitError, "changing a node's votes is not supported. Set its quorum_votes in corosync.conf, then run: pcs cluster reload corosync")
	case t.HasOption("forget"):
		return t.Errorf(tool.ExitError, "unregistering the quorum device is not supported. To remove it, run: pcs quorum device remove")
	}
	if votes, ok := t.Option("expected"); ok {
		n, err := strconv.Atoi(votes)
		if err != nil || n < 1 {
			return t.Errorf(tool.ExitError, "New expected votes value was not valid, try a positive number")
		}
		if err := t.RunOnLocalNode(ctx, api.ClusterCommand{Do: "expected-votes", Votes: n}, "Unable to set expected votes"); err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
		return tool.ExitOK
	}
	votes, err := t.Votes(ctx, tool.ErrStopped)
	switch {
	case err == tool.ErrStopped:
		fmt.Fprintln(t.Stderr, "Cannot initialize CMAP service")
		return tool.ExitError
	case err != nil:
		return t.Errorf(tool.ExitError, "%v", err)
	}
	if t.HasOption("ip") {
		if err := replaceNamesWithAddresses(ctx, t, &votes); err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
	}
	text := status.QuorumText(votes)
	if t.HasOption("list") {
		text = status.MembershipText(votes)
	} else if !t.HasOption("parsable") {
		head, _, _ := strings.Cut(text, "\nMembership information")
		text = head + status.MembershipText(votes)
	}
	if t.HasOption("hex") {
		for _, m := range votes.Members {
			text = strings.Replace(text, fmt.Sprintf("\n%10d ", m.ID), fmt.Sprintf("\n0x%08x ", m.ID), 1)
		}
	}
	fmt.Fprint(t.Stdout, text)
	if !t.HasOption("list") && !votes.Quorate {
		return exitNotQuorate
	}
	return tool.ExitOK
}

// replaceNamesWithAddresses replaces the name of each member in votes with its first IP address.
func replaceNamesWithAddresses(ctx context.Context, t *tool.Invocation, votes *status.Votes) error {
	state, err := t.RunningState(ctx)
	if err != nil {
		return err
	}
	for i := range votes.Members {
		if m, ok := tool.MemberOf(state, strconv.FormatUint(uint64(votes.Members[i].ID), 10)); ok {
			votes.Members[i].Name = addressesOf(state, m)[0]
		}
	}
	return nil
}
