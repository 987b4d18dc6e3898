package httpfuzz

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/history/store"
	"gpcs/internal/server"
	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/fuzztest"
)

// fakeCluster counts how often HTTP requests read or change the cluster.
type fakeCluster struct {
	server.Cluster
	doc            *cib.Document
	reads, changes atomic.Int64
}

func (c *fakeCluster) change() error { c.changes.Add(1); return nil }

func (c *fakeCluster) Document(context.Context, bool) (*cib.Document, error) {
	c.reads.Add(1)
	return c.doc, nil
}

func (c *fakeCluster) Submit(context.Context, txn.Request) (cib.Version, error) {
	return cib.Version{}, c.change()
}

func (c *fakeCluster) Do(context.Context, api.ClusterCommand) error      { return c.change() }
func (c *fakeCluster) Refresh(context.Context, api.RefreshRequest) error { return c.change() }
func (c *fakeCluster) Fence(context.Context, api.FenceRequest) error     { return c.change() }
func (*fakeCluster) State() api.State                                    { return api.State{Node: "node1", NodeID: 1} }
func (*fakeCluster) Idle(context.Context) error                          { return nil }
func (*fakeCluster) Refused(string, string, int)                         {}
func (*fakeCluster) Follow(string) (*store.Reader, error)                { return nil, errors.New("no history") }

type node struct {
	handler http.Handler
	cluster *fakeCluster
	tokens  map[string]string // by user
}

// newNode returns a server on which the user "reader" has only the read permission. It cannot run programs.
func newNode(f *testing.F) *node {
	root := paths.Root(f.TempDir())
	const hash = "$2b$04$abcdefghijklmnopqrstuu..............................." // matches no password
	for name, text := range map[string]string{
		root.Join("/etc/passwd"): "hacluster:x:189:189::/:/bin/false\nreader:x:1001:1001::/:/bin/sh\n",
		root.Join("/etc/group"):  "haclient:x:189:reader\n",
		root.Join("/etc/shadow"): fmt.Sprintf("hacluster:%[1]s:20000::::::\nreader:%[1]s:20000::::::\n", hash),
		root.PcsSettings():       `{"format_version":2,"permissions":{"local_cluster":[{"type":"user","name":"reader","allow":["read"]}]}}`,
	} {
		filetest.Write(f, name, text, 0o600)
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
		<crm_config/><nodes><node id="1" uname="node1"/></nodes><resources><primitive id="db" class="ocf" provider="pacemaker"
		type="Dummy"/></resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		f.Fatal(err)
	}
	n := &node{cluster: &fakeCluster{doc: doc}, tokens: map[string]string{}}
	for _, user := range []string{"reader", auth.Superuser} {
		if n.tokens[user], err = auth.NewTokens(root.PcsUsers()).Create(user, time.Now()); err != nil {
			f.Fatal(err)
		}
	}
	passwords, err := auth.NewPasswords(root, time.Now, func(context.Context, time.Duration) bool { return true })
	if err != nil {
		f.Fatal(err)
	}
	n.handler = server.New(server.Options{Root: root, Cluster: n.cluster, Passwords: passwords, Log: slog.New(slog.DiscardHandler)}).Handler()
	return n
}

// serve parses a request as net/http's server does, and returns the response. r is nil if net/http rejects it.
func (n *node) serve(t testing.TB, head string, body []byte) (r *http.Request, w *httptest.ResponseRecorder) {
	r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(head + "\r\n\r\n")))
	if err != nil {
		return nil, nil
	}
	r.Body, r.ContentLength, r.RemoteAddr = io.NopCloser(bytes.NewReader(body)), int64(len(body)), "127.0.0.1:1"
	n.cluster.reads.Store(0)
	n.cluster.changes.Store(0)
	w = httptest.NewRecorder()
	n.handler.ServeHTTP(w, r.WithContext(t.Context()))
	return r, w
}

const (
	formType = "Content-Type: application/x-www-form-urlencoded"
	jsonType = "Content-Type: application/json"
)

