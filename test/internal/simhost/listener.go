package simhost

import (
	"context"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// listenerKey identifies a listener on its host. A local socket is identified by its base name, because the host's
// directory changes.
func listenerKey(network, address string) string {
	if network == "unix" {
		return filepath.Base(address)
	}
	_, port, _ := net.SplitHostPort(address)
	return port
}

// Listen implements machine.Machine.
func (p *Process) Listen(network, address string) (net.Listener, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	l := &listener{owner: p, key: listenerKey(network, address), address: &net.UnixAddr{Net: network, Name: address}}
	if p.info.Exited || p.Host.listeners[l.key] != nil {
		return nil, &net.OpError{Op: "listen", Net: network, Err: syscall.EADDRINUSE}
	}
	if network != "unix" {
		l.address = net.TCPAddrFromAddrPort(netip.AddrPortFrom(p.Host.Address, uint16(must(strconv.Atoi(l.key)))))
	} else if !strings.HasPrefix(address, "@") {
		if err := os.WriteFile(address, nil, 0o600); err != nil {
			return nil, err
		}
	}
	p.Host.listeners[l.key], p.open[l] = l, true
	return l, nil
}

// Dial implements machine.Machine. Of the dialer, only the timeout has an effect.
func (p *Process) Dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error) {
	const synInterval = 250 * time.Millisecond
	if dialer.Timeout > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, dialer.Timeout)
		defer cancel()
	}
	for pause := 2 * latency; ; pause = synInterval {
		var err error
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case <-p.done:
			err = net.ErrClosed
		case <-time.After(pause):
			var c net.Conn
			if c, err = p.connect(network, address); c != nil {
				return c, nil
			}
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
	}
}

// connect returns neither a connection nor an error if the other host does not respond.
func (p *Process) connect(network, address string) (net.Conn, error) {
	w := p.w
	w.mu.Lock()
	defer w.mu.Unlock()
	target := p.Host
	if network != "unix" {
		name, _, _ := net.SplitHostPort(address)
		target = w.find(name)
	}
	if p.info.Exited || !w.reachable(p.Host, target) {
		return nil, nil
	}
	l := target.listeners[listenerKey(network, address)]
	if l == nil {
		return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
	}
	own := l.address
	if network != "unix" {
		w.lastPort++
		own = net.TCPAddrFromAddrPort(netip.AddrPortFrom(p.Host.Address, 1<<15|w.lastPort))
	}
	mine, theirs := &stream{owner: p, address: own}, &stream{owner: l.owner, address: l.address}
	mine.peer, theirs.peer, p.open[mine], l.owner.open[theirs] = theirs, mine, true, true
	l.backlog = append(l.backlog, theirs)
	l.arrived.raise()
	return mine, nil
}

type listener struct {
	owner   *Process
	key     string
	address net.Addr
	backlog []*stream
	arrived signal
	closed  bool
}

func (l *listener) Addr() net.Addr { return l.address }

func (l *listener) Accept() (net.Conn, error) {
	w := l.owner.w
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(l.backlog) == 0 {
		if l.closed {
			return nil, net.ErrClosed
		}
		w.wait(&l.arrived, time.Time{})
	}
	s := l.backlog[0]
	l.backlog = l.backlog[1:]
	return s, nil
}

func (l *listener) Close() error {
	l.owner.w.mu.Lock()
	defer l.owner.w.mu.Unlock()
	l.closeLocked()
	return nil
}

func (l *listener) closeLocked() {
	if l.closed {
		return
	}
	for _, s := range l.backlog {
		s.closeLocked()
	}
	l.closed, l.backlog = true, nil
	delete(l.owner.Host.listeners, l.key)
	delete(l.owner.open, l)
	l.arrived.raise()
}
