package server

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/test/testutil/filetest"
)

// statusCode sends a request and returns only its status code, so it also works for an endless event stream.
func (b *browser) statusCode(method, path string, headers ...string) int {
	b.n.t.Helper()
	resp := b.request(method, path, "", headers...)
	defer resp.Body.Close()
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		_, _ = io.Copy(io.Discard, resp.Body) // drain the body so that the connection can be reused
	}
	return resp.StatusCode
}

// concretePath returns a request path for a route pattern, in cluster c.
func concretePath(route string) string {
	return strings.NewReplacer("{cluster}", "c", "{command}", "cluster_destroy", "{id}", "x", "{agent}", "x", "*", "x").Replace(route)
}

// foreignHeaders are the headers that a browser sends with requests that do not come from the web UI's scripts.
var foreignHeaders = map[string][]string{
	"another site":                          {"Sec-Fetch-Site: cross-site"},
	"another port of the node":              {"Sec-Fetch-Site: same-site"},
	"an old browser that sends only Origin": {"Sec-Fetch-Site", "Origin: https://node1:9090"},
	"a form, an image or a typed URL":       {"Sec-Fetch-Site: none", "X-Requested-With"},
}

// A session gives access only to the routes that the web UIs need, and only for same-origin requests. This matters
// because browsers send the cookie regardless of who initiated the request, and to all ports of the host.
func TestSession_LimitedToWebUIRoutesAndOrigin(t *testing.T) {
	n := start(t, nil)
	n.cluster.state.ClusterName = "c"
	write(t, n.root.CorosyncConf(), "totem {\ncluster_name: c\n}\n")
	b := n.browser().login("hacluster")
	key := b.cookie
	before := n.snapshotFiles()
	opened := 0
	for _, route := range everyPath(t) {
		path := concretePath(route)
		open := (strings.HasPrefix(path, "/api/gpcs/v1/") || strings.HasPrefix(path, "/manage/") ||
			strings.HasPrefix(path, "/managec/") || path == "/imported-cluster-list") &&
			path != api.PathCIB && path != api.PathChange && path != api.PathCheck && !strings.HasPrefix(path, api.PathTokens) &&
			!strings.HasPrefix(path, "/api/gpcs/v1/doctor/") && !strings.HasPrefix(path, api.PathReboot) &&
			path != api.PathDrill && path != api.PathDrillPlan && path != api.PathWatchdog && !strings.HasPrefix(path, api.PathWitness)
		for _, method := range []string{"GET", "POST"} {
			if _, all := publicRoutes[method+" "+route]; all {
				continue
			}
			if method == "GET" || !open { // an accepted POST would change something
				if code := b.statusCode(method, path); code != http.StatusMethodNotAllowed && (code != http.StatusUnauthorized) != open {
					t.Errorf("%s %s with a session = %d, want accepted = %t", method, path, code, open)
				}
			}
			if !open {
				continue
			}
			opened++
			for origin, headers := range foreignHeaders {
				if path == api.PathEvents && strings.HasPrefix(origin, "a form") { // EventSource cannot send the header
					continue
				}
				if code := b.statusCode(method, path, headers...); code != http.StatusUnauthorized && code != http.StatusMethodNotAllowed {
					t.Errorf("%s %s from %s = %d, want 401 or 405", method, path, origin, code)
				}
			}
		}
	}
	if opened < 10 {
		t.Errorf("tested %d routes that accept a session, want at least 10", opened)
	}
	for origin, headers := range foreignHeaders {
		if code := b.statusCode("DELETE", api.PathSession, headers...); code != http.StatusUnauthorized {
			t.Errorf("logout from %s = %d, want 401", origin, code)
		}
		if strings.HasPrefix(origin, "a form") {
			continue // the request is not cross-origin, and non-browser clients may log in
		}
		other := n.browser()
		if code, body := other.fetch("POST", api.PathSession, `{"user":"amy","password":"Secret.123"}`,
			headers...); code != http.StatusUnauthorized || other.cookie != nil {
			t.Errorf("login from %s = %d %s, want 401 and no cookie", origin, code, body)
		}
	}
	if b.cookie = key; b.session().User != "hacluster" {
		t.Error("a cross-origin logout ended the session")
	}
	if after := n.snapshotFiles(); after != before {
		t.Errorf("files changed from\n%s\nto\n%s", before, after)
	}
	if len(n.cluster.commands)+len(n.cluster.requests) > 0 {
		t.Errorf("cluster commands = %v, CIB requests = %v, want none", n.cluster.commands, n.cluster.requests)
	}
}

// A GET request with a session must not change anything, because any link or image could trigger it.
func TestSession_GETChangesNothing(t *testing.T) {
	n := start(t, nil)
	n.cluster.state.ClusterName = "c"
	b := n.browser().login("hacluster")
	reads := []string{"cluster_status", "get_cluster_properties_definition", "get_permissions"}
	names := remoteCommands()
	for _, pattern := range New(Options{}).Patterns(http.MethodPost) {
		if name, ok := strings.CutPrefix(pattern, "/managec/{cluster}/"); ok {
			names = append(names, examplePath(name))
		}
	}
	for _, name := range names {
		if code := b.statusCode("GET", "/managec/c/"+name+"?all=1&force=1"); code < 400 && !slices.Contains(reads, name) {
			t.Errorf("GET %s = %d, want an error", name, code)
		}
	}
	if len(n.cluster.commands)+len(n.cluster.requests) > 0 {
		t.Errorf("cluster commands = %v, CIB requests = %v, want none", n.cluster.commands, n.cluster.requests)
	}
}

