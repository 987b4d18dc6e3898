package link

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"math/big"
	mrand "math/rand/v2"
	"net"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

func testMesh(t *testing.T, id uint32, key, name string, dial func() (net.Conn, error)) *Mesh {
	t.Helper()
	m, err := New(Options{
		Self: membership.Peer{ID: id, Incarnation: 5}, Cluster: name, Tolerance: time.Second, Change: Change{Key: []byte(key),
			Nodes: []Node{{1, "node1", []string{"127.0.0.1"}}, {2, "node2", []string{"127.0.0.2"}}}, Ports: []int{20000 + mrand.IntN(12000)}},
		Log: slog.New(slog.NewTextHandler(io.Discard, nil)), Deliver: func(Event) {},
		Dial: func(context.Context, *net.Dialer, uint32, string) (net.Conn, error) { return dial() },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	for _, p := range m.peers {
		m.resolve(t.Context(), p)
	}
	return m
}

func testCertificate(t *testing.T) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func onlyTCP(time.Duration) []route { return []route{{0, overTCP}} }

// tcpPair returns both ends of a loopback TCP connection.
func tcpPair(t testing.TB) (net.Conn, net.Conn) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	a, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	b, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	return a, b
}

func TestDialTCP_BindsToLinkAddress(t *testing.T) {
	m, _ := twoLinks(t)
	p := m.peers[2]
	m.resolve(t.Context(), p)
	var got string
	m.opt.Dial = func(_ context.Context, dialer *net.Dialer, _ uint32, host string) (net.Conn, error) {
		got = dialer.LocalAddr.String() + " to " + host
		return nil, net.ErrClosed
	}
	for link, want := range []string{"127.0.0.1:0 to 127.0.0.2", "127.0.1.1:0 to 127.0.1.2"} {
		if _, _ = m.dialTCP(t.Context(), p, link); got != want {
			t.Errorf("link %d: dialled from %s, want from %s", link, got, want)
		}
	}
}

// A stream is established only if both ends have the same cluster key and cluster name.
func TestStream_RequiresClusterKey(t *testing.T) {
	for _, tc := range []struct {
		name, key, cluster string
		ok                 bool
	}{
		{"same key", "secret", "alpha", true},
		{"another key", "guess", "alpha", false},
		{"another cluster", "secret", "beta", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			local, remote := tcpPair(t)
			dialler := testMesh(t, 1, tc.key, tc.cluster, func() (net.Conn, error) { return local, nil })
			listener := testMesh(t, 2, "secret", "alpha", nil)
			served := make(chan error, 1)
			go func() {
				conn := tls.Server(remote, &tls.Config{Certificates: []tls.Certificate{testCertificate(t)}, NextProtos: []string{ALPN}})
				_, err := listener.authenticateIncoming(conn)
				if err != nil {
					_ = conn.Close()
				}
				served <- err
			}()
			conn, _, hello, err := dialler.connect(t.Context(), dialler.peers[2], purposePeer, onlyTCP)
			if (err == nil) != tc.ok {
				t.Errorf("connect() = %v, want success: %v", err, tc.ok)
			}
			if serr := <-served; (serr == nil) != tc.ok || (!tc.ok && !errors.Is(serr, errProof)) {
				t.Errorf("listener returned %v, want success: %v (otherwise errProof)", serr, tc.ok)
			}
			if tc.ok {
				if hello.From != (membership.Peer{ID: 2, Incarnation: 5}) {
					t.Errorf("greeting is from %s, want 2/5", hello.From)
				}
				_ = conn.Close()
			}
		})
	}
}

