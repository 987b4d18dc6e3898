package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/conf"
)

// clusterAuth implements "pcs cluster auth". It logs in to the cluster nodes for which this node has no valid token. If
// all tokens are valid, it only sends them to all nodes.
func clusterAuth(ctx context.Context, c *console.Call, cluster *conf.Corosync) error {
	known, err := c.KnownHosts()
	if err != nil {
		return err
	}
	hosts, have, missing := clusterHosts(c, cluster, known)
	denied, err := checkAuth(ctx, c, have)
	if err != nil {
		return err
	}
	missing = append(missing, denied...)
	if len(missing) == 0 {
		c.Done("Sending cluster config files to the nodes...")
		return storeHosts(ctx, c, nil)
	}
	fmt.Fprintf(c.Stdout, "Nodes to authorize: %s\n", strings.Join(missing, ", "))
	user, password, err := credentials(ctx, c)
	if err != nil {
		return err
	}
	toLogIn := map[string]auth.Host{}
	var order []string
	for _, n := range missing {
		if h, ok := hosts[n]; ok {
			toLogIn[n] = h
			order = append(order, n)
			continue
		}
		fmt.Fprintf(c.Stderr, "%s: No addresses defined in corosync.conf, use the 'pcs host auth' command to authenticate the node\n", n)
	}
	return authenticate(ctx, c, toLogIn, order, user, password)
}

// clusterHosts returns the first corosync.conf address of each cluster node. It also returns the names of the nodes
// that are in known-hosts (have) and of those that are not (missing), and prints a message for each missing node.
func clusterHosts(c *console.Call, cluster *conf.Corosync, known auth.KnownHosts) (hosts map[string]auth.Host, have, missing []string) {
	hosts = map[string]auth.Host{}
	unnamed := false
	for _, n := range cluster.Nodes() {
		if n.Name == "" {
			unnamed = true
			continue
		}
		if len(n.Addrs) > 0 {
			hosts[n.Name] = auth.Host{Dests: []auth.Dest{{Addr: n.Addrs[0].Addr, Port: auth.DefaultPort}}}
		}
		if _, ok := known.Hosts[n.Name]; ok {
			have = append(have, n.Name)
			continue
		}
		fmt.Fprintf(c.Stderr, "%s: Not authorized\n", n.Name)
		missing = append(missing, n.Name)
	}
	if unnamed {
		fmt.Fprintln(c.Stderr, "Warning: Skipping nodes which do not have their name defined in corosync.conf, use the "+
			"'pcs host auth' command to authenticate them")
	}
	return hosts, have, missing
}

// checkAuth returns the nodes that reject this node's tokens or cannot be reached. It prints the result for each node.
func checkAuth(ctx context.Context, c *console.Call, nodes []string) (denied []string, err error) {
	targets, err := c.Targets(nodes)
	if err != nil {
		return nil, err
	}
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (string, error) {
		return t.Remote(ctx, "check_auth", map[string][]string{"check_auth_only": {"1"}})
	}, func(t *client.Target, _ string, err error) {
		if err == nil {
			fmt.Fprintf(c.Stderr, "%s: Already authorized\n", t.Name)
			return
		}
		text := err.Error()
		var f *client.Failure
		if errors.As(err, &f) {
			text = f.Error()
		}
		fmt.Fprintln(c.Stderr, text)
		denied = append(denied, t.Name)
	})
	return denied, nil
}
