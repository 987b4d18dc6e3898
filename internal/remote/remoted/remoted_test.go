package remoted

import (
	"context"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/runner"
	"gpcs/internal/remote/wire"
)

// fakeRunner simulates the agent of a single resource.
type fakeRunner struct {
	mu   sync.Mutex
	up   bool
	runs int
}

func (p *fakeRunner) Run(_ context.Context, r runner.Request) ophistory.Outcome {
	time.Sleep(10 * time.Millisecond)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs++
	switch r.Action {
	case ophistory.Start, ophistory.Stop:
		p.up = r.Action == ophistory.Start
	case ophistory.Monitor:
		if !p.up {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
	}
	return ophistory.Outcome{}
}

func (p *fakeRunner) Withdraw() ([]string, error) { return nil, nil }
func (p *fakeRunner) Epoch() int64                { return 0 }

func (p *fakeRunner) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.runs
}

// pipeListener is a net.Listener for in-memory connections.
type pipeListener struct {
	conns  chan net.Conn
	once   sync.Once
	closed chan struct{}
}

func (d *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-d.conns:
		return c, nil
	case <-d.closed:
		return nil, net.ErrClosed
	}
}

func (d *pipeListener) Close() error   { d.once.Do(func() { close(d.closed) }); return nil }
func (d *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// fixture is a Host with simulated agents.
type fixture struct {
	t        *testing.T
	host     *Host
	agents   fakeRunner
	listener pipeListener
	leave    context.CancelFunc
	ended    chan struct{}
}

// withHost runs test against a new Host, on a virtual clock.
func withHost(t *testing.T, test func(*fixture)) {
	t.Helper()
	withSelfFence(t, nil, test)
}

func withSelfFence(t *testing.T, selfFence SelfFence, test func(*fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &fixture{t: t, listener: pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}, ended: make(chan struct{})}
		h := New(Options{Log: slog.New(slog.DiscardHandler), Runner: &b.agents, StartState: "standby", SelfFence: selfFence,
			Secure: func(c net.Conn) (net.Conn, error) { return c, nil }})
		b.host = h
		ctx, leave := context.WithCancel(t.Context())
		b.leave = leave
		go func() {
			defer close(b.ended)
			if err := h.Run(ctx, &b.listener); err != nil {
				t.Error(err)
			}
		}()
		test(b)
		leave()
		<-b.ended
	})
}

// node is a simulated cluster node that is connected to the host.
type node struct {
	t        *testing.T
	conn     net.Conn
	incoming chan *cib.Element
	count    int
}

// connect connects a cluster node.
func (b *fixture) connect() *node {
	here, there := net.Pipe()
	b.listener.conns <- there
	n := &node{t: b.t, conn: here, incoming: make(chan *cib.Element, 100)}
	go func() {
		defer close(n.incoming)
		for {
			m, err := wire.Read(here)
			if err != nil {
				return
			}
			n.incoming <- m
		}
	}()
	if r := n.request(wire.Register, "", nil, wire.Version, "1.1", "lrmd_is_ipc_provider", "true"); wire.Attr(r, "node_start_state") != "standby" {
		b.t.Errorf("registration reply = %s, want node_start_state standby", cib.Line(r))
	}
	return n
}

// next waits for the next message and returns a summary of it.
func (n *node) next() string {
	n.t.Helper()
	select {
	case m, ok := <-n.incoming:
		if !ok {
			return "hung up"
		}
		return summarize(m)
	case <-time.After(time.Hour): // simulated time, which a recurring operation would advance forever
		return "no message"
	}
}

func summarize(m *cib.Element) string {
	if m.Tag == wire.Proxy {
		return wire.Attr(m, wire.ProxyOp)
	}
	parts := []string{strings.TrimPrefix(wire.Attr(m, wire.Op), "lrmd_rsc_"), wire.Attr(m, wire.ResourceID)}
	if wire.Attr(m, wire.Op) == wire.Exec && wire.Attr(m, wire.Kind) == "notify" {
		parts = append(parts, wire.Attr(m, wire.Action), wire.Attr(m, wire.Interval), "rc="+wire.Attr(m, "lrmd_exec_rc"),
			"status="+wire.Attr(m, "lrmd_exec_op_status"))
	}
	return strings.TrimSpace(strings.Join(parts, " "))
}

// send sends a request about a resource.
func (n *node) send(op, rsc string, data []string, attrs ...string) {
	n.t.Helper()
	n.count++
	m := cib.NewElement("lrmd_command", append([]string{wire.Op, op, wire.Number, strconv.Itoa(n.count), wire.Kind, "request"}, attrs...)...)
	if rsc != "" || data != nil {
		m.AddChild(cib.NewElement("lrmd_calldata"))
		m.ChildElements()[0].AddChild(cib.NewElement("lrmd_rsc", append([]string{wire.ResourceID, rsc}, data...)...))
	}
	if err := wire.Write(n.conn, uint64(n.count), m); err != nil {
		n.t.Error(err)
	}
}

