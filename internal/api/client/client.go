package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

// DefaultTimeout is the default value of --request-timeout.
const DefaultTimeout = 60 * time.Second

// dialTimeout is the timeout for connecting to one address of a node.
const dialTimeout = 10 * time.Second

// maxResponseBytes is the maximum size of a response. It is well above the size of a large CIB.
const maxResponseBytes = 128 << 20

// Options configures a Client.
type Options struct {
	Root    paths.Root
	Machine machine.Machine
	Socket  string        // socket of the local daemon; default: Root.Socket()
	Timeout time.Duration // timeout for one request; default: DefaultTimeout
	// ExpectDaemon, if set, reports whether the local daemon should be running. If so, a request that finds no daemon on
	// the local socket waits for its restart.
	ExpectDaemon func() bool
	// As is the user on whose behalf requests are sent, or nil for the caller's own identity.
	// Daemons let only root and hacluster act as another user.
	As *auth.User
	// ReadOnly makes every request that could change something fail with ErrReadOnly.
	ReadOnly bool
	Debug    io.Writer // receives a log of all requests; may be nil
	// Waiting, if set, is called with a node's name before each request to that node. The function that it returns is
	// called when the request has finished.
	Waiting func(node string) (done func())
}

// Client creates Targets and holds their connections. Call Close when the client is no longer needed.
type Client struct {
	Options
	mu      sync.Mutex // guards Debug and targets
	targets []*Target
}

// New returns a client with the given options.
func New(o Options) *Client {
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	o.Machine = machine.Or(o.Machine)
	return &Client{Options: o}
}

// ErrReadOnly is returned when a ReadOnly client is asked to send a request that could change something.
var ErrReadOnly = errors.New("this command has effects outside the CIB configuration, so it cannot be planned")

// readOnlyCommands lists the /remote commands that change nothing.
var readOnlyCommands = []string{"check_auth", "check_host", "check_sbd", "get_corosync_conf", "get_sbd_config", "status"}

func isReadOnly(r request) bool {
	if command, remote := strings.CutPrefix(r.path, "/remote/"); remote {
		return slices.Contains(readOnlyCommands, command)
	}
	// A flush only waits for the history to be written.
	return r.method == http.MethodGet || r.path == api.PathFlush || r.path == api.PathDrillPlan ||
		r.path == api.PathDatabaseInspect || r.path == api.PathFilesRead
}

// Close closes the idle connections of all targets.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range c.targets {
		t.transport.CloseIdleConnections()
	}
}

// Target is a daemon to which requests are sent.
type Target struct {
	Name   string
	dests  []auth.Dest
	token  string
	pin    string
	socket string // set only for a local daemon

	client       *Client
	transport    *http.Transport
	mu           sync.Mutex // guards the following
	seenPin      string     // pin of the certificate from the last TLS handshake
	lastGoodDest int        // index in dests of the address that last responded
}

// Host returns the daemon that a known-hosts entry describes. If the entry has no addresses, name is used as the
// address.
func (c *Client) Host(name string, h auth.Host) *Target {
	t := &Target{Name: name, dests: h.Dests, token: h.Token, pin: h.Pin, client: c}
	if len(t.dests) == 0 {
		t.dests = []auth.Dest{{Addr: name, Port: auth.DefaultPort}}
	}
	t.transport = &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return c.Machine.Dial(ctx, &net.Dialer{Timeout: min(dialTimeout, c.Timeout)}, network, address)
		},
		TLSClientConfig:   t.tlsConfig(),
		ForceAttemptHTTP2: false,
		IdleConnTimeout:   30 * time.Second,
	}
	return c.addTarget(t)
}

func (c *Client) addTarget(t *Target) *Target {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.targets = append(c.targets, t)
	return t
}

// tlsConfig returns a TLS configuration that trusts only the pinned certificate and its renewals. Daemon certificates
// are self-signed and can have any name, so host names and certificate authorities are not checked.
func (t *Target) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12, // for the original pcsd; gpcsd requires TLS 1.3
		InsecureSkipVerify: true,             // VerifyConnection checks the pin instead
		VerifyConnection: func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) == 0 {
				return errPin
			}
			seen := auth.Pin(state.PeerCertificates[0].Raw)
			t.mu.Lock()
			t.seenPin = seen
			t.mu.Unlock()
			var chain [][]byte
			for _, c := range state.PeerCertificates {
				chain = append(chain, c.Raw)
			}
			if t.pin != "" && auth.CurrentPin(chain, t.pin) != seen {
				return errPin
			}
			return nil
		},
	}
}

// SeenPin returns the pin of the certificate that the daemon last presented.
func (t *Target) SeenPin() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.seenPin
}

// request is one HTTP request to a daemon.
type request struct {
	method, path string
	body         string
	contentType  string        // content type of body
	timeout      time.Duration // 0 for the client's timeout; negative for no timeout
	// read consumes a streaming response. If it is nil, send returns the whole response body.
	read func(io.Reader) error
}

