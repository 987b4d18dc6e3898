package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/history/store"
	"gpcs/test/testutil/filetest"
)

// fakeCluster is a Cluster that records the requests it receives.
type fakeCluster struct {
	mu       sync.Mutex
	state    api.State
	doc      *cib.Document
	commands []string
	refused  []string
	requests []txn.Request
	err      error
	history  *store.Writer
}

func (f *fakeCluster) Document(context.Context, bool) (*cib.Document, error) { return f.doc, f.err }

func (f *fakeCluster) Submit(_ context.Context, r txn.Request) (cib.Version, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requests = append(f.requests, r)
	return cib.Version{Epoch: 7}, f.err
}

func (f *fakeCluster) State() api.State {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state
}

// update calls fn with the lock held, so that a test can modify the cluster while the server is running.
func (f *fakeCluster) update(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fn()
}

func (f *fakeCluster) Do(_ context.Context, c api.ClusterCommand) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.commands = append(f.commands, strings.TrimSuffix(c.Do+" "+c.Component, " "))
	return f.err
}

func (f *fakeCluster) Refresh(context.Context, api.RefreshRequest) error { return f.err }

func (f *fakeCluster) Refused(user, source string, times int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refused = append(f.refused, fmt.Sprintf("%s from %s, %d", user, source, times))
}

func (*fakeCluster) Fence(context.Context, api.FenceRequest) error { return nil }

func (f *fakeCluster) Idle(ctx context.Context) error {
	if f.err == nil {
		return nil
	}
	<-ctx.Done()
	return ctx.Err()
}

func (f *fakeCluster) Follow(since string) (*store.Reader, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.history == nil {
		return nil, &api.Error{Code: api.CodeNotRunning, Message: "cluster services are not running"}
	}
	return f.history.Follow(since)
}

// node is a running server with its own root directory.
type node struct {
	t         *testing.T
	root      paths.Root
	cluster   *fakeCluster
	url       string
	unix      string
	token     string
	log       *logBuffer
	program   *fakeProgram
	remote    *fakeRemoteNode
	transport *http.Transport // set by reuseConnections
}

// fakeProgram records each invocation of gpcs and returns a preset result.
type fakeProgram struct {
	mu     sync.Mutex
	runs   []Invocation
	output Output
	result command.Result // the response of a worker
	err    error
	hold   chan struct{} // if set, each run blocks until hold is closed or the run is canceled
}

func (f *fakeProgram) run(ctx context.Context, i Invocation) (Output, error) {
	f.mu.Lock()
	f.runs = append(f.runs, i)
	output, err, hold := f.output, f.err, f.hold
	if slices.Equal(i.Args, []string{command.WorkerFlag}) {
		result := f.result
		result.Plan = cmp.Or(result.Plan, &api.Plan{})
		data, _ := json.Marshal(result)
		output = Output{Stdout: string(data)}
	}
	f.mu.Unlock()
	if hold != nil {
		select {
		case <-hold:
		case <-ctx.Done():
			return Output{}, ctx.Err()
		}
	}
	return output, err
}

func (f *fakeProgram) last() Invocation {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.runs) == 0 {
		return Invocation{}
	}
	return f.runs[len(f.runs)-1]
}