// FuzzAnonymous checks that a request without valid credentials reaches only the web UI's files and the login routes,
// and that the response contains no credentials.
func FuzzAnonymous(f *testing.F) {
	f.Add("POST /remote/auth HTTP/1.1\r\n"+formType, []byte("username=hacluster&password=%ff&bidirectional=1"))
	f.Add("POST /ui/login HTTP/1.1\r\n"+formType, []byte("username=reader%0a&password="))
	f.Add("POST "+api.PathSession+" HTTP/1.1\r\nOrigin: null\r\n"+jsonType, []byte(`{"user":"reader","password":"x"}`))
	f.Add("GET /remote/check_auth HTTP/1.1\r\nCookie: token=; CIB_user=hacluster; CIB_user_groups=aGFjbGllbnQ=", []byte{})
	f.Add("GET /metrics HTTP/1.1\r\nAuthorization: Bearer 00000000-0000-0000-0000-000000000000", []byte{})
	f.Add("GET "+api.PathStatus+" HTTP/1.1\r\nCookie: __Host-gpcs=\"a\"\r\nX-Requested-With: XMLHttpRequest", []byte{})
	f.Add("GET /gpcs/..%2f..%2fetc/shadow HTTP/1.1\r\nRange: bytes=0-1,-5\r\nAccept-Encoding: gzip", []byte{})
	f.Add("GET /ui/../../etc/shadow HTTP/1.1", []byte{})
	f.Add("POST /api/v1/resource-enable/v1 HTTP/1.1\r\n"+jsonType, []byte(`{"resource_or_tag_ids":["db"]}`))
	n := newNode(f)
	n.serve(f, "GET /gpcs/ HTTP/1.1", nil) // the first request loads the web UI's files
	f.Fuzz(func(t *testing.T, head string, body []byte) {
		var r *http.Request
		var w *httptest.ResponseRecorder
		fuzztest.LimitAllocation(t, len(head)+len(body), func() { r, w = n.serve(t, head, body) })
		if r == nil {
			return
		}
		if n.cluster.reads.Load()+n.cluster.changes.Load() > 0 || strings.Contains(w.Body.String(), "$2b$04$") {
			t.Errorf("%s %s reached the cluster or the account files", r.Method, r.URL)
		}
		if cookies := w.Result().Cookies(); len(cookies) > 0 && cookies[0].Value != "" {
			t.Errorf("%s %s set the cookie %s", r.Method, r.URL, cookies[0])
		}
		public := strings.HasPrefix(r.URL.Path, "/gpcs/") || strings.HasPrefix(r.URL.Path, "/ui/")
		if w.Code/100 == 2 && w.Body.Len() > 0 && !public && r.URL.Path != api.PathSession {
			t.Errorf("%s %s = %d %q, want a refusal", r.Method, r.URL, w.Code, w.Body)
		}
	})
}

