package failover

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"gpcs/internal/sandbox"
)

const (
	// PingInterval is the time between two pings of a watched address.
	PingInterval = 2 * time.Millisecond
	// pingTimeout is how long to wait for replies after the last ping.
	pingTimeout = 20 * time.Millisecond
)

// Pings monitors an address with ICMP echo requests. The kernel sends the replies, so the result does not depend on any
// service.
type Pings struct {
	conn *net.IPConn
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu       sync.Mutex
	sent     []time.Time
	answered map[int]time.Time // reply times, by ping number
}

// WatchAddress pings an address from a network until Stop is called.
func WatchAddress(network *sandbox.Network, address string) (*Pings, error) {
	raw, err := network.Dial(context.Background(), "ip4:icmp", address)
	if err != nil {
		return nil, err
	}
	conn := raw.(*net.IPConn)
	ctx, cancel := context.WithCancel(context.Background())
	p := &Pings{conn: conn, stop: cancel, answered: map[int]time.Time{}}
	p.wg.Go(p.receiveReplies)
	p.wg.Go(func() {
		ticker := time.NewTicker(PingInterval)
		defer ticker.Stop()
		for number := 0; ctx.Err() == nil; number++ {
			p.mu.Lock()
			p.sent = append(p.sent, time.Now())
			p.mu.Unlock()
			_, _ = conn.Write(echoRequest(number)) // may fail while no node has the address
			<-ticker.C
		}
		_ = conn.SetReadDeadline(time.Now().Add(pingTimeout))
	})
	return p, nil
}

// echoRequest returns an ICMP echo request (RFC 792). number fills the identifier and sequence number fields.
func echoRequest(number int) []byte {
	packet := make([]byte, 8)
	packet[0] = 8
	binary.BigEndian.PutUint32(packet[4:], uint32(number))
	sum := uint32(8<<8) + uint32(number>>16) + uint32(number&0xffff)
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	binary.BigEndian.PutUint16(packet[2:], ^uint16(sum))
	return packet
}

func (p *Pings) receiveReplies() {
	packet := make([]byte, 256)
	for {
		n, _, err := p.conn.ReadFromIP(packet) // unlike Read, this strips the IP header
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if err != nil || n < 8 || packet[0] != 0 {
			continue // for example, "destination unreachable"
		}
		p.mu.Lock()
		p.answered[int(binary.BigEndian.Uint32(packet[4:]))] = time.Now()
		p.mu.Unlock()
	}
}

// Stop stops pinging and returns one Request, with an empty Body, for each ping.
func (p *Pings) Stop() []Request {
	p.stop()
	p.wg.Wait()
	_ = p.conn.Close()
	requests := make([]Request, len(p.sent))
	for number, at := range p.sent {
		r := Request{At: at, Err: context.DeadlineExceeded}
		if end, ok := p.answered[number]; ok {
			r.End, r.Err = end, nil
		}
		requests[number] = r
	}
	slices.SortFunc(requests, func(a, b Request) int { return a.At.Compare(b.At) })
	return requests
}
