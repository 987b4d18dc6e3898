package actions

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/conf"
)

func (i *instance) corosync() (c *conf.Corosync, err error) {
	err = server.AsRoot(func() error {
		text, err := i.host.readFile(i.Root.CorosyncConf())
		if err == nil {
			c, err = conf.ParseCorosync(text)
		}
		return err
	})
	return c, err
}

// quorumRule returns the rule of corosync.conf, or the most cautious one if that file is unreadable.
func (i *instance) quorumRule() postgresql.QuorumRule {
	c, err := i.corosync()
	if err != nil {
		return postgresql.Any
	}
	return postgresql.QuorumRuleOf(c)
}

// peer returns the server of a node, at the address of its first link.
func (i *instance) peer(r postgresql.Record, node string) (server.Peer, error) {
	c, err := i.corosync()
	if err != nil {
		return server.Peer{}, err
	}
	for _, n := range c.Nodes() {
		if n.ClusterName() == node && len(n.Addrs) > 0 {
			return server.Peer{Host: n.Addrs[0].Addr, Port: r.Port}, nil
		}
	}
	return server.Peer{}, fmt.Errorf("%s has no address in %s", node, i.Root.CorosyncConf())
}

// allowPeers lets the cluster nodes replicate from this server. live is as for AllowReplication.
func (i *instance) allowPeers(ctx context.Context, live server.Live) error {
	err := i.resolvePeers(ctx) // the addresses that were resolved before remain
	var addresses []netip.Addr
	for text := range strings.FieldsSeq(i.session.PeerAddresses) {
		if address, err := netip.ParseAddr(text); err == nil {
			addresses = append(addresses, address)
		}
	}
	if len(addresses) > 0 {
		err = errors.Join(err, i.server.Access.AllowReplication(ctx, live, addresses))
	}
	if err != nil {
		return fmt.Errorf("cannot add the lines for replication to pg_hba.conf: %w", err)
	}
	return nil
}

// resolvePeers resolves the names of the nodes once for each start of the server, and when the nodes have changed.
func (i *instance) resolvePeers(ctx context.Context) error {
	c, err := i.corosync()
	if err != nil {
		return err
	}
	var hosts []string
	for _, n := range c.Nodes() {
		for _, a := range n.Addrs {
			hosts = append(hosts, a.Addr)
		}
	}
	if i.session.PeerHosts == fmt.Sprint(hosts) {
		return nil
	}
	lookup, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var addresses []netip.Addr
	for _, host := range hosts {
		found, err := net.DefaultResolver.LookupNetIP(lookup, "ip", host)
		if err != nil {
			return err
		}
		for _, address := range found {
			addresses = append(addresses, address.Unmap().WithZone(""))
		}
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	return i.updateSession(func(s *session) {
		s.PeerHosts, s.PeerAddresses = fmt.Sprint(hosts), strings.Trim(fmt.Sprint(slices.Compact(addresses)), "[]")
	})
}
