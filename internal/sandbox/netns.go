package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Network is an open reference to the network namespace of a node or the client. It stays valid after the node is
// killed, so a watcher can keep using it.
type Network struct {
	node      string
	namespace *os.File // the network namespace
}

// Network opens the network namespace of a running node or the client. The caller must close it.
func (s *Sandbox) Network(node string) (*Network, error) {
	leader, err := s.leader(node)
	if err != nil {
		return nil, err
	}
	return OpenNetwork(node, fmt.Sprintf("/proc/%d/ns/net", leader))
}

// OpenNetwork opens the network namespace at path, which belongs to the named node. The caller must close it.
func OpenNetwork(node, path string) (*Network, error) {
	namespace, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	return &Network{node, namespace}, nil
}

// Node returns the name of the node, or Client.
func (n *Network) Node() string { return n.node }

// Close releases the network namespace.
func (n *Network) Close() error { return n.namespace.Close() }

// Dial connects from inside the network namespace. address must contain an IP address, not a host name.
func (n *Network) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = n.do(func() error {
		var d net.Dialer
		conn, err = d.DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Listen listens inside the network namespace. address must contain an IP address, not a host name.
func (n *Network) Listen(network, address string) (listener net.Listener, err error) {
	err = n.do(func() error {
		listener, err = net.Listen(network, address)
		return err
	})
	return listener, err
}

// do calls f on a thread that is temporarily in the network namespace.
func (n *Network) do(f func() error) error {
	runtime.LockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		runtime.UnlockOSThread()
		return err
	}
	defer home.Close()
	if err := unix.Setns(int(n.namespace.Fd()), unix.CLONE_NEWNET); err != nil {
		runtime.UnlockOSThread()
		return fmt.Errorf("cannot enter the network of %s: %w", n.node, err)
	}
	defer func() {
		if unix.Setns(int(home.Fd()), unix.CLONE_NEWNET) == nil {
			runtime.UnlockOSThread() // otherwise the thread stays locked and exits with its goroutine
		}
	}()
	return f()
}

// Watch queries the IP addresses in a network namespace. It is cheap enough to poll every millisecond.
type Watch struct{ handle *netlink.Handle }

// Watch returns a Watch for the network namespace. The caller must close it.
func (n *Network) Watch() (*Watch, error) {
	var w Watch
	err := n.do(func() (err error) {
		w.handle, err = netlink.NewHandle(unix.NETLINK_ROUTE)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &w, nil
}

// Close releases the netlink handle.
func (w *Watch) Close() { w.handle.Close() }

// Has reports whether an interface in the network namespace has the address.
func (w *Watch) Has(ip net.IP) (bool, error) {
	family := netlink.FAMILY_V6
	if ip.To4() != nil {
		family = netlink.FAMILY_V4
	}
	addrs, err := w.handle.AddrList(nil, family)
	for errors.Is(err, netlink.ErrDumpInterrupted) { // the addresses changed during the dump
		addrs, err = w.handle.AddrList(nil, family)
	}
	return slices.ContainsFunc(addrs, func(a netlink.Addr) bool { return a.IP.Equal(ip) }), err
}
