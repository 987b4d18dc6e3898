package qnetd

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/base/connlimit"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/test/testutil/wait"
)

// testServer is a running qnetd server.
type testServer struct {
	t         *testing.T
	store     certs.Store
	holders   string
	nonces    string
	key       *rsa.PrivateKey
	configure func(*Options) // if set, start calls it

	disk sync.Mutex // held by a test to make the file of the vote holders hang

	server *Server
	nodes  string // address to which cluster nodes connect
	stop   func()
}

func newTestServer(t *testing.T) *testServer {
	t.Helper()
	a := &testServer{t: t, store: certs.Store(t.TempDir()), holders: filepath.Join(t.TempDir(), "holders.json")}
	a.nonces = filepath.Join(t.TempDir(), "nonces")
	if err := a.store.Ensure(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	var err error
	if a.key, err = rsa.GenerateKey(rand.Reader, 2048); err != nil {
		t.Fatal(err)
	}
	a.start()
	t.Cleanup(func() { a.stop() })
	return a
}

func (a *testServer) start() {
	a.t.Helper()
	secure, err := a.store.Server(true)
	if err != nil {
		a.t.Fatal(err)
	}
	options := Options{Log: slog.New(slog.DiscardHandler), TLS: wire.TLSAvailable, Secure: secure, Holders: a.holders,
		Nonces: a.nonces, Address: "*:5403"}
	if a.configure != nil {
		a.configure(&options)
	}
	a.server = New(options)
	a.server.writeHolders = func(name string, h holders) error {
		a.disk.Lock()
		defer a.disk.Unlock()
		return writeHolders(name, h)
	}
	nodes, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		a.t.Fatal(err)
	}
	local, err := net.Listen("unix", filepath.Join(a.t.TempDir(), "s"))
	if err != nil {
		a.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() {
		if err := a.server.Serve(ctx, nodes, local); err != nil {
			a.t.Error(err)
		}
	})
	a.nodes, a.stop = nodes.Addr().String(), func() { cancel(); work.Wait() }
}

// certificate returns a cluster certificate signed by the server's CA.
func (a *testServer) certificate(cluster string) tls.Certificate {
	a.t.Helper()
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: cluster}}, a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	der, err := a.store.Sign(request, cluster, time.Now())
	if err != nil {
		a.t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: a.key}
}

// node is the client connection of a node in a two-node cluster.
type node struct {
	net.Conn
	id uint32
}

func (n node) send(m *wire.Message) error {
	_, err := n.Write(m.Bytes())
	return err
}

// readUntil reads messages until one of type t arrives. It replies to each VoteInfo.
func (n node) readUntil(t wire.Type) (*wire.Message, error) {
	for {
		if err := n.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
			return nil, err
		}
		m, err := wire.Read(n)
		if err != nil {
			return nil, err
		}
		if m.Type == wire.VoteInfo {
			if err := n.send(wire.New(wire.VoteInfoReply, uint32(m.Number(wire.Seq)))); err != nil {
				return nil, err
			}
		}
		if m.Type == t {
			return m, nil
		}
		if m.Type == wire.ServerError {
			return nil, wire.Code(m.Number(wire.ErrorCode))
		}
	}
}

// connect connects a node over TLS and completes the handshake.
func (a *testServer) connect(cluster string, id uint32, cert tls.Certificate, extend ...func(init *wire.Message)) (node, error) {
	c, err := net.Dial("tcp", a.nodes)
	if err != nil {
		return node{}, err
	}
	n := node{c, id}
	if err := n.send(wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte(cluster))); err != nil {
		return n, err
	}
	if _, err := n.readUntil(wire.PreinitReply); err != nil {
		return n, err
	}
	if err := n.send(wire.New(wire.StartTLS, 2)); err != nil {
		return n, err
	}
	n.Conn = tls.Client(c, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{cert}})
	init := wire.New(wire.Init, 3).U32(wire.NodeID, id).U16(wire.AlgorithmUsed, uint16(wire.FFSplit)).U32(wire.Heartbeat, 8000).
		TieBreaker(wire.TieBreaker{Mode: wire.Lowest}).Ring(wire.Ring{Node: id})
	for _, add := range extend {
		add(init)
	}
	if err := n.send(init); err != nil {
		return n, err
	}
	m, err := n.readUntil(wire.InitReply)
	if err == nil && m.Number(wire.ErrorCode) != 0 {
		err = wire.Code(m.Number(wire.ErrorCode))
	}
	return n, err
}

