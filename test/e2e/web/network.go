package web

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"gpcs/test/testutil/wait"
)

// browserCount numbers the browsers of this process, so that those in one sandbox have different addresses.
var browserCount atomic.Uint32

// browserNetwork is a network namespace with one interface, which is connected to the sandbox's bridge.
//
// Chromium aborts its requests with ERR_NETWORK_CHANGED whenever an interface or an address in its namespace changes. In
// the client's namespace, that happens each time a node starts or stops, and again when the node's bridge port gets its
// IPv6 link-local address. Nothing changes in this namespace.
type browserNetwork struct{ namespace netns.NsHandle }

// newBrowserNetwork connects a new namespace to the bridge br0 in the namespace at hubPath. The caller must close it.
func newBrowserNetwork(hubPath string) (*browserNetwork, error) {
	namespace, err := newIPv4Namespace()
	if err != nil {
		return nil, fmt.Errorf("create a network namespace for the browser: %w", err)
	}
	n := &browserNetwork{namespace}
	number := 2 + browserCount.Add(1)%8 // the client has 192.168.1.1, and node1 has 192.168.1.10
	if err := errors.Join(n.plug(hubPath, number), n.configure(number)); err != nil {
		n.close()
		return nil, fmt.Errorf("connect the browser to the sandbox: %w", err)
	}
	return n, nil
}

// newIPv4Namespace creates a network namespace whose interfaces get no IPv6 addresses.
func newIPv4Namespace() (namespace netns.NsHandle, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // the thread stays in the namespace, and exits with this goroutine
		if namespace, err = netns.New(); err != nil {
			return
		}
		if err = os.WriteFile("/proc/sys/net/ipv6/conf/default/disable_ipv6", []byte("1"), 0); errors.Is(err, os.ErrNotExist) {
			err = nil // the kernel has no IPv6
		}
	}()
	<-done
	return namespace, err
}

func (n *browserNetwork) plug(hubPath string, number uint32) error {
	namespace, err := netns.GetFromPath(hubPath)
	if err != nil {
		return err
	}
	defer namespace.Close()
	hub, err := netlink.NewHandleAt(namespace, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer hub.Close()
	bridge, err := hub.LinkByName("br0")
	if err != nil {
		return err
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name, attrs.MasterIndex = fmt.Sprintf("browser%d", number), bridge.Attrs().Index
	// With a fixed MAC address, the nodes' ARP entries stay valid when a later browser reuses the IP address.
	port := &netlink.Veth{LinkAttrs: attrs, PeerName: "eth0", PeerNamespace: netlink.NsFd(n.namespace),
		PeerHardwareAddr: []byte{0x02, 0x67, 0x70, 0x63, 0xbb, byte(number)}}
	if err := hub.LinkAdd(port); err != nil {
		return err
	}
	return hub.LinkSetUp(port)
}

// configure assigns the address, and waits until the kernel has announced that the interface is running.
func (n *browserNetwork) configure(number uint32) error {
	h, err := netlink.NewHandleAt(n.namespace, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer h.Close()
	loopback, err := h.LinkByName("lo")
	if err != nil {
		return err
	}
	link, err := h.LinkByName("eth0")
	if err != nil {
		return err
	}
	address, err := netlink.ParseAddr(fmt.Sprintf("192.168.1.%d/24", number))
	if err != nil {
		return err
	}
	if err := errors.Join(h.LinkSetUp(loopback), h.AddrAdd(link, address), h.LinkSetUp(link)); err != nil {
		return err
	}
	return wait.Poll(stepTimeout, 10*time.Millisecond, func() error {
		link, err := h.LinkByName("eth0")
		if err == nil && link.Attrs().OperState != netlink.OperUp {
			err = fmt.Errorf("eth0 is %s", link.Attrs().OperState)
		}
		return err
	})
}

// path returns a file name for the namespace that other processes can open.
func (n *browserNetwork) path() string {
	return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), int(n.namespace))
}

// close releases the namespace. The kernel removes it, with its bridge port, when the browser has exited.
func (n *browserNetwork) close() { _ = n.namespace.Close() }
