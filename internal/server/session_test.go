package server

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/server/core"
)

// browser is an HTTP client that behaves like a browser in which the node's web UI is open.
type browser struct {
	n            *node
	cookie       *http.Cookie
	transport    *http.Transport
	outlivesTest bool // keep requests open while the test's cleanup functions run
}

func (n *node) browser() *browser {
	b := &browser{n: n, transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	n.t.Cleanup(b.transport.CloseIdleConnections)
	return b
}

// login opens a session for user and returns b.
func (b *browser) login(user string) *browser {
	b.n.t.Helper()
	if code, body := b.fetch("POST", api.PathSession, `{"user":"`+user+`","password":"Secret.123"}`); code != http.StatusOK || b.cookie == nil {
		b.n.t.Fatalf("login of %s = %d %s, want 200 and a cookie", user, code, body)
	}
	return b
}

// fetch sends a request as the web UI does, and returns the status and the body. Each header has the form "Name:
// value". A header without a value is removed from the request.
func (b *browser) fetch(method, path, body string, headers ...string) (int, string) {
	b.n.t.Helper()
	resp := b.request(method, path, body, headers...)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		b.n.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func (b *browser) request(method, path, body string, headers ...string) *http.Response {
	b.n.t.Helper()
	ctx := b.n.t.Context()
	if b.outlivesTest {
		ctx = context.Background()
	}
	r, err := http.NewRequestWithContext(ctx, method, b.n.url+path, strings.NewReader(body))
	if err != nil {
		b.n.t.Fatal(err)
	}
	r.Header.Set("X-Requested-With", "XMLHttpRequest")
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	r.Header.Set("Content-Type", "application/json")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if r.Header.Set(name, value); value == "" {
			r.Header.Del(name)
		}
	}
	if b.cookie != nil {
		r.AddCookie(b.cookie)
	}
	resp, err := b.transport.RoundTrip(r)
	if err != nil {
		b.n.t.Fatal(err)
	}
	for _, c := range resp.Cookies() {
		if b.cookie = c; c.MaxAge < 0 {
			b.cookie = nil
		}
	}
	return resp
}

func (b *browser) session() api.Session {
	b.n.t.Helper()
	code, body := b.fetch("GET", api.PathSession, "")
	var s api.Session
	if err := json.Unmarshal([]byte(body), &s); code != http.StatusOK || err != nil {
		b.n.t.Fatalf("GET session = %d %s, %v, want 200 and a session", code, body, err)
	}
	return s
}

func TestSession_LoginAndLogout(t *testing.T) {
	n := start(t, nil)
	n.cluster.state.ClusterName = "c"
	b := n.browser()
	if s := b.session(); s.User != "" || s.Node != "node1" || s.Cluster != "c" || len(s.Permissions) > 0 {
		t.Errorf("session before login = %+v, want only the node and cluster names", s)
	}
	if code, _ := b.fetch("GET", api.PathState, ""); code != http.StatusUnauthorized {
		t.Errorf("GET state before login = %d, want 401", code)
	}
	b.login("amy")
	if s := b.session(); s.User != "amy" || strings.Join(s.Permissions, " ") != "read write grant" {
		t.Errorf("session after login = %+v, want amy with read, write and grant", s)
	}
	c := b.cookie
	if c.Name != "__Host-gpcs" || !c.Secure || !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || c.Path != "/" || c.Domain != "" || len(c.Value) < 43 {
		t.Errorf("cookie = %s, want a Secure, HttpOnly, SameSite=Strict host cookie with a long key", c)
	}
	if code, body := b.fetch("GET", api.PathState, ""); code != http.StatusOK {
		t.Errorf("GET state after login = %d %s, want 200", code, body)
	}
	if code, body := b.fetch("DELETE", api.PathSession, ""); code != http.StatusOK || b.cookie != nil {
		t.Errorf("logout = %d %s, want 200 and a deleted cookie", code, body)
	}
	b.cookie = c
	if s := b.session(); s.User != "" {
		t.Errorf("session with the cookie from before logout = %+v, want no user", s)
	}
	// Clients that use a token can also query the session endpoint.
	n.token = n.login("amy")
	if code, body := n.request("GET", api.PathSession, nil, n.token); !strings.Contains(body, `"user":"amy"`) {
		t.Errorf("GET session with a token = %d %s, want user amy", code, body)
	}
}

// Every failed login gets the same message, together with the time to wait before the next attempt.
func TestLogin_FailuresAreUniformAndRateLimited(t *testing.T) {
	var later atomic.Int64
	n := start(t, nil, func(o *Options) { o.Now = func() time.Time { return time.Now().Add(time.Duration(later.Load())) } })
	write(t, n.root.Join("/etc/passwd"), "hacluster:x:189:189::/:/bin/false\namy:x:1001:1001::/:/bin/sh\njoe:x:1002:1002::/:/bin/sh\n")
	write(t, n.root.Join("/etc/shadow"), shadow+strings.Replace(shadow, "amy", "joe", 1))
	b := n.browser()
	for i, login := range []string{`{"user":"amy","password":"x"}`, `{"user":"nobody","password":"Secret.123"}`, `{"user":"joe","password":"Secret.123"}`, `{}`} {
		code, body := b.fetch("POST", api.PathSession, login)
		var e api.Error
		if err := json.Unmarshal([]byte(body), &e); err != nil || code != http.StatusUnauthorized || b.cookie != nil ||
			e.Message != "wrong user or password, or not a member of haclient" {
			t.Errorf("login %s = %d %s, %v, want 401 with the generic message and no cookie", login, code, body, err)
		}
		if i == 3 && e.WaitMS < 5000 { // the delays are 1, 2, 4 and 8 s, and the test does not sleep
			t.Errorf("delay after four failures = %d ms, want at least 5000", e.WaitMS)
		}
	}
	// Failed logins are rate-limited in the history, and a password that was typed as a user name is not recorded.
	later.Store(int64(core.RefusalEventInterval))
	b.fetch("POST", api.PathSession, `{"user":"Secret.123","password":""}`)
	if got := strings.Join(n.cluster.refused, "; "); got != "amy from 127.0.0.1, 1;  from 127.0.0.1, 4" {
		t.Errorf("recorded refusals = %q, want one for amy and then four without a user", got)
	}
	if log := n.log.String(); strings.Contains(log, "Secret.123") {
		t.Errorf("the log contains a password that was typed as a user name:\n%s", log)
	}
	// After five more failures, passwords from this address are no longer checked.
	for range 5 {
		b.fetch("POST", api.PathSession, `{}`)
	}
	code, body := n.request("POST", "/remote/auth", url.Values{"username": {"amy"}, "password": {"Secret.123"}}, "")
	if code != http.StatusTooManyRequests || !strings.Contains(body, "Try again in") {
		t.Errorf("/remote/auth after ten failures = %d %q, want 429 and a delay", code, body)
	}
	if _, body := b.fetch("POST", api.PathSession, `{"user":"amy","password":"Secret.123"}`); !strings.Contains(body, "Try again in") {
		t.Errorf("web login after ten failures = %s, want a delay", body)
	}
}
