package healthd

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib/option"
)

// acceptRetryDelay is the pause after a failed accept, for example because the process has no free descriptor.
const acceptRetryDelay = 100 * time.Millisecond

// portSet is a net.Listener for a changing set of TCP ports. All ports therefore share one connection limit.
type portSet struct {
	log      *slog.Logger
	network  machine.Network
	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
	work     sync.WaitGroup

	// Only update and Close use the following fields. They must not be called concurrently.
	listeners map[int]net.Listener
	failed    map[int]bool // the ports whose failure has been logged
}

func newPortSet(network machine.Network, log *slog.Logger) *portSet {
	return &portSet{log: log, network: network, accepted: make(chan net.Conn), closed: make(chan struct{}),
		listeners: map[int]net.Listener{}}
}

// update opens the wanted ports and closes all others. wanted holds the ID of a resource for each port. update returns
// a warning for each port that it cannot open.
func (p *portSet) update(wanted map[int]string) (warnings []string) {
	for port, l := range p.listeners {
		if wanted[port] == "" {
			_ = l.Close() // the socket is released in any case
			delete(p.listeners, port)
		}
	}
	failed := map[int]bool{}
	for _, port := range slices.Sorted(maps.Keys(wanted)) {
		if p.listeners[port] != nil {
			continue
		}
		l, err := p.network.Listen("tcp", ":"+strconv.Itoa(port))
		if err != nil {
			if failed[port] = true; !p.failed[port] {
				p.log.Warn("cannot open the port of a health endpoint; retrying", "port", port, "err", err)
			}
			warnings = append(warnings, fmt.Sprintf("The health endpoint of %s cannot use port %d (%v), so load "+
				"balancers cannot check this node. Free the port, or change the meta attribute %s",
				wanted[port], port, err, option.HealthPort))
			continue
		}
		p.log.Info("serving health endpoints", "port", port)
		p.listeners[port] = l
		p.work.Go(func() { p.forward(l) })
	}
	p.failed = failed
	return warnings
}

// forward passes the connections of one port to Accept, until the port is closed.
func (p *portSet) forward(l net.Listener) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(acceptRetryDelay)
			continue
		}
		select {
		case p.accepted <- conn:
		case <-p.closed:
			_ = conn.Close() // nothing was written
		}
	}
}

// Accept returns the next connection to any of the ports.
func (p *portSet) Accept() (net.Conn, error) {
	select {
	case conn := <-p.accepted:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close closes all ports.
func (p *portSet) Close() error {
	p.once.Do(func() {
		close(p.closed)
		p.update(nil)
		p.work.Wait()
	})
	return nil
}

// Addr returns the name of the listener in log messages.
func (p *portSet) Addr() net.Addr { return portSetAddr{} }

type portSetAddr struct{}

func (portSetAddr) Network() string { return "tcp" }
func (portSetAddr) String() string  { return option.HealthPort }