// A man in the middle who terminates both TLS sessions cannot forward the key proofs, because each proof is bound to
// its session.
func TestStream_RejectsManInTheMiddle(t *testing.T) {
	cert := testCertificate(t)
	local, evilServer := tcpPair(t)
	evilClient, remote := tcpPair(t)
	dialler := testMesh(t, 1, "secret", "alpha", func() (net.Conn, error) { return local, nil })
	listener := testMesh(t, 2, "secret", "alpha", nil)
	go func() {
		a := tls.Server(evilServer, &tls.Config{Certificates: []tls.Certificate{cert}, NextProtos: []string{ALPN}})
		b := tls.Client(evilClient, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{ALPN}, MinVersion: tls.VersionTLS13})
		go func() { _, _ = io.Copy(a, b); _ = a.Close() }()
		_, _ = io.Copy(b, a)
		_ = b.Close()
	}()
	served := make(chan error, 1)
	go func() {
		conn := tls.Server(remote, &tls.Config{Certificates: []tls.Certificate{cert}, NextProtos: []string{ALPN}})
		_, err := listener.authenticateIncoming(conn)
		_ = conn.Close()
		served <- err
	}()
	if _, _, _, err := dialler.connect(t.Context(), dialler.peers[2], purposePeer, onlyTCP); err == nil {
		t.Error("connect() through a man in the middle succeeded, want an error")
	}
	if err := <-served; !errors.Is(err, errProof) {
		t.Errorf("listener returned %v, want errProof", err)
	}
}

// Unconfirmed messages are retransmitted to a lost peer if it returns before a view excludes it. After such
// a view, they are discarded.
func TestSendApp_RetransmitsUntilPeerIsForgotten(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	remote := membership.Peer{ID: 2, Incarnation: 7}
	p, s := m.peers[remote.ID], m.detector.peers[remote.ID]
	var far net.Conn
	raise := func(seen uint64) *bufio.Reader {
		var near net.Conn
		near, far = tcpPair(t)
		s.up = remote.Incarnation
		m.installStream(p, near, greeting{From: remote, AppSeen: seen}, route{link: -1})
		return bufio.NewReader(far)
	}
	next := func(r io.Reader) uint64 {
		t.Helper()
		frame, err := readFrame(r, maxFrame)
		if err != nil || frame[0] != frameApp {
			t.Fatalf("frame %x, %v", frame, err)
		}
		return binary.BigEndian.Uint64(frame[1:])
	}
	send := func(what string) {
		t.Helper()
		if err := m.SendApp(remote.ID, "op", []byte(what)); err != nil {
			t.Fatal(err)
		}
	}
	lose := func() {
		s.up = 0
		m.deliver([]Event{Down{remote}})
		_ = far.Close()
		if m.SendApp(remote.ID, "op", nil) == nil {
			t.Error("SendApp() to a lost peer succeeded, want an error")
		}
	}
	r := raise(0)
	send("confirmed")
	send("not confirmed")
	if a, b := next(r), next(r); a != 1 || b != 2 {
		t.Fatalf("received messages %d, %d, want 1, 2", a, b)
	}
	lose()
	if got := next(raise(1)); got != 2 {
		t.Fatalf("after the peer returned: received message %d, want 2", got)
	}
	lose()
	m.Forget(remote.ID)
	r = raise(1)
	send("new")
	if got := next(r); got != 3 {
		t.Fatalf("after a view without the peer: received message %d, want 3", got)
	}
	_ = far.Close()
	m.group.Wait()
}

// The number of unconfirmed messages is bounded, and a new stream accepts a full backlog without overflowing.
func TestSendApp_NewStreamAcceptsFullBacklog(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	remote := membership.Peer{ID: 2, Incarnation: 7}
	p := m.peers[remote.ID]
	m.detector.peers[remote.ID].up = remote.Incarnation
	p.app.setIncarnationLocked(remote.Incarnation)
	for n := range maxUnconfirmed {
		if err := m.SendApp(remote.ID, "op", []byte{byte(n)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.SendApp(remote.ID, "op", nil); err == nil {
		t.Error("SendApp() beyond maxWaiting succeeded, want an error")
	}
	near, far := tcpPair(t)
	m.installStream(p, near, greeting{From: remote}, route{link: -1})
	r := bufio.NewReader(far)
	for n := range maxUnconfirmed {
		frame, err := readFrame(r, maxFrame)
		if err != nil {
			t.Fatalf("after %d messages: %v", n, err)
		}
		if got := binary.BigEndian.Uint64(frame[1:]); got != uint64(n+1) {
			t.Fatalf("received message %d, want %d", got, n+1)
		}
	}
	_ = far.Close()
	m.group.Wait()
}
