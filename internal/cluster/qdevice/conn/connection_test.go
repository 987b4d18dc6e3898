package conn

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/wire"
)

// host is the server side of the test connections.
type host struct {
	t     *testing.T
	store certs.Store
	net.Listener
}

func newHost(t *testing.T) *host {
	t.Helper()
	h := &host{t: t, store: certs.Store(t.TempDir())}
	err := h.store.Create(time.Now())
	if err == nil {
		h.Listener, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	return h
}

// certify installs a cluster certificate from this host's CA on a node.
func (h *host) certify(root paths.Root) {
	h.t.Helper()
	ca, err := h.store.CA()
	if err != nil {
		h.t.Fatal(err)
	}
	request, key, err := certs.NewRequest("hacl")
	if err != nil {
		h.t.Fatal(err)
	}
	cert, err := h.store.Sign(request, "hacl", time.Now())
	if err != nil {
		h.t.Fatal(err)
	}
	file, err := certs.NewBag(cert, key, ca)
	if err != nil {
		h.t.Fatal(err)
	}
	node := certs.Node(root.QdeviceStore())
	if err := errors.Join(node.Init(ca), node.Import(file)); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) accept() net.Conn {
	h.t.Helper()
	conn, err := h.Accept()
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (h *host) expect(conn net.Conn, want wire.Type) {
	h.t.Helper()
	if m, err := wire.Read(conn); err != nil || m.Type != want {
		h.t.Fatalf("server read %v, %v, want type %v", m, err, want)
	}
}

func (h *host) send(conn net.Conn, types ...wire.Type) {
	h.t.Helper()
	for _, what := range types {
		if _, err := conn.Write(wire.New(what, 1).Bytes()); err != nil {
			h.t.Fatal(err)
		}
	}
}

// node is a client whose core only records its calls.
type node struct {
	*Client
	*coreCall
	t *testing.T
}

func newNode(t *testing.T, root paths.Root) *node {
	n := &node{coreCall: &coreCall{reported: make(chan coreCall, 100)}, t: t}
	n.Client = New(t.Context(), machine.Local, root, slog.New(slog.DiscardHandler), func(event Event) { event(n.coreCall, 0) })
	t.Cleanup(n.Client.Close)
	return n
}

func (n *node) expect(what string, conn int) coreCall {
	n.t.Helper()
	select {
	case h := <-n.reported:
		if h.what != what || h.conn != conn {
			n.t.Fatalf("got %+v, want %s on connection %d", h, what, conn)
		}
		return h
	case <-time.After(30 * time.Second):
		n.t.Fatalf("timed out waiting for %s on connection %d", what, conn)
	}
	return coreCall{}
}

func (n *node) dial(h *host, conn int) net.Conn {
	n.t.Helper()
	n.Do(qdevice.Dial{Conn: conn, Host: h.Addr().String(), IPVersion: 4, Timeout: time.Minute})
	if got := n.expect("dialed", conn); got.err != nil {
		n.t.Fatal(got.err)
	}
	return h.accept()
}

// greet exchanges Preinit and PreinitReply.
func (n *node) greet(h *host, conn net.Conn, number int) {
	n.t.Helper()
	n.send(number, wire.Preinit)
	h.expect(conn, wire.Preinit)
	h.send(conn, wire.PreinitReply)
	n.expect("received", number)
}

func (n *node) send(conn int, what wire.Type) {
	n.Do(qdevice.Send{Conn: conn, Message: wire.New(what, 1)})
}

// The bytes after the PreinitReply are read correctly, whether they are a TLS handshake or further messages.
func TestClient_ConnectsWithAndWithoutTLS(t *testing.T) {
	h, root := newHost(t), paths.Root(t.TempDir())
	h.certify(root)
	n := newNode(t, root)
	for i, secure := range []bool{true, false, true} {
		number := i + 1
		conn := n.dial(h, number)
		n.greet(h, conn, number)
		if secure {
			n.send(number, wire.StartTLS)
			n.Do(qdevice.Secure{Conn: number})
			h.expect(conn, wire.StartTLS)
			config, err := h.store.Server(true)
			if err != nil {
				t.Fatal(err)
			}
			secured := tls.Server(conn, config)
			if err := secured.Handshake(); err != nil || certs.Name(secured.ConnectionState()) != "hacl" {
				t.Fatalf("handshake error %v, cluster %q, want hacl", err, certs.Name(secured.ConnectionState()))
			}
			conn = secured
			if got := n.expect("secured", number); got.err != nil {
				t.Fatal(got.err)
			}
		}
		n.send(number, wire.Init)
		h.expect(conn, wire.Init)
		h.send(conn, wire.InitReply, wire.VoteInfo)
		n.expect("received", number)
		if got := n.expect("received", number); got.message.Type != wire.VoteInfo {
			t.Errorf("received %v, want VoteInfo", got.message)
		}
		if i == 0 { // the next connection replaces this one, which must produce no more events
			continue
		}
		_ = conn.Close()
		if got := n.expect("lost", number); got.err != map[bool]error{true: io.EOF, false: io.ErrUnexpectedEOF}[secure] {
			t.Errorf("connection lost with %v (TLS: %v), want io.EOF only with TLS", got.err, secure)
		}
	}
}

// Messages that are queued before HangUp are still delivered.
func TestClient_FlushesBeforeHangUp(t *testing.T) {
	h := newHost(t)
	n := newNode(t, "")
	conn := n.dial(h, 1)
	n.send(1, wire.NodeList)
	n.Do(qdevice.HangUp{Conn: 1})
	n.send(1, wire.EchoRequest)
	h.expect(conn, wire.NodeList)
	if m, err := wire.Read(conn); !errors.Is(err, io.EOF) {
		t.Errorf("read after HangUp = %v, %v, want io.EOF", m, err)
	}
}

func TestClient_ReportsDialError(t *testing.T) {
	h := newHost(t)
	_ = h.Close()
	n := newNode(t, "")
	n.Do(qdevice.Dial{Conn: 1, Host: h.Addr().String(), Timeout: time.Minute})
	if got := n.expect("dialed", 1); got.err == nil || got.err.Error() != "connect: connection refused" {
		t.Errorf("dial error = %v, want connection refused", got.err)
	}
}

// Errors omit the details that vary between attempts, so that a recurring failure is reported only once.
func TestStableError_OmitsPorts(t *testing.T) {
	lookup := func(e *net.DNSError) error { return &net.OpError{Op: "dial", Net: "tcp", Err: e} }
	for _, c := range []struct {
		err  error
		want string
	}{
		{lookup(&net.DNSError{Err: "no such host", Name: "arbiter", IsNotFound: true}), "host name arbiter not found"},
		{lookup(&net.DNSError{Err: "read udp [::1]:47247->[::1]:53: refused", Name: "arbiter"}), "DNS lookup of arbiter failed"},
		{&net.OpError{Op: "read", Net: "tcp", Addr: &net.TCPAddr{Port: 40000}, Err: errors.New("connection reset by peer")}, "connection reset by peer"},
	} {
		if got := stableError(c.err); got.Error() != c.want {
			t.Errorf("stableError(%v) = %q, want %q", c.err, got, c.want)
		}
	}
}

// An untrusted server and missing certificate files each produce an error that identifies the problem.
func TestClient_ReportsCertificateErrors(t *testing.T) {
	h, other := newHost(t), newHost(t)
	for name, c := range map[string]struct {
		root func(paths.Root)
		want string
	}{
		"server with another CA": {other.certify, "not signed by the CA that this node trusts"},
		"no certificate":         {func(paths.Root) {}, "setup_local_qnetd_certs"},
		"missing key": {func(root paths.Root) {
			h.certify(root)
			if err := os.Remove(root.QdeviceKey()); err != nil {
				t.Fatal(err)
			}
		}, "qdevice-net-node.key"},
	} {
		t.Run(name, func(t *testing.T) {
			root := paths.Root(t.TempDir())
			c.root(root)
			n := newNode(t, root)
			conn := n.dial(h, 1)
			n.greet(h, conn, 1)
			go func() {
				if config, err := h.store.Server(true); err == nil {
					_ = tls.Server(conn, config).Handshake()
				}
			}()
			n.Do(qdevice.Secure{Conn: 1})
			if got := n.expect("secured", 1); got.err == nil || !strings.Contains(got.err.Error(), c.want) {
				t.Errorf("TLS error = %v, want it to contain %q", got.err, c.want)
			}
		})
	}
}