// Changes of permissions and removal from haclient apply to a session from its next request.
func TestSession_UsesCurrentPermissions(t *testing.T) {
	n := start(t, nil)
	b := n.browser().login("amy")
	settings := func(allow string) {
		filetest.Write(t, n.root.PcsSettings(), `{"format_version":2,"data_version":1,"clusters":[],"permissions":{"local_cluster":[`+
			`{"type":"user","name":"amy","allow":[`+allow+`]}]}}`, 0o600)
	}
	settings(`"read"`)
	if s := b.session(); strings.Join(s.Permissions, " ") != "read" {
		t.Errorf("session = %+v, want only the read permission", s)
	}
	if code := b.statusCode("POST", api.PathCluster); code != http.StatusForbidden {
		t.Errorf("change by a read-only user = %d, want 403", code)
	}
	settings("")
	if code := b.statusCode("GET", api.PathState); code != http.StatusForbidden {
		t.Errorf("GET state without permission = %d, want 403", code)
	}
	settings(`"read"`)
	write(t, n.root.Join("/etc/group"), "haclient:x:189:\n")
	if code := b.statusCode("GET", api.PathState); code != http.StatusUnauthorized {
		t.Errorf("GET state after removal from haclient = %d, want 401", code)
	}
}

// The background requests of an open web UI do not keep its session alive.
func TestSession_BackgroundRequestsDoNotExtendIt(t *testing.T) {
	var later atomic.Int64
	n := start(t, nil, func(o *Options) {
		o.SessionIdle, o.Now = time.Minute, func() time.Time { return time.Now().Add(time.Duration(later.Load())) }
	})
	b := n.browser().login("amy")
	frames := b.follow("")
	later.Add(int64(50 * time.Second))
	if b.session().User != "amy" { // this request resets the idle timeout
		t.Error("the session ended early")
	}
	later.Add(int64(50 * time.Second))
	await(t, frames, ": alive")
	if code := b.statusCode("GET", api.PathStatus); code != http.StatusOK {
		t.Errorf("GET status after 50 s idle = %d, want 200", code)
	}
	if code := b.statusCode("GET", api.PathAgents, "X-Gpcs-Background: 1"); code != http.StatusOK {
		t.Errorf("GET agents after 50 s idle = %d, want 200", code)
	}
	later.Add(int64(15 * time.Second))
	await(t, frames, "")
	if code := b.statusCode("GET", api.PathStatus); code != http.StatusUnauthorized {
		t.Errorf("GET status after 65 s idle = %d, want 401", code)
	}
}

// PCSD_DISABLE_GUI disables both web UIs and their logins, but not access by token.
func TestWebUI_Disabled(t *testing.T) {
	n := start(t, nil, func(o *Options) { o.DisableWebUI = true })
	b := n.browser()
	for _, path := range []string{"/", "/gpcs/", "/gpcs/main.js", "/ui/", api.PathSession, "/imported-cluster-list"} {
		if code := b.statusCode("GET", path); code != http.StatusUnauthorized {
			t.Errorf("GET %s = %d, want 401", path, code)
		}
	}
	for path, body := range map[string]string{api.PathSession: `{"user":"amy","password":"Secret.123"}`, "/ui/login": "username=amy&password=Secret.123"} {
		if code, respBody := b.fetch("POST", path, body); code != http.StatusUnauthorized || b.cookie != nil {
			t.Errorf("POST %s = %d %s, want 401 and no cookie", path, code, respBody)
		}
	}
	if code, _ := n.request("GET", api.PathState, nil, n.login("amy")); code != http.StatusOK {
		t.Errorf("GET state with a token = %d, want 200", code)
	}
}

