package qnetd

import (
	"crypto/tls"
	"encoding/json"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/nonce"
	"gpcs/internal/cluster/qdevice"
	client "gpcs/internal/cluster/qdevice/conn"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/wire"
)

// agent sends nonce requests as a node of a cluster.
type agent struct {
	server *testServer
	root   paths.Root
	device qdevice.Status
}

func (a *testServer) newAgent(cluster string) *agent {
	a.t.Helper()
	root := paths.Root(a.t.TempDir())
	ca, err := a.store.CA()
	a.must(err)
	bag, err := certs.NewBag(a.certificate(cluster).Certificate[0], a.key, ca)
	a.must(err)
	a.must(certs.Node(root.QdeviceStore()).Init(ca))
	a.must(certs.Node(root.QdeviceStore()).Import(bag))
	config := qdevice.Config{Cluster: cluster, TLS: wire.TLSAvailable}
	return &agent{server: a, root: root, device: qdevice.Status{Config: config, State: qdevice.Connected}}
}

func (a *testServer) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

func (g *agent) expect(r nonce.Request, outcome nonce.Outcome, stored string) nonce.Reply {
	g.server.t.Helper()
	device := g.device
	device.Address = g.server.nodes
	got := client.SendNonce(g.server.t.Context(), machine.Local, g.root, device, r)
	if got.Outcome != outcome || got.Nonce != stored {
		g.server.t.Fatalf("SendNonce(%+v) = %+v, want %s with the nonce %q", r, got, outcome, stored)
	}
	return got
}

var readNonce = nonce.Request{Op: nonce.Read, Database: "db"}

func swapNonce(from, to string) nonce.Request {
	return nonce.Request{Op: nonce.Swap, Database: "db", Old: from, New: to}
}

func TestNonce_StoredForEachCluster(t *testing.T) {
	a := newTestServer(t)
	hacl, other := a.newAgent("hacl"), a.newAgent("other")
	hacl.expect(swapNonce("", "a"), nonce.Done, "a")
	other.expect(readNonce, nonce.Done, "")
	a.stop()
	hacl.expect(swapNonce("a", "b"), nonce.Unreachable, "")
	a.start()
	hacl.expect(swapNonce("a", "b"), nonce.Done, "b")
	hacl.expect(swapNonce("a", "c"), nonce.Mismatch, "b")
	other.expect(readNonce, nonce.Done, "")

	want := "Database \"db\" of cluster \"hacl\":\n    Nonce:\t\tStored\n"
	if text, err := a.server.command("list cluster hacl"); text != want || err != nil {
		t.Errorf("list = %q, %v, want %q", text, err, want)
	}
	a.must(os.RemoveAll(a.nonces))
	a.must(os.WriteFile(a.nonces, nil, 0o600))
	hacl.expect(readNonce, nonce.CannotStore, "")
	if text, _ := a.server.command("list"); !strings.Contains(text, "not a directory. A failover would block") {
		t.Errorf("list = %q, want the reason why the nonce cannot be stored", text)
	}
}

func TestNonce_NeedsTheClustersCertificate(t *testing.T) {
	a := newTestServer(t)
	hacl := a.newAgent("hacl")
	hacl.expect(swapNonce("", "a"), nonce.Done, "a")

	renamed := a.newAgent("other")
	renamed.device.Config.Cluster = "hacl"
	renamed.expect(swapNonce("a", "b"), nonce.Unreachable, "")
	for name, cert := range map[string]tls.Certificate{"none": {}, "another CA's": newTestServer(t).certificate("hacl")} {
		c := a.openNonceConnection(cert)
		_ = json.NewEncoder(c).Encode(swapNonce("a", "b")) // the server may already have closed the connection
		if reply := new(nonce.Reply); json.NewDecoder(c).Decode(reply) == nil {
			t.Errorf("a client with the certificate %q got the reply %+v", name, reply)
		}
	}
	hacl.expect(readNonce, nonce.Done, "a")
}

