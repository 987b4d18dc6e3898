package router

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/runner"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/remoted"
	"gpcs/internal/remote/wire"
)

// fixture is a Router whose callbacks write to channels.
type fixture struct {
	t *testing.T
	*Router
	port    int // port of the remote daemon on this host
	results chan ophistory.Result
	broken  chan string
	proxied chan *cib.Element
}

func newFixture(t *testing.T, key string) *fixture {
	b := &fixture{t: t, results: make(chan ophistory.Result, 10000), broken: make(chan string, 1000), proxied: make(chan *cib.Element, 1000)}
	b.Router = New(Options{
		Secure:  func(c net.Conn) (net.Conn, error) { return psktls.Client(c, []byte(key)) },
		Results: func(r ophistory.Result) { b.results <- r },
		Broken:  func(rsc string) { b.broken <- rsc },
		Proxied: func(_ string, m *cib.Element) { b.proxied <- m },
	})
	ctx, end := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = b.Run(ctx) })
	t.Cleanup(func() { end(); running.Wait() })
	return b
}

var limit = 20 * time.Second

// manage runs an action of the connection to r1 and returns a summary of the outcome.
func (b *fixture) manage(action string) string { return b.act("r1", "127.0.0.1", action) }

// act runs an action of the connection to the given remote node and address, and summarizes the outcome.
func (b *fixture) act(node, address, action string) string {
	out := b.Manage(b.t.Context(), runner.Request{Rsc: graph.Resource{ID: node, Class: "ocf", Provider: "pacemaker", Type: "remote"},
		Action: action, Timeout: limit,
		Attrs: []value.Attr{{Name: "server", Value: address}, {Name: "port", Value: strconv.Itoa(b.port)}}})
	return strings.TrimSpace(fmt.Sprintf("%d %s %v %s", out.RC, out.Status, out.ConnectionChange, out.Reason))
}

func (b *fixture) expect(want, action string) {
	b.t.Helper()
	if got := b.manage(action); got != want {
		b.t.Errorf("%s: %q, want %q", action, got, want)
	}
}

// do runs an operation of a Dummy resource on the remote node.
func (b *fixture) do(operation string, intervalMS int64) {
	b.Do(ophistory.Op{Node: "r1", Rsc: graph.Resource{ID: "app", Class: "ocf", Provider: "pacemaker", Type: "Dummy"}, Operation: operation, IntervalMS: intervalMS,
		TimeoutMS: 20000, TransitionKey: fmt.Sprintf("%d:2:0:10c2fb5e-8b3b-4fcd-9a5c-0e5a4b5b7d3d", len(operation))})
}

func (b *fixture) result(want string) {
	b.t.Helper()
	r := next(b.t, b.results)
	if got := fmt.Sprintf("%s %s %d %d %s", r.Op.Rsc.ID, r.Op.Operation, r.Op.IntervalMS, r.RC, r.Status); got != want {
		b.t.Errorf("result %q, want %q: %+v", got, want, r)
	}
}

// next waits for the next value from one of the router's callbacks.
func next[T any](t *testing.T, ch <-chan T) (what T) {
	t.Helper()
	select {
	case what = <-ch:
	case <-time.After(limit):
		t.Fatalf("timed out waiting for a %T", what)
	}
	return what
}

// fakeRunner simulates resource agents.
type fakeRunner struct {
	mu sync.Mutex
	up map[string]bool
}

func (p *fakeRunner) Run(_ context.Context, r runner.Request) ophistory.Outcome {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch r.Action {
	case ophistory.Start, ophistory.Stop:
		p.up[r.Rsc.ID] = r.Action == ophistory.Start
	case ophistory.Monitor:
		if !p.up[r.Rsc.ID] {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
	}
	return ophistory.Outcome{}
}

func (p *fakeRunner) Withdraw() ([]string, error) { return nil, nil }
func (p *fakeRunner) Epoch() int64                { return 0 }

// serve runs the gpcs remote daemon on a local port until end is called.
func (b *fixture) serve(key string) (end func()) {
	b.t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(b.port)))
	if err != nil {
		b.t.Fatal(err)
	}
	b.port = l.Addr().(*net.TCPAddr).Port
	return b.run(key, l)
}

