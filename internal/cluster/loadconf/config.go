// Package loadconf builds the configuration of package cluster from corosync.conf and this host's files.
package loadconf

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/api/client"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/conf"
)

// Config converts corosync.conf to a cluster.Config. It also returns this node's ID and name.
func Config(c *conf.Corosync, root paths.Root, network machine.Network, host string,
	log *slog.Logger) (cfg cluster.Config, self uint32, name string, err error) {
	cfg = cluster.Config{Name: c.ClusterName(), Fenced: c.Timing(true), Unfenced: c.Timing(false),
		ListenTime: c.ListenTime(), CorosyncGroups: c.MulticastGroups()}
	if cfg.TokenSet = c.HasToken(); cfg.TokenSet {
		cfg.Token = cfg.Fenced.Token
	}
	votes := c.Votes()
	for _, n := range c.Nodes() {
		node := cluster.Node{ID: n.ID, Name: n.ClusterName(), Votes: votes[n.ID]}
		for _, a := range n.Addrs {
			for len(node.Addresses) <= a.Link {
				node.Addresses = append(node.Addresses, "")
			}
			node.Addresses[a.Link] = a.Addr
		}
		cfg.Nodes = append(cfg.Nodes, node)
		if node.Name == host || self == 0 && client.IsLocal(network, node.Addresses, len(c.Nodes()) == 1) {
			self, name = n.ID, cmp.Or(node.Name, host)
		}
	}
	if links := c.Links(); len(links) > 0 {
		for link := range slices.Max(links) + 1 {
			cfg.Ports = append(cfg.Ports, c.Port(link))
			cfg.Priorities = append(cfg.Priorities, c.LinkPriority(link))
		}
	}
	applyQuorumConfig(&cfg, c, log)
	_, noMarker := os.Stat(DeviceStoppedFile(root))
	cfg.DeviceStopped = noMarker == nil
	mode, _ := c.Option("totem", "link_mode")
	cfg.ActiveLinks, cfg.IPVersion = mode == "active", c.IPVersion()
	if self == 0 {
		return cfg, 0, "", fmt.Errorf("%s has no node with the host name '%s' or with an address of this host. "+
			"Change the host's name or address to match its nodelist entry, or fix the nodelist on all nodes", root.CorosyncConf(), host)
	}
	return cfg, self, name, nil
}

// Key reads the cluster key and checks its length.
func Key(root paths.Root) ([]byte, error) {
	const hint = "copy it from another node, or set the cluster up again"
	key, err := os.ReadFile(root.CorosyncAuthkey())
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot read the cluster key: %w; %s", err, hint)
	case len(key) < conf.MinKey, len(key) > conf.MaxKey:
		return nil, fmt.Errorf("the cluster key %s has %d bytes, expected %d to %d; %s",
			root.CorosyncAuthkey(), len(key), conf.MinKey, conf.MaxKey, hint)
	}
	return key, nil
}

// DeviceStoppedFile returns the path of a marker file that exists while an administrator has stopped this node's quorum
// device client. The node then has none of the device's votes. Starting the client or the cluster removes the file.
func DeviceStoppedFile(root paths.Root) string {
	return filepath.Join(root.RunDir(), "qdevice-stopped")
}

// applyQuorumConfig sets the votequorum options and the quorum device of cfg from corosync.conf.
func applyQuorumConfig(cfg *cluster.Config, c *conf.Corosync, log *slog.Logger) {
	q := c.Quorum()
	if two, _ := c.Option("quorum", "two_node"); two == "1" && q.AutoTieBreaker {
		log.Warn("two_node and auto_tie_breaker are mutually exclusive; ignoring two_node. Remove it from corosync.conf")
	}
	cfg.Expected, cfg.TwoNode, cfg.WaitForAll = q.ExpectedVotes, q.TwoNode, &q.WaitForAll
	cfg.Tracking, cfg.Downscale = q.ExpectedVotesTracking, q.AllowDownscale
	if q.LastManStanding {
		cfg.Window = q.LastManStandingWindow
	}
	if q.AutoTieBreaker {
		cfg.TieBreaker = tieBreaker(q.AutoTieBreakerNode)
	}
	applyDeviceConfig(cfg, c)
}

// tieBreaker reads auto_tie_breaker_node: "lowest", "highest" or node ids.
func tieBreaker(node string) *quorum.TieBreaker {
	t := &quorum.TieBreaker{Highest: node == "highest"}
	for _, word := range strings.Fields(node) {
		if id, err := strconv.ParseUint(word, 10, 32); err == nil {
			t.Nodes = append(t.Nodes, uint32(id))
		}
	}
	return t
}