// request sends a request and returns its reply, which must be the next message.
func (n *node) request(op, rsc string, data []string, attrs ...string) *cib.Element {
	n.t.Helper()
	n.send(op, rsc, data, attrs...)
	m := <-n.incoming
	if wire.Attr(m, wire.Kind) != "reply" || wire.Attr(m, wire.Number) != strconv.Itoa(n.count) {
		n.t.Errorf("message after %s %s = %s, want its reply", op, rsc, cib.Line(m))
	}
	return m
}

func (n *node) rc(want int, op, rsc string, data ...string) {
	n.t.Helper()
	if got := wire.Int(n.request(op, rsc, data), wire.RC); int(got) != want {
		n.t.Errorf("%s %s: rc = %d, want %d", op, rsc, got, want)
	}
}

func (n *node) expect(want string) {
	n.t.Helper()
	if got := n.next(); got != want {
		n.t.Errorf("received %q, want %q", got, want)
	}
}

var dummy = []string{wire.Class, "ocf", wire.Provider, "pacemaker", wire.Type, "Dummy"}

// start registers and starts a resource, and monitors it every 10 s.
func (n *node) start(rsc string) {
	n.t.Helper()
	n.request(wire.AddResource, rsc, dummy, wire.CallOpt, "3")
	n.expect("register " + rsc)
	n.rc(1, wire.Exec, rsc, wire.Action, "start")
	n.expect("exec " + rsc + " start 0 rc=0 status=0")
	n.monitor(rsc, wire.ChangesOnly)
	n.expect("exec " + rsc + " monitor 10000 rc=0 status=0")
}

// monitor requests a monitor every 10 s, with the given CallOpt bits.
func (n *node) monitor(rsc string, options int) {
	n.t.Helper()
	n.request(wire.Exec, rsc, []string{wire.Action, "monitor", wire.Interval, "10000"}, wire.CallOpt, strconv.Itoa(options))
}

func TestHost_SendsEveryResultToRequesterOnly(t *testing.T) {
	withHost(t, func(b *fixture) {
		other, requester := b.connect(), b.connect()
		other.expect("new_client")
		requester.request(wire.AddResource, "a", dummy)
		requester.expect("register a")
		other.expect("register a")
		requester.monitor("a", wire.RequesterOnly)
		for range 3 {
			requester.expect("exec a monitor 10000 rc=7 status=0")
		}
		_ = requester.conn.Close()
		time.Sleep(time.Minute)
		other.rc(0, wire.Info, "a") // fails if a result arrives first
		_ = other.conn.Close()
	})
}

func TestHost_ResourceLifecycle(t *testing.T) {
	withHost(t, func(b *fixture) {
		n := b.connect()
		n.rc(wire.NoResource, wire.Info, "a")
		n.rc(wire.NoResource, wire.Exec, "a", wire.Action, "start")
		n.start("a")
		if r := n.request(wire.Info, "a", nil); wire.Attr(r, wire.Class) != "ocf" || wire.Attr(r, wire.Type) != "Dummy" {
			t.Errorf("info reply = %s, want an ocf Dummy", cib.Line(r))
		}
		r := n.request(wire.GetRecurring, "a", nil)
		if op := r.FindElement("lrmd_rsc/lrmd_rsc_op"); wire.Int(op, wire.Interval) != 10000 {
			t.Errorf("recurring operations = %s, want a 10 s monitor", cib.Line(r))
		}
		time.Sleep(time.Minute)
		b.agents.mu.Lock()
		b.agents.up = false
		b.agents.mu.Unlock()
		n.expect("exec a monitor 10000 rc=7 status=0") // unchanged results were not sent
		n.send(wire.Cancel, "a", []string{wire.Action, "monitor", wire.Interval, "10000"})
		n.expect("exec a monitor 10000 rc=7 status=1")
		n.expect("cancel")
		n.rc(wire.Unsupported, wire.Cancel, "a", wire.Action, "monitor", wire.Interval, "10000")
		n.rc(3, wire.Exec, "a", wire.Action, "stop")
		n.rc(wire.Busy, wire.DropResource, "a")
		n.expect("unregister a")
		n.expect("exec a stop 0 rc=0 status=0")
		n.rc(0, wire.DropResource, "a")
		n.expect("unregister a")
		_ = n.conn.Close()
	})
}

func TestHost_StopCancelsMonitorsFirst(t *testing.T) {
	withHost(t, func(b *fixture) {
		n := b.connect()
		n.start("a")
		n.send(wire.Exec, "a", []string{wire.Action, "stop"})
		n.expect("exec a monitor 10000 rc=0 status=1")
		n.expect("exec")
		n.expect("exec a stop 0 rc=0 status=0")
		_ = n.conn.Close()
	})
}

func TestHost_NotifiesAllClients(t *testing.T) {
	withHost(t, func(b *fixture) {
		first := b.connect()
		second := b.connect()
		first.expect("new_client")
		first.rc(0, wire.Poke, "")
		first.expect("poke")
		second.expect("poke")
		_, _ = first.conn.Close(), second.conn.Close()
	})
}