// send sends a request to the first address of the target that responds, and returns the response body. It tries the
// next address only if no connection was established, so a request never runs twice.
func (t *Target) send(ctx context.Context, r request) (string, error) {
	if t.client.ReadOnly && !isReadOnly(r) {
		return "", ErrReadOnly
	}
	if waiting := t.client.Waiting; waiting != nil && r.read == nil {
		defer waiting(t.Name)()
	}
	timeout := t.client.Timeout
	if r.timeout != 0 {
		timeout = r.timeout
	}
	if end, ok := ctx.Deadline(); ok && (timeout <= 0 || time.Until(end) < timeout) {
		timeout = max(time.Second, time.Until(end).Round(time.Second)) // error messages show whole seconds
	}
	if t.socket != "" {
		return t.sendTo(ctx, r, "http://localhost", timeout, func(err error) *Failure {
			return diagnoseLocal(t.socket, timeout, err)
		})
	}
	t.mu.Lock()
	first := t.lastGoodDest
	t.mu.Unlock()
	var failure error
	for i := range t.dests {
		n := (first + i) % len(t.dests)
		d := t.dests[n]
		body, err := t.sendTo(ctx, r, "https://"+net.JoinHostPort(d.Addr, strconv.Itoa(d.Port)), timeout, func(err error) *Failure {
			return diagnose(t.Name, d.Addr, d.Port, timeout, err)
		})
		if err == nil || connected(err) {
			t.mu.Lock()
			t.lastGoodDest = n
			t.mu.Unlock()
			return body, err
		}
		if failure == nil {
			failure = err
		}
	}
	return "", failure
}

// cookies returns the Cookie header that identifies the caller, in the format that pcs uses.
func (t *Target) cookies() string {
	var list []string
	if t.token != "" {
		list = append(list, "token="+t.token)
	}
	if as := t.client.As; as != nil {
		list = append(list, callerCookies(*as)...)
	}
	return strings.Join(list, ";")
}

// connected reports whether err occurred after a connection was established. If so, no other address may be tried.
func connected(err error) bool {
	var f *Failure
	return errors.As(err, &f) && (f.Sent() || f.Layer == LayerPin)
}

func (t *Target) sendTo(ctx context.Context, r request, base string, timeout time.Duration, toFailure func(error) *Failure) (string, error) {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	var connected atomic.Bool // distinguishes a network timeout from a daemon that does not respond
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		ConnectDone: func(_, _ string, err error) { connected.CompareAndSwap(false, err == nil) },
		GotConn:     func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	req, err := http.NewRequestWithContext(ctx, r.method, base+r.path, strings.NewReader(r.body))
	if err != nil {
		return "", err
	}
	if r.body == "" {
		req.Body, req.ContentLength = nil, 0
	} else {
		req.Header.Set("Content-Type", r.contentType)
	}
	if cookies := t.cookies(); cookies != "" {
		req.Header.Set("Cookie", cookies)
	}
	t.client.debugRequest(req.URL.String(), r)
	resp, err := t.transport.RoundTrip(req)
	if err != nil {
		if !connected.Load() && isTimeout(err) {
			err = &net.OpError{Op: "dial", Err: err}
		}
		f := toFailure(err)
		t.client.debugf("Finished calling: %s\nResponse Reason: %s\n", req.URL, f.Reason)
		return "", f
	}
	defer resp.Body.Close()
	if r.read != nil && resp.StatusCode < 400 {
		return "", r.read(resp.Body)
	}
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil {
		return "", toFailure(err)
	}
	t.client.debugResponse(req.URL.String(), r.path, resp.StatusCode, string(data))
	if resp.StatusCode >= 400 {
		f := httpFailure(t.Name, resp.StatusCode, string(data))
		if f.Layer == LayerToken && t.socket != "" && t.client.As == nil && os.Geteuid() == 0 { // gpcsd never denies root
			f.Layer, f.Reason = LayerRequest, "the daemon on "+t.socket+" is pcsd, not gpcsd. Use pcs on this host, or give gpcs a CIB with -f FILE"
		}
		return "", f
	}
	return string(data), nil
}

func firstLine(s string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(s), "\n")
	return strings.TrimPrefix(line, "Error: ")
}

// Each runs call for all targets concurrently, and passes each result to done in the order of completion. done runs in
// the caller's goroutine. Each returns when all calls have finished.
func Each[T any](ctx context.Context, targets []*Target, call func(context.Context, *Target) (T, error), done func(*Target, T, error)) {
	type result struct {
		target *Target
		value  T
		err    error
	}
	results := make(chan result)
	for _, t := range targets {
		go func() {
			v, err := call(ctx, t)
			results <- result{t, v, err}
		}()
	}
	for range targets {
		r := <-results
		done(r.target, r.value, r.err)
	}
}

// debugf prints one piece of --debug output.
func (c *Client) debugf(format string, args ...any) {
	if c.Debug == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.Debug, format, args...)
}