// routes are the targets of FuzzAuthenticated. The list is fixed, because other routes connect to hosts that the
// request names. The first superuserRoutes entries change nothing but the fake cluster.
var routes = []struct{ line, query, header, body string }{
	{"POST " + api.PathChange, "", jsonType, `{"id":"1","as":{},"ops":[{"kind":"delete","path":"//primitive"}]}`},
	{"POST " + api.PathCluster, "", jsonType, `{"do":"stop","component":"pacemaker"}`},
	{"POST " + api.PathRefresh, "", jsonType, `{"resource":"db","node":"node1"}`},
	{"POST " + api.PathRecord, "", jsonType, `{"command":"pcs cluster stop","invocation":"1","stops":["node2"]}`},
	{"POST " + api.PathFence, "", jsonType, `{"do":"reboot","node":"node2"}`},
	{"POST " + api.PathWhatIf, "", jsonType, `{"lost":"node1"}`},
	{"POST " + api.PathPlan, "", jsonType, `{"command":"resource.disable","params":{"resource_or_tag_ids":["db"]},"force":["--force"]}`},
	{"POST /remote/cluster_stop", "", formType, "component=pacemaker&force=1"},
	{"POST /api/v1/resource-enable/v1", "", jsonType, `{"resource_or_tag_ids":["db"],"wait":false}`},
	{"POST /run_pcs", "", formType, `command=["status"]&options=["--full"]`},
	{"GET " + api.PathHistory, "since=yesterday+09:14&until=1h+30min+ago&kind=view&last=5", "If-None-Match: \"a\"", ""},
	{"GET /api/gpcs/v1/why/db", "at=2024-02-29T12:00:00Z", "Cookie: CIB_user=reader; CIB_user_groups=aGFjbGllbnQ=", ""},
	{"GET " + api.PathBlame, "id=db", "Cookie: CIB_user=\"a b\"; CIB_user_groups=!", ""},
	{"GET " + api.PathTimeline, "since=1h&until=5min&resource=db", "Accept: */*", ""},
	{"GET " + api.PathIdle, "timeout=1", "Accept: */*", ""},
	{"GET " + api.PathSession, "", "Cookie: CIB_user=CORP\\anna; CIB_user=hacluster", ""},

	{"POST /remote/set_corosync_conf", "", formType, "corosync_conf=totem+{%0acluster_name:+c%0a}%0a"},
	{"POST /remote/put_file", "", formType, `data_json={"a":{"type":"corosync_authkey","data":"AAEC"}}`},
}

// superuserRoutes is the index of the first route that changes the node's files.
var superuserRoutes = len(routes) - 2

// FuzzAuthenticated sends arbitrary queries, headers and bodies with a valid token. No request may crash a
// handler, and none may let a reader change anything.
func FuzzAuthenticated(f *testing.F) {
	for i, route := range routes {
		f.Add(uint8(i), true, route.query, route.header, []byte(route.body))
		f.Add(uint8(i), false, route.query, route.header+"\r\nCookie: CIB_user=hacluster", []byte(route.body))
	}
	n := newNode(f)
	head := func(line, query, user, header string) string {
		return fmt.Sprintf("%s?%s HTTP/1.1\r\nCookie: token=%s\r\n%s", line, query, n.tokens[user], header)
	}
	// The check below is meaningful only if the same requests do make changes for a superuser.
	for _, route := range routes[1:4] {
		if _, w := n.serve(f, head(route.line, "", auth.Superuser, route.header), []byte(route.body)); n.cluster.changes.Load() == 0 {
			f.Fatalf("%s = %d %q for a superuser, want a change", route.line, w.Code, w.Body)
		}
	}
	f.Fuzz(func(t *testing.T, index uint8, superuser bool, query, header string, body []byte) {
		i, user := int(index)%len(routes), "reader"
		if superuser && i < superuserRoutes {
			user = auth.Superuser
		}
		r, w := n.serve(t, head(routes[i].line, query, user, header), body)
		if r == nil || strings.Contains(query, "\n") { // the token is no longer in the header
			return
		}
		if w.Code == http.StatusUnauthorized && header == routes[i].header {
			t.Fatalf("%s %s refused the valid token of %s", r.Method, r.URL, user)
		}
		if user == "reader" && (n.cluster.changes.Load() > 0 || i >= superuserRoutes && w.Code/100 == 2) {
			t.Errorf("%s %s = %d %q for a reader, want no change", r.Method, r.URL, w.Code, w.Body)
		}
	})
}

// Acknowledge implements core.Cluster.
func (c *fakeCluster) Acknowledge(api.AcknowledgeRequest) ([]string, error) {
	return []string{}, c.change()
}

// ReportTimerRun implements core.Cluster.
func (c *fakeCluster) ReportTimerRun(context.Context, api.TimerRun) (api.TimerRunResult, error) {
	return api.TimerRunResult{}, c.change()
}

// TestAlert implements core.Cluster.
func (c *fakeCluster) TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error) {
	return []api.AlertTestResult{}, c.change()
}

// FlushHistory implements core.Cluster.
func (*fakeCluster) FlushHistory(context.Context) error { return nil }

// RecordCommand implements core.Cluster.
func (c *fakeCluster) RecordCommand(api.CommandRecord) error { return c.change() }