// report sends the configured nodes and the given membership.
func (n node) report(members ...uint32) error {
	config := wire.New(wire.NodeList, 4).U8(wire.ListTypeKey, uint8(wire.InitialConfig)).Nodes(wire.Node{ID: 1}, wire.Node{ID: 2})
	list := wire.New(wire.NodeList, 5).U8(wire.ListTypeKey, uint8(wire.Membership)).Ring(wire.Ring{Node: members[0], Seq: 7})
	for _, id := range members {
		list.Nodes(wire.Node{ID: id})
	}
	return errors.Join(n.send(config), n.send(list))
}

// vote waits for the server's vote for the ring of the given leader.
func (n node) vote(leader uint32) string {
	for {
		m, err := n.readUntil(wire.VoteInfo)
		if err != nil {
			return err.Error()
		}
		if ring, _ := m.GetRing(); ring.Node == leader {
			return wire.Vote(m.Number(wire.VoteKey)).String()
		}
	}
}

func TestServer_VotesOverTLS(t *testing.T) {
	a := newTestServer(t)
	cert := a.certificate("hacl")
	var nodes []node
	for id := range uint32(2) {
		n, err := a.connect("hacl", id+1, cert)
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		nodes = append(nodes, n)
		if err := n.report(1, 2); err != nil {
			t.Fatal(err)
		}
	}
	if got := nodes[0].vote(1) + nodes[1].vote(1); got != "ACKACK" {
		t.Errorf("votes of the full cluster = %s, want ACKACK", got)
	}
	text, err := a.server.command(`list verbose cluster "hacl" `)
	for _, want := range []string{"Cluster \"hacl\":\n    Algorithm:\t\tFifty-Fifty split\n    Tie-breaker:\tNode " +
		"with lowest node ID\n    Node ID 1:\n        Client address:\t\t127.0.0.1:",
		"\n        HB interval:\t\t8000ms\n        Configured node list:\t1, 2\n        Ring ID:\t\t1.7\n        Membership node list:\t1, 2\n" +
			"        Heuristics:\t\tUndefined (membership: Undefined, regular: Undefined)\n        TLS active:\t\tYes (client certificate verified)\n" +
			"        Vote:\t\t\tACK (ACK)\n    Node ID 2:\n"} {
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("%v: list lacks %q:\n%s", err, want, text)
		}
	}
	if text, err := a.server.command("status \n"); err != nil || text != "QNetd address:\t\t\t*:5403\nTLS:\t\t\t\tSupported (client certificate required)\n"+
		"Connected clients:\t\t2\nConnected clusters:\t\t1\n" {
		t.Errorf("unexpected status: error %v, output %q", err, text)
	}
	// Node 1 dies. Then the server restarts, and must remember that node 2 held the vote.
	if err := nodes[0].Close(); err != nil {
		t.Fatal(err)
	}
	if err := nodes[1].report(2); err != nil {
		t.Fatal(err)
	}
	if got := nodes[1].vote(2); got != "ACK" {
		t.Errorf("vote of the surviving node = %s, want ACK", got)
	}
	a.stop()
	if _, err := nodes[1].readUntil(wire.VoteInfo); err == nil {
		t.Error("the connection stayed open after the server stopped")
	}
	a.start()
	n, err := a.connect("hacl", 2, cert)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	if err := n.report(2); err != nil {
		t.Fatal(err)
	}
	if got := n.vote(2); got != "ACK" {
		t.Errorf("vote after the server restarted = %s, want ACK", got)
	}
}

