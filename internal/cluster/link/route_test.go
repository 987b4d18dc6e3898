package link

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/membership"
	"gpcs/test/testutil/wait"
)

// pair is two running meshes on loopback addresses. Node 1 dials. Datagrams pass through relays.
type pair struct {
	t        *testing.T
	meshes   [3]*Mesh // by node id
	received [3]chan App

	tcpBlocked  atomic.Bool
	maxDatagram [2]atomic.Int32 // by link; 0 means no limit

	mu       sync.Mutex
	tcpConns []*net.TCPConn
	lost     bool
}

func newPair(t *testing.T, links int, prepare func(*pair)) *pair {
	p := &pair{t: t}
	prepare(p)
	port := unusedPort(t)
	for self := uint32(1); self <= 2; self++ {
		nodes := []Node{{ID: self}, {ID: 3 - self}}
		for link := range links {
			own, relay := fmt.Sprintf("127.0.%d.%d", link, self), fmt.Sprintf("127.1.%d.%d", link, 3-self)
			nodes[0].Addresses, nodes[1].Addresses = append(nodes[0].Addresses, own), append(nodes[1].Addresses, relay)
			p.relay(link, relay, fmt.Sprintf("127.0.%d.%d", link, 3-self), port)
		}
		p.received[self] = make(chan App, 16)
		m, err := New(Options{
			Self: membership.Peer{ID: self, Incarnation: 5}, Cluster: "c", Log: slog.New(slog.DiscardHandler), Dial: p.dialer(testCertificate(t)),
			Change:    Change{Nodes: nodes, Key: []byte("key"), Ports: []int{port, port}},
			Tolerance: time.Second,
			Deliver:   func(e Event) { p.deliver(self, e) },
		})
		if err != nil {
			t.Fatal(err)
		}
		p.meshes[self] = m
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for _, m := range p.meshes[1:] {
		running.Go(func() { _ = m.Run(t.Context()) })
	}
	return p
}

func (p *pair) deliver(self uint32, e Event) {
	switch e := e.(type) {
	case App:
		p.received[self] <- e
	case Down:
		p.mu.Lock()
		defer p.mu.Unlock()
		p.lost = true
	}
}

func (p *pair) relay(link int, from, to string, port int) {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(from), Port: port})
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = conn.Close() })
	go func() {
		buf := make([]byte, maxDatagram)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				return
			}
			if limit := int(p.maxDatagram[link].Load()); limit == 0 || n <= limit {
				_, _ = conn.WriteToUDP(buf[:n], &net.UDPAddr{IP: net.ParseIP(to), Port: port})
			}
		}
	}()
}

func (p *pair) dialer(certificate tls.Certificate) DialFunc {
	return func(ctx context.Context, _ *net.Dialer, node uint32, _ string) (net.Conn, error) {
		if p.tcpBlocked.Load() {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		near, far := tcpPair(p.t)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.tcpConns = append(p.tcpConns, near.(*net.TCPConn), far.(*net.TCPConn))
		go func() {
			_ = p.meshes[node].HandleStream(tls.Server(far, &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: []string{ALPN}}))
		}()
		return near, nil
	}
}

// blockTCP acts like a firewall: new connections hang, and the kernel drops the packets of existing ones.
func (p *pair) blockTCP() {
	p.tcpBlocked.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	for _, conn := range p.tcpConns {
		err := machine.Control(conn, func(fd int) error {
			return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
		})
		if errors.Is(err, unix.EPERM) { // other errors mean that the connection is already closed
			p.t.Skip("NOT RUN: this kernel lets only root attach a filter to a TCP socket")
		}
	}
}

func (p *pair) await(what string, condition func() bool) {
	p.t.Helper()
	if !wait.Holds(30*time.Second, 5*time.Millisecond, condition) {
		p.t.Fatalf("timed out waiting for %s; links of node 1: %+v", what, p.meshes[1].Status())
	}
}

// awaitRoute waits until both nodes are up and node 1 has a stream on the route.
func (p *pair) awaitRoute(want route) {
	p.t.Helper()
	ready := func(self uint32) bool {
		m := p.meshes[self]
		m.mu.Lock()
		defer m.mu.Unlock()
		_, up := m.detector.IsUp(3 - self)
		s := m.peers[3-self].stream
		return up && s != nil && (self == 2 || want == route{s.link, s.transport})
	}
	p.await(fmt.Sprintf("a stream on route %+v", want), func() bool { return ready(1) && ready(2) })
}

// transfer sends a message of many packets, and checks that it arrives and that no node was lost.
func (p *pair) transfer(from uint32) {
	p.t.Helper()
	payload := bytes.Repeat([]byte("0123456789"), 100_000)
	if err := p.meshes[from].SendApp(3-from, "test", payload); err != nil {
		p.t.Fatal(err)
	}
	p.await("the message", func() bool { return len(p.received[3-from]) > 0 })
	got := <-p.received[3-from]
	p.mu.Lock()
	defer p.mu.Unlock()
	if !bytes.Equal(got.Payload, payload) || p.lost {
		p.t.Errorf("received %d bytes, node lost = %v, want the %d bytes sent and no loss", len(got.Payload), p.lost, len(payload))
	}
}

func TestStream_UsesQUICUntilTCPGetsThrough(t *testing.T) {
	t.Parallel()
	p := newPair(t, 1, (*pair).blockTCP)
	p.awaitRoute(route{0, overQUIC})
	p.transfer(1)
	p.transfer(2)
	p.tcpBlocked.Store(false)
	p.awaitRoute(route{0, overTCP})
	p.transfer(2)
}

