package vote

import (
	"fmt"
	"strconv"
	"strings"

	"gpcs/internal/cluster/qnetd/wire"
)

// Identify returns the cluster name and node ID of a connection. node is 0 until the client has completed Init.
func (a *Core) Identify(conn Conn) (cluster string, node uint32) {
	c := a.clients[conn]
	if c == nil {
		return "", 0
	}
	if c.cluster == nil {
		return c.Cluster, 0
	}
	return c.Cluster, c.ID
}

// Count returns the number of connected clients and clusters.
func (a *Core) Count() (clients, clusters int) {
	for _, c := range a.clusters {
		clients += len(c.Clients)
	}
	return clients, len(a.clusters)
}

// List returns the output of 'corosync-qnetd-tool -l' for one cluster, or for all clusters if the parameter only is
// empty.
func (a *Core) List(verbose bool, only string) string {
	var b strings.Builder
	for _, name := range a.names() {
		c := a.clusters[name]
		if only != "" && name != only {
			continue
		}
		keeps := ""
		if c.Algorithm == wire.FFSplit && c.keepsActive() {
			keeps = " (KAP Tie-breaker)"
		}
		fmt.Fprintf(&b, "Cluster \"%s\":\n    Algorithm:\t\t%v%s\n    Tie-breaker:\t%v\n",
			name, c.Algorithm, keeps, c.TieBreaker)
		for _, client := range c.Clients {
			client.show(&b, verbose)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// show writes the client's section of List.
func (c *Client) show(b *strings.Builder, verbose bool) {
	line := func(name, value string) { fmt.Fprintf(b, "        %s:%s\n", name, value) }
	fmt.Fprintf(b, "    Node ID %d:\n", c.ID)
	line("Client address", "\t\t"+c.Address)
	if verbose {
		line("HB interval", fmt.Sprintf("\t\t%dms", c.Heartbeat.Milliseconds()))
	}
	if verbose && c.announcesSilence() {
		line("Gone after silence", fmt.Sprintf("\t%dms", c.Silence.Milliseconds()))
	}
	if c.ConfigVersion != 0 {
		line("Configuration version", "\t"+strconv.FormatUint(c.ConfigVersion, 10))
	}
	if c.Config != nil {
		line("Configured node list", "\t"+formatNodeIDs(c.Config))
	}
	if verbose {
		line("Ring ID", "\t\t"+c.Ring.String())
	}
	if c.Members != nil {
		line("Membership node list", "\t"+formatNodeIDs(c.Members))
	}
	switch {
	case verbose:
		line("Heuristics", fmt.Sprintf("\t\t%v (membership: %v, regular: %v)",
			c.Heuristics, c.AtMembership, c.Regular))
	case c.Heuristics != wire.Undefined:
		line("Heuristics", "\t\t"+c.Heuristics.String())
	}
	if verbose {
		secure := "No"
		if c.Secure {
			secure = "Yes"
		}
		if c.Name != "" {
			secure += " (client certificate verified)"
		}
		line("TLS active", "\t\t"+secure)
	}
	if c.LastVote != 0 {
		held := ""
		if c.LastDecision != 0 {
			held = " (" + c.LastDecision.String() + ")"
		}
		line("Vote", "\t\t\t"+c.LastVote.String()+held)
	}
}

func formatNodeIDs(nodes []uint32) string {
	var texts []string
	for _, id := range nodes {
		texts = append(texts, strconv.FormatUint(uint64(id), 10))
	}
	return strings.Join(texts, ", ")
}