type logBuffer struct {
	mu sync.Mutex
	b  strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// shadow is /etc/shadow for the tests. The password of both users is "Secret.123".
const shadow = "hacluster:$2b$04$abcdefghijklmnopqrstuugwE7.NekbUcus59gKRGpyrQTuc0QTZS:20000::::::\n" +
	"amy:$2b$04$abcdefghijklmnopqrstuugwE7.NekbUcus59gKRGpyrQTuc0QTZS:20000::::::\n"

func write(t *testing.T, name, content string) {
	t.Helper()
	filetest.Write(t, name, content, 0o600)
}

var certificate = sync.OnceValues(func() (tls.Certificate, error) {
	cert, key, err := auth.NewCertificate("node1", time.Now())
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
})

func start(t *testing.T, streams func(net.Conn), more ...func(*Options)) *node {
	t.Helper()
	n := &node{t: t, root: paths.Root(t.TempDir()), log: &logBuffer{}, program: &fakeProgram{}, remote: &fakeRemoteNode{},
		cluster: &fakeCluster{doc: cib.New("pacemaker-3.9", "3.19.0"), state: api.State{Node: "node1", NodeID: 1}}}
	write(t, n.root.Join("/etc/passwd"), "hacluster:x:189:189::/:/bin/false\namy:x:1001:1001::/:/bin/sh\n")
	write(t, n.root.Join("/etc/group"), "haclient:x:189:amy\n")
	write(t, n.root.Join("/etc/shadow"), shadow)
	pair, err := certificate()
	if err != nil {
		t.Fatal(err)
	}
	passwords, err := auth.NewPasswords(n.root, time.Now, func(context.Context, time.Duration) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	options := Options{Root: n.root, Cluster: n.cluster, Passwords: passwords, Certificate: pair, Streams: streams, Program: n.program.run, RemoteNode: n.remote,
		Log: slog.New(slog.NewTextHandler(n.log, &slog.HandlerOptions{Level: slog.LevelDebug})), Now: time.Now}
	for _, set := range more {
		set(&options)
	}
	s := New(options)
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n.unix = filepath.Join(t.TempDir(), "s")
	local, err := ListenLocal(machine.Local, n.unix)
	if err != nil {
		t.Fatal(err)
	}
	n.url = "https://" + tcp.Addr().String()
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, tcp, local) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
	return n
}

func (n *node) request(method, path string, form url.Values, token string) (int, string) {
	n.t.Helper()
	var body io.Reader
	if form != nil {
		body = strings.NewReader(form.Encode())
	}
	return n.raw(method, path, body, "application/x-www-form-urlencoded", token)
}

func (n *node) raw(method, path string, body io.Reader, kind, token string) (int, string) {
	n.t.Helper()
	r, err := http.NewRequest(method, n.url+path, body)
	if err != nil {
		n.t.Fatal(err)
	}
	r.Header.Set("Content-Type", kind)
	if token != "" {
		r.AddCookie(&http.Cookie{Name: "token", Value: token})
	}
	transport := n.transport
	if transport == nil {
		transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true, DialContext: dialIgnoringResets}
	}
	return roundTrip(n.t, transport, r)
}

// resetIgnoringConn discards the rest of a request if the server has closed the connection. The server responds to an
// oversized request without reading all of it, and the write error would hide that response.
type resetIgnoringConn struct{ net.Conn }

func (c resetIgnoringConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return len(b), nil
	}
	return n, err
}

func dialIgnoringResets(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return resetIgnoringConn{conn}, nil
}

// reuseConnections makes later requests share a connection, which saves a TLS handshake per request.
func (n *node) reuseConnections() {
	n.transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DialContext: dialIgnoringResets}
	n.t.Cleanup(n.transport.CloseIdleConnections)
}

func roundTrip(t *testing.T, transport http.RoundTripper, r *http.Request) (int, string) {
	t.Helper()
	resp, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// login gets a token for a user.
func (n *node) login(user string) string {
	n.t.Helper()
	code, token := n.request("POST", "/remote/auth", url.Values{"username": {user}, "password": {"Secret.123"}}, "")
	if code != 200 || len(token) != 36 {
		n.t.Fatalf("login of %s = %d %q, want 200 and a token", user, code, token)
	}
	return token
}

func (n *node) want(method, path string, form url.Values, code int, text string) {
	n.t.Helper()
	if gotCode, got := n.request(method, path, form, n.token); gotCode != code || got != text {
		n.t.Errorf("%s %s: %d %q, want %d %q", method, path, gotCode, got, code, text)
	}
}

func formOf(key, value string) url.Values { return url.Values{key: {value}} }

// remoteCommands returns the names of all commands below /remote, except the login.
func remoteCommands() (names []string) {
	for _, pattern := range New(Options{}).Patterns(http.MethodGet) {
		if name, ok := strings.CutPrefix(pattern, "/remote/"); ok && name != "auth" && name != "{command}" {
			names = append(names, name)
		}
	}
	return names
}

func (*fakeCluster) RecordCommand(api.CommandRecord) error                  { return nil }
func (*fakeCluster) Acknowledge(r api.AcknowledgeRequest) ([]string, error) { return r.IDs, nil }
func (*fakeCluster) TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error) {
	return []api.AlertTestResult{{Recipient: "ops"}}, nil
}
func (*fakeCluster) ReportTimerRun(context.Context, api.TimerRun) (api.TimerRunResult, error) {
	return api.TimerRunResult{RanOn: "node2"}, nil
}
func (*fakeCluster) FlushHistory(context.Context) error { return nil }
