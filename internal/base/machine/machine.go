// Package machine is the daemon's interface to the operating system: the clock, sockets, addresses, processes, shared
// memory and the watchdog. Files are reached through paths.Root instead.
//
// Local is the real machine. The tests in test/safety/daemons run several daemons in one process, each on a simulated machine.
package machine

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"time"

	"gpcs/internal/base/launch"
)

// Machine is the operating system under a daemon. It is safe for concurrent use.
type Machine interface {
	Network
	Processes
	Memory
	Hardware
	// SinceBoot returns the time since boot. This clock cannot be set, and it keeps running while the machine is
	// suspended, as the clocks of the other nodes do. The call neither blocks nor allocates.
	SinceBoot() time.Duration
	// Nanosleep blocks the calling thread. Unlike time.Sleep, it needs no other thread to wake it. It does not allocate.
	Nanosleep(time.Duration)
	// HasKernel reports whether the caller may also use Linux directly, for cgroups, systemd and scheduling priorities.
	// It is false on a simulated machine.
	HasKernel() bool
}

// Or returns m, or Local if m is nil. In all options, a nil Machine means the real one.
func Or(m Machine) Machine {
	if m == nil {
		return Local
	}
	return m
}

// Network opens sockets and knows the machine's addresses.
type Network interface {
	// Listen is like net.Listen.
	Listen(network, address string) (net.Listener, error)
	// Dial is like dialer.DialContext.
	Dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error)
	// ListenDatagrams binds a UDP socket. The address need not exist yet, and it may be removed and added again later.
	ListenDatagrams(ctx context.Context, address netip.AddrPort) (Datagrams, error)
	// LookupIP is like net.Resolver.LookupNetIP.
	LookupIP(ctx context.Context, network, host string) ([]netip.Addr, error)
	// Addresses returns the addresses of all interfaces, without zones.
	Addresses() ([]netip.Addr, error)
	// HasAddress reports whether a socket can use an address of this machine now.
	HasAddress(netip.Addr) bool
	// RouteMTU returns the MTU of the route between two addresses. It fails if there is no route or if this machine does
	// not have the local address. It sends nothing.
	RouteMTU(local netip.Addr, remote netip.AddrPort) (int, error)
	// Interfaces gives access to the interfaces, for virtual IPs.
	Interfaces() Interfaces
}

// Datagrams is a UDP socket that never blocks. Receive, LastSource and Send do not allocate.
type Datagrams interface {
	DatagramSender
	// Receive reads one datagram and returns its age by the wall clock. It returns syscall.EAGAIN if none is pending, and
	// net.ErrClosed after Close. Other errors may refer to an earlier send. Calls must not overlap.
	Receive(buf []byte) (n int, age time.Duration, err error)
	// LastSource returns the sender of the last received datagram.
	LastSource() netip.AddrPort
	// Split opens a second socket on the same address and port. It receives the datagrams whose first byte is at least
	// firstByte, which Receive then no longer returns.
	Split(ctx context.Context, firstByte byte) (DatagramReader, DatagramSender, error)
	// JoinGroup opens a socket that receives the datagrams for a multicast or broadcast address, on the same interface
	// and port.
	JoinGroup(group netip.Addr) (DatagramReader, error)
}

// DatagramSender is the sending side of a UDP socket.
type DatagramSender interface {
	// Send sends one datagram. It fails instead of blocking.
	Send(b []byte, to netip.AddrPort) error
	Close() error
}

// DatagramReader is a UDP socket whose reads block, such as a *net.UDPConn.
type DatagramReader interface {
	ReadFromUDPAddrPort(b []byte) (n int, from netip.AddrPort, err error)
	Close() error
}

// Processes starts programs, and finds those that an earlier daemon has started.
type Processes interface {
	// Start is like cmd.Start. The caller must then use the result instead of cmd.
	Start(ctx context.Context, cmd *launch.Cmd) (Child, error)
	// Process returns the process with an ID. It returns false if there is none.
	Process(pid int) (Process, bool)
	// AllProcesses lists the processes. After an error, the list may be incomplete.
	AllProcesses() ([]Process, error)
	// Kill is like syscall.Kill.
	Kill(pid int, signal syscall.Signal) error
}

// Child is a started program; see launch.Cmd.
type Child interface {
	PID() int
	Wait(ctx context.Context) error
}

// Process describes a process.
type Process struct {
	PID, Group, Session int
	// StartTime distinguishes the processes that have had the same ID. It is in clock ticks since boot.
	StartTime string
	// Exited is true for a zombie without running threads.
	Exited bool
}

// Run starts a command and waits for it, like cmd.Run.
func Run(ctx context.Context, m Processes, cmd *launch.Cmd) error {
	child, err := m.Start(ctx, cmd)
	if err != nil {
		return err
	}
	return child.Wait(ctx)
}

// IsRunning reports whether the process with the given ID and Process.StartTime is still running.
func IsRunning(m Processes, pid int, startTime string) bool {
	p, exists := m.Process(pid)
	return exists && p.StartTime == startTime && !p.Exited
}