// A node that has announced a silence timeout keeps the vote until that timeout expires, regardless of how its
// connection ends.
func TestServer_WaitsForSilenceTimeout(t *testing.T) {
	a := newTestServer(t)
	cert := a.certificate("hacl")
	var nodes []node
	for id := range uint32(2) {
		n, err := a.connect("hacl", id+1, cert)
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		nodes = append(nodes, n)
	}
	if err := nodes[0].send(wire.New(wire.SetOption, 4).U32(wire.Silence, 500)); err != nil {
		t.Fatal(err)
	}
	if m, err := nodes[0].readUntil(wire.SetOptionReply); err != nil || m.Number(wire.Silence) != 500 {
		t.Fatalf("SetOptionReply = %v, %v, want a silence of 500 ms", m, err)
	}
	for _, n := range nodes {
		if err := n.report(1, 2); err != nil {
			t.Fatal(err)
		}
	}
	if got := nodes[0].vote(1) + nodes[1].vote(1); got != "ACKACK" {
		t.Errorf("votes of the full cluster = %s, want ACKACK", got)
	}
	lastSent := time.Now()
	if err := errors.Join(nodes[0].send(wire.New(wire.EchoRequest, 9)), nodes[0].Close(), nodes[1].report(2)); err != nil {
		t.Fatal(err)
	}
	if got := nodes[1].vote(2); got != "ACK" || time.Since(lastSent) < 500*time.Millisecond {
		t.Errorf("vote = %s after %v, want ACK after at least 500 ms", got, time.Since(lastSent))
	}
}

func TestServer_RejectsInvalidClients(t *testing.T) {
	a, other := newTestServer(t), newTestServer(t)
	for name, cert := range map[string]tls.Certificate{"another cluster's": a.certificate("other"), "another server's": other.certificate("hacl"), "none": {}} {
		if n, err := a.connect("hacl", 1, cert); err == nil {
			t.Errorf("client was accepted with certificate: %s", name)
		} else if n.Conn != nil {
			_ = n.Close()
		}
	}
	for _, text := range []string{"GET / HTTP/1.1\r\n\r\n", "\x00\x00\x00\x00\x00\x03\x00\x00\x00", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"} {
		c, err := net.Dial("tcp", a.nodes)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(c, text); err != nil {
			t.Fatal(err)
		}
		if m, err := (node{Conn: c}).readUntil(wire.InitReply); !errors.As(err, new(wire.Code)) {
			t.Errorf("response to %q = %v, %v, want a protocol error", text, m, err)
		}
		_ = c.Close()
	}
	if clients, clusters := a.server.core.Count(); clients+clusters != 0 {
		t.Errorf("server has %d clients in %d clusters, want none", clients, clusters)
	}
}

// The server handles 200 two-node clusters while stalled connections exhaust the unauthenticated quota.
func TestServer_ManyClustersAndStalledConnections(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a few seconds")
	}
	a := newTestServer(t)
	const clusters = 200
	var nodes []node
	defer func() {
		for _, n := range nodes {
			_ = n.Close()
		}
	}()
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for i := range clusters {
		name := fmt.Sprintf("cluster%d", i)
		cert := a.certificate(name)
		for id := range uint32(2) {
			n, err := a.connect(name, id+1, cert)
			if err != nil {
				t.Fatal(err)
			}
			nodes = append(nodes, n)
			if err := n.report(1, 2); err != nil {
				t.Fatal(err)
			}
		}
	}
	var idle []net.Conn
	for range 2 * connlimit.QuorumDevice.Unauthenticated.PerSource {
		c, err := net.Dial("tcp", a.nodes)
		if err != nil {
			t.Fatal(err)
		}
		idle = append(idle, c)
		_, _ = io.WriteString(c, "\x00\x0a\x00\x00\x7f\x00") // announces 32 KiB, sends nothing; may be refused
	}
	for _, n := range nodes {
		if got := n.vote(1); got != "ACK" {
			t.Fatalf("vote of node %d = %s, want ACK", n.id, got)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	count := 0
	wait.NoError(t, func() error {
		a.server.mu.Lock()
		count = len(a.server.conns)
		a.server.mu.Unlock()
		if count == 0 || count > len(nodes)+connlimit.QuorumDevice.Unauthenticated.PerSource {
			return fmt.Errorf("%d connections are open", count)
		}
		return nil
	})
	used := int64(after.HeapAlloc+after.StackInuse) - int64(before.HeapAlloc+before.StackInuse)
	t.Logf("%d clusters, %d connections, both ends in this process: %d KiB", clusters, count, used>>10)
	if used > 100<<20 {
		t.Errorf("connections use %d MiB, want at most 100 MiB", used>>20)
	}
	for _, c := range idle {
		_ = c.Close()
	}
}