func TestStream_MovesToQUICWhenTCPStalls(t *testing.T) {
	for sender := uint32(1); sender <= 2; sender++ {
		t.Run(fmt.Sprintf("node %d sends", sender), func(t *testing.T) {
			t.Parallel()
			p := newPair(t, 1, func(*pair) {})
			p.awaitRoute(route{0, overTCP})
			p.blockTCP()
			p.transfer(sender)
			p.awaitRoute(route{0, overQUIC})
		})
	}
}

func TestStream_AvoidsLinkThatLosesLargeFrames(t *testing.T) {
	for _, tc := range []struct {
		name         string
		links, limit int
		want         route
	}{
		{"another link", 2, 1372, route{1, overTCP}},
		{"only link", 1, 1232, route{0, overQUIC}},
		{"too small for whole QUIC packets", 1, 548, route{0, overQUIC}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, tc.links, func(p *pair) { p.maxDatagram[0].Store(int32(tc.limit)) })
			p.awaitRoute(tc.want)
			p.transfer(1)
			for _, m := range p.meshes[1:] {
				p.await("the reason", func() bool { return m.Status()[0].Reason == ReasonLargeFrames })
			}
		})
	}
}

func TestStream_SurvivesBlackHoleThatAppearsUnderQUIC(t *testing.T) {
	t.Parallel()
	p := newPair(t, 1, (*pair).blockTCP)
	p.awaitRoute(route{0, overQUIC})
	p.maxDatagram[0].Store(548)
	p.transfer(2)
}

func TestReassembly(t *testing.T) {
	packet := bytes.Repeat([]byte("0123456"), 100)
	a, b := splitPacket(1, packet), splitPacket(2, packet)
	for _, tc := range []struct {
		name   string
		pieces [][]byte
		want   []byte
	}{
		{"reordered", [][]byte{a[2], a[0], a[1]}, packet},
		{"after an incomplete packet", [][]byte{a[0], b[0], b[1], b[2]}, packet},
		{"pieces of two packets", [][]byte{a[0], a[1], b[2]}, nil},
		{"malformed", [][]byte{a[0], a[1], {0, 1}, {0, 1, 3, 0}}, nil},
	} {
		var r reassembly
		var got []byte
		for _, piece := range tc.pieces {
			got = r.add(piece)
		}
		if !bytes.Equal(got, tc.want) {
			t.Errorf("%s: got a packet of %d bytes, want %d", tc.name, len(got), len(tc.want))
		}
	}
}

func TestProbe_VerdictNeedsRepliesAndIsWithdrawn(t *testing.T) {
	m, _ := twoLinks(t)
	p := m.peers[2]
	path := &p.paths[0]
	path.mtu = 1500
	for range 2 * probeMisses { // an outage drops the replies too
		now := path.probe.next + time.Second
		path.heard, path.acked = now, now
		m.resolve(t.Context(), p)
		m.sendProbesLocked(now)
	}
	if path.losesLargeFrames() {
		t.Error("without replies: losesLargeFrames() = true, want false")
	}
	reply := func(round byte) {
		m.handleProbeLocked(p, 0, []byte{kindProbeReply, 0, 0, 0, round, 5, 220, 0}, path.heard)
	}
	for misses := 1; misses <= probeMisses; misses++ {
		if reply(0); path.losesLargeFrames() != (misses == probeMisses) {
			t.Errorf("after %d misses: losesLargeFrames() = %v", misses, path.losesLargeFrames())
		}
	}
	if reply(1); path.losesLargeFrames() {
		t.Error("after a probe has arrived: losesLargeFrames() = true, want false")
	}
}

// The peer remembers the last round that it received. A repeated round number would look like a lost probe.
func TestProbe_RoundsContinueAfterPeerRestart(t *testing.T) {
	m, _ := twoLinks(t)
	p := m.peers[2]
	p.proberOf(0).round, p.proberOf(0).misses = 9, 1
	p.inc++
	if probe := p.proberOf(0); probe.round != 9 || probe.misses != 0 {
		t.Errorf("after a restart of the peer: round = %d, misses = %d; want 9 and 0", probe.round, probe.misses)
	}
}

func TestTunnel_RejectsDatagramsWithoutTheKey(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	for _, tc := range []struct {
		name, key string
		to        uint32
		want      bool
	}{
		{"the cluster key", "secret", 1, true},
		{"another key", "guess", 1, false},
		{"another receiver", "secret", 3, false},
	} {
		sender, payload := tunnelTable{key: keyring{[]byte(tc.key), "alpha"}.derive("tunnel")}, []byte("packet")
		datagram := slices.Concat([]byte{tunnelQUIC, 0, 0, 0, 2}, sender.tag(tunnelQUIC, 2, tc.to, 0, payload), payload)
		if _, _, ok := m.tunnel.open(0, datagram); ok != tc.want {
			t.Errorf("%s: open() = %v, want %v", tc.name, ok, tc.want)
		}
	}
}

// The tunnel shares the port through SO_REUSEPORT, but a second daemon must still fail to bind to it.
func TestNew_FailsIfPortIsInUse(t *testing.T) {
	first, _ := twoLinks(t)
	if second, err := New(first.opt); err == nil {
		second.Close()
		t.Error("New() on the ports of another mesh succeeded, want an error")
	}
}
