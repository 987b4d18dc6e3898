package gossip

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/hashicorp/memberlist"
)

// transport implements memberlist.NodeAwareTransport on top of the cluster's datagrams and streams.
type transport struct {
	opt     Options
	packets chan *memberlist.Packet
	streams chan net.Conn
	// closed is cancelled by Shutdown. That ends all streams, because memberlist would otherwise wait up to ten seconds
	// for a peer that is stopping too.
	closed context.Context
	close  context.CancelFunc
}

func newTransport(opt Options) *transport {
	t := &transport{opt: opt, packets: make(chan *memberlist.Packet, 256), streams: make(chan net.Conn, 16)}
	t.closed, t.close = context.WithCancel(context.Background())
	return t
}

// trackedConn is a stream that is closed together with its transport.
type trackedConn struct {
	net.Conn
	untrack func() bool
}

func (t *transport) track(conn net.Conn) net.Conn {
	return trackedConn{conn, context.AfterFunc(t.closed, func() { _ = conn.Close() })}
}

func (c trackedConn) Close() error {
	c.untrack()
	return c.Conn.Close()
}

func (t *transport) packet(from uint32, body []byte, at time.Time) {
	a := addressOf(from)
	p := &memberlist.Packet{Buf: body, From: net.UDPAddrFromAddrPort(a), Timestamp: at}
	select {
	case t.packets <- p:
	default: // gossip tolerates lost packets
	}
}

func (t *transport) stream(_ uint32, conn net.Conn) {
	conn = t.track(conn)
	select {
	case t.streams <- conn:
	default:
		_ = conn.Close()
	}
}

// FinalAdvertiseAddr returns this node's synthetic address; see addressOf.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	a := addressOf(t.opt.Self)
	return a.Addr().AsSlice(), int(a.Port()), nil
}

// WriteTo sends a packet to the node with the given synthetic address.
func (t *transport) WriteTo(b []byte, address string) (time.Time, error) {
	id, err := idOf(address)
	if err != nil {
		return time.Time{}, err
	}
	t.opt.Network.SendPacket(id, b)
	return time.Now(), nil
}

// WriteToAddress is like WriteTo, but takes a memberlist.Address.
func (t *transport) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, a.Addr)
}

// PacketCh returns the channel of incoming packets.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// DialTimeout opens a stream to the node with the given synthetic address.
func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	if t.closed.Err() != nil {
		return nil, errors.New("the gossip transport is closed")
	}
	id, err := idOf(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(t.closed, timeout)
	defer cancel()
	conn, err := t.opt.Network.DialRoster(ctx, id)
	if err != nil {
		return nil, err
	}
	return t.track(conn), nil
}

// DialAddressTimeout is like DialTimeout, but takes a memberlist.Address.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(a.Addr, timeout)
}

// StreamCh returns the channel of incoming streams.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown closes the transport.
func (t *transport) Shutdown() error {
	t.close()
	return nil
}