// A cluster node sends an operation during a network outage and then dies. By the time the operation arrives, another
// node has connected.
func TestHost_RejectsOperationsFromSupersededConnection(t *testing.T) {
	withHost(t, func(b *fixture) {
		old := b.connect()
		old.start("a")
		present := b.connect()
		old.expect("new_client")
		old.rc(wire.Unsupported, wire.Exec, "a", wire.Action, "start")
		present.rc(3, wire.Exec, "a", wire.Action, "monitor") // operations from the newest connection are accepted
		_, _ = old.conn.Close(), present.conn.Close()
	})
}

// Resources keep running without the cluster. Their monitors end only when the last connection closes.
func TestHost_ResourcesOutliveConnection(t *testing.T) {
	withHost(t, func(b *fixture) {
		first := b.connect()
		first.start("a")
		second := b.connect()
		_ = first.conn.Close()
		before := b.agents.count()
		time.Sleep(time.Minute)
		if after := b.agents.count(); after < before+5 {
			t.Errorf("agent runs went from %d to %d in a minute, want at least 5 more", before, after)
		}
		_ = second.conn.Close()
		synctest.Wait()
		before = b.agents.count()
		time.Sleep(time.Minute)
		if after := b.agents.count(); after != before || !b.agents.up {
			t.Errorf("without a cluster: %d more runs, running = %v, want 0 and true", after-before, b.agents.up)
		}
		third := b.connect()
		third.rc(0, wire.Info, "a")
		_ = third.conn.Close()
	})
}

func TestReadAlert(t *testing.T) {
	e, err := cib.ParseElement([]byte(`<lrmd_alert lrmd_alert_id="mail" lrmd_alert_path="/usr/bin/mail" ` +
		`lrmd_timeout="1500"><attributes CRM_alert_node="n1" CRM_alert_rc="0"/></lrmd_alert>`))
	if err != nil {
		t.Fatal(err)
	}
	target, env := readAlert(e)
	if target.Alert != "mail" || target.Path != "/usr/bin/mail" || target.Timeout != 1500*time.Millisecond ||
		strings.Join(env, " ") != "CRM_alert_node=n1 CRM_alert_rc=0" {
		t.Errorf("readAlert() = %+v, %q, want the values of the request", target, env)
	}
}

func TestHost_RejectsInvalidRequests(t *testing.T) {
	withHost(t, func(b *fixture) {
		n := b.connect()
		n.rc(wire.Unsupported, "make_coffee", "")
		n.rc(wire.OtherProtocol, wire.Register, "")
		n.rc(wire.Incomplete, wire.AddResource, "a")
		n.expect("register a")
		n.rc(wire.Incomplete, wire.Exec, "a")
		n.send(wire.Check, "", nil)
		n.rc(0, wire.GetRecurring, "")
		_ = n.conn.Close()
	})
}

// forward sends a proxy message to the daemon itself.
func (n *node) forward(op string) {
	n.t.Helper()
	m := cib.NewElement(wire.Proxy, wire.Op, wire.Forward, wire.Number, "99", wire.ProxyOp, op, wire.ProxySession, "0")
	if err := wire.Write(n.conn, 99, m); err != nil {
		n.t.Error(err)
	}
}

func TestHost_ShutdownWaitsForCluster(t *testing.T) {
	withHost(t, func(b *fixture) {
		n := b.connect()
		n.start("a")
		b.leave()
		n.expect(wire.ShutdownReq)
		n.forward(wire.ShutdownAck)
		n.expect(wire.Forward)
		time.Sleep(time.Hour) // after the acknowledgement, there is no timeout
		n.send(wire.Exec, "a", []string{wire.Action, "stop"})
		n.expect("exec a monitor 10000 rc=0 status=1")
		n.expect("exec")
		n.expect("exec a stop 0 rc=0 status=0")
		select {
		case <-b.ended:
			t.Error("Run returned before the cluster disconnected")
		default:
		}
		_ = n.conn.Close()
		<-b.ended
	})
}

func TestHost_ShutdownWithoutAcknowledgement(t *testing.T) {
	for answer, want := range map[string]time.Duration{wire.ShutdownNack: 0, "": shutdownAckTimeout} {
		withHost(t, func(b *fixture) {
			n := b.connect()
			n.start("a")
			start := time.Now()
			b.leave()
			n.expect(wire.ShutdownReq)
			if answer != "" {
				n.forward(answer)
			}
			<-b.ended
			if took := time.Since(start); took != want || !b.agents.up {
				t.Errorf("reply %q: Run returned after %s with running = %v, want %s and true", answer, took, b.agents.up, want)
			}
			for m := range n.incoming { // until the host disconnects
				if got := summarize(m); got != wire.Forward {
					t.Errorf("reply %q: unexpected message %s", answer, got)
				}
			}
		})
	}
}