func (b *fixture) run(key string, l net.Listener) (end func()) {
	b.t.Helper()
	file := filepath.Join(b.t.TempDir(), "authkey")
	if err := os.WriteFile(file, []byte(key), 0o600); err != nil {
		b.t.Fatal(err)
	}
	host := remoted.New(remoted.Options{Log: slog.New(slog.DiscardHandler), Runner: &fakeRunner{up: map[string]bool{}}, Secure: psktls.ByKey(file).Server})
	ctx, leave := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = host.Run(ctx, l) })
	end = sync.OnceFunc(func() { leave(); running.Wait() })
	b.t.Cleanup(end)
	return end
}

func TestRouter_ResourceLifecycle(t *testing.T) {
	b := newFixture(t, "k")
	b.serve("k")
	b.expect("7 complete 0", ophistory.Monitor)
	b.expect("0 complete 1", ophistory.Start)
	b.expect("0 complete 0", ophistory.Monitor)
	b.do(ophistory.Monitor, 0)
	b.result("app monitor 0 7 complete")
	b.do(ophistory.Start, 0)
	b.result("app start 0 0 complete")
	b.do(ophistory.Monitor, 10000)
	b.result("app monitor 10000 0 complete")
	b.Cancel("r1", "app", ophistory.Monitor, 10000)
	b.do(ophistory.Stop, 0)
	b.result("app stop 0 0 complete")
	b.do(ophistory.Delete, 0)
	b.result("app delete 0 0 complete")
	b.expect("0 complete 3", ophistory.Stop)
	b.expect("7 complete 0", ophistory.Monitor)
	b.do(ophistory.Monitor, 0)
	b.result("app monitor 0 1 Internal communication failure")
}

func TestRouter_WrongOrMissingKey(t *testing.T) {
	b := newFixture(t, "k")
	b.serve("k\n")
	start := time.Now()
	b.expect("2 Error 0 no connection to 127.0.0.1 port "+strconv.Itoa(b.port)+
		": the remote node rejected the key; install the same /etc/pacemaker/authkey on both nodes", ophistory.Start)
	b.opts.Secure = psktls.ByKey(filepath.Join(t.TempDir(), "authkey")).Client
	if got := b.manage(ophistory.Start); !strings.HasPrefix(got, "2 Error") || !strings.Contains(got, "copy /etc/pacemaker/authkey from another node") {
		t.Errorf("start without a key = %s, want an error with advice to copy the key", got)
	}
	if took := time.Since(start); took > limit/2 {
		t.Errorf("the starts took %s, want them to fail without retries", took)
	}
}

// When the remote host shuts down, its daemon exits once the cluster has disconnected.
func TestRouter_RemoteShutdown(t *testing.T) {
	b := newFixture(t, "k")
	end := b.serve("k")
	b.expect("0 complete 1", ophistory.Start)
	ended := make(chan struct{})
	go func() { end(); close(ended) }()
	if m := next(t, b.proxied); wire.Attr(m, wire.ProxyOp) != wire.ShutdownReq {
		t.Errorf("proxied message = %s, want a shutdown request", cib.Line(m))
	}
	b.Answer("r1", cib.NewElement(wire.Proxy, "x", strings.Repeat("x", wire.MaxMessage))) // too large, so it is dropped
	b.Answer("r1", cib.NewElement(wire.Proxy, wire.ProxyOp, wire.ShutdownAck, wire.ProxySession, "0"))
	b.do(ophistory.Stop, 0)
	b.result("app stop 0 0 complete")
	b.expect("0 complete 3", ophistory.Stop)
	next(t, ended)
	b.expect("7 complete 0", ophistory.Monitor)
}