// No route or event stream reveals configuration secrets to a session, or anything that ACLs hide from the session's
// user.
func TestSession_HidesSecretsAndDeniedResources(t *testing.T) {
	n := startSampleNode(t, true)
	n.recordHistory()
	n.cluster.state.ClusterName = "c"
	n.cluster.state.Fencing = []api.FenceTest{{Device: "hidden", Node: "n1"}}
	events := store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	n.cluster.history = events
	for user, secrets := range map[string][]string{"hacluster": {"hunter2"}, "amy": {"hunter2", "hidden"}} {
		b := n.browser().login(user)
		for _, route := range everyPath(t) {
			for _, id := range []string{"hidden", "c5", "t1.1.2"} {
				path := strings.Replace(concretePath(route), "/x", "/"+id, 1)
				if path == "/ui/logout" || path == api.PathEvents {
					continue
				}
				_, text := b.fetch("GET", path, "")
				for _, secret := range secrets {
					if strings.Count(text, secret) > strings.Count(path, secret) { // an error message may echo the path
						t.Errorf("GET %s by %s reveals %q: %s", path, user, secret, text)
					}
				}
			}
		}
		frames := b.follow("")
		await(t, frames, "retry")
		at := time.Now().UnixMilli()
		events.Add(
			history.Record{ID: "t1.1.1", At: at, Kind: history.Action, Node: "n1", Text: "hidden started",
				Result: &history.Result{Resource: "hidden", Operation: "start", OK: true}},
			history.Record{ID: "t1.2", At: at, Kind: history.Transition, Text: "start hidden",
				Decision: &history.Decision{Trigger: "hidden failed",
					Moves: []history.Move{{Resource: "hidden", Change: "start"}}}},
			history.Record{ID: "c7.aaaa", At: at, Kind: history.Change, Text: "hidden changed",
				Edit: &history.Edit{User: "joe", Command: "pcs resource disable hidden"}},
			lostNode(9))
		received := strings.Join(await(t, frames, "id: v9.1"), "\n")
		if user == "hacluster" != strings.Contains(received, "hidden") || !strings.Contains(received, "c7.aaaa") {
			t.Errorf("stream of %s = %s, want the change, and the hidden resource only for hacluster", user, received)
		}
	}
}

// Every response has headers that restrict scripts, content sniffing, framing and referrers. Cacheable responses
// must be revalidated.
func TestRoutes_SecurityHeaders(t *testing.T) {
	n := start(t, nil)
	write(t, n.root.Join("/usr/share/pcsd/public/ui/index.html"), "<!doctype html>")
	b := n.browser().login("amy")
	const pcsd, ours = "frame-ancestors 'self'; default-src 'self'",
		"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
	for _, c := range []struct{ path, kind, policy, frame, cache string }{
		{"/gpcs/", "text/html; charset=utf-8", ours, "DENY", "no-cache"},
		{"/gpcs/main.js", "text/javascript; charset=utf-8", ours, "DENY", "no-cache"},
		{"/gpcs/nothing", "text/plain; charset=utf-8", pcsd, "SAMEORIGIN", "no-store, no-cache"},
		{"/ui/", "text/html; charset=utf-8", pcsd, "SAMEORIGIN", "no-store, no-cache"},
		{api.PathSession, "application/json; charset=utf-8", pcsd, "SAMEORIGIN", "no-store, no-cache"},
		{api.PathStatus, "application/json; charset=utf-8", pcsd, "SAMEORIGIN", "no-cache, private"},
		{api.PathEvents, "text/event-stream; charset=utf-8", pcsd, "SAMEORIGIN", "no-store, no-cache"},
		{"/remote/status", "text/html;charset=utf-8", pcsd, "SAMEORIGIN", "no-store, no-cache"},
	} {
		resp := b.request("GET", c.path, "")
		resp.Body.Close()
		for name, want := range map[string]string{"Content-Type": c.kind, "Content-Security-Policy": c.policy, "X-Frame-Options": c.frame, "Cache-Control": c.cache,
			"X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer", "Strict-Transport-Security": "max-age=63072000"} {
			if got := resp.Header.Get(name); got != want {
				t.Errorf("%s: %s: %q, want %q", c.path, name, got, want)
			}
		}
	}
}

// Text from users and agents is escaped, so it cannot inject events into a stream or markup into a response.
func TestResponses_EscapeHostileText(t *testing.T) {
	const hostile = "<img src=x onerror=alert(1)>\n\nid: forged\nevent: gap\ndata: {}\n\n\x1b[2J\u2028</script>"
	n := startSampleNode(t, false)
	n.cluster.state.Warnings = []string{hostile}
	n.cluster.state.ClusterName = hostile
	events := store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	n.cluster.history = events
	b := n.browser().login("amy")
	frames := b.follow("?since=" + url.QueryEscape(hostile))
	await(t, frames, "event: gap\ndata: {\"from\"") // an unknown event ID is reported as a gap
	events.Add(history.Record{ID: "c7.aaaa", At: time.Now().UnixMilli(), Kind: history.Change, Text: hostile,
		Edit: &history.Edit{User: hostile, Command: hostile, Reason: hostile}}, lostNode(9))
	for _, frame := range await(t, frames, "id: v9.1") {
		if !strings.HasPrefix(frame, "id: c7.aaaa\nevent: change\ndata: {") && !strings.HasPrefix(frame, "event: status\ndata: {\"version\"") && frame != ": alive" {
			t.Errorf("injected event: %q", frame)
		}
	}
	for _, path := range []string{api.PathSession, api.PathState, api.PathStatus,
		"/api/gpcs/v1/why/" + url.PathEscape(hostile), api.PathHistory + "?since=" + url.QueryEscape(hostile)} {
		resp := b.request("GET", path, "")
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || !json.Valid(text) || strings.ContainsAny(string(text), "<\x1b\u2028") ||
			!strings.HasPrefix(resp.Header.Get("Content-Type"), "application/json") {
			t.Errorf("GET %s = %s %q, %v, want JSON with markup and control characters escaped", path, resp.Header.Get("Content-Type"), text, err)
		}
	}
}
