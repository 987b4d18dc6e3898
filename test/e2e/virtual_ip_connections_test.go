package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// The addresses of the test for open connections, with the port of its server.
const (
	movingIPv4 = "192.168.1.100:7000"
	movingIPv6 = "[fd00::100]:7000"
	stayingIP  = "192.168.1.101:7000"
)

// sharingTime is much longer than the interval at which a node shares its connections.
const sharingTime = 4 * time.Second

// echoCluster is a pair with a group "moving" and an address that stays on node1. Each node has a server.
type echoCluster struct {
	*failover.Cluster
	t        *testing.T
	networks map[string]*sandbox.Network
}

func newEchoCluster(t *testing.T) *echoCluster {
	c := &echoCluster{Cluster: newCluster(t, 2), t: t, networks: map[string]*sandbox.Network{}}
	for i, node := range c.Nodes() {
		network, err := c.Sandbox.Network(node)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = network.Close() })
		c.networks[node] = network
		c.serve(network)
		sh(t, c.Cluster, node, fmt.Sprintf("ip address add fd00::1%d/64 dev eth0 nodad", i))
	}
	sh(t, c.Cluster, sandbox.Client, "ip address add fd00::1/64 dev br0 nodad")
	sh(t, c.Cluster, "node1", `set -e; pcs property set stonith-enabled=false; pcs cluster cib /tmp/new.xml
		create() { pcs -f /tmp/new.xml resource create "$@"; }
		create v4 IPaddr2 ip=192.168.1.100 --group moving; create v6 IPaddr2 ip=fd00::100 nodad=true --group moving
		create staying IPaddr2 ip=192.168.1.101
		pcs -f /tmp/new.xml constraint location moving prefers node1=50
		pcs -f /tmp/new.xml constraint location staying prefers node1
		pcs cluster cib-push /tmp/new.xml --config --wait=60`)
	return c
}

func (c *echoCluster) serve(network *sandbox.Network) {
	listener, err := network.Listen("tcp", ":7000")
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_ = conn.(*net.TCPConn).SetKeepAlive(false) // its probes could end a connection
			go func() { <-c.t.Context().Done(); _ = conn.Close() }()
			go func() { _, _ = io.Copy(conn, conn) }()
		}
	}()
}

func roundTrip(conn net.Conn) error {
	_, err := conn.Write([]byte{'x'})
	if err == nil {
		_, err = io.ReadFull(conn, make([]byte, 1))
	}
	return err
}

// connect returns a connection without keepalive that has had one reply.
func (c *echoCluster) connect(from *sandbox.Network, address string) net.Conn {
	c.t.Helper()
	conn, err := from.Dial(c.t.Context(), "tcp", address)
	if err == nil {
		c.t.Cleanup(func() { _ = conn.Close() })
		err = errors.Join(conn.(*net.TCPConn).SetKeepAlive(false), conn.SetDeadline(time.Now().Add(stepTimeout)),
			roundTrip(conn))
	}
	if err != nil {
		c.t.Fatalf("connect from %s to %s: %v", from.Node(), address, err)
	}
	return conn
}

// waitingClients returns a connection to each moving address from the client and from each of the nodes.
func (c *echoCluster) waitingClients(nodes ...string) (conns []net.Conn) {
	for _, address := range []string{movingIPv4, movingIPv6} {
		conns = append(conns, c.connect(c.Client, address))
		for _, node := range nodes {
			conns = append(conns, c.connect(c.networks[node], address))
		}
	}
	return conns
}

func (c *echoCluster) wantErrors(conns []net.Conn) {
	c.t.Helper()
	for _, conn := range conns {
		if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			c.t.Errorf("read from %s to %s: %v, want the end of the connection", conn.LocalAddr(), conn.RemoteAddr(), err)
		}
	}
}

func TestVirtualIP_MoveEndsOnlyItsConnections(t *testing.T) {
	slowTier(t)
	c := newEchoCluster(t)
	waiting, other := c.waitingClients("node1", "node2"), c.connect(c.Client, stayingIP)
	sh(t, c.Cluster, "node1", "pcs resource ban moving node1 --wait=60")
	c.wantErrors(waiting)
	if err := roundTrip(other); err != nil {
		t.Errorf("the connection to the address that has stayed: %v", err)
	}

	kept := c.waitingClients("node1", "node2")
	for _, command := range []string{
		"pcs resource restart moving",
		"pcs resource update v4 arp_count=3 --wait=60",
		"pcs resource meta v4 end-connections=false; pcs resource meta v6 end-connections=false; " +
			"pcs resource disable moving --wait=60; pcs resource enable moving --wait=60",
	} {
		sh(t, c.Cluster, "node1", command)
		for _, conn := range kept {
			if err := roundTrip(conn); err != nil {
				t.Fatalf("after %q: %v", command, err)
			}
		}
	}

	sh(t, c.Cluster, "node1", "pcs resource meta v4 end-connections=; pcs resource meta v6 end-connections=")
	sh(t, c.Cluster, "node1", "pcs resource update v4 ip=192.168.1.102 --wait=60; pcs resource delete v6")
	c.wantErrors(kept)
}

// The firewalls drop what connection tracking takes for invalid, as ufw and firewalld do.
func TestVirtualIP_TakeoverEndsConnectionsOfLostNode(t *testing.T) {
	slowTier(t)
	c := newEchoCluster(t)
	for _, host := range []string{sandbox.Client, "node2"} {
		sh(t, c.Cluster, host, `nft 'add table inet guard; add chain inet guard in { type filter hook input priority 0; }
			add rule inet guard in tcp sport 7000 ct state invalid drop; add rule inet guard in tcp dport 7000 ct state invalid drop'`)
	}
	waiting := c.waitingClients("node2")
	time.Sleep(sharingTime)
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	c.wantErrors(waiting)
}

// The old node's resets cannot leave it. That is also so for a client that connects just before the removal.
func TestVirtualIP_NextStartEndsConnectionsAfterLostResets(t *testing.T) {
	slowTier(t)
	c := newEchoCluster(t)
	const dropResets = `nft 'add table inet guard; add chain inet guard out { type filter hook output priority 0; }
		add rule inet guard out tcp sport 7000 tcp flags & rst == rst drop'`
	waiting := c.waitingClients()
	sh(t, c.Cluster, "node1", dropResets+"; pcs resource disable moving --wait=60; nft delete table inet guard")
	sh(t, c.Cluster, "node1", "pcs resource enable moving --wait=60")
	c.wantErrors(waiting)

	waiting = c.waitingClients()
	sh(t, c.Cluster, "node1", dropResets+"; pcs resource ban moving node1 --wait=60")
	c.wantErrors(waiting)
}

// A database waits for its primary in this way if the standby lacks commits.
func TestVirtualIP_RebootedHolderEndsItsOldConnections(t *testing.T) {
	slowTier(t)
	c := newEchoCluster(t)
	sh(t, c.Cluster, "node1", "pcs resource ban moving node2 --wait=60")
	waiting := c.waitingClients("node2")
	time.Sleep(sharingTime)
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	if err := c.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	sh(t, c.Cluster, "node1", "ip address add fd00::10/64 dev eth0 nodad && pcs resource cleanup")
	c.wantErrors(waiting)
}