func TestNonce_Unsupported(t *testing.T) {
	a := newTestServer(t)
	hacl := a.newAgent("hacl")
	for want, change := range map[string]func(*Options){
		"corosync-qnetd":      func(o *Options) { o.Nonces = "" },
		"without TLS":         func(o *Options) { o.TLS, o.Secure = wire.TLSUnsupported, nil },
		"client certificates": func(o *Options) { o.Secure.ClientAuth = tls.NoClientCert },
	} {
		a.stop()
		a.configure = change
		a.start()
		if got := hacl.expect(swapNonce("", "a"), nonce.Unsupported, ""); !strings.Contains(got.Reason, want) {
			t.Errorf("the reason is %q, want it to contain %q", got.Reason, want)
		}
	}
	a.stop()
	a.configure = nil
	a.start()
	hacl.device.Config.TLS = wire.TLSUnsupported
	hacl.expect(readNonce, nonce.Unsupported, "")
}

func TestNonce_OnlyAReadNeedsTheVoteConnection(t *testing.T) {
	hacl := newTestServer(t).newAgent("hacl")
	hacl.device.State = qdevice.ConnectFailed
	hacl.expect(readNonce, nonce.Unreachable, "")
	hacl.expect(swapNonce("", "a"), nonce.Done, "a")
}

// openNonceConnection returns a nonce connection of the cluster hacl, on which no request has been sent.
func (a *testServer) openNonceConnection(cert tls.Certificate) net.Conn {
	a.t.Helper()
	c, err := net.Dial("tcp", a.nodes)
	a.must(err)
	a.t.Cleanup(func() { _ = c.Close() })
	n := node{Conn: c}
	a.must(n.send(wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")).Add(wire.NonceConnection, nil)))
	_, err = n.readUntil(wire.PreinitReply)
	a.must(err)
	a.must(c.SetDeadline(time.Now().Add(time.Minute)))
	secured := tls.Client(c, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{cert}})
	a.must(secured.Handshake())
	return secured
}

// The network delays a swap until the other node has read the nonce.
func TestNonce_DelayedSwapNeedsALiveClient(t *testing.T) {
	a := newTestServer(t)
	hacl := a.newAgent("hacl")
	hacl.expect(swapNonce("", "a"), nonce.Done, "a")
	delayed := a.openNonceConnection(a.certificate("hacl"))
	requests, replies := json.NewEncoder(delayed), json.NewDecoder(delayed)
	hacl.expect(readNonce, nonce.Done, "a")

	var reply *nonce.Reply
	a.must(requests.Encode(swapNonce("a", "b")))
	if a.must(replies.Decode(&reply)); reply != nil {
		t.Fatalf("the delayed swap = %+v, want a request to repeat it", reply)
	}
	a.must(requests.Encode(swapNonce("a", "c")))
	if a.must(replies.Decode(&reply)); reply == nil || reply.Outcome != nonce.Done {
		t.Fatalf("the swap of a client that still waits = %+v, want Done", reply)
	}
}

// Node 1 runs release 0.5.0, and would win the tie.
func TestNonce_OlderNodeGetsNoVoteAlone(t *testing.T) {
	for _, tc := range []struct {
		name              string
		nonceOf           string // a cluster
		secondSwapsNonces bool
		winner            uint32
	}{
		{"its peer relies on the nonce", "hacl", true, 2},
		{"the cluster has no nonce", "other", true, 1},
		{"both nodes ignore the nonce", "hacl", false, 1},
	} {
		a := newTestServer(t)
		a.newAgent(tc.nonceOf).expect(swapNonce("", "a"), nonce.Done, "a")
		nodes := map[uint32]node{}
		for id, swaps := range map[uint32]bool{1: false, 2: tc.secondSwapsNonces} {
			n, err := a.connect("hacl", id, a.certificate("hacl"), func(init *wire.Message) {
				init.U32(wire.Silence, 30000).Flag(wire.SwapsNonces, swaps)
			})
			a.must(err)
			defer n.Close()
			nodes[id] = n
		}
		for id, n := range nodes {
			a.must(n.report(id))
		}
		loser := 3 - tc.winner
		if got := nodes[loser].vote(loser) + " " + nodes[tc.winner].vote(tc.winner); got != "NACK ACK" {
			t.Errorf("%s: the votes of nodes %d and %d are %s, want NACK ACK", tc.name, loser, tc.winner, got)
		}
	}
}
